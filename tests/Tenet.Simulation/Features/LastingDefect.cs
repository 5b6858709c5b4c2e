using Tenet.Foundation.Randomness;
using Tenet.Simulation.Checking;
using Tenet.Simulation.Workload;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Features;

/// <summary>
/// One follower has a defect that the cluster can live with, and nothing else goes wrong. Priorities, upkeep and a changed plan get time to act. If a member
/// stops serving then, an optional action is the cause. Among other faults nobody could tell.
/// </summary>
internal sealed class LastingDefect(World world, SeededRandom random)
{
    /// <summary>In election timeouts. A priority acts after ten.</summary>
    private const int Duration = 15;

    /// <summary>The election timeouts that members get to notice the defect before the plan changes.</summary>
    private const int Notice = 7;

    /// <summary>A change of the leader may fail a call or two.</summary>
    private const int FailedRoundsMax = 3;

    private readonly TimeSpan _timeout = TimeSpan.FromTicks(Math.Max(world.Plan.Settings.Options.ElectionTimeout.Ticks, TimeSpan.TicksPerSecond / 2));
    private readonly List<LocalClient> _served = [];

    private long Actions => world.Network.HandOvers + world.Features[FeatureEvent.Defragmentations] + world.Features[FeatureEvent.PlannedJoins] + world.Features[FeatureEvent.PlannedRemovals];

    /// <summary>Grows with each election that no leader has asked for.</summary>
    private long Elections => (long)(world.Leader()?.Member!.Engine.State.Term ?? 0) - world.Network.HandOvers;

    /// <summary>To be awaited by clients' code.</summary>
    public async Task RunAsync()
    {
        _served.AddRange(world.Load.LocalClients.Where(static client => client.Machine is { IsServing: true, Options.IsStandby: false }));
        if ((await UnservedAsync()).Length > 0 || world.Leader() is not { } leader || _served.Count < 3)
            return;
        SimMember[] followers = [.. _served.Select(static client => client.Machine).Where(machine => machine != leader)];
        SimMember victim = random.Chance(0.7) ? followers.MaxBy(static machine => machine.Options.LeaderPriority)! : followers[random.Next(followers.Length)];
        string defect = Strike(victim, followers.Where(other => other != victim).ElementAt(random.Next(followers.Length - 1)));
        world.Trace.Add(world.Now, TraceKind.Fault, victim.Name, 0, 0, defect);
        await WatchAsync($"{victim.Name} {defect}");
        world.Network.HealAll();
        world.Network.AllowDials();
        victim.Thaw();
        victim.Process?.FeedPool();
    }

    private string Strike(SimMember victim, SimMember other)
    {
        int kind = random.Next(8);

        // These defects may stop the victim itself at any time. Behind a closed port, for example, it gets no snapshot.
        if (kind >= 3)
            _served.RemoveAll(client => client.Machine == victim);
        switch (kind)
        {
            case 0 or 1:
                world.Network.Cut(victim, other);
                world.Network.Cut(other, victim);
                return $"has no link to {other.Name}";
            case 2:
                world.Network.BlockDials(other, victim);
                return $"cannot be dialled by {other.Name}";
            case 3 or 4:
                foreach (SimMember caller in world.Members)
                    world.Network.BlockDials(caller, victim);
                return "has a closed peer port";
            case 5 or 6:
                victim.Freeze(kind == 5 ? Volumes.Log : Volumes.Data);
                return $"has a frozen disk ({victim.Frozen})";
            default:
                victim.Process!.StarvePool();
                return "has a starved pool";
        }
    }

    private async Task WatchAsync(string defect)
    {
        (long start, long actions, long elections) = (world.Now, Actions, Elections);
        PlannedCluster? unchanged = world.Planned;
        for (int failedRounds = 0; failedRounds > 0 || world.Now < start + Duration * _timeout.Ticks;)
        {
            if (unchanged is not null && world.Now > start + Notice * _timeout.Ticks)
            {
                Change(unchanged);
                unchanged = null;
            }

            await world.Delay(_timeout / 2);
            string[] unserved = await UnservedAsync();
            failedRounds = unserved.Length == 0 ? 0 : failedRounds + 1;

            // A network that is too slow for the timeouts moves the leader too.
            if (Elections > elections && Actions == actions)
                return;
            if (failedRounds <= FailedRoundsMax)
                continue;
            world.Fail(new Violation(CheckerNames.OptionalActions, $"{string.Join(", ", unserved)} stopped serving after {Actions - actions} optional actions, while only {defect}"));
            return;
        }

        world.Features.Add(FeatureEvent.ActionsBesideDefects, Actions > actions);
    }

    private void Change(PlannedCluster plan)
    {
        plan.Resize(plan.Voters + (plan.Voters > world.Plan.VotersMin && random.Chance(0.6) ? -1 : 1));
        _served.RemoveAll(client => !plan.Has(client.Machine));
    }

    private async Task<string[]> UnservedAsync()
    {
        // The victim is called too, or it would be idle.
        foreach (LocalClient other in world.Load.LocalClients.Except(_served).Where(static client => client.Machine.IsServing))
            _ = world.Load.Start(() => other.WriteAsync(_timeout));
        bool[] answers = await Task.WhenAll(_served.Select(client => client.IsServedAsync(_timeout)));
        return [.. _served.Where((_, place) => !answers[place]).Select(static client => client.Machine.Name)];
    }
}
