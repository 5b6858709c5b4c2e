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
/// damaged: a commit that meets a damaged page stops the member. While the apply loop waits for it, it neither rests nor lets anything else go first,
/// and it takes that risk: the state would otherwise outgrow the memory. After such a stop the member runs on its log alone, which is bounded.
/// </summary>
internal sealed class CompactionLoop(
    LocalMember member, IHealing healing, Completions completions, MvccStore store, Backend backend, CompactionPace pace, Inboxes inboxes) : ITurn
{
    /// <summary>Time between two checks whether the file is still being defragmented.</summary>
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>A compaction waits this long for an answer whose caller does not read, and this long for any answer.</summary>
    private static readonly TimeSpan StalledViewTime = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan ViewTime = TimeSpan.FromMinutes(1);

    /// <summary>The longest pause while the apply loop waits. A step may have to wait for a commit, or for one page of a read.</summary>
    private static readonly TimeSpan AwaitedPause = TimeSpan.FromMilliseconds(1);

    private readonly Lock _lock = new();
    private readonly List<(long Revision, TaskCompletionSource Waiter)> _waiters = [];
    private readonly long _commitPause = member.Clock.TimestampsOf(TimeSpan.FromMilliseconds(2));
    private readonly long _retryInterval = member.Clock.TimestampsOf(RetryInterval);
    private readonly long _awaitedPause = member.Clock.TimestampsOf(AwaitedPause);
    private long _pausedAt = long.MinValue;
    private long _pause;
    private long _startedAt = long.MinValue;
    private long? _blockedAt;
    private TimeSpan _pruning;
    private long _recordsBefore;

    public string Name => "compaction";

    public long WakeAt => store.HasCompactionWork ? NextAt : long.MaxValue;

    private bool HoldsUpEntries => inboxes.ApplyWaits.IsForCompaction;

    private long NextAt => _pausedAt + (HoldsUpEntries ? Math.Min(_pause, _awaitedPause) : _pause);

    /// <summary>A compaction has been applied.</summary>
    public void Wake() => inboxes.TimersSignal.Set();

    /// <summary>Completes when the compaction at a revision has removed its records.</summary>
    public Task WhenFinished(long revision)
    {
        TaskCompletionSource waiter = completions.New();
        lock (_lock)
            _waiters.Add((revision, waiter));
        Wake();
        return waiter.Task;
    }

    public bool RunTurn()
    {
        if (!store.HasCompactionWork)
            return ReleaseWaiters();
        long now = member.Clock.GetTimestamp();
        if (now < NextAt)
            return false;
        bool goesFirst = HoldsUpEntries;
        bool isDamaged = !healing.Database.MayCompact && !goesFirst;
        if (isDamaged)
            RefuseWaiters();
        else if (goesFirst)
            backend.AbandonDefragmentation();
        if (isDamaged || backend.HoldsCompactions || (store.IsIndexSpilled && !goesFirst) || pace.AwaitsCommit)
        {
            (_pausedAt, _pause) = (now, pace.AwaitsCommit ? _commitPause : _retryInterval);
            return false;
        }

        if (_startedAt == long.MinValue)
        {
            _startedAt = now;
            _recordsBefore = store.RecordsCompacted;
            member.Log.Info("compact tree index", new LogField("revision", store.CompactRevision));
        }

        RevokeViews(now, goesFirst);
        bool prunes = store.IsPruningIndex;
        bool more = Step(prunes ? pace.BatchLimit : pace.Records(IsAwaited()));
        if (prunes)
            MeasurePruning(member.Clock.GetElapsedTime(now));
        else
            inboxes.ApplySignal.Set();
        long ended = member.Clock.GetTimestamp();
        member.Metrics.CompactionPause.Observe(member.Clock.GetElapsedTime(now, ended).TotalMilliseconds);
        (_pausedAt, _pause) = (ended, member.Clock.TimestampsOf(pace.Rest));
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
        catch (CorruptionException damage) when (!HoldsUpEntries)
        {
            member.Log.Error("a compaction has met damaged data, and stands still", new LogField("error", damage.Message));
            healing.Database.ReportDamage(damage.Message);
            return true;
        }
    }

    /// <summary>Cuts off the answers that have kept the compaction waiting for too long. Their history would otherwise fill the file.</summary>
    /// <param name="now">The time.</param>
    /// <param name="revokesAll">True if no answer and no hash gets any time.</param>
    private void RevokeViews(long now, bool revokesAll)
    {
        List<PinnedView> views = store.ViewsInTheWay();
        _blockedAt = views.Count == 0 ? null : _blockedAt ?? now;
        TimeSpan waited = member.Clock.GetElapsedTime(_blockedAt ?? now, now);
        views.RemoveAll(view => !revokesAll && !IsOverdue(view, waited));
        if (views.Count == 0)
            return;
        member.Log.Warn(
            "cut off answers that were read too slowly, because a compaction waits for them",
            new LogField("answers", views.Count),
            new LogField("first-caller", views[0].Reader?.Caller.Name ?? ""),
            new LogField("waited", waited),
            new LogField("entries-wait", revokesAll));
        foreach (PinnedView view in views)
        {
            view.Dispose();
            view.Reader?.Shed(LimitErrors.RevisionLost);
        }
    }

    private static bool IsOverdue(PinnedView view, TimeSpan waited) =>
        !view.IsOfHash && (waited >= ViewTime || (waited >= StalledViewTime && view.Reader?.IsStalledFor(StalledViewTime) == true));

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

    private void RefuseWaiters() => TakeWaiters(evenWithWork: true).ForEach(static waiter => waiter.TrySetException(MemberErrors.Damaged.ToException()));

    private bool ReleaseWaiters()
    {
        List<TaskCompletionSource> waiters = TakeWaiters(evenWithWork: false);
        waiters.ForEach(static waiter => waiter.TrySetResult());
        return waiters.Count > 0;
    }

    /// <summary>They are completed outside the lock, because a caller may continue on this thread and wait again.</summary>
    private List<TaskCompletionSource> TakeWaiters(bool evenWithWork)
    {
        lock (_lock)
        {
            if (_waiters.Count == 0 || (!evenWithWork && store.HasCompactionWork))
                return [];
            List<TaskCompletionSource> taken = [.. _waiters.Select(static each => each.Waiter)];
            _waiters.Clear();
            return taken;
        }
    }
}
