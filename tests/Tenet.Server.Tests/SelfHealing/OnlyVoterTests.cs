using Tenet.Foundation.Files.Simulation;
using Tenet.Server.Peers;
using Tenet.Server.Tests.Cluster;
using static Tenet.Server.Tests.SelfHealing.Harm;

namespace Tenet.Server.Tests.SelfHealing;

/// <summary>A member whose disk says that it is alone does not lead beside the cluster that has grown from it.</summary>
public sealed class OnlyVoterTests
{
    [Theory]
    [InlineData(2, false, 10_000UL)]
    [InlineData(3, false, 10_000UL)]
    [InlineData(3, true, 10_000UL)]
    [InlineData(3, true, 20UL)]
    [InlineData(5, false, 20UL)]
    public void A_member_that_is_rolled_back_to_when_it_was_alone_catches_up_each_time(int count, bool wasFollower, ulong snapshotCount)
    {
        (TestCluster cluster, SimFileSystem alone) = GrownFromOne(count, snapshotCount);
        for (int time = 0; time < 2; time++)
        {
            MakeLeader(cluster, cluster[wasFollower ? 1 : 0]);
            cluster.Put(cluster.Leader, "acknowledged", $"{time}");
            cluster[0].CutPower(alone.Clone());
            cluster.RunFor(TimeSpan.FromSeconds(3));
            cluster[0].Start();
            cluster.RunUntil(() => cluster[0].Running.Ready.IsCompleted, "it serves");
            Assert.Equal($"{time}", cluster.Get(cluster[0], "acknowledged"));
            RequireHeals(cluster, cluster[0], keepsId: true);
            Assert.Empty(cluster[0].Copies);
        }
    }

    [Fact]
    public void A_disk_from_before_the_first_commit_of_its_database_catches_up_too()
    {
        TestCluster cluster = new(1);
        cluster[0].Start();
        cluster[0].Stalled = ["commit"];
        cluster.Put(cluster.Leader, "acknowledged", "no");
        SimFileSystem young = cluster[0].Disk.Clone();
        cluster[0].Stalled = [];
        Grow(cluster, 3);
        cluster.Put(cluster.Leader, "acknowledged", "yes");
        cluster[0].CutPower(young);
        cluster.RunFor(TimeSpan.FromSeconds(3));
        cluster[0].Start();
        Assert.True(cluster[0].Healing.Log.IsMute);
        cluster[0].Heal();
        Assert.Equal("yes", cluster.Get(cluster[0], "acknowledged"));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void A_first_member_that_has_lost_its_disk_never_serves_an_empty_store(int count)
    {
        TestCluster cluster = GrownFromOne(count).Cluster;
        LoseDisk(cluster[0], InitialClusterState.New);
        cluster.RunFor(TimeSpan.FromSeconds(3));
        cluster[0].Start();
        RequireEndsWithoutServing(cluster);
        RequireHeals(cluster, cluster[0], keepsId: count == 2);
    }

    [Fact]
    public void A_first_member_that_has_founded_again_unheard_and_taken_no_writes_heals()
    {
        TestCluster cluster = GrownFromOne(3).Cluster;
        LoseDisk(cluster[0], InitialClusterState.New);
        cluster.Network.Connects = (from, to) => from != cluster[0].Id && to != cluster[0].Id;
        cluster[0].Heal();
        cluster.RunFor(TimeSpan.FromSeconds(5));
        cluster.Network.Connects = static (_, _) => true;
        cluster.RunUntil(() => !cluster[0].IsRunning, "it finds out");
        RequireHeals(cluster, cluster[0], keepsId: false);
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 1)]
    [InlineData(true, 200)]
    public void Writes_that_it_took_while_nobody_could_reach_it_are_kept_for_a_person(bool isRolledBack, int writes)
    {
        (TestCluster cluster, SimFileSystem alone) = GrownFromOne(3, snapshotCount: 20);
        ClusterMemberUnderTest first = cluster[0];
        first.CutPower(isRolledBack ? alone : new SimFileSystem());
        cluster.Network.Connects = (from, to) => from != first.Id && to != first.Id;
        first.Heal();
        cluster.PutMany(first, writes, "elsewhere");
        cluster.RunFor(TimeSpan.FromSeconds(3));
        cluster.PutMany(cluster[1], 400, "meanwhile");
        cluster.Network.Connects = static (_, _) => true;
        cluster.RunUntil(() => !first.IsRunning, "it finds out");
        for (int start = 0; start < 2; start++)
        {
            Assert.Contains("may have writes that the others lack", Assert.IsType<MemberStartException>(first.Failure).Message, StringComparison.Ordinal);
            first.Start();
            RequireEndsWithoutServing(cluster);
        }

        cluster.Members[1..].ForEach(static member => member.CutPower(member.Disk.Clone()));
        first.Start();
        Assert.NotNull(cluster.Get(first, "elsewhere0"));
        Assert.Empty(first.Copies);
    }

