using Google.Protobuf;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Raft;
using Tenet.Server.Peers;
using Tenet.Server.Tests.Support;
using Tenet.State.Mvcc;
using ClusterMember = Tenet.State.Members.ClusterMember;

namespace Tenet.Server.Tests.Cluster;

/// <summary>Nobody waits for a leader that has been replaced. Each call is made at both followers, so also at the one that is elected.</summary>
public sealed class FrozenLeaderTests
{
    private const long Lease = 7;
    private const long Ttl = 5;

    /// <summary>From the election to the last answer. The request timeout is 7 s.</summary>
    private static readonly TimeSpan Soon = TestMember.Options.ElectionTimeout;

    private static readonly Dictionary<string, Func<Member, TestCall, Task>> Repeatable = new()
    {
        ["keep-alive"] = static async (member, call) => Assert.Equal(Ttl, await KeepAliveAsync(member, call)),
        ["time to live"] = static async (member, call) => Assert.Equal(Ttl, (await member.Lease.LeaseTimeToLive(new() { ID = Lease }, call)).GrantedTTL),
        ["time to live of no lease"] = static async (member, call) => Assert.Equal(-1, (await member.Lease.LeaseTimeToLive(new() { ID = Lease + 1 }, call)).TTL),
        ["range"] = static async (member, call) =>
        {
            using RangeResult result = await member.Kv.Range(new RangeRequest { Key = ByteString.CopyFromUtf8("held") }, call);
            Assert.Single(result.ToResponse().Kvs);
        },
        ["member list"] = static async (member, call) => Assert.Equal(3, (await member.Cluster.MemberList(new() { Linearizable = true }, call)).Members.Count),
        ["health"] = static async (member, _) => Assert.Null(await member.ProbeReadAsync(serializable: false, CancellationToken.None)),
    };

    private static readonly Dictionary<string, Func<Member, TestCall, Task>> Writes = new()
    {
        ["put"] = static (member, call) => member.Kv.Put(TestMember.PutRequest("a", "1"), call).AsTask(),
        ["delete"] = static (member, call) => member.Kv.DeleteRange(new DeleteRangeRequest { Key = ByteString.CopyFromUtf8("held") }, call).AsTask(),
        ["compact"] = static (member, call) => member.Kv.Compact(new CompactionRequest { Revision = 2 }, call).AsTask(),
        ["grant"] = static (member, call) => member.Lease.LeaseGrant(new LeaseGrantRequest { TTL = Ttl }, call).AsTask(),
        ["revoke"] = static (member, call) => member.Lease.LeaseRevoke(new LeaseRevokeRequest { ID = Lease }, call).AsTask(),
        ["role"] = static (member, call) => member.Auth.RoleAdd(new AuthRoleAddRequest { Name = "r" }, call).AsTask(),
        ["alarms"] = static (member, call) => member.Maintenance.Alarm(new AlarmRequest(), call).AsTask(),
        ["member update"] = static (member, call) =>
            member.Cluster.MemberUpdate(new MemberUpdateRequest { ID = member.Peers.MemberId, PeerURLs = { member.Peers.AdvertisedUrls } }, call).AsTask(),
    };

    public static TheoryData<string> RepeatableCalls => [.. Repeatable.Keys];

    public static TheoryData<string> WriteCalls => [.. Writes.Keys];

    [Theory]
    [MemberData(nameof(RepeatableCalls))]
    public void A_call_that_can_be_repeated_is_answered_by_the_new_leader(string name)
    {
        TestCluster cluster = WithLease();
        Assert.All(CallFrozenLeader(cluster, Repeatable[name]), static call => call.GetAwaiter().GetResult());
    }

    [Theory]
    [MemberData(nameof(WriteCalls))]
    public void A_write_is_finished_by_the_new_leader_unless_it_changes_the_membership(string name)
    {
        for (int number = 0; number < 2; number++)
        {
            TestCluster cluster = WithLease();
            ClusterMemberUnderTest old = cluster.Leader;
            old.Freeze();
            Task write = Writes[name](cluster.FollowerOf(old, number).Running, cluster.Call);
            cluster.RunUntil(() => cluster.FindLeader() is { } leader && leader != old);
            cluster.RunFor(Soon / 10);
            Assert.Equal(name == "member update" ? EtcdErrors.TimeoutDueToLeaderFail : null, RefusalOf(write));
        }
    }

    [Theory]
    [MemberData(nameof(WriteCalls))]
    public void A_write_to_an_older_leader_ends_soon_after_the_election_with_its_outcome_open(string name)
    {
        TestCluster cluster = WithLease();
        cluster.Network.Kind = PeerKind.OlderTenet;
        Assert.All(CallFrozenLeader(cluster, Writes[name]), static call => Assert.Equal(EtcdErrors.TimeoutDueToLeaderFail, RefusalOf(call)));
    }

