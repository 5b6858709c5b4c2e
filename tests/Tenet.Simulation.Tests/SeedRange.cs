using Tenet.Simulation.Calls;
using Tenet.Simulation.Features;

namespace Tenet.Simulation.Tests;

/// <summary>The seeds that test runs go through: some of them always, the others where there is time.</summary>
internal static class SeedRange
{
    private const ulong Often = 4;
    private const ulong Last = 150;

    public static void RequireFirstToPass(ulong first) => RequireToPass(first, Often);

    public static void RequireOthersToPass(ulong first) => RequireToPass(first + Often, Last);

    /// <summary>Runs every second seed; a failure says which seed, its faults and its last events.</summary>
    private static void RequireToPass(ulong first, ulong last)
    {
        CallCounts calls = new();
        FeatureCounts features = new();
        for (ulong seed = first; seed <= last; seed += 2)
        {
            RunResult result = Runner.Run(seed);
            Assert.True(result.Failure is null, result.Report);
            calls.AddRun(result.Calls);
            features.AddRun(result.Features);
        }

        Assert.True(calls.Missing.Count == 0, calls.ToString());
        Assert.True(features.Missing.Count == 0, features.ToString());
    }
}
