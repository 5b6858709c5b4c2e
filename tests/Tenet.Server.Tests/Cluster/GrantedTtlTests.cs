using Tenet.Foundation.Randomness;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Raft;
using Tenet.Server.Peers;
using Tenet.Server.Tests.Support;
using Tenet.State.Leases;

namespace Tenet.Server.Tests.Cluster;

/// <summary>A lease lives for its TTL from the moment when an answered renewal was sent.</summary>
public sealed class GrantedTtlTests
{
    private const long Lease = 7;
    private const long Ttl = 10;

    [Theory]
    [InlineData(1, false)]
    [InlineData(5, false)]
    [InlineData(1, true)]
    [InlineData(5, true)]
    public void What_a_leader_grants_after_a_fast_election_has_replaced_it_holds(int electionSeconds, bool isEtcd)
    {
        TimeSpan election = TimeSpan.FromSeconds(electionSeconds);
        TestCluster cluster = WithLease(options => options with { ElectionTimeout = election, HeartbeatInterval = election / 10 });
        cluster.Network.Kind = isEtcd ? PeerKind.Etcd : PeerKind.Tenet;

        // A new leader has the longest time until it checks its quorum.
        ClusterMemberUnderTest old = Move(cluster, cluster.FollowerOf(cluster.Leader));
        Assert.Equal(Ttl, cluster.Run(RenewAsync(old)));
        CutOff(cluster, old);
        cluster.RunUntil(() => cluster.Leader != old);

        // Neither a second election nor an earlier renewal at the successor takes time away.
        ClusterMemberUnderTest heir = Move(cluster, cluster.Running.First(static member => !member.State.IsLeader));
        Assert.Equal(Ttl, cluster.Run(RenewAsync(heir)));
        long promisedAt = 0;
        while (old.State.IsLeader)
        {
            // etcd asks nothing but its lessor.
            bool isRenewed = isEtcd ? LessorOf(old).Renew(Lease, old.Running.Engine.Local.Now).TtlSeconds > 0 : RenewAsync(old).IsCompletedSuccessfully;
            promisedAt = isRenewed ? cluster.Clock.GetTimestamp() : promisedAt;
            cluster.RunFor(election / 50);
        }

        cluster.RunUntil(() => !LessorOf(heir).Exists(Lease));
        Assert.InRange(cluster.Clock.GetElapsedTime(promisedAt).TotalSeconds, Ttl, Ttl + electionSeconds + 0.5);
    }

    [Fact]
    public void A_transfer_from_etcd_adds_only_one_election_timeout()
    {
        TestCluster cluster = WithLease();
        cluster.Network.Kind = PeerKind.Etcd;
        Move(cluster, cluster.FollowerOf(cluster.Leader));
        Assert.InRange(Remaining(cluster), Ttl, Ttl + 1);
    }

    [Fact]
    public void Answers_that_waited_for_a_frozen_leader_do_not_let_it_renew()
    {
        TestCluster cluster = WithLease();
        ClusterMemberUnderTest old = cluster.Leader;
        List<Message> late = [];
        cluster.Network.Loses = message =>
        {
            if (message.To == old.Id && message is HeartbeatResponse)
                late.Add(message);
            return message.To == old.Id;
        };
        Task<long> before = RenewAsync(old);
        cluster.RunFor(WaitingTime.Step);
        old.Freeze();
        cluster.RunFor(TimeSpan.FromSeconds(5));
        cluster.Network.Loses = static _ => true;
        old.Thaw();
        late.ForEach(message => old.Running.Peers.Receive(message));
        Assert.Equal(Ttl, cluster.Run(before));

        Task<long> after = RenewAsync(old);
        cluster.RunFor(TimeSpan.FromSeconds(3));
        Assert.False(after.IsCompletedSuccessfully);
    }

