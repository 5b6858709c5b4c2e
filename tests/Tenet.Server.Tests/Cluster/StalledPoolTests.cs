using Tenet.Protocol.Etcdserverpb;
using Tenet.Raft;

namespace Tenet.Server.Tests.Cluster;

/// <summary>Members whose thread pool runs nothing, so that they cannot hear renewals.</summary>
public sealed class StalledPoolTests
{
    private const long Lease = 7;
    private const long Ttl = 5;

    private readonly List<IThreadPoolWorkItem> _probes = [];
    private TestCluster _cluster = TestCluster.Started();

    [Fact]
    public void A_leader_hands_over_within_two_election_timeouts_each_time_and_is_not_ready()
    {
        for (int round = 0; round < 4; round++)
        {
            ClusterMemberUnderTest leader = _cluster.Leader;
            Block(leader);
            Run(2);
            Assert.NotSame(leader, _cluster.Leader);
            Assert.Contains("thread pool", Probe(leader, serializable: false));
            Assert.Null(Probe(leader, serializable: true));
            Release();
            Run(2);
            Assert.Null(Probe(leader, serializable: false));
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(3)]
    public void Leadership_goes_straight_to_the_only_member_that_can_serve(int follower)
    {
        _cluster = TestCluster.Started(5);
        ClusterMemberUnderTest sound = _cluster.FollowerOf(_cluster.Leader, follower);
        ulong term = sound.State.Term;
        Block([.. _cluster.Members.Except([sound])]);
        Run(30);
        Assert.Same(sound, _cluster.Leader);
        Assert.Equal(term + 1, sound.State.Term);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void If_all_are_stalled_the_leader_stays_and_a_lease_keeps_the_time_that_it_had_left(int members)
    {
        _cluster = TestCluster.Started(members);
        ClusterMemberUnderTest leader = _cluster.Leader;
        ulong term = leader.State.Term;
        Grant();
        for (int round = 0; round < 2; round++)
        {
            Block([.. _cluster.Members]);
            Run(60);
            Release();
            Run(Ttl - 1);
            Assert.Equal(Ttl, _cluster.Run(leader.Running.Peers.RenewLeaseAsync(Lease, default)));
        }

        Run(Ttl - 0.1);
        Assert.True(LeaseExists);
        Run(1);
        Assert.False(LeaseExists);
        Assert.Equal(term, leader.State.Term);
    }

    [Fact]
    public void Stalled_members_still_elect_a_leader()
    {
        ClusterMemberUnderTest leader = _cluster.Leader;
        Block([.. _cluster.Members]);
        Run(5);
        leader.CutPower(leader.Disk);
        Run(5);
        Assert.NotNull(_cluster.FindLeader());
    }

    [Fact]
    public void A_stalled_member_that_an_operator_makes_the_leader_passes_it_on()
    {
        ClusterMemberUnderTest stalled = _cluster.FollowerOf(_cluster.Leader);
        Block(stalled);
        Run(5);
        Assert.Null(_cluster.Run(_cluster.Leader.Running.Engine.Requests.Leadership.MoveAsync(new(stalled.Id), default)));
        Run(1);
        Assert.NotSame(stalled, _cluster.Leader);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void A_leader_that_stops_passes_over_a_stalled_follower(int stalled)
    {
        ClusterMemberUnderTest leader = _cluster.Leader;
        Block(_cluster.FollowerOf(leader, stalled));
        Run(2);
        Task handedOver = leader.Running.HandOverAsync();
        _cluster.RunUntil(() => handedOver.IsCompleted);
        Assert.True(_cluster.FollowerOf(leader, 1 - stalled).State.IsLeader);
    }

    [Fact]
    public void Followers_that_do_not_take_over_are_asked_again_but_seldom()
    {
        ClusterMemberUnderTest leader = _cluster.Leader;
        _cluster.Network.Loses = static message => message is TimeoutNow;
        Block(leader);
        Run(30);
        Assert.InRange(leader.Log.Lines.Count(static line => line.Contains("handing over", StringComparison.Ordinal)), 2, 6);
        _cluster.Network.Loses = static _ => false;
        Run(12);
        Assert.NotSame(leader, _cluster.Leader);
    }

    [Theory]
    [InlineData(0.5, 2, true)]
    [InlineData(0.4, 0.4, true)]
    [InlineData(0.7, 0, false)]
    public void Short_waits_are_a_stall_only_if_they_follow_each_other(double wait, double pause, bool stays)
    {
        ClusterMemberUnderTest leader = _cluster.Leader;
        Grant();
        for (int round = 0; round < 20; round++)
        {
            Block(leader);
            Run(wait);
            Release();
            Run(pause);
        }

        Assert.Equal(stays, leader.State.IsLeader);
        Assert.False(LeaseExists);
    }

    private bool LeaseExists => _cluster.Leader.Running.Engine.Data.Lessor.Exists(Lease);

    private void Grant() => _cluster.Run(_cluster.Leader.Running.Lease.LeaseGrant(new LeaseGrantRequest { ID = Lease, TTL = Ttl }, _cluster.Call));

    private string? Probe(ClusterMemberUnderTest member, bool serializable) => _cluster.Run(member.Running.ProbeReadAsync(serializable, default));

    private void Run(double seconds) => _cluster.RunFor(TimeSpan.FromSeconds(seconds));

    private void Block(params ClusterMemberUnderTest[] members) => Array.ForEach(members, member => member.Pool = _probes.Add);

    private void Release()
    {
        _cluster.Members.ForEach(static member => member.Pool = static probe => probe.Execute());
        _probes.ForEach(static probe => probe.Execute());
        _probes.Clear();
    }
}
