using Google.Protobuf;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Raft;
using Tenet.State.Members;

namespace Tenet.Server.Tests.Cluster;

/// <summary>What a cluster does for members of other versions.</summary>
public sealed class MixedVersionTests
{
    private static readonly byte[] Version2Entry = new Request { ID = 5, Method = "PUT", Path = "/0/version", Val = "3.5.0" }.ToByteArray();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_new_member_is_not_sent_entries_of_API_version_2(bool addedBefore)
    {
        TestCluster cluster = TestCluster.Started();
        ClusterMemberUnderTest leader = cluster.Leader;
        ClusterMemberUnderTest? newcomer = addedBefore ? Add(cluster) : null;
        leader.Running.Engine.Node.Propose(Version2Entry);
        ulong unreadable = leader.Running.Engine.Node.LastIndex;
        cluster.Put(leader, "a", "1");
        AssertJoinsAfter(cluster, newcomer ?? Add(cluster), unreadable);
    }

    [Fact]
    public void A_new_member_is_not_sent_the_higher_version_from_before_a_downgrade()
    {
        TestCluster cluster = TestCluster.Started(configure: static options => options with { ClusterVersion = new(3, 6, 0) });
        ClusterMemberUnderTest leader = cluster.Leader;
        cluster.RunUntil(() => leader.Running.Status.ClusterVersion == "3.6.0");
        ulong unreadable = leader.Running.Engine.Node.LastIndex;
        cluster.Run(leader.Running.Maintenance.Downgrade(new() { Action = DowngradeRequest.Types.DowngradeAction.Enable, Version = "3.5" }, cluster.Call));
        cluster.RunUntil(() => leader.Running.Status.ClusterVersion == "3.5.0");
        cluster.Run(leader.Running.Maintenance.Downgrade(new() { Action = DowngradeRequest.Types.DowngradeAction.Cancel }, cluster.Call));
        cluster.Put(leader, "a", "1");
        AssertJoinsAfter(cluster, Add(cluster), unreadable);
    }

    /// <summary>etcd 3.5 writes such an entry at each start. A rolling restart must not cost a snapshot for each member.</summary>
    [Fact]
    public void A_member_that_was_away_catches_up_from_the_log_across_an_entry_of_API_version_2()
    {
        TestCluster cluster = TestCluster.Started();
        ClusterMemberUnderTest leader = cluster.Leader;
        ClusterMemberUnderTest away = cluster.FollowerOf(leader);
        away.Stop();
        leader.Running.Engine.Node.Propose(Version2Entry);
        cluster.Put(leader, "a", "1");
        cluster.RunFor(TimeSpan.FromSeconds(1));
        away.Start();
        cluster.Settle();
        Assert.Equal(("1", 0), (cluster.Get(away, "a", serializable: true), cluster.Network.SnapshotsDelivered));
    }

    [Fact]
    public void One_follower_holds_the_cluster_version_against_its_leader()
    {
        TestCluster cluster = TestCluster.Started(configure: static options => options with { ClusterVersion = new(3, options.Name == "n3" ? 5 : 7, 0) });
        if (cluster.Leader == cluster[2])
            cluster.Run(cluster[2].Running.Maintenance.MoveLeader(new() { TargetID = cluster[0].Id }, cluster.Call));
        cluster.RunFor(TimeSpan.FromSeconds(15));
        Assert.NotSame(cluster[2], cluster.Leader);
        Assert.All(cluster.Members, static member => Assert.Equal("3.5.0", member.Running.Status.ClusterVersion));

        cluster[2].Stop();
        cluster[2].Options = cluster[2].Options with { ClusterVersion = new(3, 6, 0) };
        cluster[2].Start();
        cluster.RunFor(TimeSpan.FromSeconds(15));
        Assert.All(cluster.Members, static member => Assert.Equal(("3.6.0", "3.6.0"), (member.Running.Status.ClusterVersion, member.Running.Status.StorageVersion)));
    }

    private static ClusterMemberUnderTest Add(TestCluster cluster)
    {
        (ClusterMemberUnderTest newcomer, ClusterMember description) = cluster.Newcomer(isLearner: true);
        Assert.Null(cluster.Change(cluster.Leader, ConfChangeType.AddLearnerNode, description).Error);
        return newcomer;
    }

    private static void AssertJoinsAfter(TestCluster cluster, ClusterMemberUnderTest newcomer, ulong unreadable)
    {
        List<ulong> sent = [];
        cluster.Network.Loses = message =>
        {
            if (message is AppendEntries append && append.To == newcomer.Id)
                sent.AddRange(append.Entries.Select(static entry => entry.Index));
            return false;
        };
        newcomer.Start();
        cluster.Put(cluster.Leader, "b", "2");
        cluster.Settle();
        Assert.Equal(("1", 1), (cluster.Get(newcomer, "a", serializable: true), cluster.Network.SnapshotsDelivered));
        Assert.DoesNotContain(sent, index => index <= unreadable);
    }
}
