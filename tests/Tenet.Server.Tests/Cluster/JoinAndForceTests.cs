using Tenet.Foundation.Randomness;
using Tenet.Raft;
using Tenet.State.Members;

namespace Tenet.Server.Tests.Cluster;

public sealed class JoinAndForceTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_join_does_not_wait_for_a_frozen_peer(bool isLearner)
    {
        TestCluster cluster = TestCluster.Started();
        ClusterMemberUnderTest leader = cluster.Leader;
        ClusterMemberUnderTest added = Add(cluster, isLearner);
        cluster.FollowerOf(leader).Freeze();
        long startedAt = cluster.Clock.GetTimestamp();
        added.Start();
        Assert.InRange(cluster.Clock.GetElapsedTime(startedAt), TimeSpan.Zero, TimeSpan.FromSeconds(1));
        cluster.Put(leader, "a", "1");
    }

    [Fact]
    public void A_join_does_not_take_the_word_of_a_peer_that_missed_the_first_start()
    {
        TestCluster cluster = TestCluster.Started(configure: static options => options with { SelfHeal = false });
        ClusterMemberUnderTest leader = cluster.Leader;
        ClusterMemberUnderTest added = Add(cluster, isLearner: true);
        cluster.FollowerOf(leader).Stalled = ["apply"];
        added.Start();
        cluster.RunFor(TimeSpan.FromSeconds(2));
        added.CutPower(new Foundation.Files.Simulation.SimFileSystem());
        leader.Freeze();
        Assert.Contains("has already been bootstrapped", Assert.Throws<MemberStartException>(added.Start).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_learner_that_is_forced_becomes_a_cluster_of_one()
    {
        TestCluster cluster = TestCluster.Started(1);
        ClusterMemberUnderTest learner = Add(cluster, isLearner: true);
        learner.Start();
        cluster.Put(cluster[0], "a", "1");
        cluster.RunFor(TimeSpan.FromSeconds(2));
        cluster[0].CutPower(new SeededRandom(1));
        foreach (bool forces in (bool[])[true, true, false])
        {
            learner.Stop();
            learner.Options = learner.Options with { ForceNewCluster = forces };
            learner.Start();
            cluster.RunUntil(() => learner.Running.Ready.IsCompleted);
            cluster.Put(learner, "b", "2");
            Assert.Equal("1", cluster.Get(learner, "a"));
            Assert.False(Assert.Single(learner.Running.Peers.Members.Members).IsLearner);
        }
    }

    private static ClusterMemberUnderTest Add(TestCluster cluster, bool isLearner)
    {
        ClusterMemberUnderTest leader = cluster.Leader;
        cluster.RunUntil(() => leader.Running.Peers.Members.ClusterVersion is not null);
        (ClusterMemberUnderTest member, ClusterMember description) = cluster.Newcomer(isLearner);
        Assert.Null(cluster.Change(leader, isLearner ? ConfChangeType.AddLearnerNode : ConfChangeType.AddNode, description).Error);
        cluster.RunFor(TimeSpan.FromMilliseconds(200));
        return member;
    }
}
