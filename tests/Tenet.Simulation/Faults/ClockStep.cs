using Tenet.Foundation.Randomness;
using Tenet.Simulation.Archives;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Faults;

/// <summary>A wall clock, most often the leader's, is set forwards or back by hours or days, and corrected some seconds later.</summary>
internal sealed class ClockStep(World world, SeededRandom random) : Fault(world, random, FaultKind.ClockStep, TimeSpan.FromSeconds(9))
{
    protected override void Strike()
    {
        if ((Random.Chance(0.7) ? Leader() : PickRunning()) is not { } member)
            return;
        member.Clock.Step = TimeSpan.FromHours(Random.Logarithmic(2, 1_000)) * (Random.Chance(0.6) ? -1 : 1);
        World.Archive!.HasWrongClock = true;
        World.Archive.Counts.Add(ArchiveEvent.ClockSteps);
        Tell(member, $"wall clock steps by {member.Clock.Step}");
        Later(TimeSpan.FromSeconds(0.2), TimeSpan.FromSeconds(6), () =>
        {
            member.Clock.Step = TimeSpan.Zero;
            Tell(member, "wall clock is corrected");
        });
    }

    protected override void TakeBack()
    {
        foreach (SimMember member in World.Members)
            member.Clock.Step = TimeSpan.Zero;
    }
}
