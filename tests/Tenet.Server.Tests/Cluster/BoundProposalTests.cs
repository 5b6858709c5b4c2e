using Google.Protobuf;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Raft;
using Tenet.Server.Tests.Support;
using Tenet.State.Mvcc;

namespace Tenet.Server.Tests.Cluster;

/// <summary>A member finishes the writes that it has accepted, each once. The version of a key counts its writes.</summary>
public sealed class BoundProposalTests
{
    private static readonly TimeSpan Election = TestMember.Options.ElectionTimeout;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_write_whose_message_is_lost_is_sent_again_and_the_late_original_does_nothing(bool leaderChanges)
    {
        TestCluster cluster = TestCluster.Started();
        ClusterMemberUnderTest old = cluster.Leader;
        (Task<PutResponse> put, Proposal late) = Withheld(cluster, cluster.FollowerOf(old), cluster.Call);
        if (leaderChanges)
            Assert.Null(cluster.Run(old.Running.Engine.Requests.Leadership.MoveAsync(new(cluster.FollowerOf(old, 1).Id), CancellationToken.None)));
        cluster.RunFor(Election / 2);
        Assert.True(put.IsCompletedSuccessfully);

        old.Running.Peers.Receive(late);
        cluster.Leader.Running.Peers.Receive(late with { To = cluster.Leader.Id });
        Assert.Equal(1, VersionLater(cluster));
    }

    [Fact]
    public void A_message_that_arrives_twice_is_appended_once()
    {
        TestCluster cluster = TestCluster.Started();
        (Task<PutResponse> put, Proposal proposal) = Withheld(cluster, cluster.FollowerOf(cluster.Leader), cluster.Call);
        cluster.Leader.Running.Peers.Receive(proposal);
        cluster.Leader.Running.Peers.Receive(proposal);
        cluster.Run(put);
        Assert.Equal(1, VersionLater(cluster));
    }

    [Fact]
    public void A_write_that_only_waits_for_slow_disks_is_not_sent_again()
    {
        TestCluster cluster = TestCluster.Started();
        ClusterMemberUnderTest follower = cluster.FollowerOf(cluster.Leader);
        int sent = 0;
        cluster.Network.Loses = message => (sent += message is Proposal proposal ? proposal.Entries.Count : 0) < 0;
        cluster.Members.ForEach(static member => member.Stalled = ["log"]);
        Task<PutResponse> put = Put(follower, cluster.Call);
        cluster.RunFor(Election * 0.8);
        cluster.Members.ForEach(static member => member.Stalled = []);
        cluster.Run(put);
        Assert.Equal((1, 1), (sent, VersionLater(cluster)));
    }

    [Fact]
    public void A_write_that_the_lost_leader_had_replicated_is_not_proposed_again()
    {
        TestCluster cluster = TestCluster.Started();
        ClusterMemberUnderTest old = cluster.Leader;
        ClusterMemberUnderTest follower = cluster.FollowerOf(old);
        ClusterMemberUnderTest heir = cluster.FollowerOf(old, 1);
        ulong last = heir.Running.Engine.Node.LastIndex;
        cluster.Network.Loses = message => message is AppendResponse || message.To == follower.Id;
        Task<PutResponse> put = Put(follower, cluster.Call);
        cluster.RunUntil(() => heir.Running.Engine.Node.LastIndex > last);
        old.CutPower(new SeededRandom(1));
        cluster.Network.Loses = static _ => false;
        cluster.Run(put);
        Assert.Equal(1, VersionLater(cluster));
    }

