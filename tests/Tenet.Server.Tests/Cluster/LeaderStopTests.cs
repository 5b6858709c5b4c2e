using Tenet.Foundation.Randomness;

namespace Tenet.Server.Tests.Cluster;

/// <summary>A leader that stops.</summary>
public sealed class LeaderStopTests
{
    [Fact]
    public void A_stopping_leader_does_not_wait_for_a_successor_that_stops_too()
    {
        TestCluster cluster = new();
        cluster.Members.ForEach(static member => member.Start());
        ClusterMemberUnderTest leader = cluster.Leader;
        cluster.PutMany(leader, 5, "k");
        cluster.RunFor(TimeSpan.FromSeconds(10));
        leader = cluster.Leader;
        Task handedOver = leader.Running.HandOverAsync();
        foreach (ClusterMemberUnderTest other in cluster.Members.Where(member => member != leader))
            other.CutPower(new SeededRandom(1));
        long before = cluster.Clock.GetTimestamp();
        cluster.RunUntil(() => handedOver.IsCompleted);
        Assert.InRange(cluster.Clock.GetElapsedTime(before), TimeSpan.Zero, TimeSpan.FromSeconds(1));
    }
}