    [Fact]
    public void Frequent_renewals_wait_neither_for_peers_nor_for_the_apply_loop()
    {
        TestCluster cluster = WithLease();
        ClusterMemberUnderTest leader = cluster.Leader;
        leader.Stalled = ["apply"];
        cluster.Put(cluster.FollowerOf(leader), "a", "1");
        Assert.Equal(Ttl, cluster.Run(RenewAsync(leader)));
        for (int i = 0; i < 30; i++)
        {
            cluster.RunFor(TimeSpan.FromMilliseconds(100));
            Assert.True(RenewAsync(leader).IsCompletedSuccessfully);
        }
    }

    [Fact]
    public void A_renewal_clears_a_checkpoint_that_is_still_on_its_way()
    {
        TestCluster cluster = WithLease(static options => options with { LeaseCheckpoints = true }, ttl: 1000);
        ClusterMemberUnderTest old = cluster.Leader;
        old.Stalled = ["apply"];
        cluster.Clock.Advance(TimeSpan.FromMinutes(5));
        cluster.RunFor(TimeSpan.FromSeconds(1));
        Task<long> renewal = RenewAsync(old);
        cluster.RunFor(TimeSpan.FromSeconds(1));
        old.Stalled = [];
        Assert.Equal(1000, cluster.Run(renewal));
        old.CutPower(new SeededRandom(1));
        Assert.InRange(Remaining(cluster), 1000, 1001);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_renewal_undoes_the_checkpoint_of_a_former_leader(bool isForwarded)
    {
        TestCluster cluster = WithLease();
        Checkpoint(cluster, 3);
        ClusterMemberUnderTest heir = Move(cluster, cluster.FollowerOf(cluster.Leader));
        if (isForwarded)
        {
            Checkpoint(cluster, 0);
        }
        else
        {
            Assert.Equal(Ttl, cluster.Run(RenewAsync(heir)));
            Move(cluster, cluster.FollowerOf(heir));
        }

        Assert.InRange(Remaining(cluster), Ttl - 1, Ttl + 1);
    }

    private static TestCluster WithLease(Func<MemberOptions, MemberOptions>? configure = null, long ttl = Ttl)
    {
        TestCluster cluster = TestCluster.Started(configure: configure);
        cluster.Run(cluster.Leader.Running.Lease.LeaseGrant(new LeaseGrantRequest { ID = Lease, TTL = ttl }, cluster.Call));
        cluster.RunFor(TimeSpan.FromSeconds(1));
        return cluster;
    }

    private static void Checkpoint(TestCluster cluster, long remaining)
    {
        LeaseCheckpointRequest request = new() { Checkpoints = { new LeaseCheckpoint { ID = Lease, RemainingTTL = remaining } } };
        cluster.Run(cluster.FollowerOf(cluster.Leader).Running.Engine.Requests.Proposals.SubmitAsync(new InternalRaftRequest { LeaseCheckpoint = request }));
    }

    private static ClusterMemberUnderTest Move(TestCluster cluster, ClusterMemberUnderTest to)
    {
        Assert.Null(cluster.Run(cluster.Leader.Running.Engine.Requests.Leadership.MoveAsync(new(to.Id), CancellationToken.None)));
        cluster.RunUntil(() => LessorOf(to).IsPrimary);
        return to;
    }

    /// <summary>The leader lives, but its peer port refuses connections.</summary>
    private static void CutOff(TestCluster cluster, ClusterMemberUnderTest leader)
    {
        cluster.RunFor(WaitingTime.Step);
        cluster.Network.Connects = (from, to) => from != leader.Id && to != leader.Id;
        foreach (ClusterMemberUnderTest follower in cluster.Running.Where(member => member != leader))
            follower.Running.Peers.ReportGone(leader.Id);
    }

    private static long Remaining(TestCluster cluster) => cluster.Run(cluster.Leader.Running.Lease.LeaseTimeToLive(new() { ID = Lease }, cluster.Call)).TTL;

    private static Lessor LessorOf(ClusterMemberUnderTest member) => member.Running.Engine.Data.Lessor;

    /// <summary>Renews at this member only: the call is not forwarded.</summary>
    private static Task<long> RenewAsync(ClusterMemberUnderTest member) => member.Running.Peers.RenewLeaseAsync(Lease, CancellationToken.None).AsTask();
}
