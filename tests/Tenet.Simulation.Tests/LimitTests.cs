using Tenet.Simulation.Features;
using Tenet.Simulation.Workload;
using Tenet.Simulation.Worlds;
using Xunit.Abstractions;

namespace Tenet.Simulation.Tests;

/// <summary>Each hoard reaches each limit, whatever the seeds draw. The full cluster restarts, and takes writes again.</summary>
public sealed class LimitTests(ITestOutputHelper output)
{
    [Theory]
    [Trait("Run", "Long")]
    [InlineData(nameof(Feature.TightMemory), nameof(FeatureEvent.MemoryRefusals))]
    [InlineData(nameof(Feature.TightQuota), nameof(FeatureEvent.NoSpaceRefusals))]
    [InlineData(nameof(Feature.TightDisks), nameof(FeatureEvent.DiskRefusals))]
    public void Each_hoard_fills_the_limit_but_history_with_upkeep(string limit, string refusal)
    {
        foreach (Hoard hoard in Enum.GetValues<Hoard>())
        {
            Assert.NotEqual(0, Fill(hoard, Enum.Parse<Feature>(limit))[Enum.Parse<FeatureEvent>(refusal)]);
            Assert.Equal(hoard == Hoard.History ? 0 : 1, Fill(hoard, Enum.Parse<Feature>(limit), Feature.Upkeep)[FeatureEvent.FillsWithUpkeep]);
        }
    }

    [Fact]
    [Trait("Run", "Long")]
    public void Short_keys_that_fill_the_memory_go_in_parts_with_compactions_between()
    {
        SynchronizationContext.SetSynchronizationContext(null);
        World world = new(Quiet(WorldPlan.DrawWithFeatures(1), Hoard.Keys, Feature.TightMemory));

        // This keeps the tenant out, whose history would be the first to go.
        world.FaultMix.End();
        world.Begin();
        world.Load.Start(world.Load.Caretaker.RunAsync);
        world.Load.Start(() => world.Load.Hoarder.FillAsync(Hoard.Keys));
        world.RunUntil(world.Now + TimeSpan.TicksPerMinute);
        world.Finish();

        output.WriteLine($"{world.Features}");
        Assert.NotEqual(0, world.Features[FeatureEvent.DeletionsInParts]);
        Assert.NotEqual(0, world.Features[FeatureEvent.RefusedDeletions]);
        Assert.All(world.Checker!.Reference.Keys.Keys, key => Assert.Null(world.Checker.Reference.Keys.Find(key, world.HighestRevision)));
    }

    private static WorldPlan Quiet(WorldPlan plan, Hoard hoard, params Feature[] features) => plan.Plain() with
    {
        Members = 1,
        Clients = 0,
        Faults = [],
        FaultPhase = TimeSpan.Zero,
        Imports = [],
        Archive = null,
        Features = plan.Features! with { On = features, Faults = [], Hoard = hoard, FillsAmongFaults = false },
    };

    private FeatureCounts Fill(Hoard hoard, params Feature[] features)
    {
        RunResult result = Runner.Run(1, change: plan => Quiet(plan, hoard, features));
        output.WriteLine($"{hoard} with {string.Join(", ", features)}: {result.Features}");
        Assert.True(result.Failure is null, result.Report);
        return result.Features!;
    }
}
