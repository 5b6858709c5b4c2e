using Tenet.Foundation.Files.Simulation;
using Tenet.Raft;
using Tenet.Server.Tests.Cluster;
using static Tenet.Server.Tests.SelfHealing.Harm;

namespace Tenet.Server.Tests.SelfHealing;

/// <summary>Loss of memory is never taken for a first start, and a first start is as easy as in etcd.</summary>
public sealed class EmptyStartTests
{
    [Theory]
    [InlineData(3, 2)]
    [InlineData(5, 3)]
    public void A_majority_founds_a_cluster_and_the_others_come_later(int count, int first)
    {
        TestCluster cluster = new(count);
        cluster[0].Start();
        cluster.RunFor(TimeSpan.FromSeconds(20));
        Assert.Contains("tenet_healing_state{state=\"confirming-id\"} 1", cluster[0].Metrics);
        long startedAt = cluster.Clock.GetTimestamp();
        cluster.Members[1..first].ForEach(static member => member.Start());
        cluster.Put(cluster.Leader, "k", "v");
        Assert.InRange(cluster.Clock.GetElapsedTime(startedAt), TimeSpan.Zero, 2 * cluster[0].Options.ElectionTimeout);
        cluster.Members[first..].ForEach(static member => member.Heal());
        cluster.Settle();
        Assert.All(cluster.Members, static member => Assert.Empty(member.Copies));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_empty_founder_does_not_help_a_member_that_lags_to_lead(bool restartsWithSnapshotDue)
    {
        TestCluster cluster = Filled();
        (ClusterMemberUnderTest leader, ClusterMemberUnderTest lost, ClusterMemberUnderTest behind) = (cluster.Leader, cluster.FollowerOf(cluster.Leader), cluster.FollowerOf(cluster.Leader, 1));
        behind.Stop();
        cluster.Put(leader, "acknowledged", "yes");
        leader.CutPower(leader.Disk.Clone());
        LoseDisk(lost, InitialClusterState.New);
        if (restartsWithSnapshotDue)
        {
            lost.Options = lost.Options with { SnapshotCount = 1 };
            lost.Start();
            cluster.RunFor(TimeSpan.FromSeconds(1));
            lost.Stop();
        }

        lost.Start();
        behind.Start();
        for (int i = 0; i < 30; i++)
            lost.Supervise();
        Assert.Equal(0UL, behind.State.Lead);

        leader.Start();
        RequireHeals(cluster, lost, keepsId: false);
        Assert.Equal("yes", cluster.Get(behind, "acknowledged"));
        Assert.Empty(leader.Copies);
    }

    [Fact]
    public void A_peer_that_has_not_applied_the_adding_of_a_member_confirms_that_it_never_ran()
    {
        TestCluster cluster = Filled();
        (ClusterMemberUnderTest leader, ClusterMemberUnderTest gone, ClusterMemberUnderTest behind) = (cluster.Leader, cluster.FollowerOf(cluster.Leader), cluster.FollowerOf(cluster.Leader, 1));
        behind.Stop();
        (ClusterMemberUnderTest added, State.Members.ClusterMember description) = cluster.Newcomer(isLearner: false);
        cluster.Change(leader, ConfChangeType.AddNode, description);
        gone.Stop();
        cluster.RunUntil(() => !leader.State.IsLeader, "the leader has lost its quorum");
        behind.Start();
        added.Heal();
        cluster.Put(added, "three of four", "go on");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait("Run", "Long")]
    public void A_peer_that_does_not_know_that_a_member_ran_does_not_give_it_its_id_back(bool otherAnswers)
    {
        TestCluster cluster = Filled(2);
        (ClusterMemberUnderTest knows, ClusterMemberUnderTest behind) = (cluster.Leader, cluster.FollowerOf(cluster.Leader));
        (ClusterMemberUnderTest lost, State.Members.ClusterMember description) = cluster.Newcomer(isLearner: false);
        cluster.Change(knows, ConfChangeType.AddNode, description);
        cluster.RunFor(TimeSpan.FromSeconds(1));
        cluster.Network.Connects = (from, to) => from != behind.Id && to != behind.Id;
        lost.Heal();
        cluster.Put(knows, "acknowledged", "yes");
        LoseDisk(lost);
        cluster.Network.Connects = (from, to) => from != knows.Id && to != knows.Id;
        if (!otherAnswers)
            cluster.Network.Silent.Add(knows.Options.AdvertisePeerUrls[0]);
        for (int i = 0; i < 40; i++)
            lost.Supervise();
        Assert.False(behind.State.IsLeader);
        Assert.True(otherAnswers ? !lost.IsRunning : lost.Healing.Step.Next.Contains($"it waits for {knows.Name}. ", StringComparison.Ordinal));

        cluster.Network.Connects = static (_, _) => true;
        cluster.Network.Silent.Clear();
        RequireHeals(cluster, lost, keepsId: false);
        Assert.Equal("yes", cluster.Get(behind, "acknowledged"));
    }

    [Fact]
    public void A_member_that_never_ran_may_skip_the_wait_for_a_peer_that_is_gone()
    {
        TestCluster cluster = new();
        cluster.Members[..2].ForEach(static member => member.Start());
        cluster.Put(cluster.Leader, "k", "v");
        cluster.RunUntil(() => cluster.Running.All(static member => member.IsSound));
        cluster[0].CutPower(new SimFileSystem());
        cluster[2].Start();
        cluster.RunFor(TimeSpan.FromSeconds(10));
        Assert.Contains("start it once with --self-heal=false", cluster[2].Healing.Step.Next, StringComparison.Ordinal);

        cluster[2].Stop();
        cluster[2].Options = cluster[2].Options with { SelfHeal = false };
        cluster[2].Heal();
        Assert.Equal("v", cluster.Get(cluster[2], "k"));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void Any_member_of_a_cluster_that_grew_one_by_one_heals_with_its_first_flags(int index)
    {
        TestCluster cluster = Filled(1);
        Grow(cluster, 3);
        LoseDisk(cluster[index], cluster[index].Options.InitialClusterState);
        cluster.RunFor(TimeSpan.FromSeconds(6));
        cluster[index].Supervise();
        cluster.RunFor(TimeSpan.FromSeconds(1));
        RequireHeals(cluster, cluster[index], keepsId: false);
    }

    [Fact]
    public void Disks_that_return_to_a_cluster_which_was_founded_without_them_are_not_set_aside()
    {
        TestCluster cluster = Filled();
        SimFileSystem[] disks = [.. cluster.Members.Select(static member => member.Disk.Clone())];
        cluster.Members.ForEach(static member => LoseDisk(member, InitialClusterState.New));
        cluster.Members.ForEach(static member => member.Start());
        cluster.PutMany(cluster.Leader, 80, "other");
        cluster.RunFor(TimeSpan.FromSeconds(6));
        for (int i = 0; i < 2; i++)
        {
            SimFileSystem founded = cluster[i].Disk;
            cluster[i].Stop();
            cluster[i].Disk = disks[i];
            RequireStaysOut(cluster, cluster[i]);
            cluster[i].Disk = founded;
            cluster[i].Heal();
        }

        for (int i = 0; i < 3; i++)
            cluster[i].CutPower(disks[i]);
        cluster.Members.ForEach(static member => member.Start());
        RequireHeals(cluster, cluster[0], keepsId: true);
        Assert.All(cluster.Members, static member => Assert.Empty(member.Copies));
    }

    [Theory]
    [InlineData(3, 2, 0)]
    [InlineData(3, 2, 1)]
    [InlineData(3, 2, 80)]
    [InlineData(5, 3, 1)]
    [InlineData(5, 4, 1)]
    [Trait("Run", "Long")]
    public void A_disk_that_returns_to_a_cluster_which_a_majority_founded_again_stays_out(int count, int founders, int writes)
    {
        TestCluster cluster = FoundedAgain(count, founders);
        cluster.PutMany(cluster.Leader, writes, "other");

        // A supervisor starts it again and again, and during each start the founders can ask it for its standing.
        cluster.Network.HashTime = TimeSpan.FromSeconds(6);
        for (int round = 0; round < 3; round++)
            cluster.Members[founders..].ForEach(old => RequireStaysOut(cluster, old));
        cluster.Network.HashTime = TimeSpan.Zero;
        cluster.Put(cluster[0], "after", "v");
        Assert.Equal("v", cluster.Get(cluster[1], "after"));
        Assert.Null(cluster.Get(cluster[1], "a"));

        foreach (ClusterMemberUnderTest old in cluster.Members[founders..])
        {
            LoseDisk(old);
            old.Heal();
            Assert.Equal("v", cluster.Get(old, "after"));
        }
    }

    [Fact]
    public void Two_disks_that_return_together_do_not_let_each_other_in()
    {
        TestCluster cluster = FoundedAgain(5, 3);
        ulong first = cluster[3].Id;
        cluster.Network.Connects = (from, to) => from != first && to != first;
        cluster.Network.Silent.UnionWith(cluster.Members[..3].Select(static member => member.ListensAt));
        cluster[3].Start();
        cluster.Network.Silent.Clear();
        RequireStaysOut(cluster, cluster[4]);
    }

    [Fact]
    public void A_member_returns_to_peers_that_have_only_lost_their_history_number()
    {
        TestCluster cluster = Filled();
        cluster.Members.ForEach(static member => member.Stop());
        cluster.Members[..2].ForEach(static member => member.Disk.DeleteFile("/data/member/lineage"));
        cluster.Members[..2].ForEach(static member => member.Start());
        cluster.Put(cluster.Leader, "meanwhile", "v");
        RequireHeals(cluster, cluster[2], keepsId: true);
        Assert.Equal("v", cluster.Get(cluster[2], "meanwhile", serializable: true));
    }

    /// <summary>All members stop. The first ones lose their disks, and found the cluster again without the others.</summary>
    private static TestCluster FoundedAgain(int count, int founders)
    {
        TestCluster cluster = Filled(count);
        cluster.Members.ForEach(static member => member.Stop());
        cluster.Members[..founders].ForEach(static member => LoseDisk(member, InitialClusterState.New));
        cluster.Members[..founders].ForEach(static member => member.Start());
        cluster.RunUntil(
            () => cluster.Members[..founders].All(founder => founder.Running.Peers.Members.Members.Count(static member => member.ClientUrls.Count > 0) == founders),
            "the founders serve");
        return cluster;
    }

    private static void RequireStaysOut(TestCluster cluster, ClusterMemberUnderTest old)
    {
        old.Start();
        ForkTests.RequireRefuses(cluster, old);
        old.Stop();
    }
}
