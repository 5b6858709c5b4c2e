using Tenet.Archive;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Messages;
using Tenet.State.Mvcc;

namespace Tenet.Server.Features.Archive;

/// <summary>Moves a scan through the archive, with one restore for each timeline of this cluster's history. On a thread that may block.</summary>
internal sealed class PastChanges(ArchiveContext archive, IEngineView engine, PastRestore restore, ChangeScan scan, CancellationToken cancellation)
{
    /// <summary>Puts the scan at the last copy of the database before a revision.</summary>
    /// <exception cref="PastLackException">The archive begins later.</exception>
    public void SkipToCopy(long revision)
    {
        (Timeline timeline, long after, long last) = StretchesUntil(revision)[^1];
        long? copy = timeline.Catalog.Bases.LastOrDefault(each => each.Last.Revision < last)?.Last.Revision;
        if (copy is null && timeline.Origin is null)
            throw new PastLackException(timeline.Catalog.Lack(static _ => true).Message);
        scan.SkipTo(copy ?? after);
    }

    /// <summary>Moves the scan on to the oldest copy of the database, but not beyond a revision.</summary>
    /// <exception cref="PastLackException">The archive has nothing of this cluster.</exception>
    public void SkipToArchive(long until)
    {
        Timelines timelines = Timelines.Read(archive.Objects, cancellation);
        Timeline oldest = timelines.Ancestry(PastSearch.OwnOf(timelines, archive)).Last();
        long first = oldest.Catalog.Bases is [var copy, ..] ? copy.Last.Revision : until;
        scan.SkipTo(Math.Clamp(first, scan.Reached, until));
    }

    /// <summary>Sends the changes from the scan's position up to a revision.</summary>
    /// <exception cref="IOException">As <see cref="PastRestore.Run"/>.</exception>
    public void Send(long until, Action<ChangesResponse> send)
    {
        foreach ((Timeline timeline, long after, long last) in StretchesUntil(until).Where(each => each.Last > scan.Reached))
        {
            // The revisions that a restore has skipped have no changes.
            if (scan.Reached < after)
                scan.SkipTo(after);
            PastSearch search = new(archive, engine, new ArchiveTarget(last, null), until, cancellation) { Timeline = timeline.Cluster, ChangesAfter = scan.Reached };
            restore.Run(search, way => new PastChangeReader(new PastMarks(archive.Objects, way, restore.Pace, cancellation), scan, restore.Pace, send)
            {
                Until = last,
                AdmitsByCertificate = archive.Member.Options.ClientCertAuth,
                Cancellation = cancellation,
            });
        }

        scan.SkipTo(until);
    }

    /// <summary>The revisions that each timeline has added to this cluster's history, oldest first.</summary>
    private List<(Timeline Timeline, long After, long Last)> StretchesUntil(long last)
    {
        restore.AwaitArchive(new PastSearch(archive, engine, new ArchiveTarget(last, null), last, cancellation));
        Timelines timelines = Timelines.Read(archive.Objects, cancellation);
        List<Timeline> line = [.. timelines.Ancestry(PastSearch.OwnOf(timelines, archive))];
        List<(Timeline, long, long)> stretches = [];
        foreach (Timeline timeline in line)
        {
            long fork = timeline.Origin?.Fork.Revision ?? 0;
            long after = fork + (long)(timeline.Origin?.RevisionBump ?? 0);
            if (last > after)
                stretches.Insert(0, (timeline, after, last));
            last = Math.Min(last, fork);
        }

        // Revisions are left over if the oldest timeline's parent has expired.
        bool needsParent = scan.Reached > 0 ? scan.Reached < last : stretches.Count == 0;
        return needsParent ? throw new PastLackException(line[^1].Catalog.Lack(static _ => true).Message) : stretches;
    }
}
