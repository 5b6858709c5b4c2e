using Tenet.Foundation.Randomness;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Raft;
using Tenet.Server.Tests.Support;

namespace Tenet.Server.Tests.Cluster;

public sealed class LeadershipTests
{
    [Fact]
    public void Leadership_moves_to_the_member_asked_for_and_back()
    {
        TestCluster cluster = TestCluster.Started();
        ClusterMemberUnderTest first = cluster.Leader;
        ClusterMemberUnderTest second = cluster.FollowerOf(first);
        Assert.Null(cluster.Run(first.Running.Engine.Requests.Leadership.MoveAsync(new(second.Id), CancellationToken.None)));
        Assert.Same(second, cluster.Leader);
        cluster.Put(first, "a", "1");
        Assert.Null(cluster.Run(second.Running.Engine.Requests.Leadership.MoveAsync(new(first.Id), CancellationToken.None)));
        Assert.Same(first, cluster.Leader);
        Assert.Equal("1", cluster.Get(second, "a"));
    }

    [Fact]
    public void Messages_that_a_leader_sent_before_its_end_are_no_sign_of_life()
    {
        TestCluster cluster = TestCluster.Started();
        ClusterMemberUnderTest dead = cluster.Leader;
        ulong term = dead.State.Term;
        dead.CutPower(new SeededRandom(1));
        foreach (ClusterMemberUnderTest follower in cluster.Running)
        {
            follower.Running.Peers.Receive(new Heartbeat(follower.Id, dead.Id, term, 0, default));
            follower.Running.Peers.ReportGone(dead.Id);
        }

        cluster.RunFor(3 * TestMember.Options.HeartbeatInterval);
        Assert.NotNull(cluster.FindLeader());
    }

    [Fact]
    public void Leadership_is_not_moved_by_followers_nor_to_strangers_nor_to_the_unreachable()
    {
        TestCluster cluster = TestCluster.Started();
        ClusterMemberUnderTest leader = cluster.Leader;
        ClusterMemberUnderTest follower = cluster.FollowerOf(leader);
        Assert.Equal(EtcdErrors.NotLeader, cluster.Run(follower.Running.Engine.Requests.Leadership.MoveAsync(new(leader.Id), CancellationToken.None)));
        Assert.Equal(EtcdErrors.BadLeaderTransferee, cluster.Run(leader.Running.Engine.Requests.Leadership.MoveAsync(new(12345), CancellationToken.None)));
        follower.CutPower(new SeededRandom(1));
        Assert.Equal(EtcdErrors.TimeoutLeaderTransfer, cluster.Run(leader.Running.Engine.Requests.Leadership.MoveAsync(new(follower.Id), CancellationToken.None)));
        Assert.Same(leader, cluster.Leader);
        cluster.Put(leader, "still", "here");
    }

    [Fact]
    public void A_transfer_is_asked_for_again_when_its_message_is_lost_and_no_write_fails_meanwhile()
    {
        TestCluster cluster = TestCluster.Started();
        ClusterMemberUnderTest leader = cluster.Leader;
        ClusterMemberUnderTest heir = cluster.FollowerOf(leader);
        ClusterMemberUnderTest third = cluster.FollowerOf(leader, 1);
        int lost = 0;
        cluster.Network.Loses = message => message is TimeoutNow && lost++ == 0;
        Task<EtcdError?> move = leader.Running.Engine.Requests.Leadership.MoveAsync(new(heir.Id), CancellationToken.None).AsTask();
        cluster.RunUntil(() => lost == 1);
        Task<PutResponse>[] puts =
        [
            leader.Running.Kv.Put(TestMember.PutRequest("a", "leader"), cluster.Call).AsTask(),
            third.Running.Kv.Put(TestMember.PutRequest("b", "third"), cluster.Call).AsTask(),
        ];
        Assert.Null(cluster.Run(move));
        Assert.Equal(2, lost);
        foreach (Task<PutResponse> put in puts)
            cluster.Run(put);
        Assert.Equal("leader", cluster.Get(third, "a"));
        Assert.Equal("third", cluster.Get(leader, "b"));
        cluster.Settle();
    }

    [Fact]
    public void A_leader_that_stops_hands_over_first_so_that_nobody_waits_for_an_election()
    {
        TestCluster cluster = TestCluster.Started();
        ClusterMemberUnderTest leader = cluster.Leader;
        cluster.Put(leader, "a", "1");
        long startedAt = cluster.Clock.GetTimestamp();
        leader.Stop();
        Assert.NotNull(cluster.FindLeader());
        Assert.True(cluster.Clock.GetElapsedTime(startedAt) < TimeSpan.FromMilliseconds(500));
        Assert.True(leader.Log.Has("leadership transfer finished"));
        Assert.Equal("1", cluster.Get(cluster.Leader, "a"));
        leader.Start();
        cluster.Settle();
    }

    [Fact]
    public void A_leader_that_nobody_can_follow_stops_all_the_same()
    {
        TestCluster cluster = TestCluster.Started();
        ClusterMemberUnderTest leader = cluster.Leader;
        foreach (ClusterMemberUnderTest other in cluster.Members.Where(member => member != leader))
            other.CutPower(new SeededRandom(4));
        leader.Stop();
        Assert.True(leader.Log.Has("leadership transfer failed"));
    }