    [Fact]
    public void A_write_that_an_older_leader_passes_on_late_is_carried_out_once()
    {
        TestCluster cluster = WithLease();
        cluster.Network.Kind = PeerKind.OlderTenet;
        ClusterMemberUnderTest old = cluster.Leader;
        ClusterMemberUnderTest follower = cluster.FollowerOf(old);
        List<Message> late = [];
        cluster.Network.Loses = message =>
        {
            if (message is Proposal)
                late.Add(message);
            return message is Proposal;
        };
        old.Freeze();
        Task put = Writes["put"](follower.Running, cluster.Call);
        cluster.RunUntil(() => put.IsCompleted);
        Assert.Equal(EtcdErrors.TimeoutDueToLeaderFail, RefusalOf(put));

        cluster.Network.Loses = static _ => false;
        old.Thaw();
        cluster.Settle();
        old.Running.Peers.Receive(Assert.Single(late));
        cluster.RunFor(Soon);
        using RangeResult result = cluster.Run(follower.Running.Kv.Range(new RangeRequest { Key = ByteString.CopyFromUtf8("a") }, cluster.Call));
        Assert.Equal(1, Assert.Single(result.ToResponse().Kvs).Version);
    }

    [Fact]
    public void A_write_that_an_older_leader_has_passed_on_succeeds_however_slow_the_disks_are()
    {
        TestCluster cluster = TestCluster.Started();
        cluster.Network.Kind = PeerKind.OlderTenet;
        ClusterMemberUnderTest old = cluster.Leader;
        ClusterMemberUnderTest follower = cluster.FollowerOf(old);
        ClusterMemberUnderTest heir = cluster.FollowerOf(old, 1);
        Message? late = null;
        cluster.Network.Loses = message => message is Proposal && (late = message) is not null;
        Task put = Writes["put"](follower.Running, cluster.Call);
        cluster.RunUntil(() => late is not null);
        cluster.Network.Loses = static _ => false;
        Assert.Null(cluster.Run(old.Running.Engine.Requests.Leadership.MoveAsync(new(heir.Id), CancellationToken.None)));
        cluster.RunFor(Soon / 10);

        old.Stalled = follower.Stalled = ["log"];
        old.Running.Peers.Receive(late!);
        cluster.RunFor(Soon * 0.8);
        Assert.False(put.IsCompleted);
        old.Stalled = follower.Stalled = [];
        cluster.RunUntil(() => put.IsCompleted);
        Assert.True(put.IsCompletedSuccessfully);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void The_holder_of_a_lease_of_five_seconds_keeps_it(ulong seed)
    {
        TestCluster cluster = WithLease(seed);
        ClusterMemberUnderTest old = cluster.Leader;
        ClusterMemberUnderTest follower = cluster.FollowerOf(old);

        // Go's client renews after a third of the TTL, and gives up when a TTL has passed since the last answer.
        TimeSpan life = TimeSpan.FromSeconds(Ttl);
        for (int renewal = 0; renewal < 10; renewal++)
        {
            long answeredAt = cluster.Clock.GetTimestamp();
            cluster.RunFor(life / 3);
            if (renewal == 1)
                old.Freeze();
            if (renewal == 6)
                old.Thaw();
            Assert.Equal(Ttl, cluster.Run(KeepAliveAsync(follower.Running, cluster.Call)));
            Assert.InRange(cluster.Clock.GetElapsedTime(answeredAt), TimeSpan.Zero, life);
        }

        Assert.Equal("1", cluster.Get(old, "held"));
    }

    [Theory]
    [MemberData(nameof(RepeatableCalls))]
    public void A_leader_that_wakes_up_passes_calls_on_to_its_successor(string name)
    {
        TestCluster cluster = WithLease();
        ClusterMemberUnderTest old = cluster.Leader;
        old.Freeze();
        for (int second = 0; second < 2 * Ttl; second++)
        {
            cluster.Run(KeepAliveAsync(cluster.FollowerOf(old).Running, cluster.Call));
            cluster.RunFor(TimeSpan.FromSeconds(1));
        }

        Task call = Repeatable[name](old.Running, cluster.Call);
        old.Thaw();
        cluster.RunFor(Soon);
        Assert.True(call.IsCompletedSuccessfully, call.Exception?.Message);
    }

    [Fact]
    public void A_new_leader_does_not_deny_a_lease_that_it_has_yet_to_apply()
    {
        TestCluster cluster = TestCluster.Started();
        ClusterMemberUnderTest old = cluster.Leader;
        ulong committed = old.State.CommittedIndex;
        cluster.Network.Loses = message => message.From == old.Id && old.State.CommittedIndex > committed;
        cluster.Run(old.Running.Lease.LeaseGrant(new LeaseGrantRequest { ID = Lease, TTL = Ttl }, cluster.Call));
        old.Freeze();
        cluster.Network.Loses = message => message.From == old.Id || message is AppendResponse;
        cluster.RunUntil(() => cluster.FindLeader() is { } leader && leader != old);

        Task[] calls = [.. cluster.Running.Where(member => member != old).Select(member => Repeatable["time to live"](member.Running, cluster.Call))];
        cluster.Network.Loses = static _ => false;
        cluster.RunUntil(() => calls.All(static call => call.IsCompleted));
        Assert.All(calls, static call => call.GetAwaiter().GetResult());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_promotion_goes_to_the_new_leader_and_is_never_denied_after_it_was_carried_out(bool oldLeaderPromotes)
    {
        TestCluster cluster = TestCluster.Started();
        ClusterMemberUnderTest old = cluster.Leader;
        ClusterMemberUnderTest follower = cluster.FollowerOf(old);
        (ClusterMemberUnderTest learner, ClusterMember description) = cluster.Newcomer(isLearner: true);
        Assert.Null(cluster.Change(old, ConfChangeType.AddLearnerNode, description).Error);
        learner.Start();
        cluster.RunUntil(() => learner.Running.Ready.IsCompleted);
        cluster.Settle();

        cluster.Network.FrozenMemberWorks = oldLeaderPromotes;
        cluster.Network.Freeze(old.Id);
        Task promotion = follower.Running.Cluster.MemberPromote(new MemberPromoteRequest { ID = learner.Id }, cluster.Call).AsTask();
        if (oldLeaderPromotes)
            cluster.RunUntil(() => follower.Running.Peers.Members.Learners.Count == 0);
        cluster.Network.FrozenMemberWorks = false;
        old.Freeze();
        RunUntilSoonAfterElection(cluster, old);

        Assert.True(promotion.IsCompleted);
        Assert.Equal(oldLeaderPromotes ? EtcdErrors.TimeoutDueToLeaderFail : null, RefusalOf(promotion));
        Assert.Equal(4, follower.Running.Peers.Members.Voters.Count);
    }

    [Fact]
    public void A_transfer_of_leadership_ends_when_a_third_member_is_elected()
    {
        TestCluster cluster = TestCluster.Started();
        ClusterMemberUnderTest old = cluster.Leader;
        ClusterMemberUnderTest heir = cluster.FollowerOf(old);
        cluster.Network.Loses = message => message is TimeoutNow || (message is VoteRequest && message.From == heir.Id);
        Task<EtcdError?> move = old.Running.Engine.Requests.Leadership.MoveAsync(new(heir.Id), CancellationToken.None).AsTask();
        cluster.Round();
        old.Freeze();
        cluster.RunUntil(() => cluster.FindLeader() is { } leader && leader != old);
        old.Thaw();
        cluster.RunFor(Soon);
        Assert.True(move.IsCompleted);
        Assert.Equal(EtcdErrors.TimeoutLeaderTransfer, cluster.Run(move));
    }

    private static TestCluster WithLease(ulong seed = 1)
    {
        TestCluster cluster = TestCluster.Started(seed: seed);
        Member leader = cluster.Leader.Running;
        cluster.Run(leader.Lease.LeaseGrant(new LeaseGrantRequest { ID = Lease, TTL = Ttl }, cluster.Call));
        PutRequest put = TestMember.PutRequest("held", "1");
        put.Lease = Lease;
        cluster.Run(leader.Kv.Put(put, cluster.Call));
        cluster.Settle();
        return cluster;
    }

    /// <summary>Freezes the leader and makes the call at both followers. Both calls must have ended soon after the election.</summary>
    private static Task[] CallFrozenLeader(TestCluster cluster, Func<Member, TestCall, Task> call)
    {
        ClusterMemberUnderTest old = cluster.Leader;
        old.Freeze();
        Task[] calls = [.. cluster.Running.Where(member => member != old).Select(member => call(member.Running, cluster.Call))];
        Assert.DoesNotContain(calls, static made => made.IsCompleted);
        RunUntilSoonAfterElection(cluster, old);
        Assert.All(calls, static made => Assert.True(made.IsCompleted, "the call still waits for the old leader"));
        return calls;
    }

    private static void RunUntilSoonAfterElection(TestCluster cluster, ClusterMemberUnderTest old)
    {
        cluster.RunUntil(() => cluster.FindLeader() is { } leader && leader != old);
        cluster.RunFor(Soon);
    }

    private static async Task<long> KeepAliveAsync(Member member, TestCall call)
    {
        QueueReader<LeaseKeepAliveRequest> requests = new();
        requests.Send(new LeaseKeepAliveRequest { ID = Lease });
        requests.Close();
        CollectingWriter<LeaseKeepAliveResponse, long> responses = new(static response => response.TTL);
        await member.Lease.LeaseKeepAlive(requests, responses, call);
        return Assert.Single(responses.Items);
    }

    private static EtcdError? RefusalOf(Task call) => call.IsCompletedSuccessfully ? null : Assert.IsType<RefusalException>(call.Exception?.InnerException).Error;
}
