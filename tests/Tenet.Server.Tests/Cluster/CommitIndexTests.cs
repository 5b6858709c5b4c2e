using Tenet.Foundation.Randomness;
using Tenet.Raft;

namespace Tenet.Server.Tests.Cluster;

/// <summary>A new commit index costs no answer and no turn of the log loop, unless it removes a member.</summary>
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

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public void The_survivor_of_two_leads_after_a_power_failure_right_after_the_removal(bool survivorLeads, bool asksSurvivor)
    {
        TestCluster cluster = TestCluster.Started(2);
        cluster.RunFor(TimeSpan.FromSeconds(6));
        ClusterMemberUnderTest survivor = survivorLeads ? cluster.Leader : cluster.FollowerOf(cluster.Leader);
        ClusterMemberUnderTest removed = cluster.FollowerOf(survivor);
        Task removal = (asksSurvivor ? survivor : removed).Running.Cluster.MemberRemove(new() { ID = removed.Id }, cluster.Call).AsTask();

        // Its disk is slow from the moment of the commit.
        ulong before = survivor.State.Position.ChangeIndex;
        cluster.RunUntil(() => survivor.State.Position.ChangeIndex > before);
        survivor.Stalled = ["log", "commit"];
        cluster.RunFor(TimeSpan.FromMilliseconds(300));
        Assert.True(survivor.State.CommittedIndex >= survivor.State.Position.ChangeIndex);
        if (!removal.IsCompleted)
        {
            // This network would drop the last message to the removed member, which a real connection still writes.
            survivor.Stalled = ["apply", "commit"];
            cluster.RunUntil(() => removed.State.CommittedIndex >= survivor.State.Position.ChangeIndex);
            survivor.Stalled = ["commit"];
        }

        cluster.RunUntil(() => removal.IsCompleted);
        Assert.Null(removal.Exception);

        cluster.Members.ForEach(static member => member.CutPower(new SeededRandom(1)));
        survivor.Stalled = [];
        survivor.Start();
        cluster.RunUntil(() => survivor.State.IsLeader, "it leads");
        cluster.Put(survivor, "k", "v");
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