    [Fact]
    public void A_leader_whose_disk_stalls_hands_over_and_comes_back_as_a_follower()
    {
        TestCluster cluster = TestCluster.Started();
        ClusterMemberUnderTest old = cluster.Leader;
        cluster.Put(old, "a", "1");
        long startedAt = cluster.Clock.GetTimestamp();
        old.Stalled = ["log"];
        cluster.FollowerOf(old).Running.Kv.Put(TestMember.PutRequest("a", "2"), cluster.Call).AsTask();
        cluster.RunUntil(() => cluster.FindLeader() is { } leader && leader != old);
        Assert.True(cluster.Clock.GetElapsedTime(startedAt) < TimeSpan.FromSeconds(2));
        cluster.Put(cluster.Leader, "b", "3");
        cluster.RunFor(TimeSpan.FromSeconds(10));
        Assert.NotSame(old, cluster.Leader);
        old.Stalled = [];
        cluster.Settle();
        Assert.Equal("3", cluster.Get(old, "b"));
        Assert.Equal("2", cluster.Get(old, "a"));
    }

    [Fact]
    public void A_stalled_leader_whose_successors_do_not_hear_it_falls_silent_until_they_elect()
    {
        TestCluster cluster = TestCluster.Started();
        ClusterMemberUnderTest old = cluster.Leader;
        cluster.Network.Loses = static message => message is TimeoutNow;
        old.Stalled = ["log"];
        cluster.FollowerOf(old).Running.Kv.Put(TestMember.PutRequest("a", "2"), cluster.Call).AsTask();
        cluster.RunUntil(() => cluster.FindLeader() is { } leader && leader != old);
        cluster.Put(cluster.Leader, "b", "3");
        old.Stalled = [];
        cluster.Settle();
        Assert.Equal("3", cluster.Get(old, "b"));
    }

    [Fact]
    public void A_follower_whose_disk_stalls_holds_up_nobody_and_does_not_come_to_lead()
    {
        TestCluster cluster = TestCluster.Started();
        ClusterMemberUnderTest leader = cluster.Leader;
        ClusterMemberUnderTest stalled = cluster.FollowerOf(leader);
        stalled.Stalled = ["log"];
        cluster.PutMany(leader, 30);
        cluster.RunFor(TimeSpan.FromSeconds(3));
        Assert.Equal(EtcdErrors.TimeoutLeaderTransfer, cluster.Run(leader.Running.Engine.Requests.Leadership.MoveAsync(new(stalled.Id), CancellationToken.None)));
        cluster.Put(leader, "a", "1");
        stalled.Stalled = [];
        cluster.Settle();
        Assert.Equal("1", cluster.Get(stalled, "a", serializable: true));
    }

    /// <summary>
    /// Found by the simulator: elected by the others before its own term was durable, a member whose power failed was elected in the same term
    /// again, and wrote another log in it.
    /// </summary>
    [Fact]
    public void Votes_are_asked_for_when_the_candidates_own_is_durable_and_not_before()
    {
        TestCluster cluster = TestCluster.Started(5);
        ClusterMemberUnderTest old = cluster.Leader;
        ClusterMemberUnderTest candidate = cluster.FollowerOf(old);
        ulong term = candidate.State.Term;
        int asked = 0;
        cluster.Network.Loses = message =>
        {
            if (message is VoteRequest { PreVote: false } && message.From == candidate.Id)
                asked++;
            return message is VoteRequest && message.From != candidate.Id;
        };
        candidate.Stalled = ["log"];
        old.CutPower(new SeededRandom(5));
        cluster.RunUntil(() => candidate.State.Term > term);
        cluster.RunFor(TimeSpan.FromMilliseconds(500));
        Assert.Equal(0, asked);
        Assert.Null(cluster.FindLeader());
        candidate.Stalled = [];
        cluster.RunUntil(() => cluster.FindLeader() == candidate);
        Assert.NotEqual(0, asked);
    }

    [Fact]
    public void Proposals_and_reads_without_a_leader_wait_for_the_next_one()
    {
        TestCluster cluster = TestCluster.Started();
        ClusterMemberUnderTest leader = cluster.Leader;
        ClusterMemberUnderTest follower = cluster.FollowerOf(leader);
        leader.CutPower(new SeededRandom(9));
        cluster.RunUntil(() => follower.State.Lead == 0);
        Task<PutResponse> put = follower.Running.Kv.Put(TestMember.PutRequest("a", "1"), cluster.Call).AsTask();
        Task<string?> status = follower.Running.ProbeReadAsync(serializable: false, CancellationToken.None).AsTask();
        cluster.Run(put);
        Assert.Null(cluster.Run(status));
    }

    [Fact]
    public void A_leaders_own_proposals_end_with_its_term()
    {
        TestCluster cluster = TestCluster.Started();
        ClusterMemberUnderTest old = cluster.Leader;
        ulong term = old.State.Term;
        Assert.Null(cluster.Run(old.Running.Engine.Requests.Leadership.MoveAsync(new(cluster.FollowerOf(old).Id), CancellationToken.None)));
        InternalRaftRequest revoke = new() { LeaseRevoke = new LeaseRevokeRequest { ID = 7 } };
        Messages.PendingRequest? pending = old.Running.Engine.Requests.Proposals.Submit(revoke, null, leaderTerm: term).Response;
        Assert.Equal(EtcdErrors.NotLeader, cluster.Run(pending!.Task).Error);
    }
}
