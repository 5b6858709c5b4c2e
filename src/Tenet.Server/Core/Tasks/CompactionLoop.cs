using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Text;
using Tenet.Protocol.Errors;
using Tenet.Server.Errors;
using Tenet.Server.Loops;
using Tenet.Server.Messages;
using Tenet.Server.Threads;
using Tenet.State.Backends;
using Tenet.State.Mvcc;

namespace Tenet.Server.Tasks;

/// <summary>
/// Runs compactions in small steps with a rest after each, so that clients notice little, however much there is to remove. The revisions
/// cannot be read any more once the compaction was applied; this only frees their space. So it can stand still while the database is
/// damaged: a commit that meets a damaged page stops the member.
/// </summary>
internal sealed class CompactionLoop(
    LocalMember member, IHealing healing, Completions completions, MvccStore store, Backend backend, CompactionPace pace, WakeSignal signal, Action backendWritten) : ITurn
{
    /// <summary>Time between two checks whether the file is still being defragmented.</summary>
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>A compaction waits this long for an answer whose caller does not read, and this long for any answer.</summary>
    private static readonly TimeSpan StalledViewTime = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan ViewTime = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private readonly List<(long Revision, TaskCompletionSource Waiter)> _waiters = [];
    private readonly long _commitPause = member.Clock.TimestampsOf(TimeSpan.FromMilliseconds(2));
    private readonly long _retryInterval = member.Clock.TimestampsOf(RetryInterval);
    private long _nextAt = long.MinValue;
    private long _startedAt = long.MinValue;
    private long _blockedAt = long.MinValue;
    private TimeSpan _pruning;
    private long _recordsBefore;

    public string Name => "compaction";

    public long WakeAt => store.HasCompactionWork ? _nextAt : long.MaxValue;

    /// <summary>A compaction has been applied.</summary>
    public void Wake() => signal.Set();

    /// <summary>Completes when the compaction at a revision has removed its records.</summary>
    public Task WhenFinished(long revision)
    {
        TaskCompletionSource waiter = completions.New();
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
        bool isDamaged = !healing.Database.MayCompact;
        if (isDamaged)
            RefuseWaiters();
        if (isDamaged || backend.IsDefragmenting || store.IsIndexSpilled || pace.AwaitsCommit)
        {
            _nextAt = now + (pace.AwaitsCommit ? _commitPause : _retryInterval);
            return false;
        }

        if (_startedAt == long.MinValue)
        {
            _startedAt = now;
            _recordsBefore = store.RecordsCompacted;
            member.Log.Info("compact tree index", new LogField("revision", store.CompactRevision));
        }

        RevokeViews(now);
        bool prunes = store.IsPruningIndex;
        bool more = Step(prunes ? pace.BatchLimit : pace.Records(IsAwaited()));
        if (prunes)
            MeasurePruning(member.Clock.GetElapsedTime(now));
        else
            backendWritten();
        long ended = member.Clock.GetTimestamp();
        member.Metrics.CompactionPause.Observe(member.Clock.GetElapsedTime(now, ended).TotalMilliseconds);
        _nextAt = ended + member.Clock.TimestampsOf(pace.Rest);
        if (!more)
            Finish(ended);
        return true;
    }

    /// <returns>True if work remains.</returns>
    private bool Step(int limit)
    {
        try
        {
            long before = store.RecordsCompacted;
            bool more = store.RunCompactionBatch(limit);
            pace.OnDeleted(store.RecordsCompacted - before);
            return more;
        }
        catch (CorruptionException damage)
        {
            member.Log.Error("a compaction has met damaged data, and stands still", new LogField("error", damage.Message));
            healing.Database.ReportDamage(damage.Message);
            return true;
        }
    }

    /// <summary>Cuts off the answers that have kept the compaction waiting for too long. Their history would otherwise fill the file.</summary>
    private void RevokeViews(long now)
    {
        List<PinnedView> views = store.ViewsInTheWay();
        if (views.Count == 0 || _blockedAt == long.MinValue)
        {
            _blockedAt = views.Count == 0 ? long.MinValue : now;
            return;
        }

        TimeSpan waited = member.Clock.GetElapsedTime(_blockedAt, now);
        views.RemoveAll(view => waited < ViewTime && !(waited >= StalledViewTime && view.Reader?.IsStalledFor(StalledViewTime) == true));
        if (views.Count == 0)
            return;
        member.Log.Warn(
            "cut off answers that were read too slowly, because a compaction waits for them",
            new LogField("answers", views.Count),
            new LogField("first-caller", views[0].Reader?.Caller.Name ?? ""),
            new LogField("waited", waited));
        foreach (PinnedView view in views)
        {
            view.Dispose();
            view.Reader?.Shed(LimitErrors.RevisionLost);
        }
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

    private bool IsAwaited()
    {
        lock (_lock)
            return _waiters.Count > 0;
    }

    private void RefuseWaiters()
    {
        lock (_lock)
        {
            foreach ((_, TaskCompletionSource waiter) in _waiters)
                waiter.TrySetException(MemberErrors.Damaged.ToException());
            _waiters.Clear();
        }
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