    /// <summary>No leader of the others sends to this ID: they know it under a new one, or have no quorum without it.</summary>
    [Theory]
    [InlineData(3, true)]
    [InlineData(2, false)]
    public void It_ends_when_the_others_only_dial_it(int count, bool wasReplaced)
    {
        (TestCluster cluster, SimFileSystem alone) = GrownFromOne(count);
        ClusterMemberUnderTest first = cluster[0];
        if (wasReplaced)
        {
            LoseDisk(first, InitialClusterState.New);
            RequireHeals(cluster, first, keepsId: false);
        }

        cluster.Members.ForEach(static member => member.CutPower(member.Disk.Clone()));
        first.Disk = alone;
        first.Heal();
        cluster.Members[1..].ForEach(static member => member.Start());
        cluster.Network.Dial(first.ListensAt);
        cluster.RunUntil(() => !first.IsRunning, "it finds out");
        Assert.Contains("needs-operator", System.Text.Encoding.UTF8.GetString(Read(first.Disk, Report)), StringComparison.Ordinal);
        first.Start();
        RequireEndsWithoutServing(cluster);

        first.Disk.DeleteDirectory("/data/member");
        first.Options = cluster.Members[^1].Options with { Name = first.Name, AdvertisePeerUrls = first.Options.AdvertisePeerUrls };
        Waits(first);
        RequireHeals(cluster, first, keepsId: count == 2);
        Assert.NotNull(cluster.Get(first, "later0"));
    }

    [Fact]
    public void A_log_with_a_term_of_its_own_is_not_taken_for_the_beginning_of_the_others()
    {
        (TestCluster cluster, SimFileSystem alone) = GrownFromOne(3);
        cluster.Members.ForEach(static member => member.CutPower(member.Disk.Clone()));
        cluster[0].Disk = alone;
        cluster[0].Heal();
        cluster[0].Stop();
        cluster.Network.Loses = static message => message is Raft.VoteRequest;
        cluster.Members[1..].ForEach(static member => member.Start());
        cluster.RunFor(TimeSpan.FromSeconds(1));
        cluster[0].Start();
        RequireEndsWithoutServing(cluster);
        Assert.False(cluster[0].Disk.FileExists("/data/member/loss"));
    }

    [Fact]
    public void While_a_voter_is_down_it_waits_also_after_a_restart_and_names_a_member_with_the_writes()
    {
        (TestCluster cluster, SimFileSystem alone) = GrownFromOne(3);
        cluster[2].Stop();
        cluster[0].CutPower(alone);
        for (int start = 0; start < 2; start++)
        {
            cluster[0].CutPower(cluster[0].Disk.Clone());
            cluster[0].Start();
            cluster.RunFor(TimeSpan.FromSeconds(10));
            Assert.Contains("It waits for n3. If their data is gone for good, start n2 once with --force-new-cluster", cluster[0].Healing.Step.Next, StringComparison.Ordinal);
        }

        cluster[2].Start();
        RequireHeals(cluster, cluster[0], keepsId: true);
        Assert.NotNull(cluster.Get(cluster[0], "later0"));
    }

    [Fact]
    public void Beside_etcd_it_does_not_serve_and_names_the_way_out()
    {
        (TestCluster cluster, SimFileSystem alone) = GrownFromOne(3);
        cluster.Network.Kind = PeerKind.Etcd;
        cluster[0].CutPower(alone);
        cluster[0].Start();
        RequireEndsWithoutServing(cluster);
        Assert.Contains("move /data/member elsewhere", cluster[0].Failure!.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_forced_member_restarts_beside_members_that_it_never_knew()
    {
        TestCluster cluster = Filled(2);
        SimFileSystem ofTwo = cluster[0].Disk.Clone();
        Grow(cluster, 3);
        cluster.Members[..2].ForEach(static member => member.CutPower(new SimFileSystem()));
        cluster[0].Disk = ofTwo;
        foreach (bool forces in new[] { true, false, false })
        {
            cluster[0].Options = cluster[0].Options with { ForceNewCluster = forces };
            cluster[0].Heal();
            cluster.Put(cluster[0], "after", "v");
            cluster[0].Stop();
        }
    }

    private static (TestCluster Cluster, SimFileSystem Alone) GrownFromOne(int count, ulong snapshotCount = 10_000)
    {
        TestCluster cluster = Filled(1, options => OffLoopback(options) with { SnapshotCount = snapshotCount, SnapshotCatchUpEntries = 5 });
        SimFileSystem alone = cluster[0].Disk.Clone();
        Grow(cluster, count);
        cluster.PutMany(cluster.Leader, 30, "later");
        return (cluster, alone);
    }

    /// <summary>A first start on loopback does not listen for peers.</summary>
    private static MemberOptions OffLoopback(MemberOptions options)
    {
        static string[] Moved(IEnumerable<string> urls) => [.. urls.Select(static url => url.Replace("127.0.0.1", "192.0.2.1", StringComparison.Ordinal))];
        return options with
        {
            AdvertisePeerUrls = Moved(options.AdvertisePeerUrls),
            InitialCluster = [.. options.InitialCluster.Select(static member => member with { PeerUrls = Moved(member.PeerUrls) })],
        };
    }

    private static void RequireEndsWithoutServing(TestCluster cluster)
    {
        Member started = cluster[0].Running;
        cluster.RunUntil(() => !cluster[0].IsRunning || started.Ready.IsCompletedSuccessfully, "it finds out");
        Assert.False(started.Ready.IsCompletedSuccessfully);
    }
}
