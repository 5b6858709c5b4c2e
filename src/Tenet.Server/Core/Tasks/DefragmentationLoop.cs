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
/// Defragments the backend's file while the member serves. It copies in steps and pauses after each for twice the step's duration, so that the disk and
/// a processor are free most of the time. The pause grows while syncs of the log are slow. Without clients, steps are larger and have no pauses.
/// Finally it switches to the new file (see <see cref="BackendDefragmentation"/>).
/// </summary>
/// <remarks>
/// It starts when no compaction has work to do, and compactions wait for its end. It pauses while a database is sent to a follower, which is
/// more urgent. It starts again if a leader's snapshot replaces the file, or if the apply loop waits for a compaction. Callers that ask before it
/// starts share it. It continues to its end even if they stop waiting, as in etcd: tools give up after seconds, and the work would be lost.
/// </remarks>
internal sealed class DefragmentationLoop(
    LocalMember member, Action<string> reportDamage, Completions completions, int stepRecords, MvccStore store, Backend backend, WakeSignal signal) : ITurn
{
    /// <summary>Bytes in one step: what a sync of the log may have to wait for.</summary>
    private const long StepBytes = 256 << 10;

    /// <summary>Each step syncs twice, so small ones waste the disk. The first client who comes may wait for one of these.</summary>
    private const long IdleStepBytes = 4 << 20;

    /// <summary>The longest rest between two steps, so that it ends in a reasonable time even on a slow disk.</summary>
    private static readonly TimeSpan RestMax = TimeSpan.FromMilliseconds(250);

    /// <summary>Time between two tries to start or continue.</summary>
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(50);

    private readonly Mailbox<DefragmentationDemand> _inbox = new(signal);
    private readonly List<DefragmentationDemand> _demands = [];
    private readonly long _retryInterval = member.Clock.TimestampsOf(RetryInterval);
    private readonly long _restMax = member.Clock.TimestampsOf(RestMax);
    private BackendDefragmentation? _current;
    private int _served;

    /// <summary>True if a person has asked for the running defragmentation.</summary>
    private bool _isPromised;
    private long _nextAt = long.MinValue;
    private long _rest;
    private long _startedAt;
    private long _sizeBefore;
    private long _inUseBefore;

    public string Name => "defragmentation";

    public long WakeAt => _demands.Count > 0 || _current is not null ? _nextAt : long.MaxValue;

    /// <summary>Called on the fresh file, before any compaction has made gaps in it.</summary>
    public required Action Switched { get; init; }

    public required ClientActivity Clients { get; init; }

    public required ApplyWaits ApplyWaits { get; init; }

    /// <summary>Asks for a defragmentation that begins after this call.</summary>
    public DefragmentationDemand Demand(bool isOptional = false)
    {
        DefragmentationDemand demand = new(completions.Options, signal) { IsOptional = isOptional };
        _inbox.TryPost(demand);
        return demand;
    }

    public bool RunTurn()
    {
        _demands.AddRange(_inbox.TakeAll());
        _isPromised = (_isPromised && _current is not null) || _demands.Take(_served).Any(static demand => !demand.IsOptional);
        DropAbandoned();
        DropWithdrawn();
        if (_demands.Count == 0 && _current is null)
            return false;
        long now = member.Clock.GetTimestamp();
        if (now < _nextAt)
            return false;
        bool slows = member.Metrics.LogSyncs.TakeSlow() && _current is not null;
        try
        {
            if (_current is null ? !TryBegin() : !TryContinue(_current))
            {
                _nextAt = now + _retryInterval;
                return false;
            }
        }
        catch (IOException failure)
        {
            // The old file is still in use, so the member continues, and the callers get the error. If the old file is damaged too, the next commit fails.
            if (failure is CorruptionException)
                reportDamage(failure.Message);
            End(failure);
            return true;
        }

        long ended = member.Clock.GetTimestamp();
        _rest = Clients.IsIdle() ? 0 : RestAfter(ended - now, slows);
        _nextAt = ended + _rest;
        return true;
    }

    /// <summary>Doubles the rest while syncs of the log are slow, and shortens it by a quarter each time when they are not.</summary>
    private long RestAfter(long step, bool slows) =>
        Math.Max(2 * step, slows ? Math.Min(2 * Math.Max(_rest, step), _restMax) : _rest - _rest / 4);

    private void DropAbandoned()
    {
        for (int i = _demands.Count - 1; i >= 0; i--)
        {
            if (!_demands[i].IsAbandoned)
                continue;
            _demands.RemoveAt(i);
            if (i < _served)
                _served--;
        }
    }

    private void DropWithdrawn()
    {
        int place = _demands.FindIndex(static demand => demand.WithdrawnFor is not null);
        if (place < 0 || (place < _served && _isPromised))
            return;
        IOException reason = new(_demands[place].WithdrawnFor);
        if (place < _served)
        {
            End(reason);
            return;
        }

        _demands[place].End(reason);
        _demands.RemoveAt(place);
    }

    private bool TryBegin()
    {
        if (backend.SendsUnderWay > 0)
            return false;
        _startedAt = member.Clock.GetTimestamp();
        _sizeBefore = backend.Size;
        _inUseBefore = backend.SizeInUse;
        _served = _demands.Count;
        _current = store.TryBeginDefragmentation();
        if (_current is null)
            return false;
        member.Metrics.DefragInFlight.Set(1);
        member.Log.Info(
            "defragmenting",
            new LogField("path", backend.Path),
            new LogField("current-db-size-bytes", _sizeBefore),
            new LogField("current-db-size", ByteCounts.Format(_sizeBefore)),
            new LogField("current-db-size-in-use-bytes", _inUseBefore),
            new LogField("current-db-size-in-use", ByteCounts.Format(_inUseBefore)));
        return true;
    }

    private bool TryContinue(BackendDefragmentation current)
    {
        if (current.IsObsolete)
        {
            member.Log.Info("the defragmentation has given way to a compaction or a leader's snapshot; it starts again if a caller still waits");
            Drop();
            return true;
        }

        if (backend.SendsUnderWay > 0)
            return false;
        if (Step(current))
            return true;
        long pausedAt = member.Clock.GetTimestamp();
        if (!current.Switch(ApplyWaits.Begun))
            return true;
        TimeSpan pause = member.Clock.GetElapsedTime(pausedAt);
        Switched();
        LogEnd(pause);
        End(null);
        return true;
    }

    private bool Step(BackendDefragmentation current)
    {
        long bytes = Clients.IsIdle() ? Math.Max(StepBytes, current.StepThatFits(IdleStepBytes)) : StepBytes;
        return current.Step((int)Math.Min(stepRecords * (bytes / StepBytes), int.MaxValue), bytes);
    }

    private void LogEnd(TimeSpan pause)
    {
        TimeSpan took = member.Clock.GetElapsedTime(_startedAt);
        member.Metrics.BackendDefrag.Observe(took.TotalSeconds);
        member.Log.Info(
            "finished defragmenting directory",
            new LogField("path", backend.Path),
            new LogField("current-db-size-bytes-diff", backend.Size - _sizeBefore),
            new LogField("current-db-size-bytes", backend.Size),
            new LogField("current-db-size", ByteCounts.Format(backend.Size)),
            new LogField("current-db-size-in-use-bytes-diff", backend.SizeInUse - _inUseBefore),
            new LogField("current-db-size-in-use-bytes", backend.SizeInUse),
            new LogField("current-db-size-in-use", ByteCounts.Format(backend.SizeInUse)),
            new LogField("commits-paused", pause),
            new LogField("took", took));
    }

    private void End(IOException? failure)
    {
        Drop();
        foreach (DefragmentationDemand demand in _demands[.._served])
            demand.End(failure);
        _demands.RemoveRange(0, _served);
        _served = 0;
    }

    private void Drop()
    {
        // Releasing the files is slow, but nothing else runs on this thread.
        _current?.Dispose();
        _current = null;
        member.Metrics.DefragInFlight.Set(0);
    }
}

/// <summary>A caller that waits for a defragmentation.</summary>
internal sealed class DefragmentationDemand(TaskCreationOptions continuations, WakeSignal signal)
{
    private readonly TaskCompletionSource _done = new(continuations);
    private volatile bool _isAbandoned;
    private volatile string? _withdrawnFor;

    /// <summary>Completes when the defragmentation is done, or fails with the error of the disk.</summary>
    public Task Done => _done.Task;

    /// <summary>True if the caller has stopped waiting.</summary>
    public bool IsAbandoned => _isAbandoned;

    /// <summary>True for the upkeep, which may withdraw it.</summary>
    public bool IsOptional { get; init; }

    public string? WithdrawnFor => _withdrawnFor;

    /// <summary>Ends the defragmentation too, unless a person has asked for the same one.</summary>
    public void Withdraw(string reason)
    {
        _withdrawnFor = reason;
        signal.Set();
    }

    public void Leave()
    {
        _isAbandoned = true;
        signal.Set();
    }

    public void End(IOException? failure)
    {
        if (failure is null)
            _done.TrySetResult();
        else
            _done.TrySetException(failure);
    }
}
