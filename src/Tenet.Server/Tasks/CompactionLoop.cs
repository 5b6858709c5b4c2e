using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Text;
using Tenet.Server.Loops;
using Tenet.Server.Messages;
using Tenet.Server.Threads;
using Tenet.State.Backends;
using Tenet.State.Mvcc;

namespace Tenet.Server.Tasks;

/// <summary>
/// Runs compactions in small steps with a rest after each, so that clients notice little, however much there is to remove. The revisions
/// cannot be read any more once the compaction was applied; this only frees their space.
/// </summary>
internal sealed class CompactionLoop(LocalMember member, MvccStore store, Backend backend, WakeSignal signal, Action backendWritten) : ITurn
{
    /// <summary>Time between two checks whether the file is still being defragmented.</summary>
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(50);

    private readonly Lock _lock = new();
    private readonly List<(long Revision, TaskCompletionSource Waiter)> _waiters = [];
    private readonly long _rest = member.Clock.TimestampsOf(member.Options.CompactionSleepInterval);
    private readonly long _retryInterval = member.Clock.TimestampsOf(RetryInterval);
    private long _nextAt = long.MinValue;
    private long _startedAt = long.MinValue;
    private TimeSpan _pruning;
    private long _recordsBefore;

    public string Name => "compaction";

    public long WakeAt => store.HasCompactionWork ? _nextAt : long.MaxValue;

    /// <summary>A compaction has been applied.</summary>
    public void Wake() => signal.Set();

    /// <summary>Completes when the compaction at a revision has removed its records.</summary>
    public Task WhenFinished(long revision)
    {
        TaskCompletionSource waiter = member.Environment.NewCompletion();
        lock (_lock)
            _waiters.Add((revision, waiter));
        signal.Set();
        return waiter.Task;
    }

    public bool RunTurn()
    {
        if (!store.HasCompactionWork)
            return ReleaseWaiters();
        long now = member.Clock.GetTimestamp();
        if (now < _nextAt)
            return false;
        if (backend.IsDefragmenting)
        {
            _nextAt = now + _retryInterval;
            return false;
        }

        if (_startedAt == long.MinValue)
        {
            _startedAt = now;
            _recordsBefore = store.RecordsCompacted;
            member.Log.Info("compact tree index", new LogField("revision", store.CompactRevision));
        }

        bool prunes = store.IsPruningIndex;
        bool more = store.RunCompactionBatch(member.Options.CompactionBatchLimit);
        if (prunes)
            MeasurePruning(member.Clock.GetElapsedTime(now));
        backendWritten();
        long ended = member.Clock.GetTimestamp();
        member.Metrics.CompactionPause.Observe(member.Clock.GetElapsedTime(now, ended).TotalMilliseconds);
        _nextAt = ended + _rest;
        if (!more)
            Finish(ended);
        return true;
    }

    /// <summary>Records one observation for each compaction: the total time of its index steps, without the pauses between them.</summary>
    private void MeasurePruning(TimeSpan step)
    {
        _pruning += step;
        if (store.IsPruningIndex)
            return;
        member.Metrics.IndexCompactionPause.Observe(_pruning.TotalMilliseconds);
        _pruning = TimeSpan.Zero;
    }

    private void Finish(long ended)
    {
        TimeSpan took = member.Clock.GetElapsedTime(_startedAt, ended);
        _startedAt = long.MinValue;
        member.Metrics.CompactionTotal.Observe(took.TotalMilliseconds);
        member.Metrics.CompactionLast.Set(member.Clock.GetUtcNow().ToUnixTimeSeconds());
        HashKvResult? hash = store.CompactionHashes is [.., { } newest] && newest.Revision == store.CompactRevision ? newest : null;
        member.Log.Info(
            "finished scheduled compaction",
            new LogField("compact-revision", store.CompactRevision),
            new LogField("took", took),
            new LogField("number-of-keys-compacted", store.RecordsCompacted - _recordsBefore),
            new LogField("hash", hash?.Hash ?? 0),
            new LogField("current-db-size-bytes", backend.Size),
            new LogField("current-db-size", ByteCounts.Format(backend.Size)),
            new LogField("current-db-size-in-use-bytes", backend.SizeInUse),
            new LogField("current-db-size-in-use", ByteCounts.Format(backend.SizeInUse)));
        if (hash is { } stored)
        {
            member.Log.Info(
                "storing new hash",
                new LogField("hash", stored.Hash),
                new LogField("revision", stored.Revision),
                new LogField("compact-revision", stored.CompactRevision));
        }

        ReleaseWaiters();
    }

    private bool ReleaseWaiters()
    {
        lock (_lock)
        {
            if (_waiters.Count == 0 || store.HasCompactionWork)
                return false;
            foreach ((_, TaskCompletionSource waiter) in _waiters)
                waiter.TrySetResult();
            _waiters.Clear();
            return true;
        }
    }
}
