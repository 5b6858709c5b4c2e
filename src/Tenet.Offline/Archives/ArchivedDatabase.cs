using Tenet.Archive;
using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Offline.Output;
using Tenet.Server.Features.Archive;

namespace Tenet.Offline.Archives;

/// <summary>Makes the database of a past state: finds the way to it, and another way if an object is damaged or cannot be read.</summary>
internal sealed class ArchivedDatabase(IFileSystem files, ILog log, IProgressLine progress)
{
    /// <summary>A writer merges and deletes objects meanwhile. So many times the list is read again if one has gone.</summary>
    private const int ListingsMax = 3;

    /// <summary>The clock against which the archive's times are checked.</summary>
    public TimeProvider Clock { get; init; } = TimeProvider.System;

    /// <summary>True to use only the caller's thread.</summary>
    public bool IsGentle { get; init; }

    /// <summary>Writes the database to a new file.</summary>
    /// <param name="archive">The archive.</param>
    /// <param name="catalog">The objects of the cluster.</param>
    /// <param name="target">The wanted state.</param>
    /// <param name="path">The new file. If this fails, it is deleted.</param>
    /// <param name="cancellation">Ends the work.</param>
    /// <returns>What is in the database.</returns>
    /// <exception cref="IOException">The archive does not have this state, is damaged, has two histories, or cannot be read.</exception>
    public ArchivePoint Build(ArchiveObjects archive, ArchiveCatalog catalog, ArchiveTarget target, string path, CancellationToken cancellation)
    {
        // The state is fixed first. Whatever is left out later, no earlier one takes its place.
        ArchivePoint end = catalog.End;
        ulong index = target.Time is { } time ? TimeSearch.Find(archive, catalog, time, Clock.GetUtcNow(), cancellation) : target.Index ?? end.Index;
        ArchivePoint restored = Build(archive, catalog, target.Revision, index, path, cancellation);
        if (target.Time > end.Time && restored.Index == end.Index)
            log.Warn($"the archive ends with {end}: what was written later is not in it");
        else if (target.Time is not null && restored.Revision == end.Revision && restored.Index < end.Index)
            log.Warn($"the archive ends with this revision, {end.Revision}: changes that no member has archived may be older than the wanted time");
        if (target.Revision == end.Revision && restored.Index < end.Index)
            log.Warn($"later entries have not raised the revision, but may have changed users, roles or leases. The latest state is that of --to-index {end.Index}");
        if (archive.UnencryptedRead > 0)
            log.Warn("some objects that were read are not encrypted. They are from before the key was set, or somebody without the key has written them");
        return restored;
    }

    private static RestoreWay? FirstWay(ArchiveCatalog catalog, long? revision, ulong index) => (revision is { } wanted ? catalog.WaysTo(wanted) : catalog.WaysTo(index)).FirstOrDefault();

    private ArchivePoint Build(ArchiveObjects archive, ArchiveCatalog catalog, long? revision, ulong index, string path, CancellationToken cancellation)
    {
        RestoreWay way = FirstWay(catalog, revision, index) ?? throw catalog.Lack(point => revision is null ? point.Index > index : point.Revision > revision);
        for (int listings = 1; ;)
        {
            try
            {
                return Replay(archive, way, path, cancellation);
            }
            catch (IOException failure) when (way.Blamed(failure) is { } blamed)
            {
                if (failure.InnerException is FileNotFoundException && listings++ < ListingsMax)
                    catalog = ArchiveCatalog.Read(archive, catalog.Cluster, cancellation);
                catalog = catalog.Without(blamed);
                if (FirstWay(catalog, revision, index) is not { } other)
                    throw;

                // A copy of exactly the revision may have later leases and users. Another member's restore, whose download does not fail, would differ.
                if (other.Base.Last.Revision == revision && failure is not CorruptionException)
                    throw;
                log.Warn("a part of the archive is damaged or cannot be read; trying without it", new LogField("error", failure.Message));
                way = other;
            }
        }
    }

    private ArchivePoint Replay(ArchiveObjects archive, RestoreWay way, string path, CancellationToken cancellation)
    {
        try
        {
            using ArchiveReplay replay = new(archive, way, files, IsGentle);
            foreach ((long bytes, ulong? applied) in replay.Run(path, cancellation))
            {
                // An object does not store the size of its body.
                if (applied is null)
                    progress.Report("megabytes copied", bytes / 1_000_000, all: 0);
                else
                    progress.Report("applying", (long)applied, (long)(way.Last - way.Base.Last.Index));
            }

            return replay.Result;
        }
        catch
        {
            files.DeleteFile(path);
            throw;
        }
    }
}
