using Tenet.Archive;
using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Server.Messages;
using Tenet.Server.Requests;
using Tenet.State.Backends;

namespace Tenet.Server.Archiving;

/// <summary>A copy of the database that is in the archive.</summary>
/// <param name="Point">Its state, and the time at which it was made.</param>
/// <param name="Bytes">Its size before compression.</param>
internal sealed record ArchivedCopy(ArchivePoint Point, long Bytes);

/// <summary>How to copy the database: as of one commit, with its pages checked, and tied to the chain of the entries.</summary>
internal sealed class DatabaseCopier(ArchiveContext archive, Backend backend, BackendCommits commits)
{
    private static readonly TimeSpan CommitPoll = TimeSpan.FromMilliseconds(10);

    private readonly LocalMember _member = archive.Member;

    /// <summary>The size of the database in bytes.</summary>
    public long Size => backend.Size;

    /// <summary>Has the database committed, so that a copy has all that was applied before the call.</summary>
    /// <returns>The pauses until that is done.</returns>
    public IEnumerable<TimeSpan> Commit()
    {
        Task commit = commits.CommitAsync();
        TimeSpan deadline = _member.Now + 10 * _member.Options.RequestTimeout;
        while (!commit.IsCompleted)
            yield return _member.Now < deadline ? CommitPoll : throw new IOException("the member has not committed its database in time");
    }

    /// <summary>Copies the last commit.</summary>
    /// <param name="tail">An end of the archive from before that commit.</param>
    /// <param name="cancellation">Ends the copy.</param>
    public ArchivedCopy Copy(ArchiveTail tail, CancellationToken cancellation)
    {
        using BackendImage image = backend.OpenImage();
        ulong index = image.ConsistentIndex;
        ChainHash chain = (index >= tail.Last.Index ? archive.OwnLog.Extend(tail.Chain, tail.Last.Index, index) : null)
            ?? throw new IOException($"the log of this member does not lead from the end of the archive, entry {tail.Last.Index}, to its database, entry {index}");

        // A store without keys is at revision 1.
        ObjectName name = new(archive.Cluster, ObjectKind.Base, index, new ArchivePoint(index, Math.Max(1, image.Revision), _member.Clock.GetUtcNow()));

        // A damaged copy would get a valid digest, and the sound ones before it would be deleted in time.
        Verify(image);
        archive.Objects.Write(name, new ObjectHeader { Chain = chain }, body => Copy(image, body, cancellation), cancellation);
        if (!archive.Objects.List(name.ToString(), cancellation).Any())
            throw new IOException($"the store has accepted {name}, but does not list it");
        _member.Log.Info("archived the database", archive.Field, new LogField("revision", name.Last.Revision), new LogField("total-bytes", image.Length));
        return new ArchivedCopy(name.Last, image.Length);
    }

    private static void Copy(BackendImage image, Stream body, CancellationToken cancellation)
    {
        byte[] piece = new byte[64 * 1024];
        while (image.Read(piece) is var read and > 0)
        {
            cancellation.ThrowIfCancellationRequested();
            body.Write(piece, 0, read);
        }
    }

    private void Verify(BackendImage image)
    {
        try
        {
            image.Verify();
        }
        catch (CorruptionException damage)
        {
            _member.Healing.ReportDamage(damage.Message);
            throw;
        }
    }
}
