using Tenet.Foundation.Files.Simulation;
using Tenet.Foundation.Randomness;
using Tenet.Server.Peers;
using Tenet.Server.Tests.Cluster;
using Tenet.Server.Tests.Support;
using static Tenet.Server.Tests.SelfHealing.Harm;

namespace Tenet.Server.Tests.SelfHealing;

/// <summary>A member that has forgotten recovers without the quorum that it weakens, and never helps a log that lacks a write.</summary>
public sealed class ForgettingTests
{
    [Theory]
    [InlineData(2, 1, 20)]
    [InlineData(3, 1, 20)]
    [InlineData(3, 1, 150)]
    [InlineData(3, 2, 20)]
    [InlineData(5, 4, 20)]
    public void Followers_that_were_rolled_back_catch_up_without_an_election_each_time(int count, int victims, int writes)
    {
        TestCluster cluster = Filled(count, static options => options with { SnapshotCount = 20, SnapshotCatchUpEntries = 5 });
        ulong term = cluster.Leader.State.Term;
        for (int time = 0; time < 4; time++)
        {
            List<ClusterMemberUnderTest> back = RollBack(cluster, victims, writes);
            back.ForEach(static member => member.Start());
            RequireAllWrites(cluster);
        }

        Assert.Equal(term, cluster.Leader.State.Term);
    }

    [Theory]
    [InlineData(1UL)]
    [InlineData(2UL)]
    [InlineData(3UL)]
    public void Followers_that_return_after_the_leader_has_stepped_down_do_not_elect_each_other(ulong seed)
    {
        TestCluster cluster = Filled(seed: seed);
        ClusterMemberUnderTest leader = cluster.Leader;
        List<ClusterMemberUnderTest> back = RollBack(cluster, 2);
        cluster.RunUntil(() => !leader.State.IsLeader);
        leader.Stalled = ["consensus"];
        back.ForEach(static member => member.Start());
        cluster.RunFor(TimeSpan.FromSeconds(4));
        leader.Stalled = [];
        RequireAllWrites(cluster);
    }

