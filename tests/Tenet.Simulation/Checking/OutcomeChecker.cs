using Tenet.Protocol.Accounting;
using Tenet.Protocol.Errors;
using Tenet.Server;
using Tenet.Server.Messages;
using Tenet.Simulation.Calls;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Checking;

/// <summary>
/// Follows the writes of one process, and counts those whose outcome it leaves unknown. None may still wait when its member has been served for long
/// enough (<see cref="Service"/>), and none may be given up before its time is over. Only a snapshot or an older member excuses either.
/// </summary>
internal sealed class OutcomeChecker(SimProcess process)
{
    /// <summary>Most clients give up after this time.</summary>
    private static readonly long DeadlineTicks = TimeSpan.FromSeconds(3).Ticks;

    private readonly Service _service = new(process);
    private readonly List<PendingRequest> _pending = [];

    /// <summary>When the proposals began that were under way at a change of leader, until it is known whether they are judged.</summary>
    private readonly Dictionary<ulong, long> _across = [];

    /// <summary>The open writes, and the last time at which each had no proposal while writes waited for space.</summary>
    private readonly Dictionary<CallAccount, long> _waitedForSpaceAt = [];

    private bool _hadLeader;
    private ulong _leaderTerm;
    private long _nextLookAt;
    private long _snapshotAt = long.MinValue;
    private long _leaderlessAt = long.MinValue;
    private long _besideOlderAt = long.MinValue;

    /// <summary>The last time at which the process was served for long enough, and when that service began.</summary>
    private (long Since, long Until) _served;

    private MemberEngine Engine => process.Member!.Engine;

    private CallCounts Counts => process.World.Calls;

    private long Now => process.Machine.Clock.GetTimestamp();

    public void InstallsSnapshot() => _snapshotAt = Now;

    /// <summary>True if its proposals may have been plain ones since this timestamp.</summary>
    public bool WasBesideOlderSince(long moment) => _besideOlderAt >= moment;

    public void AfterConsensusTurn()
    {
        long now = Now;
        _service.Look(now);
        NoteLeader(now);
        if (Engine.Space.Waits.Length > 0)
            NoteWaitsForSpace(now);
        if (now - _service.Enough < _service.Since)
            return;
        _served = (_service.Since, now);
        if (now < _nextLookAt)
            return;
        _nextLookAt = now + process.Machine.Options.HeartbeatInterval.Ticks / 2;
        foreach (long startedAt in _across.Values)
            Counts.Add(CallEvent.JudgedAcrossLeaders, now < startedAt + DeadlineTicks && ExcuseSince(startedAt) is null);
        _across.Clear();
        if (Waiting(now - _service.Enough).Find(request => ExcuseSince(request.StartedAt) is null) is { } stuck)
            Fail($"still waits for request {stuck.Id:x} after {Seconds(now - stuck.StartedAt)}, and has been served for {Seconds(now - _service.Since)}");
    }

    public void Began(CallAccount write) => _waitedForSpaceAt[write] = long.MinValue;

    /// <summary>The call of a write has ended in the process; the status is null for OK.</summary>
    public void Ended(CallHead call, CallAccount account, long startedAt, EtcdError? status, bool isCancelled)
    {
        _waitedForSpaceAt.Remove(account, out long waitedForSpaceAt);
        bool isTimeout = status == EtcdErrors.Timeout || status == EtcdErrors.TimeoutDueToLeaderFail || status == EtcdErrors.TimeoutDueToConnectionLost
            || status == EtcdErrors.ContextDeadlineExceeded;
        if (!isTimeout && status != EtcdErrors.RequestCanceled)
            return;
        CallEvent? excuse = ExcuseSince(startedAt);

        // A write with an ID can be repeated elsewhere, so it need not wait at a member without a leader. A paused one has had no turn since the call.
        bool wasLeaderless = !_hadLeader || _leaderlessAt >= startedAt;
        bool mayEndEarly = call.Write is not null && status == EtcdErrors.TimeoutDueToConnectionLost && (isCancelled || wasLeaderless);
        bool isEarly = isTimeout && !mayEndEarly && Now - startedAt < process.Machine.Options.RequestTimeout.Ticks;

        // A call may have spent its time in the admission, waiting for space. Its proposal is judged after each turn, from its own start.
        long served = _served.Until - Math.Max(_served.Since, Math.Max(startedAt, waitedForSpaceAt));
        if (excuse is null && (isEarly || (isTimeout && served > _service.Enough)))
            Fail($"ends {call.Path} after {Seconds(Now - startedAt)}, of which it was served for {Seconds(Math.Max(served, 0))}: {status!.Message}");
        Counts.Add(excuse ?? CallEvent.UnknownWithoutService, call.Write is null);
    }

    private static string Seconds(long ticks) => $"{TimeSpan.FromTicks(ticks).TotalSeconds:F2} s";

    private CallEvent? ExcuseSince(long startedAt) => _snapshotAt >= startedAt ? CallEvent.UnknownAfterSnapshot : WasBesideOlderSince(startedAt) ? CallEvent.UnknownBesideOlder : null;

    private void NoteWaitsForSpace(long now)
    {
        foreach (CallAccount write in _waitedForSpaceAt.Keys.Except(Waiting(long.MaxValue).Select(static request => request.Account).OfType<CallAccount>()).ToList())
            _waitedForSpaceAt[write] = now;
    }

    private void NoteLeader(long now)
    {
        ulong lead = Engine.Node.Lead;
        if (lead == 0 || !_hadLeader)
            _leaderlessAt = now;
        _hadLeader = lead != 0;
        if (lead == 0)
            return;
        if (process.World.Plan.Calls.OlderMachines != 0 && (process.Machine.IsOlder || process.World.Members.Any(machine => machine.IsOlder && machine.MemberId == lead)))
            _besideOlderAt = now;
        if (Engine.Node.Term == _leaderTerm)
            return;
        _leaderTerm = Engine.Node.Term;
        foreach (PendingRequest request in Waiting(long.MaxValue).Where(request => request.ProposedInTerm != 0 && request.ProposedInTerm < _leaderTerm))
            Counts.Add(CallEvent.AcrossLeaders, _across.TryAdd(request.Id, request.StartedAt));
    }

    /// <summary>A change of membership is never proposed again, and neither is a cancelled call.</summary>
    private List<PendingRequest> Waiting(long startedBefore)
    {
        _pending.Clear();
        Engine.Requests.Pending.FindOverdue(startedBefore, withIds: false, _pending);
        _pending.RemoveAll(static request => request.Change is not null || request.Context is { Cancellation.IsCancellationRequested: true });
        return _pending;
    }

    private void Fail(string message) => process.World.Fail(new Violation(CheckerNames.KnownOutcomes, $"{process.Machine.Name} {message}"));
}
