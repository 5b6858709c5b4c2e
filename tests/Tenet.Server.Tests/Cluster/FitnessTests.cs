using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.Server.Tests.Support;

namespace Tenet.Server.Tests.Cluster;

/// <summary>Members that answer heartbeats, but cannot do their work.</summary>
public sealed class FitnessTests
{
    private readonly TestCluster _cluster = TestCluster.Started();
    private readonly ClusterMemberUnderTest _leader;
    private readonly ClusterMemberUnderTest _first;
    private readonly ClusterMemberUnderTest _second;
    private readonly ulong _term;

    public FitnessTests()
    {
        _leader = _cluster.Leader;
        (_first, _second, _term) = (_cluster.FollowerOf(_leader), _cluster.FollowerOf(_leader, 1), _leader.State.Term);
        Run(0.5);
    }

    [Theory]
    [InlineData(true, true, true)]
    [InlineData(false, true, true)]
    [InlineData(true, true, false)]
    public void Without_a_majority_of_disks_all_are_alive_and_none_is_ready_each_time(bool leader, bool first, bool second)
    {
        (ClusterMemberUnderTest Member, bool IsFrozen)[] members = [(_leader, leader), (_first, first), (_second, second)];
        for (int round = 0; round < 2; round++)
        {
            Array.ForEach(members, static each => each.Member.Stalled = each.IsFrozen ? ["log"] : []);
            Write(_first);
            Run(4);
            Assert.All(members, each => Assert.Equal((each.IsFrozen ? Stall.Append : Stall.Commit).Reason, Unready(each.Member)));
            Assert.All(members, each => Assert.Null(_cluster.Run(each.Member.Running.ProbeReadAsync(serializable: true, default))));
            Array.ForEach(members, static each => each.Member.Stalled = []);
            Run(0.2);
            Assert.All(members, each => Assert.Null(Unready(each.Member)));
        }

        Assert.Equal(_term, _cluster.Leader.State.Term);
    }

    [Fact]
    public void Without_a_quorum_a_member_is_alive_and_says_at_once_that_it_has_no_leader()
    {
        _first.Stop();
        _second.Stop();
        Run(5);
        long askedAt = _cluster.Clock.GetTimestamp();
        Assert.Equal((EtcdErrors.NoLeader.Message, askedAt), (Unready(_leader), _cluster.Clock.GetTimestamp()));
        Assert.Null(_cluster.Run(_leader.Running.ProbeReadAsync(serializable: true, default)));
    }

    [Fact]
    public void A_member_that_is_alone_is_not_ready_while_its_one_thread_waits_for_the_disk()
    {
        TestCluster single = TestCluster.Started(1);
        single[0].Stalled = ["consensus", "log", "apply"];
        single.RunFor(TimeSpan.FromSeconds(4));
        Assert.Equal(Stall.Consensus.Reason, single.Run(single[0].Running.ProbeReadAsync(serializable: false, default)));
        single[0].Stalled = [];
        single.Put(single[0], "a", "1");
        Assert.Null(single.Run(single[0].Running.ProbeReadAsync(serializable: false, default)));
    }

    [Theory]
    [InlineData("log", false)]
    [InlineData("log", true)]
    [InlineData("apply", false)]
    [InlineData("consensus", false)]
    public void A_stalled_member_ends_and_refuses_watches_that_require_a_leader_but_no_renewals(string loop, bool isBesideEtcd)
    {
        _cluster.Network.Kind = isBesideEtcd ? PeerKind.Etcd : PeerKind.Tenet;
        Task watch = Stream(Routes.Watch, needsLeader: true);
        Task[] others = [Stream(Routes.LeaseKeepAlive, needsLeader: true), Stream(Routes.Watch, needsLeader: false)];
        _first.Stalled = [loop];
        Write(_leader);
        Run(4.5);
        Assert.False(watch.IsCompleted);
        Run(2);
        Assert.Equal(EtcdErrors.NoLeader.Message, watch.Exception?.InnerException?.Message);
        Assert.Equal(EtcdErrors.NoLeader.Message, Stream(Routes.Watch, needsLeader: true).Exception?.InnerException?.Message);
        Assert.DoesNotContain([.. others, Stream(Routes.LeaseKeepAlive, needsLeader: true)], static stream => stream.IsCompleted);
        _first.Stalled = [];
        Run(0.2);
        Assert.False(Stream(Routes.Watch, needsLeader: true).IsCompleted);
    }

