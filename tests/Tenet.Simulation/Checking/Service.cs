using Tenet.Raft;
using Tenet.Server;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Checking;

/// <summary>
/// Whether a cluster serves one process: it follows a leader over a sound link, that leader reaches a majority, and the process soon applies
/// whatever the leader appends. Nothing here looks at the way of a proposal. Times are timestamps of the process's own clock.
/// </summary>
internal sealed class Service
{
    private readonly SimProcess _process;
    private readonly World _world;
    private readonly long _tick;
    private readonly long _lagMax;
    private (ulong Index, long DueAt) _goal;
    private ulong _term;
    private long _lookedAt;

    public Service(SimProcess process)
    {
        _process = process;
        _world = process.World;
        _tick = process.Machine.Options.HeartbeatInterval.Ticks;
        long trip = 2 * _world.Plan.Network.Longest;
        _lagMax = _tick + trip + 3 * _world.Plan.DiskTime.Max;

        // A member waits some ticks, asks the leader, applies what that had, proposes again, and applies that. An entry is due within two lags.
        Enough = 4 * _tick + 2 * trip + 4 * _lagMax;
    }

    /// <summary>How long a write may need while its member is served, in ticks.</summary>
    public long Enough { get; }

    /// <summary>Since when it has been served without a break; <see cref="long.MaxValue"/> if it is not.</summary>
    public long Since { get; private set; } = long.MaxValue;

    /// <summary>Call it after each turn of the consensus loop, which has one at every tick.</summary>
    public void Look(long now)
    {
        RaftNode own = _process.Member!.Engine.Node;
        SimMember? leader = _world.Leader();

        // A member that is alone has one thread, which a frozen disk holds.
        bool hasRun = _world.Now - _lookedAt <= 2 * _tick && !_process.IsStarved;
        bool isServed = hasRun && own.Term == _term && leader is not null && Follows(_process.Machine, leader) && Works(leader) && KeepsUp(leader, now);
        Since = isServed ? Math.Min(Since, now) : long.MaxValue;
        (_term, _lookedAt) = (own.Term, _world.Now);
    }

    private bool Works(SimMember leader)
    {
        MemberEngine engine = leader.Member!.Engine;
        int voters = 0;
        int following = 0;
        foreach (var voter in engine.Data.Members.Current.Members)
        {
            voters += voter.IsLearner ? 0 : 1;
            following += !voter.IsLearner && _world.FindByUrl(voter.PeerUrls[0]) is { } machine && machine.MemberId == voter.Id && Follows(machine, leader) ? 1 : 0;
        }

        // A leader that hands over takes no writes, and a member that was removed gets none through.
        bool belong = engine.Data.Members.Current.Find(leader.MemberId) is not null && engine.Data.Members.Current.Find(_process.Machine.MemberId) is not null;
        return 2 * following > voters && belong && !engine.Node.IsTransferring && Follows(leader, leader);
    }

    private bool Follows(SimMember machine, SimMember leader)
    {
        if (machine is not { IsServing: true, SlowTurns: 0, Member.Engine: { State.Stopping: false } engine } || machine.ResumedAt > _lookedAt)
            return false;
        bool isLinked = machine == leader || _world.Network.SoundSince(machine, leader) <= _lookedAt;
        return isLinked && engine.Node.Lead == leader.MemberId && engine.Node.Term == leader.Member!.Engine.Node.Term;
    }

    private bool KeepsUp(SimMember leader, long now)
    {
        bool isInTime = now <= _goal.DueAt;
        if (_process.Member!.Engine.State.AppliedIndex < _goal.Index && Since != long.MaxValue)
            return isInTime;
        _goal = (leader.Member!.Engine.Node.LastIndex, now + _lagMax);
        return true;
    }
}
