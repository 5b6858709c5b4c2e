using Tenet.Simulation.Calls;
using Tenet.Simulation.Checking;
using Tenet.Simulation.Faults;
using Tenet.Simulation.Planted;
using Tenet.Simulation.Worlds;
using Xunit.Abstractions;

namespace Tenet.Simulation.Tests;

/// <summary>Members heal while the faults last, and each known way in which a healing can do harm is found.</summary>
public sealed class HealingTests(ITestOutputHelper output)
{
    // A change of the code can give a seed another history. If a test gets slow, start it at the seed that its output names.
    private const ulong SeedsMax = 150;

    [Fact]
    [Trait("Run", "Long")]
    public void Healings_begin_and_end_among_the_faults()
    {
        HealingCounts healings = default;
        for (ulong seed = 1; healings is not { NewDatabases: > 0, Replacements: > 0, AmongFaults: >= 6 }; seed++)
        {
            Assert.True(seed <= 10, $"too few healings: {healings}");
            RunResult result = Runner.Run(seed, change: static plan => plan.WithDamage());
            Assert.True(result.Failure is null, result.Report);
            healings = healings.Plus(result.Healings);
        }
    }

    /// <param name="name">The bug.</param>
    /// <param name="first">A seed that was seen to find it; the following ones are tried too.</param>
    [Theory]
    [InlineData(nameof(EmptyMemberVotes), 25UL)]
    [InlineData(nameof(PagesTrustedAfterFirstRead), 10UL)]
    [InlineData(nameof(CopyIsAWitness), 47UL)]
    [InlineData(nameof(DamagedMemberStops), 1UL)]
    [InlineData(nameof(RemovedMemberReturns), 7UL)]
    [InlineData(nameof(AccusedCannotCompare), 5UL)]
    [Trait("Run", "Long")]
    public void A_planted_bug_of_the_healing_is_found(string name, ulong first)
    {
        (Func<PlantedBug> plant, string checker) = PlantedBugs.All[name];
        for (ulong seed = first; seed < first + SeedsMax; seed++)
        {
            Exception? failure = Runner.Run(seed, planted: plant, change: plan => Light(plan, changesMembers: name == nameof(RemovedMemberReturns))).Failure;
            if (failure is CheckFailedException found && found.Violation.Checker == checker)
            {
                output.WriteLine($"seed {seed} finds {name}: {found.Message}");
                return;
            }
        }

        Assert.Fail($"none of {SeedsMax} seeds lets {checker} find it");
    }

    /// <summary>Three members with damage, few calls and no other faults, so that a seed takes little time.</summary>
    private static WorldPlan Light(WorldPlan plan, bool changesMembers) => plan.WithDamage() with
    {
        Members = 3,
        Clients = 2,
        ClientPause = TimeSpan.FromMilliseconds(200),
        Imports = [],
        Calls = CallPlan.Plain,
        Features = null,
        Archive = null,
        Faults = changesMembers ? [FaultKind.Damage, FaultKind.MembershipChange] : [FaultKind.Damage],
    };
}
