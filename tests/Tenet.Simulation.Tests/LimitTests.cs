using Google.Protobuf;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Simulation.Calls;
using Tenet.Simulation.Checking;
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

    /// <summary>All of them pass the admission before the first is applied. Chance seldom brings that about.</summary>
    [Fact]
    public void Writes_that_cross_the_quota_together_leave_a_true_history()
    {
        SynchronizationContext.SetSynchronizationContext(null);
        World world = new(Quiet(WorldPlan.DrawWithFeatures(1), Hoard.Keys, Feature.TightQuota));
        world.FaultMix.End();
        world.Begin();
        Task[] writers = [.. Enumerable.Range(0, 16).Select(number => world.Load.Start(async () =>
        {
            Session session = new(world, world.Load.NewPort(Credentials.RootCertificate), new SeededRandom(1), TimeSpan.FromSeconds(10));
            for (int i = 0; i < 100 && session.LastError is null; i++)
                await session.CallAsync<PutResponse>(new PutRequest { Key = ByteString.CopyFromUtf8($"{Hoarder.Prefix}{number}/{i}"), Value = ByteString.CopyFrom(new byte[20_000]) });
            Assert.Equal(EtcdErrors.NoSpace.Message, session.LastError?.Message);
        }))];
        Assert.True(world.RunUntil(world.Now + TimeSpan.TicksPerMinute, () => writers.All(static writer => writer.IsCompleted)));

        Assert.All(writers, static writer => Assert.True(writer.IsCompletedSuccessfully));
        Assert.Null(LinearizabilityChecker.Check(world.History.Operations, world.Checker!.Reference.Keys));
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
