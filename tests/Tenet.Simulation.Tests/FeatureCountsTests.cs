using Tenet.Simulation.Features;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Tests;

/// <summary>A long range of seeds has each pair of features, and fails if it has not.</summary>
public sealed class FeatureCountsTests
{
    [Fact]
    public void Two_thousand_seeds_draw_each_pair_of_features_at_least_twenty_times()
    {
        FeatureCounts counts = CountsOf(static plan => plan);
        Assert.True(counts.RarestPair.Runs >= FeatureCounts.PairRunsMin, counts.ToString());
        Assert.False(counts.LacksPair);
    }

    [Fact]
    public void Two_features_that_never_meet_fail_the_range()
    {
        FeatureCounts counts = CountsOf(static plan => plan.Has(Feature.Upkeep) ? plan with { Archive = null } : plan);
        Assert.Equal((Feature.Upkeep, Feature.Archive, 0), counts.RarestPair);
        Assert.True(counts.LacksPair);
    }

    private static FeatureCounts CountsOf(Func<WorldPlan, WorldPlan> change)
    {
        FeatureCounts counts = new();
        for (ulong seed = 1; seed <= FeatureCounts.RunsForPairs; seed++)
            counts.AddRun(FeatureCounts.OfRun(change(WorldPlan.DrawWithFeatures(seed)).Has));
        return counts;
    }
}