    [Fact]
    public void A_cancelled_write_is_not_proposed_again()
    {
        TestCluster cluster = TestCluster.Started();
        ClusterMemberUnderTest old = cluster.Leader;
        using TestCall call = new();
        (Task<PutResponse> put, _) = Withheld(cluster, cluster.FollowerOf(old), call);

        // No tick passes meanwhile, at which the member would notice it anyway.
        call.Cancel();
        Task<EtcdError?> move = old.Running.Engine.Requests.Leadership.MoveAsync(new(cluster.FollowerOf(old, 1).Id), CancellationToken.None).AsTask();
        while (cluster.Round())
            continue;
        Assert.True(move.IsCompleted);
        Assert.Equal(EtcdErrors.RequestCanceled, Assert.Throws<RefusalException>(() => cluster.Run(put)).Error);
        Assert.Equal(0, VersionLater(cluster));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_write_that_may_be_in_a_snapshot_is_not_proposed_again(bool leaderChanges)
    {
        TestCluster cluster = TestCluster.Started(configure: static options => options with { SnapshotCount = 40, SnapshotCatchUpEntries = 5 });
        ClusterMemberUnderTest old = cluster.Leader;
        ClusterMemberUnderTest follower = cluster.FollowerOf(old);
        (Task<PutResponse> put, Proposal proposal) = Withheld(cluster, follower, cluster.Call);
        cluster.Network.Connects = (from, to) => from != follower.Id && to != follower.Id;
        old.Running.Peers.Receive(proposal);
        if (leaderChanges)
            Assert.Null(cluster.Run(old.Running.Engine.Requests.Leadership.MoveAsync(new(cluster.FollowerOf(old, 1).Id), CancellationToken.None)));
        cluster.RunFor(Election / 5);
        cluster.PutMany(old, 400, "other");
        cluster.Network.Connects = static (_, _) => true;
        cluster.RunFor(Election);

        Assert.Equal(1, cluster.Network.SnapshotsDelivered);
        Assert.Equal(leaderChanges ? EtcdErrors.TimeoutDueToLeaderFail : EtcdErrors.Timeout, Assert.IsType<RefusalException>(put.Exception?.InnerException).Error);
        Assert.Equal(1, VersionLater(cluster));
    }

    [Fact]
    public void A_member_whose_numbers_have_gone_back_learns_the_right_one_from_the_leader()
    {
        TestCluster cluster = TestCluster.Started();
        ClusterMemberUnderTest leader = cluster.Leader;
        ClusterMemberUnderTest follower = cluster.FollowerOf(leader);
        cluster.Network.Loses = static message => message is ProposalReceipt;
        leader.Running.Peers.Receive(new Proposal(leader.Id, follower.Id, []) { Term = leader.State.Term, Number = 1UL << 62 });
        cluster.RunFor(Election / 10);
        cluster.Network.Loses = static _ => false;
        cluster.Run(Put(follower, cluster.Call));
        Assert.Equal(1, VersionLater(cluster));
    }

    [Fact]
    public void A_read_at_a_follower_of_three_needs_no_heartbeat()
    {
        TestCluster cluster = TestCluster.Started();
        ClusterMemberUnderTest follower = cluster.FollowerOf(cluster.Leader);
        cluster.Network.Loses = static message => message is Heartbeat;
        cluster.Put(cluster.Leader, "a", "1");
        long startedAt = cluster.Clock.GetTimestamp();
        Assert.Equal("1", cluster.Get(follower, "a"));
        Assert.InRange(cluster.Clock.GetElapsedTime(startedAt), TimeSpan.Zero, Election / 10);
    }

    private static Task<PutResponse> Put(ClusterMemberUnderTest member, TestCall call) => member.Running.Kv.Put(TestMember.PutRequest("a", "1"), call).AsTask();

    /// <summary>Starts a put, and takes its message out of the network.</summary>
    private static (Task<PutResponse> Put, Proposal Message) Withheld(TestCluster cluster, ClusterMemberUnderTest member, TestCall call)
    {
        Proposal? taken = null;
        cluster.Network.Loses = message => message is Proposal proposal && (taken = proposal) is not null;
        Task<PutResponse> put = Put(member, call);
        cluster.RunUntil(() => taken is not null);
        cluster.Network.Loses = static _ => false;
        return (put, taken!);
    }

    private static long VersionLater(TestCluster cluster)
    {
        cluster.RunFor(Election);
        using RangeResult result = cluster.Run(cluster.Leader.Running.Kv.Range(new RangeRequest { Key = ByteString.CopyFromUtf8("a") }, cluster.Call));
        return result.ToResponse().Kvs.Sum(static found => found.Version);
    }
}
