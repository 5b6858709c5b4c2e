using Tenet.Archive;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Text;
using Tenet.Server.Messages;

namespace Tenet.Server.Features.Archive;

/// <summary>Restores one past state beside the live one, as gently as the proof does, for a reader. On a thread that may block.</summary>
/// <param name="archive">The archive.</param>
/// <param name="files">Its disk.</param>
/// <param name="resources">Disk space and memory for the state.</param>
/// <param name="report">Takes each line of progress, and waits while the caller does not read.</param>
/// <param name="cancellation">Ends the work.</param>
internal sealed class PastRestore(
    ArchiveContext archive, IFileSystem files, ProofResources resources, Action<string> report, CancellationToken cancellation)
{
    /// <summary>The writer merges and deletes objects meanwhile, and an object may be damaged.</summary>
    private const int WaysMax = 4;

    private const int StepsPerCheck = 64;

    /// <summary>The archive is one period behind, and three after a change of the leader.</summary>
    private const int PeriodsToWait = 4;

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(500);

    private readonly LocalMember _member = archive.Member;
    private TimeSpan _progressAt = archive.Member.Now;
    private TimeSpan _waited;

    public Pace Pace { get; } = new(archive.Member, TimeSpan.MaxValue);

    /// <summary>Restores the state, with a new reader for each way that it tries. No file is left when it ends.</summary>
    /// <exception cref="PastLackException">The archive does not have the state.</exception>
    /// <exception cref="ProofPostponedException">The member lacks the disk space or the memory.</exception>
    /// <exception cref="IOException">The archive is damaged or cannot be read.</exception>
    public ArchivePoint Run(PastSearch search, Func<RestoreWay, IPastReader> readerFor)
    {
        AwaitArchive(search);
        List<ObjectName> unreadable = [];
        RestoreWay way = search.FindWay(unreadable)!;
        try
        {
            while (true)
            {
                resources.Prepare();
                IPastReader reader = readerFor(way);
                using ArchiveReplay replay = new(archive.Objects, way, files, isGentle: true) { Runner = Pace, Applying = reader.Applying };
                if (TryReplay(replay, way) is not var (blamed, failure))
                {
                    search.Confirm(replay.Result);
                    reader.Finish(replay.Data!);
                    return replay.Result;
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

    /// <summary>Names the state without restoring it.</summary>
    /// <exception cref="IOException">As <see cref="Run"/>.</exception>
    public ArchivePoint Locate(PastSearch search)
    {
        AwaitArchive(search);
        search.FindWay([]);
        search.Confirm(search.Point);
        return search.Point;
    }

    /// <summary>History can be compacted sooner than it is archived.</summary>
    public void AwaitArchive(PastSearch search)
    {
        TimeSpan waitMax = PeriodsToWait * archive.Period;
        for (; _waited < waitMax && search.IsAheadOfArchive(); _waited += Poll)
        {
            archive.Status.RequestWrite();
            report("waiting until the latest writes are archived");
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
                Pace.Rest();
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
        if (_member.Now - _progressAt < PastReads.ProgressInterval)
            return;
        _progressAt = _member.Now;
        report(progress.Applied is { } applied
            ? $"applying entries, {applied} of {way.Last - way.Base.Last.Index}"
            : $"copying the database, {ByteCounts.Format(progress.CopiedBytes)}");
    }
}
