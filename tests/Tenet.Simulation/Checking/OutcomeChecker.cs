using Tenet.Protocol.Errors;
using Tenet.Server;
using Tenet.Server.Messages;
using Tenet.Simulation.Calls;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Checking;

/// <summary>
/// Counts the writes whose outcome one process leaves unknown. Only a snapshot excuses one that still waits when its member has been served for long
/// enough (<see cref="Service"/>), or that is given up before its time is over.
/// </summary>
internal sealed class OutcomeChecker(SimProcess process)
{
    /// <summary>Most clients give up after this time.</summary>
    private static readonly long DeadlineTicks = TimeSpan.FromSeconds(3).Ticks;

    private readonly Service _service = new(process);
    private readonly List<PendingRequest> _pending = [];

    /// <summary>When the writes began that were under way at a change of leader, until it is known whether they are judged.</summary>
    private readonly Dictionary<ulong, long> _across = [];

    private ulong _leaderTerm;
    private long _nextLookAt;
    private long _snapshotAt = long.MinValue;

    /// <summary>The last time at which the process was served for long enough, and when that service began.</summary>
    private (long Since, long Until) _served;

    private MemberEngine Engine => process.Member!.Engine;

    private CallCounts Counts => process.World.Calls;

    private long Now => process.Machine.Clock.GetTimestamp();

    public void InstallsSnapshot() => _snapshotAt = Now;

    public void AfterConsensusTurn()
    {
        long now = Now;
        _service.Look(now);
        NoteLeader();
        if (now - _service.Enough < _service.Since)
            return;
        _served = (_service.Since, now);
        if (now < _nextLookAt)
            return;
        _nextLookAt = now + process.Machine.Options.HeartbeatInterval.Ticks / 2;
        foreach (long startedAt in _across.Values)
            Counts.Add(CallEvent.JudgedAcrossLeaders, now < startedAt + DeadlineTicks && ExcuseSince(startedAt) is null);
        _across.Clear();
    }

    /// <summary>The call of a write has ended in the process; the status is null for OK.</summary>
    public void Ended(long startedAt, EtcdError? status)
    {
        bool isTimeout = status == EtcdErrors.Timeout || status == EtcdErrors.TimeoutDueToLeaderFail || status == EtcdErrors.TimeoutDueToConnectionLost
            || status == EtcdErrors.ContextDeadlineExceeded;
        if (!isTimeout && status != EtcdErrors.RequestCanceled)
            return;
        bool isEarly = isTimeout && Now - startedAt < process.Machine.Options.RequestTimeout.Ticks;
        bool wasServed = _served.Until - Math.Max(_served.Since, startedAt) > _service.Enough;
        Counts.Add(ExcuseSince(startedAt) ?? (isEarly || wasServed ? CallEvent.UnknownWithoutExcuse : CallEvent.UnknownWithoutService));
    }

    private CallEvent? ExcuseSince(long startedAt) => _snapshotAt >= startedAt ? CallEvent.UnknownAfterSnapshot : null;

    private void NoteLeader()
    {
        if (Engine.Node.Lead == 0 || Engine.Node.Term == _leaderTerm)
            return;
        _leaderTerm = Engine.Node.Term;
        foreach (PendingRequest request in Waiting(long.MaxValue).Where(request => request.ProposedInTerm != 0 && request.ProposedInTerm < _leaderTerm))
            Counts.Add(CallEvent.AcrossLeaders, _across.TryAdd(request.Id, request.StartedAt));
    }

    /// <summary>A change of membership is never proposed again, and neither is a cancelled call.</summary>
    private List<PendingRequest> Waiting(long startedBefore)
    {
        _pending.Clear();
        Engine.Requests.Pending.FindOverdue(startedBefore, _pending);
        _pending.RemoveAll(static request => request.Change is not null || request.Context is { Cancellation.IsCancellationRequested: true });
        return _pending;
    }
}