    [Fact]
    public void Two_followers_that_know_of_their_loss_elect_the_third_after_a_restart_of_all()
    {
        TestCluster cluster = Filled();
        FindOutAlone(cluster, RollBack(cluster, 2));
        cluster.Members.ForEach(static member => member.CutPower(new SeededRandom(1)));
        cluster.Members.ForEach(static member => member.Start());
        RequireAllWrites(cluster);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_member_that_has_forgotten_does_not_help_one_that_lags_to_lead(bool hasFloor)
    {
        TestCluster cluster = Filled();
        (ClusterMemberUnderTest leader, ClusterMemberUnderTest behind) = (cluster.Leader, cluster.FollowerOf(cluster.Leader, 1));
        cluster.Network.Connects = (from, to) => from != behind.Id && to != behind.Id;
        ClusterMemberUnderTest back = RollBack(cluster, 1)[0];
        FindOutAlone(cluster, [back]);
        cluster.Network.Connects = (from, to) => from != leader.Id && to != leader.Id;
        if (hasFloor)
            cluster.RunUntil(() => !back.Healing.Log.IsMute, "it has a floor");
        leader.CutPower(leader.Disk.Clone());
        cluster.RunFor(TimeSpan.FromSeconds(15));
        Assert.Null(cluster.FindLeader());
        Assert.Contains($"It waits for {leader.Name}. If their data is gone for good, start this member once with --self-heal=false", back.Healing.Step.Next, StringComparison.Ordinal);

        cluster.Network.Connects = static (_, _) => true;
        leader.Start();
        RequireAllWrites(cluster);
    }

    [Fact]
    public void The_command_that_a_waiting_member_names_is_needed_only_once()
    {
        TestCluster cluster = Filled();
        ClusterMemberUnderTest leader = cluster.Leader;
        ClusterMemberUnderTest back = RollBack(cluster, 1)[0];
        FindOutAlone(cluster, [back]);
        leader.CutPower(new SimFileSystem());
        foreach (bool heals in new[] { false, true })
        {
            back.Stop();
            back.Options = back.Options with { SelfHeal = heals };
            back.Heal();
            Assert.Equal("yes", cluster.Get(back, "acknowledged"));
        }
    }

    [Fact]
    public void Beside_a_silent_voter_a_rolled_back_member_is_replaced()
    {
        TestCluster cluster = Filled(5);
        ClusterMemberUnderTest silent = cluster.FollowerOf(cluster.Leader, 3);
        silent.Stop();
        ClusterMemberUnderTest back = RollBack(cluster, 1)[0];
        RequireHeals(cluster, back, keepsId: false);
        Assert.Equal("yes", cluster.Get(back, "acknowledged"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_member_that_reaches_only_the_leader_is_replaced_and_does_not_deny_the_quorum(bool losesDisk)
    {
        TestCluster cluster = Filled();
        ClusterMemberUnderTest other = cluster.FollowerOf(cluster.Leader, 1);
        ClusterMemberUnderTest back = RollBack(cluster, 1)[0];
        if (losesDisk)
            LoseDisk(back);
        ulong leader = cluster.Leader.Id;
        cluster.Network.Connects = (from, to) => from == leader || to == leader;
        cluster.Network.Asks = (from, to) => from != back.ListensAt || to != other.ListensAt;
        back.Supervise();
        Assert.DoesNotContain(back.Log.Lines, static line => line.Contains("no quorum", StringComparison.Ordinal));
        RequireHeals(cluster, back, keepsId: false);
        Assert.Equal("yes", cluster.Get(back, "acknowledged"));
    }

    [Fact]
    public void One_follower_is_rolled_back_while_the_other_has_lost_its_disk()
    {
        TestCluster cluster = Filled();
        List<ClusterMemberUnderTest> back = RollBack(cluster, 2);
        LoseDisk(back[1]);
        back[0].Start();
        RequireHeals(cluster, back[1], keepsId: false);
        RequireAllWrites(cluster);
    }

    [Theory]
    [InlineData(4)]
    [InlineData(6)]
    public void Half_of_the_voters_lose_their_disks_and_do_not_wait_for_each_other(int count)
    {
        TestCluster cluster = Filled(count);
        cluster.Put(cluster.Leader, "acknowledged", "yes");
        List<ClusterMemberUnderTest> lost = cluster.Members[..(count / 2)];
        lost.ForEach(static member => LoseDisk(member));
        cluster.HealTogether(lost);
        Assert.All(cluster.Members, member => Assert.Equal("yes", cluster.Get(member, "acknowledged")));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_fourth_voter_that_has_not_started_is_not_waited_for(bool losesDisk)
    {
        TestCluster cluster = Filled();
        ClusterMemberUnderTest added = cluster.Newcomer(isLearner: false).Member;
        Add(cluster, added);
        ClusterMemberUnderTest back = RollBack(cluster, 1)[0];
        if (losesDisk)
            LoseDisk(back);
        back.Heal();
        Assert.Equal("yes", cluster.Get(back, "acknowledged"));
        RequireAllWrites(cluster);
    }

    [Fact]
    public void A_third_voter_that_has_not_started_is_waited_for_and_named()
    {
        TestCluster cluster = Filled(2);
        ulong added = Add(cluster, cluster.Newcomer(isLearner: false).Member);
        ClusterMemberUnderTest back = RollBack(cluster, 1)[0];
        back.Start();
        cluster.RunFor(TimeSpan.FromSeconds(10));
        Assert.Contains($"It waits for {added:x} (added, but not started). If", back.Healing.Step.Next, StringComparison.Ordinal);
        Assert.Contains("has lost entries of its log", cluster.Run(back.Running.ProbeReadAsync(serializable: false, default)), StringComparison.Ordinal);

        back.Stop();
        back.Options = back.Options with { SelfHeal = false };
        back.Heal();
        Assert.Equal("yes", cluster.Get(back, "acknowledged"));
    }

    [Fact]
    public void One_of_two_voters_catches_up_beside_a_leader_that_gives_no_floor()
    {
        TestCluster cluster = Filled(2);
        cluster.Network.Kind = PeerKind.Etcd;
        ulong term = cluster.Leader.State.Term;
        RollBack(cluster, 1)[0].Start();
        RequireAllWrites(cluster);
        Assert.True(cluster.Leader.State.Term > term);
    }

    [Theory]
    [InlineData(InitialClusterState.New)]
    [InlineData(InitialClusterState.Existing)]
    public void One_of_two_voters_that_has_lost_its_disk_gets_everything_from_the_other(InitialClusterState state)
    {
        TestCluster cluster = Filled(2);
        foreach (ClusterMemberUnderTest lost in cluster.Members)
        {
            LoseDisk(lost, state);
            RequireHeals(cluster, lost, keepsId: true);
        }
    }

    [Fact]
    [Trait("Run", "Long")]
    public void Power_may_fail_at_any_step_while_one_of_two_voters_sets_its_damaged_log_aside()
    {
        int cuts = 0;
        for (bool isCut = true; isCut; cuts++)
        {
            TestCluster cluster = Filled(2);
            ClusterMemberUnderTest damaged = cluster.FollowerOf(cluster.Leader);
            DamageLog(damaged);
            Waits(damaged);
            PowerCut power = new PowerCut(cuts + 1, new SeededRandom((ulong)cuts)).On(damaged.Disk);
            damaged.Disk.Faults = power;
            Record.Exception(damaged.Start);
            isCut = power.Crashed is not null;
            damaged.CutPower(power.Crashed ?? damaged.Disk.Clone());
            RequireHeals(cluster, damaged, keepsId: true);
        }

        Assert.InRange(cuts, 20, 200);
    }

    [Theory]
    [InlineData("nothing")]
    [InlineData("member")]
    [InlineData("damaged log")]
    public void After_a_lost_majority_the_named_command_works_whatever_is_left(string deleted)
    {
        TestCluster cluster = Filled();
        (ClusterMemberUnderTest left, ClusterMemberUnderTest lost) = (cluster[0], cluster[1]);
        if (deleted == "damaged log")
            DamageLog(lost);
        else
            LoseDisk(lost);
        LoseDisk(cluster[2]);
        Waits(lost);
        cluster.RunFor(TimeSpan.FromSeconds(61));
        Assert.Contains($"start {left.Name} once with --force-new-cluster", Waits(lost).Message, StringComparison.Ordinal);

        left.Stop();
        left.Options = left.Options with { ForceNewCluster = true };
        left.Heal();
        ulong added = cluster.Run(left.Running.Cluster.MemberAdd(new() { PeerURLs = { lost.Options.AdvertisePeerUrls } }, cluster.Call)).Member.ID;
        if (deleted == "member")
            lost.Disk.DeleteDirectory("/data/member");
        lost.Options = lost.Options with { InitialCluster = [.. lost.Options.InitialCluster.Take(2)] };
        lost.Start();
        cluster.RunUntil(() => lost.IsSound);
        Assert.Equal((added, "MARK-a"), (lost.Id, ValueAt(cluster, lost)));
        Assert.False(lost.Disk.FileExists(Report));
    }

    [Fact]
    public void A_report_of_an_older_version_decides_nothing()
    {
        TestCluster cluster = Filled();
        cluster.Put(cluster.Leader, "acknowledged", "yes");
        cluster.Members.ForEach(static member => member.Stop());
        cluster.Members.ForEach(static member => Write(member.Disk, Report, System.Text.Encoding.UTF8.GetBytes($$"""
            {"damage": "short", "found-at": "2026-12-21T12:59:58+00:00", "member-id": "{{member.Id:x}}", "peer-urls": [], "empty": false, "set-aside-as": "", "short-up-to": "ffff"}
            """)));
        cluster.Members.ForEach(static member => member.Start());
        RequireAllWrites(cluster);
    }

    /// <summary>The members hear the leader, but get no answer to their questions.</summary>
    private static void FindOutAlone(TestCluster cluster, List<ClusterMemberUnderTest> members)
    {
        cluster.Network.Silent.UnionWith(cluster.Members.Select(static member => member.ListensAt));
        members.ForEach(static member => member.Start());
        cluster.RunUntil(() => members.All(static member => member.Healing.Note is not null), "they find out");
        cluster.Network.Silent.Clear();
    }

    private static void RequireAllWrites(TestCluster cluster)
    {
        cluster.Members.ForEach(static member => member.Heal());
        foreach (ClusterMemberUnderTest member in cluster.Members)
        {
            RequireHeals(cluster, member, keepsId: true);
            Assert.Equal("yes", cluster.Get(member, "acknowledged"));
            Assert.Empty(member.Copies);
            Assert.False(member.Disk.FileExists("/data/member/loss"));
        }
    }
}
