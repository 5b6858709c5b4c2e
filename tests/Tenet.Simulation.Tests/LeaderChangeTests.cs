using Google.Protobuf;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Simulation.Calls;
using Tenet.Simulation.Checking;
using Tenet.Simulation.Planted;
using Tenet.Simulation.Workload;
using Tenet.Simulation.Worlds;
using Xunit.Abstractions;

namespace Tenet.Simulation.Tests;

/// <summary>One leader after the other is lost, and nothing else goes wrong.</summary>
public sealed class LeaderChangeTests(ITestOutputHelper output)
{
    private const int Changes = 8;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_change_of_leader_leaves_no_outcome_unknown(bool isFrozen)
    {
        SynchronizationContext.SetSynchronizationContext(null);
        World world = new(Quiet());
        world.Begin();
        for (int i = 0; i < Changes; i++)
        {
            world.RunUntil(world.Now + TimeSpan.TicksPerSecond);
            SimMember leader = world.Leader()!;
            if (isFrozen)
                leader.Pause();
            else
                leader.Kill();
            Assert.True(world.RunUntil(world.Now + 10 * TimeSpan.TicksPerSecond, () => world.Leader() is not null));
            world.RunUntil(world.Now + TimeSpan.TicksPerSecond / 5);
            leader.Resume();
            leader.Start();
        }

        world.Finish();

        CallCounts counts = world.Calls;
        output.WriteLine(counts.ToString());
        Assert.Equal(0, counts.Unknown);
        Assert.True(counts[CallEvent.ProposedAgain] > 0);
        Assert.InRange(counts[CallEvent.JudgedAcrossLeaders], Math.Max(Changes, counts[CallEvent.AcrossLeaders] / 2), long.MaxValue);
    }

    /// <summary>The bug shows only if the frozen leader wakes up while a follower lags, which chance seldom brings about.</summary>
    [Theory]
    [InlineData(nameof(ShortReadInStaleTerm), true)]
    [InlineData(nameof(ShortReadWithoutMajority), false)]
    [Trait("Run", "Long")]
    public void A_read_that_a_former_leader_confirms_is_found_only_with_a_stale_term(string bug, bool isFound)
    {
        SynchronizationContext.SetSynchronizationContext(null);
        World world = new(Quiet() with { Clients = 0 }, planted: PlantedBugs.All[bug].Plant);
        world.Begin();
        SimMember former = world.Leader()!;
        void Await(Func<Task> client)
        {
            Task call = world.Load.Start(client);
            Assert.True(world.RunUntil(world.Now + 10 * TimeSpan.TicksPerSecond, () => call.IsCompleted));
        }

        Session reader = new(world, world.Load.NewPort(Credentials.RootCertificate), new SeededRandom(1), TimeSpan.FromSeconds(3));
        Task ReadAt(SimMember member)
        {
            reader.Target = member;
            return reader.CallAsync<RangeResponse>(new RangeRequest { Key = ByteString.CopyFromUtf8("k0") });
        }

        foreach (SimMember member in world.Members)
            Await(() => ReadAt(member));
        former.Pause();
        Assert.True(world.RunUntil(world.Now + 10 * TimeSpan.TicksPerSecond, () => world.Leader() is not null));
        world.RunUntil(world.Now + TimeSpan.TicksPerSecond);
        SimMember follower = world.Members.Single(member => member != former && member != world.Leader());
        follower.Process!.Slots.Single(static slot => slot.Turn.Name == "apply").NotBefore = world.Now + TimeSpan.TicksPerSecond;
        Await(() => world.Load.WriteThroughAsync(world.Leader()!));
        world.After(TimeSpan.FromMilliseconds(100), former.Resume);
        Await(() => ReadAt(follower));

        Assert.IsType<RangeResponse>(world.History.Operations[^1].Response);
        Violation? violation = LinearizabilityChecker.Check(world.History.Operations, world.Checker!.Reference.Keys);
        Assert.True(isFound ? violation?.ToString().Contains("does not see", StringComparison.Ordinal) : violation is null, $"{violation}");
    }

    /// <summary>Elections are short, so that no client's deadline passes during one.</summary>
    private static WorldPlan Quiet()
    {
        WorldPlan plan = WorldPlan.Draw(1).Plain();
        return plan with
        {
            Members = 3,
            Clients = 6,
            Watchers = 0,
            ClientPause = TimeSpan.FromMilliseconds(30),
            Faults = [],
            Imports = [],
            Archive = null,
            Network = new LinkQuality(TimeSpan.TicksPerMillisecond, 5 * TimeSpan.TicksPerMillisecond, 0, 0, 0),
            Calls = CallPlan.Plain with { ShareWithIds = 0.5 },
            Settings = plan.Settings.With(plan.Settings.Options with
            {
                HeartbeatInterval = TimeSpan.FromMilliseconds(40),
                ElectionTimeout = TimeSpan.FromMilliseconds(400),
                SnapshotCatchUpEntries = 100_000,
                SnapshotCatchUpBytes = 100_000_000,
            }),
        };
    }
}
