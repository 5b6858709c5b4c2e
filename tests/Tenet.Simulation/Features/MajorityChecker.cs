using Tenet.Server.Messages;
using Tenet.Simulation.Checking;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Features;

/// <summary>
/// While a majority is sound, no write is refused for the disk of a minority. It judges by the disks themselves, and not by what members say of them.
/// A member gets a few election timeouts to learn that a majority is sound again.
/// </summary>
internal sealed class MajorityChecker(World world)
{
    private readonly long _interval = world.Plan.Settings.Options.HeartbeatInterval.Ticks;
    private readonly long _notice = 3 * Math.Max(world.Plan.Settings.Options.ElectionTimeout.Ticks, TimeSpan.TicksPerSecond);

    /// <summary>Since when each machine has followed a leader with a sound majority.</summary>
    private readonly Dictionary<SimMember, long> _servedSince = [];

    /// <summary>Other voters make another majority, which may have been sound only for a moment.</summary>
    private ulong[] _voters = [];

    public void Begin()
    {
        world.After(_interval, Begin);
        SimMember? leader = world.Leader();
        bool isSound = leader is not null && HasSoundMajority(leader);
        _voters = leader is null ? [] : VotersOf(leader);
        foreach (SimMember machine in world.Members)
        {
            if (isSound && Follows(machine, leader!))
                _servedSince.TryAdd(machine, world.Now);
            else
                _servedSince.Remove(machine);
        }
    }

    public void OnDiskTrouble(SimMember machine, string what)
    {
        if (ServedFor(machine) is var ticks && ticks > _notice)
            world.Fail(new Violation(CheckerNames.SoundMajority, $"{machine.Name} {what} for its own disk, but a majority has been sound for {TimeSpan.FromTicks(ticks).TotalSeconds:F1} s"));
    }

    public void OnPut(SimMember machine) => world.Features.Add(FeatureEvent.PutsAtFullMembers, machine.HasFullDisk && ServedFor(machine) > _notice);

    private static bool Follows(SimMember machine, SimMember leader)
    {
        if (machine is not { IsServing: true, Member.Engine.State: var state })
            return false;
        EngineState leading = leader.Member!.Engine.State;
        return state.Term == leading.Term && (machine == leader || leading.Fitness.Successors.Any(voter => voter.Id == machine.MemberId && voter.Answers));
    }

    private static ulong[] VotersOf(SimMember leader) =>
        [.. leader.Member!.Engine.Data.Members.Current.Members.Where(static member => !member.IsLearner).Select(static member => (ulong)member.Id)];

    private bool IsSound(SimMember machine) => machine is { DiskBytes: long.MaxValue, HasFullDisk: false, Frozen: Volumes.None, SlowTurns: 0, Member.Engine.State.Fitness.Stall: null }
        && machine.DiskTimeMax == world.Plan.DiskTime.Max;

    private bool HasSoundMajority(SimMember leader)
    {
        ulong[] voters = VotersOf(leader);
        return voters.SequenceEqual(_voters) && 2 * world.Members.Count(machine => voters.Contains(machine.MemberId) && Follows(machine, leader) && IsSound(machine)) > voters.Length;
    }

    /// <summary>A machine that has changed since the last look does not count.</summary>
    private long ServedFor(SimMember machine) =>
        _servedSince.TryGetValue(machine, out long since) && world.Leader() is { } leader && HasSoundMajority(leader) ? world.Now - since : 0;
}
