using Google.Protobuf;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Raft;
using Tenet.Server.Tests.Support;
using Tenet.State.Apply;
using Tenet.State.Backends;
using Tenet.State.Mvcc;

namespace Tenet.Server.Tests.Cluster;

/// <summary>What one member has acknowledged, a linearizable read at another one sees, also while the cluster shrinks to a single member.</summary>
public sealed class ReadsThroughChangesTests
{
    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void A_removed_leader_answers_nothing_older_than_what_its_successor_acknowledged(int founders)
    {
        TestCluster cluster = TestCluster.Started(founders);
        ClusterMemberUnderTest removed = cluster.Leader;
        ClusterMemberUnderTest successor = cluster.FollowerOf(removed);
        cluster.Put(removed, "x", "old");
        if (founders == 3)
            Remove(cluster, removed, cluster.FollowerOf(removed, 1));
        cluster.Settle();

        _ = Removal(successor, removed);
        cluster.RunUntil(() => successor.State.IsLeader);
        cluster.Put(successor, "x", "new");
        Assert.True(removed.IsRunning && removed.State.IsLeader);
        Task<RangeResult> read = Read(cluster, removed);
        cluster.RunUntil(() => read.IsCompleted);
        Assert.True(read.IsFaulted || Value(read) == "new");
    }

    [Fact]
    public void A_leader_that_remains_alone_applies_what_the_other_one_acknowledged_before_it_answers()
    {
        TestCluster cluster = TestCluster.Started(2, static options => options with { BackendBatchLimit = 1 });
        ClusterMemberUnderTest leader = cluster.Leader;
        ClusterMemberUnderTest removed = cluster.FollowerOf(leader);
        cluster.Put(leader, "x", "old");
        cluster.Settle();

        // While a commit does not end, the leader can apply one more entry: it applies the removal, and not yet the put after it.
        leader.Stalled = ["commit"];
        Backend backend = leader.Running.Engine.Data.Backend;
        do
            cluster.Put(leader, "fill", "the batch");
        while (backend.PendingOperations < Backend.WaitFactor - 1);
        leader.Stalled = ["commit", "apply"];
        Task<ApplyOutcome> removal = Removal(leader, removed);
        Task<PutResponse> put = removed.Running.Kv.Put(TestMember.PutRequest("x", "new"), cluster.Call).AsTask();
        cluster.RunUntil(() => put.IsCompleted);
        leader.Stalled = ["commit"];
        cluster.RunUntil(() => removal.IsCompleted);
        Assert.True(leader.State.AppliedIndex < leader.State.CommittedIndex);

        Task<RangeResult> read = Read(cluster, leader);
        cluster.RunFor(TimeSpan.FromSeconds(1));
        Assert.False(read.IsCompleted);
        leader.Stalled = [];
        cluster.RunUntil(() => read.IsCompleted);
        Assert.Equal("new", Value(read));
        Assert.True(leader.State.LeadsAlone);
    }

    private static void Remove(TestCluster cluster, ClusterMemberUnderTest at, ClusterMemberUnderTest removed)
    {
        Assert.Null(cluster.Run(Removal(at, removed)).Error);
        cluster.RunUntil(() => !removed.IsRunning);
    }

    private static Task<ApplyOutcome> Removal(ClusterMemberUnderTest at, ClusterMemberUnderTest removed) =>
        at.Running.Engine.Requests.Proposals.SubmitChangeAsync(new ConfChange(null, ConfChangeType.RemoveNode, removed.Id, default), null).AsTask();

    private static Task<RangeResult> Read(TestCluster cluster, ClusterMemberUnderTest at) =>
        at.Running.Kv.Range(new RangeRequest { Key = ByteString.CopyFromUtf8("x") }, cluster.Call).AsTask();

    private static string Value(Task<RangeResult> read)
    {
        using RangeResult result = read.GetAwaiter().GetResult();
        return result.ToResponse().Kvs[0].Value.ToStringUtf8();
    }
}
