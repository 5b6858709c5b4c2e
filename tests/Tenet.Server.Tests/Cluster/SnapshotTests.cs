using System.Text;
using System.Text.Json.Nodes;
using Tenet.Foundation.Randomness;
using Tenet.Server.Tests.SelfHealing;
using Tenet.Server.Tests.Support;

namespace Tenet.Server.Tests.Cluster;

public sealed class SnapshotTests
{
    private static readonly Func<MemberOptions, MemberOptions> ShortLog =
        static options => options with { SnapshotCount = 40, SnapshotCatchUpEntries = 5 };

    [Fact]
    public void A_follower_behind_the_log_gets_the_database_and_follows_from_there()
    {
        TestCluster cluster = TestCluster.Started(configure: ShortLog);
        (ClusterMemberUnderTest leader, ClusterMemberUnderTest follower) = LeaveBehind(cluster);
        follower.Start();
        cluster.PutMany(leader, 20, "meanwhile");
        cluster.Settle();
        Assert.Equal(1, cluster.Network.SnapshotsDelivered);
        Assert.True(follower.Log.Has("applied snapshot"));
        Assert.Equal("later-399", cluster.Get(follower, "later49", serializable: true));

        // It is a member like any other again: it writes, and starts again from what it has.
        cluster.Put(follower, "through", "it");
        follower.CutPower(new SeededRandom(5));
        follower.Start();
        cluster.Settle();
        Assert.Equal("it", cluster.Get(follower, "through", serializable: true));
        Assert.Equal(1, cluster.Network.SnapshotsDelivered);
    }

    [Fact]
    public void A_database_that_does_not_fit_is_refused_and_one_that_only_just_fits_is_taken()
    {
        TestCluster cluster = TestCluster.Started(configure: ShortLog);
        (ClusterMemberUnderTest leader, ClusterMemberUnderTest follower) = LeaveBehind(cluster);
        cluster.Put(leader, "large", new string('.', 1_000_000));
        cluster.Network.HoldsSnapshots = true;
        follower.Start();
        cluster.RunFor(TimeSpan.FromSeconds(1));
        follower.Disk.CapacityBytes = follower.Disk.OccupiedBytes + 900_000;
        cluster.Network.HoldsSnapshots = false;
        cluster.RunUntil(() => cluster.Network.SnapshotRefusal is not null);
        Assert.Matches("database needs .* MB free in /data/member/snap, and there are 900 kB", cluster.Network.SnapshotRefusal);

        follower.Disk.CapacityBytes = follower.Disk.OccupiedBytes + leader.Running.Engine.Data.Backend.Size + 300_000;
        cluster.RunUntil(() => follower.Log.Has("applied snapshot"));
    }

    [Fact]
    public void A_database_that_arrives_damaged_is_refused_and_the_follower_keeps_its_own()
    {
        TestCluster cluster = TestCluster.Started(configure: ShortLog);
        (_, ClusterMemberUnderTest follower) = LeaveBehind(cluster);
        cluster.Network.ChangesSnapshots = static piece => piece.AsSpan().Replace((byte)'9', (byte)'8');
        follower.Start();
        cluster.RunUntil(() => cluster.Network.SnapshotRefusal is not null);
        Assert.Equal(0, cluster.Network.SnapshotsDelivered);
        Assert.Null(follower.Running.Engine.Healing.Database.Damage);

        cluster.Network.ChangesSnapshots = null;
        cluster.RunUntil(() => follower.Log.Has("applied snapshot"));
        cluster.Settle();
        Assert.Equal("later-399", cluster.Get(follower, "later49", serializable: true));
    }

