using Tenet.Archive;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Text;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Apply;
using Tenet.Server.Messages;
using Tenet.State.Mvcc;

namespace Tenet.Server.Archiving;

/// <summary>Restores one past state beside the live one, as gently as the proof does, and reads a range of it. On a thread that may block.</summary>
/// <param name="archive">The archive.</param>
/// <param name="files">Its disk.</param>
/// <param name="resources">Disk space and memory for the state.</param>
/// <param name="send">Takes each response, and waits while the caller does not read.</param>
/// <param name="cancellation">Ends the work.</param>
internal sealed class PastRestore(
    ArchiveContext archive, IFileSystem files, ProofResources resources, Action<ArchivedRangeResponse> send, CancellationToken cancellation)
{
    /// <summary>The writer merges and deletes objects meanwhile, and an object may be damaged.</summary>
    private const int WaysMax = 4;

    private const int StepsPerCheck = 64;
    private const int ChunkBytes = 256 << 10;

    /// <summary>The archive is one period behind, and three after a change of the leader.</summary>
    private const int PeriodsToWait = 4;

    private static readonly TimeSpan ProgressInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(500);

    private readonly LocalMember _member = archive.Member;
    private readonly Pace _pace = new(archive.Member, TimeSpan.MaxValue);
    private TimeSpan _progressAt = archive.Member.Now;

    /// <summary>Sends all responses but the last. No file is left when it ends.</summary>
    /// <returns>The revision of the state.</returns>
    /// <exception cref="PastLackException">The archive does not have the state.</exception>
    /// <exception cref="ProofPostponedException">The member lacks the disk space or the memory.</exception>
    /// <exception cref="IOException">The archive is damaged or cannot be read.</exception>
    public long Run(PastSearch search, RangeRequest range)
    {
        AwaitArchive(search);
        List<ObjectName> unreadable = [];
        RestoreWay way = search.FindWay(unreadable)!;
        try
        {
            while (true)
            {
                resources.Prepare();
                using ArchiveReplay replay = new(archive.Objects, way, files, isGentle: true) { Runner = _pace };
                if (TryReplay(replay, way) is not var (blamed, failure))
                {
                    search.Confirm(replay.Result);
                    SendKeys(replay.Data!, range, replay.Result.Revision);
                    return replay.Result.Revision;
                }

                unreadable.Add(blamed);
                way = (unreadable.Count < WaysMax ? search.FindWay(unreadable) : null) ?? throw failure;
                _member.Log.Warn("a part of the archive is damaged or cannot be read; trying without it", archive.Field, new LogField("error", failure.Message));
            }
        }
        finally
        {
            resources.Remove();
        }
    }

    /// <summary>History can be compacted sooner than it is archived.</summary>
    private void AwaitArchive(PastSearch search)
    {
        TimeSpan waitMax = PeriodsToWait * archive.Period;
        for (TimeSpan waited = TimeSpan.Zero; waited < waitMax && search.IsAheadOfArchive(); waited += Poll)
        {
            archive.Status.RequestWrite();
            send(new ArchivedRangeResponse { Progress = "waiting until the latest writes are archived" });
            cancellation.WaitHandle.WaitOne(Poll);
            cancellation.ThrowIfCancellationRequested();
        }
    }

    /// <returns>Null, or the object without which another way may succeed.</returns>
    private (ObjectName Blamed, IOException Failure)? TryReplay(ArchiveReplay replay, RestoreWay way)
    {
        try
        {
            long steps = 0;
            foreach (ReplayProgress progress in replay.Run(resources.DatabasePath, cancellation))
            {
                cancellation.ThrowIfCancellationRequested();
                if (steps++ % StepsPerCheck == 0)
                    resources.Check(replay.Data);
                Report(progress, way);
                _pace.Rest();
            }

            resources.Check(replay.Data);
            return null;
        }
        catch (IOException failure) when (way.Blamed(failure) is { } blamed)
        {
            return (blamed, failure);
        }
    }

    private void Report(ReplayProgress progress, RestoreWay way)
    {
        if (_member.Now - _progressAt < ProgressInterval)
            return;
        _progressAt = _member.Now;
        send(new ArchivedRangeResponse
        {
            Progress = progress.Applied is { } applied
                ? $"applying entries, {applied} of {way.Last - way.Base.Last.Index}"
                : $"copying the database, {ByteCounts.Format(progress.CopiedBytes)}",
        });
    }

    private void SendKeys(MemberData state, RangeRequest range, long revision)
    {
        for (RangeChunks chunks = state.Executor.OpenChunks(range, ChunkBytes); !chunks.IsFinished; _pace.Rest())
        {
            using RangeResult chunk = chunks.Next().Response ?? throw new ArchiveException($"the restored database of revision {revision} cannot be read");
            send(new ArchivedRangeResponse { Revision = revision, Kvs = { chunk.ToResponse().Kvs } });
        }
    }
}
