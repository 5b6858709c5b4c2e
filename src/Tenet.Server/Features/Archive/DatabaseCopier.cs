using Tenet.Archive;
using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Server.Messages;
using Tenet.Server.Requests;
using Tenet.State.Backends;

namespace Tenet.Server.Features.Archive;

/// <summary>A copy of the database that is in the archive.</summary>
/// <param name="Point">Its state, and the time at which it was made.</param>
/// <param name="Bytes">Its size before compression.</param>
internal sealed record ArchivedCopy(ArchivePoint Point, long Bytes);

/// <summary>How to copy the database: as of one commit, with its pages checked, and tied to the chain of the entries.</summary>
internal sealed class DatabaseCopier(ArchiveContext archive, Action<string> reportDamage, Backend backend, BackendCommits commits)
{
    /// <summary>The database cannot reuse pages during a copy. Once it has grown by this much, the copy takes no more rests.</summary>
    private const long GrowthMax = 16 << 20;

    private static readonly TimeSpan CommitPoll = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan RestsMax = TimeSpan.FromMinutes(1);

    private readonly LocalMember _member = archive.Member;

    /// <summary>The size of the database in bytes.</summary>
    public long Size => backend.Size;

    /// <summary>Copies the database with all that has been applied.</summary>
    /// <param name="done">Gets the copy.</param>
    /// <returns>The pauses between its steps.</returns>
    public IEnumerable<TimeSpan> Copy(Action<ArchivedCopy> done)
    {
        // The chain is continued from here, so this must be read before the commit.
        ArchiveTail tail = archive.Status.Facts.Tail ?? throw new IOException("no entry has been archived yet");
        Task commit = commits.CommitAsync();
        TimeSpan deadline = _member.Now + 10 * _member.Options.RequestTimeout;
        while (!commit.IsCompleted)
            yield return _member.Now < deadline ? CommitPoll : throw new IOException("the member has not committed its database in time");

        // Entries come first. An older release continues after a copy, and would skip those that the archive lacks before it.
        using BackendImage image = backend.OpenImage();
        DateTimeOffset time = _member.Clock.GetUtcNow();
        foreach (TimeSpan pause in archive.AwaitArchived(image.ConsistentIndex, static cause => new IOException(cause)))
            yield return pause;
        done(Copy(image, tail, time, _member.StoppingToken));
    }

    /// <summary>Copies the database of a member that has stopped, and has archived all its entries.</summary>
    public void CopyLast(ArchiveTail tail, CancellationToken cancellation)
    {
        using BackendImage image = backend.OpenImage();
        Copy(image, tail, _member.Clock.GetUtcNow(), cancellation);
    }

    private ArchivedCopy Copy(BackendImage image, ArchiveTail tail, DateTimeOffset time, CancellationToken cancellation)
    {
        ulong index = image.ConsistentIndex;
        ChainHash chain = (index >= tail.Last.Index ? archive.OwnLog.Extend(tail.Chain, tail.Last.Index, index) : null)
            ?? throw new IOException($"the log of this member does not lead from the end of the archive, entry {tail.Last.Index}, to its database, entry {index}");

        // A damaged copy would get a valid digest, and the sound ones before it would be deleted in time.
        long revision = Reporting(() =>
        {
            image.Verify();
            return image.Revision;
        });

        // A store without keys is at revision 1.
        ObjectName name = new(archive.Cluster, ObjectKind.Base, index, new ArchivePoint(index, Math.Max(1, revision), time));
        archive.Objects.Write(name, new ObjectHeader { Chain = chain }, body => Copy(image, body, cancellation), cancellation);
        if (!archive.Objects.List(name.ToString(), cancellation).Any())
            throw new IOException($"the store has accepted {name}, but does not list it");
        _member.Log.Info("archived the database", archive.Field, new LogField("revision", name.Last.Revision), new LogField("total-bytes", image.Length));
        return new ArchivedCopy(name.Last, image.Length);
    }

    private void Copy(BackendImage image, Stream body, CancellationToken cancellation)
    {
        // The size after compression is not known before.
        CopySpace? space = (archive.Objects.Store as DirectoryStore)?.SpaceForCopy();
        Pace pace = new(_member, RestsMax);
        long sizeMax = Size + GrowthMax;
        byte[] piece = new byte[64 * 1024];
        while (Reporting(() => image.Read(piece)) is var read and > 0)
        {
            cancellation.ThrowIfCancellationRequested();
            space?.Take(read);
            body.Write(piece, 0, read);
            if (Size < sizeMax)
                pace.Rest();
        }
    }

    /// <summary>Only reads of the image go through here. Damage in the archive is not the member's.</summary>
    private T Reporting<T>(Func<T> read)
    {
        try
        {
            return read();
        }
        catch (CorruptionException damage)
        {
            reportDamage(damage.Message);
            throw;
        }
    }
}
