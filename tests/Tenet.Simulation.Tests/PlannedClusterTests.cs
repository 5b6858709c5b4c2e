using Tenet.Simulation.Features;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Tests;

public sealed class PlannedClusterTests
{
    [Fact]
    [Trait("Run", "Long")]
    public void A_plan_does_not_shrink_to_a_voter_that_cannot_apply()
    {
        const long Wait = 20 * TimeSpan.TicksPerSecond;
        SynchronizationContext.SetSynchronizationContext(null);
        FeaturePlan features = FeaturePlan.Draw(1) with { On = [Feature.Plan], HasDefect = false };
        World world = new(WorldPlan.Draw(1).Plain() with { Members = 3, Clients = 0, Faults = [], Imports = [], Archive = null, Features = features });
        world.Begin();
        SimMember[] followers = [.. world.Members.Where(machine => machine.IsWanted && machine != world.Leader())];
        SimProcess stalled = followers[0].Process!;
        bool HasShrunk() => world.Listed()!.Voters.Count == 2;

        TurnSlot apply = stalled.Slots.Single(static slot => slot.Turn.Name == "apply");
        apply.NotBefore = world.Now + 2 * Wait;
        world.RunUntil(world.Now + Wait);
        world.Planned!.Remove(followers[1]);

        Assert.False(world.RunUntil(apply.NotBefore, HasShrunk));
        Assert.True(world.RunUntil(world.Now + Wait, HasShrunk));
    }
}
