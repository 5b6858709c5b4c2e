using Tenet.Foundation.Files;
using Tenet.Foundation.Randomness;
using Tenet.Raft;
using Tenet.Server.Tests.Support;
using ClusterMember = Tenet.State.Members.ClusterMember;

namespace Tenet.Server.Tests.Cluster;

/// <summary>
/// A member whose database got further than its log: etcd applies entries while it still saves them, a database may be copied from a sound member, and with
/// <c>--unsafe-no-fsync</c> the log may lose its end. Without self-healing, which replaces such a member, it follows the others.
/// </summary>
public sealed class DatabaseAheadOfLogTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    [InlineData(10)]
    public void A_deposed_leader_gives_up_what_was_never_committed_though_its_database_is_beyond_it(int writes)
    {
        TestCluster cluster = TestCluster.Started();
        ClusterMemberUnderTest old = cluster.Leader;
        cluster.Put(old, "x", "0");
        cluster.Settle();
        cluster.Network.Connects = (from, to) => from != old.Id && to != old.Id;
        for (int i = 0; i < 5; i++)
            _ = old.Running.Kv.Put(TestMember.PutRequest("x", "lost"), cluster.Call).AsTask();
        cluster.RunUntil(() => cluster.FindLeader() is { } other && other != old);
        ClusterMemberUnderTest leader = cluster.Leader;
        for (int i = 0; i < writes; i++)
            cluster.Put(leader, "x", $"{i}");
        TakeDatabase(cluster, old, leader);
        Follow(cluster, old, leader);
    }

    [Fact]
    public void Voters_come_from_the_database_when_it_has_changes_that_the_log_does_not_hold()
    {
        TestCluster cluster = TestCluster.Started();
        ClusterMemberUnderTest leader = cluster.Leader;
        ClusterMemberUnderTest behind = cluster.FollowerOf(leader);
        cluster.Settle();
        cluster.Network.Connects = (from, to) => from != behind.Id && to != behind.Id;
        (_, ClusterMember learner) = cluster.Newcomer(isLearner: true);
        Assert.Null(cluster.Change(leader, ConfChangeType.AddLearnerNode, learner).Error);
        cluster.Put(leader, "x", "1");
        TakeDatabase(cluster, behind, leader);
        Follow(cluster, behind, leader);
        Assert.Equal([learner.Id], behind.Running.Engine.Node.Status.ConfState.Learners);
        Assert.Equal([learner.Id], behind.Running.Peers.Members.Learners);
    }

    [Fact]
    public void A_cluster_that_is_forced_from_a_log_that_ends_before_the_database_applies_its_writes()
    {
        TestCluster cluster = TestCluster.Started();
        ClusterMemberUnderTest leader = cluster.Leader;
        ClusterMemberUnderTest behind = cluster.FollowerOf(leader);
        cluster.Network.Connects = (from, to) => from != behind.Id && to != behind.Id;
        cluster.PutMany(leader, 10);
        TakeDatabase(cluster, behind, leader);
        cluster.Running.ToList().ForEach(static other => other.Stop());
        behind.Options = behind.Options with { ForceNewCluster = true };
        behind.Start();
        cluster.RunUntil(() => behind.Running.Ready.IsCompleted);
        cluster.Put(behind, "new", "1");
        Assert.Equal("1", cluster.Get(behind, "new"));
        Assert.NotNull(cluster.Get(behind, "k9"));
    }

    private static void TakeDatabase(TestCluster cluster, ClusterMemberUnderTest member, ClusterMemberUnderTest from)
    {
        Task commit = from.Running.Engine.Requests.Commits.CommitAsync();
        cluster.RunUntil(() => commit.IsCompleted);
        member.CutPower(new SeededRandom(3));
        using IFile source = from.Disk.Open(from.Options.BackendPath, FileOpenMode.Existing, FileAccess.Read);
        using IFile target = member.Disk.Open(member.Options.BackendPath, FileOpenMode.Truncate, FileAccess.ReadWrite);
        byte[] all = new byte[source.Length];
        target.Write(all.AsSpan(0, source.Read(all, 0)), 0);
        target.Sync();
    }

    private static void Follow(TestCluster cluster, ClusterMemberUnderTest member, ClusterMemberUnderTest leader)
    {
        member.Options = member.Options with { SelfHeal = false };
        member.Start();
        cluster.Network.Connects = static (_, _) => true;
        cluster.Put(leader, "x", "after");
        cluster.Settle();
        Assert.Equal("after", cluster.Get(member, "x", serializable: true));
    }
}