    [Fact]
    public void Databases_that_wait_to_be_installed_are_not_purged()
    {
        TestCluster cluster = TestCluster.Started(configure: static options => ShortLog(options) with { MaxSnapshotFiles = 1 });
        (ClusterMemberUnderTest leader, ClusterMemberUnderTest follower) = LeaveBehind(cluster);
        follower.Start();
        follower.Stalled = ["apply"];
        cluster.RunUntil(() => cluster.Network.SnapshotsDelivered == 1);

        // A leader keeps the entries after a snapshot for the follower that got it, but the next leader does not.
        cluster.Network.Connects = (from, to) => to != follower.Id;
        cluster.PutMany(leader, 400, "second");
        Harm.MakeLeader(cluster, cluster.Members.Single(member => member != leader && member != follower));
        cluster.Network.Connects = static (_, _) => true;
        cluster.RunUntil(() => cluster.Network.SnapshotsDelivered > 1, "a second database arrives");
        cluster.RunFor(TimeSpan.FromSeconds(35));

        follower.Stalled = [];
        cluster.Put(follower, "through", "it");
        cluster.Settle();
        Assert.DoesNotContain(follower.Disk.List("/data/member/snap"), static name => name.EndsWith(".snap.db", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(100)]
    public void A_snapshot_with_keys_of_version_2_stops_the_member_until_it_is_told_to_drop_them(int directories)
    {
        TestCluster cluster = TestCluster.Started(configure: ShortLog);
        (ClusterMemberUnderTest leader, ClusterMemberUnderTest follower) = LeaveBehind(cluster);
        cluster.Network.RewritesDocuments = document =>
        {
            JsonNode store = JsonNode.Parse(document.Span)!;
            store["Root"]!["Children"]!["1"]!["Children"] = "KEYS";
            string keys = Enumerable.Range(0, directories).Aggregate("null", static (inner, _) => $$"""{"a":{"Children":{{inner}} } }""");
            return Encoding.UTF8.GetBytes(store.ToJsonString().Replace("\"KEYS\"", keys, StringComparison.Ordinal));
        };
        for (int start = 0; start < 2; start++)
        {
            follower.Start();
            cluster.RunUntil(() => !follower.IsRunning);
            Assert.EndsWith("start it with --v2-deprecation=write-only-drop-data", follower.Failure?.Message, StringComparison.Ordinal);
            cluster.Put(leader, "meanwhile", "served");
        }

        Assert.Equal(0, cluster.Network.SnapshotsDelivered);
        foreach (bool drops in (bool[])[true, false])
        {
            follower.Options = follower.Options with { DropsV2Keys = drops };
            follower.Start();
            cluster.Settle();
            Assert.Equal("served", cluster.Get(follower, "meanwhile", serializable: true));
            follower.Stop();
        }
    }

    [Fact]
    public void A_snapshot_without_a_version_2_store_is_taken_and_started_from()
    {
        TestCluster cluster = TestCluster.Started(configure: ShortLog);
        (ClusterMemberUnderTest leader, ClusterMemberUnderTest follower) = LeaveBehind(cluster);
        cluster.Network.RewritesDocuments = static _ => default;
        follower.Start();
        cluster.RunUntil(() => follower.Log.Has("applied snapshot"));
        follower.CutPower(new SeededRandom(5));
        follower.Start();
        cluster.Settle();
        Assert.Equal(leader.Running.Peers.Members.Voters, follower.Running.Peers.Members.Voters);
        Assert.Equal(3, follower.Running.Engine.Node.Status.ConfState.Voters.Count);
        cluster.Put(follower, "through", "it");
    }

    [Fact]
    public void A_snapshot_that_is_lost_on_its_way_is_sent_again()
    {
        TestCluster cluster = TestCluster.Started(configure: ShortLog);
        (_, ClusterMemberUnderTest follower) = LeaveBehind(cluster);
        cluster.Network.HoldsSnapshots = true;
        follower.Start();
        cluster.RunFor(TimeSpan.FromSeconds(2));
        cluster.Network.Connects = (from, to) => to != follower.Id;
        cluster.Network.DeliverSnapshots();
        Assert.Equal(0, cluster.Network.SnapshotsDelivered);
        cluster.Network.Connects = static (_, _) => true;
        cluster.Network.HoldsSnapshots = false;
        cluster.Settle();
        Assert.Equal(1, cluster.Network.SnapshotsDelivered);
    }

    [Fact]
    public void Entries_after_a_snapshot_are_kept_while_it_is_being_sent()
    {
        TestCluster cluster = TestCluster.Started(configure: ShortLog);
        (ClusterMemberUnderTest leader, ClusterMemberUnderTest follower) = LeaveBehind(cluster);
        cluster.Network.HoldsSnapshots = true;
        follower.Start();
        cluster.RunFor(TimeSpan.FromSeconds(2));

        // Much more than the log keeps otherwise; without these entries the follower would need the next snapshot.
        cluster.PutMany(leader, 600, "meanwhile");
        cluster.Network.HoldsSnapshots = false;
        cluster.Settle();
        Assert.Equal(1, cluster.Network.SnapshotsDelivered);
    }

    [Fact]
    public void Power_may_fail_before_any_disk_operation_of_taking_a_snapshot_over()
    {
        SeededRandom random = new(17);
        bool ended = false;
        for (int cut = 1; !ended; cut++)
        {
            TestCluster cluster = TestCluster.Started(configure: ShortLog);
            (_, ClusterMemberUnderTest follower) = LeaveBehind(cluster, 120);
            PowerCut fault = new(cut, random.Fork());
            follower.Disk.Faults = fault.On(follower.Disk);
            ended = RunUntilCut(cluster, follower);
            if (!ended)
            {
                follower.CutPower(fault.Crashed!);
                follower.Start();
                cluster.Settle();
            }

            Assert.Equal("later-119", cluster.Get(follower, "later19", serializable: true));
            Assert.Equal("k-29", cluster.Get(follower, "k29", serializable: true));
        }
    }

    private static bool RunUntilCut(TestCluster cluster, ClusterMemberUnderTest follower)
    {
        try
        {
            follower.Start();
            cluster.Settle();
            return true;
        }
        catch (PowerCutException)
        {
            return false;
        }
    }

    /// <summary>A follower whose next entries its leader has no more.</summary>
    private static (ClusterMemberUnderTest Leader, ClusterMemberUnderTest Follower) LeaveBehind(TestCluster cluster, int writes = 400)
    {
        ClusterMemberUnderTest leader = cluster.Leader;
        cluster.PutMany(leader, 30);
        cluster.Settle();
        ClusterMemberUnderTest follower = cluster.FollowerOf(leader);
        follower.CutPower(new SeededRandom(2));
        cluster.PutMany(leader, writes, "later");
        return (leader, follower);
    }
}