    [Theory]
    [InlineData("log", false)]
    [InlineData("log", true)]
    [InlineData("apply", false)]
    [InlineData("apply", true)]
    [InlineData("consensus", false)]
    public void A_stall_of_all_members_ends_no_watch(string loop, bool isBesideEtcd)
    {
        _cluster.Network.Kind = isBesideEtcd ? PeerKind.Etcd : PeerKind.Tenet;
        Task[] watches = [.. _cluster.Members.Select(static member => Stream(member, Routes.Watch, needsLeader: true))];
        _leader.Stalled = _first.Stalled = _second.Stalled = [loop];
        Write(_leader);
        Run(12);
        Assert.All(_cluster.Members, static member => Assert.NotNull(member.State.Fitness.Stall));
        Assert.DoesNotContain([.. watches, Stream(Routes.Watch, needsLeader: true)], static watch => watch.IsCompleted);
    }

    [Theory]
    [InlineData(0.5, false)]
    [InlineData(8, true)]
    public void A_member_that_has_stalled_before_the_others_sends_watchers_away_only_if_it_has_seen_them_work(double seconds, bool sendsAway)
    {
        _first.Stalled = ["log"];
        _cluster.Put(_leader, "a", "0");
        Run(seconds);
        _leader.Stalled = _second.Stalled = ["log"];
        Write(_leader);
        Run(12);
        Assert.Equal([false, sendsAway, false], new[] { _leader, _first, _second }.Select(static member => Stream(member, Routes.Watch, needsLeader: true).IsCompleted));
    }

    [Fact]
    public void A_stalled_member_that_loses_its_leader_ends_all_streams_that_require_one()
    {
        Task[] streams = [Stream(Routes.Watch, needsLeader: true), Stream(Routes.LeaseKeepAlive, needsLeader: true)];
        _first.Stalled = ["apply"];
        _cluster.Network.Hanging.UnionWith([_leader.ListensAt, _second.ListensAt]);
        Write(_leader);
        Run(8);
        Assert.DoesNotContain(streams, static stream => stream.IsCompleted);
        _cluster.Network.Connects = (from, to) => from != _first.Id && to != _first.Id;
        Run(6);
        Assert.All(streams, static stream => Assert.Equal(EtcdErrors.NoLeader.Message, stream.Exception?.InnerException?.Message));
    }

    [Fact]
    public void A_leader_that_cannot_apply_hands_over_to_the_follower_that_can()
    {
        _leader.Stalled = _first.Stalled = ["apply"];
        Write(_second);
        Run(4);
        Assert.Equal((_second, _term + 1), (_cluster.Leader, _second.State.Term));
        Assert.Equal(Stall.Apply.Reason, Unready(_leader));
    }

    [Fact]
    public void An_entry_that_takes_long_on_all_members_and_longest_on_the_leader_moves_nothing()
    {
        _leader.Stalled = _first.Stalled = _second.Stalled = ["apply"];
        Write(_leader);
        Run(3);
        _first.Stalled = _second.Stalled = [];
        Run(6);
        Assert.Equal(_term, _cluster.Leader.State.Term);
    }

    [Fact]
    public void A_leader_whose_database_is_never_committed_serves_on_and_hands_over()
    {
        _leader.Stalled = ["commit"];
        Write(_leader);
        Run(31);
        Assert.NotSame(_leader, _cluster.Leader);
        Assert.True(_leader.Log.Has(Stall.Database.Reason));
        Assert.Null(Unready(_leader));
    }

    [Fact]
    public void A_leader_that_revokes_no_expired_lease_is_not_ready_and_hands_over_to_the_follower_that_would()
    {
        _leader.Stalled = _first.Stalled = _second.Stalled = ["leases"];
        Grant(ttl: 2);
        Run(10);
        Assert.Equal((Stall.Expiry.Reason, _term), (Unready(_leader), _cluster.Leader.State.Term));
        _second.Stalled = [];
        Run(20);
        Assert.Equal((_second, _term + 1), (_cluster.Leader, _second.State.Term));
        Assert.Equal(0, _leader.Running.Engine.Data.Lessor.Count);
    }

    [Fact]
    public void A_lease_that_is_renewed_in_time_is_not_overdue()
    {
        _leader.Stalled = ["leases"];
        long id = Grant(ttl: 3);
        for (int second = 0; second < 12; second++)
        {
            Run(1);
            _leader.Running.Engine.Data.Lessor.Renew(id, _leader.Running.Engine.State.LeaseTime.Read(_leader.Running.Engine.Local.Clock));
        }

        Assert.Equal((null, _term), (Unready(_leader), _cluster.Leader.State.Term));
    }

