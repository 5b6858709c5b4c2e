using Tenet.Foundation.Files.Simulation;
using Tenet.Raft;
using Tenet.Server.Tests.Cluster;
using static Tenet.Server.Tests.SelfHealing.Harm;

namespace Tenet.Server.Tests.SelfHealing;

/// <summary>Members that were rolled back without noticing elect no log that lacks what a connected voter has committed, and wait for nobody else.</summary>
public sealed class VoteTests
{
    [Theory]
    [InlineData(3, true, true)]
    [InlineData(3, false, true)]
    [InlineData(3, true, false)]
    [InlineData(5, true, true)]
    public void Neighbours_wait_for_the_handshake_of_a_distant_member_and_then_for_its_campaign(int count, bool checksAtStart, bool preVote)
    {
        TestCluster cluster = Filled(count, options => options with { InitialCorruptCheck = checksAtStart, PreVote = preVote });
        ClusterMemberUnderTest keeper = RollBackFollowers(cluster);
        CutOff(cluster, keeper);
        StartTogether(cluster, TimeSpan.FromSeconds(1.9));
        Assert.Contains(StatusErrors(cluster, cluster.FollowerOf(keeper)), line => line.EndsWith($"to hear from {keeper.Name}", StringComparison.Ordinal));
        Reconnect(cluster, keeper);
        cluster.RunFor(TimeSpan.FromSeconds(15));
        RequireWins(cluster, keeper);
    }

    [Fact]
    public void A_connection_that_breaks_for_a_moment_ends_no_protection()
    {
        TestCluster cluster = Filled();
        ClusterMemberUnderTest keeper = RollBackFollowers(cluster);
        StartTogether(cluster, TimeSpan.FromSeconds(5));
        CutOff(cluster, keeper);
        cluster.RunFor(TimeSpan.FromSeconds(1.5));
        Reconnect(cluster, keeper);
        RequireWins(cluster, keeper);
    }

    [Fact]
    public void Writes_count_that_the_third_member_has_not_applied()
    {
        TestCluster cluster = Filled();
        ClusterMemberUnderTest keeper = cluster.Leader;
        List<(ClusterMemberUnderTest Member, SimFileSystem Disk)> earlier = [.. cluster.Members.Where(member => member != keeper).Select(static member => (member, member.Disk.Clone()))];
        keeper.Stalled = ["apply"];
        cluster.Put(earlier[0].Member, "acknowledged", "yes");
        earlier.ForEach(static each => each.Member.CutPower(each.Disk));
        cluster.RunUntil(() => !keeper.State.IsLeader);
        keeper.Stalled = ["apply", "consensus"];
        StartTogether(cluster, TimeSpan.FromSeconds(5));
        RequireWins(cluster, keeper);
    }

    [Fact]
    public void A_candidate_that_learns_what_it_lacks_does_not_take_the_lead()
    {
        TestCluster cluster = Filled();
        ClusterMemberUnderTest keeper = RollBackFollowers(cluster);
        CutOff(cluster, keeper);
        cluster.Network.Loses = message =>
        {
            if (message is VoteResponse { PreVote: false, Reject: false })
                Reconnect(cluster, keeper);
            return false;
        };
        StartTogether(cluster, TimeSpan.FromSeconds(10));
        RequireWins(cluster, keeper);
    }

    [Fact]
    public void Beside_a_member_that_cannot_campaign_they_say_why_they_wait_and_the_advice_works()
    {
        TestCluster cluster = Filled();
        ClusterMemberUnderTest keeper = RollBackFollowers(cluster);
        StartTogether(cluster, TimeSpan.FromSeconds(5));
        ClusterMemberUnderTest back = cluster.FollowerOf(keeper);
        string advice = $"To give up those writes, stop {keeper.Name}";
        Assert.Single(StatusErrors(cluster, back), line => line.EndsWith(advice, StringComparison.Ordinal));
        Assert.Single(back.Log.Lines, line => line.Contains(advice, StringComparison.Ordinal));

        keeper.CutPower(keeper.Disk.Clone());
        Assert.Equal("no", cluster.Get(cluster.Leader, "acknowledged"));
        Assert.Contains("has another history", Assert.Single(StatusErrors(cluster, back)), StringComparison.Ordinal);
    }

    [Fact]
    public void What_a_member_has_said_ends_with_its_own_rollback()
    {
        TestCluster cluster = Filled();
        SimFileSystem earlier = cluster.Leader.Disk.Clone();
        ClusterMemberUnderTest keeper = RollBackFollowers(cluster);
        StartTogether(cluster, TimeSpan.FromSeconds(3));
        keeper.CutPower(earlier);
        keeper.Stalled = [];
        keeper.Start();
        Assert.Equal("no", cluster.Get(cluster.Leader, "acknowledged"));
    }

