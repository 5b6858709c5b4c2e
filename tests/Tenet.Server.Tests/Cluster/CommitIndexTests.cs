using Tenet.Raft;

namespace Tenet.Server.Tests.Cluster;

/// <summary>A new commit index costs no answer and no turn of the log loop.</summary>
public sealed class CommitIndexTests
{
    [Fact]
    public void Each_follower_acknowledges_a_write_once()
    {
        TestCluster cluster = TestCluster.Started();
        cluster.Settle();
        List<Message> sent = [];
        cluster.Network.Loses = message =>
        {
            sent.Add(message);
            return false;
        };
        cluster.Put(cluster.Leader, "k", "v");
        cluster.Settle();
        Assert.All(cluster.Members, member => Assert.Equal("v", cluster.Get(member, "k", serializable: true)));
        Assert.Equal(2, sent.OfType<AppendResponse>().Count());
    }

    [Fact]
    public void An_acknowledgement_that_was_lost_is_given_again()
    {
        TestCluster cluster = TestCluster.Started();
        ClusterMemberUnderTest leader = cluster.Leader;
        ClusterMemberUnderTest follower = cluster.FollowerOf(leader);
        cluster.Settle();
        int lost = 0;
        cluster.Network.Loses = message => message is AppendResponse && message.From == follower.Id && lost++ == 0;
        cluster.Put(leader, "k", "v");
        cluster.RunUntil(() => leader.Running.Engine.Node.Status.Progress.All(peer => peer.Match == leader.State.CommittedIndex));
        Assert.True(lost > 1);
    }

    [Fact]
    public void A_member_that_stops_saves_the_commit_index_that_still_waits()
    {
        TestCluster cluster = TestCluster.Started();
        ClusterMemberUnderTest leader = cluster.Leader;
        ClusterMemberUnderTest follower = cluster.FollowerOf(leader);
        cluster.Settle();
        ulong index = leader.State.CommittedIndex + 1;
        cluster.Network.Loses = message =>
        {
            if (message is AppendResponse && message.From == follower.Id)
                follower.Stalled = ["log"];
            return false;
        };
        cluster.Put(leader, "k", "v");
        cluster.RunUntil(() => follower.State.AppliedIndex == index);
        follower.Stop();
        Assert.Equal(index, Wal.WriteAheadLog.Verify(follower.Disk, "/data/member/wal", Wal.WalSnapshot.Beginning).Commit);
    }
}