    [Fact]
    public void A_mass_expiry_that_the_majority_takes_slowly_is_no_stall()
    {
        for (int i = 0; i < 600; i++)
            _ = _leader.Running.Lease.LeaseGrant(new() { TTL = 2 }, _cluster.Call).AsTask();
        Run(1.9);

        // Every other round lets one batch through.
        for (int round = 0; round < 8; round++)
        {
            _first.Stalled = _second.Stalled = ["log"];
            _leader.Stalled = round % 2 == 0 ? [] : ["leases"];
            Run(0.8);
            Assert.Null(_leader.State.Fitness.Stall);
            _first.Stalled = _second.Stalled = [];
            _leader.Stalled = ["leases"];
            Run(0.1);
        }

        _leader.Stalled = [];
        Assert.NotEqual(0, _leader.Running.Engine.Data.Lessor.Count);
        Run(2);
        Assert.Equal((0, _term), (_leader.Running.Engine.Data.Lessor.Count, _cluster.Leader.State.Term));
    }

    [Fact]
    public void A_pause_of_the_whole_process_is_no_stall()
    {
        _first.Stalled = ["log"];
        Write(_leader);
        Run(0.2);
        _first.Freeze();
        Run(6);
        _first.Thaw();
        Run(0.2);
        Assert.False(_first.Log.Has(Stall.Append.Reason));
        Assert.Null(Unready(_first));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_leader_that_followers_cannot_dial_hands_over_once(bool isClosedForAll)
    {
        _cluster.Network.Dials = (from, to) => to != _leader.Id || (!isClosedForAll && from != _first.Id);
        Run(4);
        Assert.NotSame(_leader, _cluster.Leader);
        Assert.True(isClosedForAll || _second.State.IsLeader);
        Run(15);
        Assert.Equal(_term + 1, _cluster.Leader.State.Term);
    }

    [Theory]
    [InlineData("the leader")]
    [InlineData("a follower")]
    public void A_leader_stays_if_no_follower_is_connected_better(string whoCannotDial)
    {
        _cluster.Network.Dials = (from, _) => from != (whoCannotDial == "the leader" ? _leader : _first).Id;
        Run(15);
        Assert.Equal(_term, _cluster.Leader.State.Term);
    }

    [Theory]
    [InlineData("firewall", 0)]
    [InlineData("firewall", 1)]
    [InlineData("log", 0)]
    [InlineData("log", 1)]
    [InlineData("apply", 0)]
    [InlineData("apply", 1)]
    public void A_leader_that_stops_passes_over_an_unfit_follower(string trouble, int follower)
    {
        (ClusterMemberUnderTest unfit, ClusterMemberUnderTest fit) = follower == 0 ? (_first, _second) : (_second, _first);
        _cluster.Network.Dials = (_, to) => trouble != "firewall" || to != unfit.Id;
        unfit.Stalled = [trouble];
        Write(_leader);
        Run(1.5);
        _leader.Stop();
        Assert.True(fit.State.IsLeader);
    }

    public static TheoryData<string, bool, bool> Removals()
    {
        TheoryData<string, bool, bool> rows = [];
        foreach (string trouble in new[] { "log", "apply", "consensus" })
        {
            for (int roles = 0; roles < 4; roles++)
                rows.Add(trouble, roles < 2, roles % 2 == 0);
        }

        return rows;
    }

    [Theory]
    [MemberData(nameof(Removals))]
    public void Beside_a_stalled_voter_only_that_one_can_be_removed(string loop, bool asksLeader, bool removesLeader)
    {
        Run(6);
        _first.Stalled = [loop];
        ClusterMemberUnderTest asked = asksLeader ? _leader : _second;
        Assert.Equal(EtcdErrors.UnhealthyCluster, Assert.Throws<RefusalException>(() => Remove(removesLeader ? _leader : _second)).Error);
        _cluster.Put(_second, "a", "1");
        Assert.Equal(2, Remove(_first));
        _cluster.Put(_second, "a", "2");

        int Remove(ClusterMemberUnderTest member) => _cluster.Run(asked.Running.Cluster.MemberRemove(new() { ID = member.Id }, _cluster.Call)).Members.Count;
    }

    private Task Stream(Route route, bool needsLeader) => Stream(_first, route, needsLeader);

    private static Task Stream(ClusterMemberUnderTest member, Route route, bool needsLeader)
    {
        TestCall call = new() { Headers = { ["hasleader"] = needsLeader ? "true" : "" } };
        return member.Running.Gate.Stream(route, null, call, static context => new TaskCompletionSource().Task.WaitAsync(context.Cancellation));
    }

    private long Grant(long ttl) => _cluster.Run(_leader.Running.Lease.LeaseGrant(new() { TTL = ttl }, _cluster.Call)).ID;

    private string? Unready(ClusterMemberUnderTest member) => _cluster.Run(member.Running.ProbeReadAsync(serializable: false, default));

    private void Write(ClusterMemberUnderTest member) => _ = member.Running.Kv.Put(TestMember.PutRequest("a", "1"), _cluster.Call).AsTask();

    private void Run(double seconds) => _cluster.RunFor(TimeSpan.FromSeconds(seconds));
}