    [Fact]
    public void A_learner_that_is_ahead_of_all_voters_blocks_no_election()
    {
        TestCluster cluster = Filled();
        ClusterMemberUnderTest learner = cluster.Newcomer(isLearner: true).Member;
        Add(cluster, learner, isLearner: true);
        learner.Heal();
        cluster.CommitDatabases();
        List<(ClusterMemberUnderTest Member, SimFileSystem Disk)> earlier = [.. cluster.Members[..3].Select(static member => (member, member.Disk.Clone()))];
        cluster.PutMany(cluster.Leader, 20);
        earlier.ForEach(static each => each.Member.CutPower(each.Disk));
        StartTogether(cluster, TimeSpan.FromSeconds(5));
        Assert.NotNull(cluster.FindLeader());
    }

    [Fact]
    public void Without_pre_votes_a_member_that_lags_still_tells_of_its_higher_term()
    {
        TestCluster cluster = Filled(configure: static options => options with { PreVote = false });
        (ClusterMemberUnderTest leader, ClusterMemberUnderTest behind) = (cluster.Leader, cluster.FollowerOf(cluster.Leader));
        CutOff(cluster, behind);
        cluster.Put(leader, "acknowledged", "yes");
        cluster.RunFor(TimeSpan.FromSeconds(30));
        leader.CutPower(leader.Disk.Clone());
        Reconnect(cluster, behind);
        cluster.RunFor(TimeSpan.FromSeconds(5));
        Assert.NotNull(cluster.FindLeader());
    }

    [Theory]
    [InlineData(false, 2.1)]
    [InlineData(true, 2.5)]
    public void A_restart_waits_for_no_voter_that_refuses_and_only_briefly_for_a_silent_one(bool isSilent, double seconds)
    {
        TestCluster cluster = Filled();
        cluster.Members.ForEach(static member => member.CutPower(member.Disk.Clone()));
        if (isSilent)
            CutOff(cluster, cluster[2]);
        cluster[0].Start();

        // Members that tick at the same moments may split the vote.
        cluster.RunFor(TimeSpan.FromMilliseconds(50));
        long startedAt = cluster.Clock.GetTimestamp();
        cluster[1].Start();
        Assert.Equal(isSilent, StatusErrors(cluster, cluster[1]).Any(static line => line.Contains("withholds its vote", StringComparison.Ordinal)));
        Assert.Equal(isSilent, cluster[1].Metrics.Contains("tenet_finding_level{code=\"vote-withheld\"} 3"));
        cluster.RunUntil(() => cluster.FindLeader() is not null);
        Assert.InRange(cluster.Clock.GetElapsedTime(startedAt).TotalSeconds, 0, seconds);
    }

    /// <summary>Returns the former leader. It has stepped down, so no heartbeat shows the loss, and it does not campaign yet.</summary>
    private static ClusterMemberUnderTest RollBackFollowers(TestCluster cluster)
    {
        ClusterMemberUnderTest keeper = cluster.Leader;
        RollBack(cluster, cluster.Members.Count - 1);
        cluster.RunUntil(() => !keeper.State.IsLeader);
        keeper.Stalled = ["consensus"];
        return keeper;
    }

    private static void StartTogether(TestCluster cluster, TimeSpan time)
    {
        for (long startedAt = cluster.Clock.GetTimestamp(); cluster.Clock.GetElapsedTime(startedAt) < time; cluster.RunFor(TimeSpan.FromMilliseconds(50)))
            cluster.Members.ForEach(static member => member.Nudge());
    }

    private static void CutOff(TestCluster cluster, ClusterMemberUnderTest member)
    {
        cluster.Network.Hanging.Add(member.ListensAt);
        cluster.Network.Connects = (from, to) => from != member.Id && to != member.Id;
    }

    private static void Reconnect(TestCluster cluster, ClusterMemberUnderTest member)
    {
        cluster.Network.Hanging.Clear();
        cluster.Network.Connects = static (_, _) => true;

        // That opens its streams.
        member.Running.Engine.Environment.Peers.Update(member.Running.Peers.Members);
    }

    private static void RequireWins(TestCluster cluster, ClusterMemberUnderTest keeper)
    {
        Assert.Null(cluster.FindLeader());
        keeper.Stalled = [];
        cluster.Settle();
        Assert.All(cluster.Members, member => Assert.Equal("yes", cluster.Get(member, "acknowledged")));
    }
}
