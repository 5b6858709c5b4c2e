using Google.Protobuf;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Authpb;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.Raft;
using Tenet.Server.Peers;
using Tenet.Server.Services;
using Tenet.Server.Tests.Support;

namespace Tenet.Server.Tests.Cluster;

/// <summary>A write with an ID takes effect once, and each attempt gets its result or hears that the member cannot tell.</summary>
public sealed class WriteIdTests
{
    private const string Id = "000102030405060708090a0b0c0d0e0f";
    private static readonly ByteString Key = ByteString.CopyFromUtf8("a");

    [Fact]
    public void A_repeat_at_another_member_gets_the_result_of_each_kind_of_write()
    {
        TestCluster cluster = TestCluster.Started();
        cluster.Put(cluster[0], "a", new string('x', 40_000));
        RequestOp read = new() { RequestRange = new() { Key = Key, RangeEnd = ByteString.CopyFromUtf8("z") } };
        Compare exists = new() { Key = Key, Target = Compare.Types.CompareTarget.Version, Result = Compare.Types.CompareResult.Greater };
        int count = 0;
        void Check<TRequest, TResponse>(Route<TRequest, TResponse> route, TRequest request, Func<TResponse, ResponseHeader> header)
            where TRequest : class, IMessage<TRequest>, new()
            where TResponse : class, IMessage<TResponse>, new()
        {
            (string ticket, string id) = (Ticket(cluster, cluster[0]), $"{++count:x32}");
            TResponse first = cluster.Run(Call(cluster[0], route, request.Clone(), Attempt(ticket, id: id)));
            long revision = cluster.Put(cluster[0], "a", $"{count}").Header.Revision;
            TResponse again = cluster.Run(Call(cluster[1], route, request.Clone(), Attempt(ticket, isRepeat: true, id)));
            Assert.Equal(cluster[1].Id, header(again).MemberId);
            header(again).MemberId = cluster[0].Id;
            Assert.Equal(first, again);
            Assert.Equal(revision, cluster[1].Running.Engine.Data.Store.CurrentRevision);
        }

        Check(Routes.PutOnce, new PutRequest { Key = Key, PrevKv = true }, static response => response.Header);
        Check(Routes.DeleteRangeOnce, new DeleteRangeRequest { Key = Key, PrevKv = true }, static response => response.Header);
        RequestOp put = new() { RequestPut = new() { Key = Key } };
        Check(Routes.TxnOnce, new TxnRequest { Compare = { exists }, Success = { read, put, read } }, static response => response.Header);
        Check(Routes.TxnOnce, new TxnRequest { Compare = { new Compare { Key = Key } }, Success = { put }, Failure = { read } }, static response => response.Header);
        Check(Routes.LeaseGrantOnce, new LeaseGrantRequest { TTL = 1 }, static response => response.Header);
        Check(Routes.LeaseGrantOnce, new LeaseGrantRequest { ID = 7, TTL = 60 }, static response => response.Header);
        Check(Routes.LeaseRevokeOnce, new LeaseRevokeRequest { ID = 7 }, static response => response.Header);
        Check(Routes.CompactOnce, new CompactionRequest { Revision = 3, Physical = true }, static response => response.Header);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Attempts_that_are_under_way_at_all_members_together_write_once(bool disksAreSlow)
    {
        TestCluster cluster = TestCluster.Started();
        string ticket = Ticket(cluster, cluster.Leader);
        cluster.Settle();
        cluster.Members.ForEach(member => member.Stalled = disksAreSlow ? ["log"] : []);
        Task<PutResponse>[] attempts = [.. cluster.Members.Concat(cluster.Members).Select(member => Put(member, Attempt(ticket)))];
        cluster.RunFor(TimeSpan.FromMilliseconds(500));
        cluster.Members.ForEach(static member => member.Stalled = []);
        Assert.All(attempts, attempt => Assert.Equal(2, cluster.Run(attempt).Header.Revision));
        Assert.Equal(2, RevisionLater(cluster));
    }

    [Fact]
    public void A_first_attempt_that_a_frozen_leader_executes_after_the_repeat_does_nothing()
    {
        TestCluster cluster = TestCluster.Started();
        ClusterMemberUnderTest old = cluster.Leader;
        string ticket = Ticket(cluster, old);
        old.Freeze();
        Task<PutResponse> first = Put(old, Attempt(ticket));
        Assert.Equal(2, cluster.Run(Put(cluster.FollowerOf(old), Attempt(ticket, isRepeat: true))).Header.Revision);
        old.Thaw();
        Assert.Equal(2, cluster.Run(first).Header.Revision);
        Assert.Equal(2, RevisionLater(cluster));
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public void A_member_that_is_cut_off_lets_a_write_with_an_ID_go_early(bool leads, bool isRepeat)
    {
        TestCluster cluster = TestCluster.Started();
        ClusterMemberUnderTest alone = leads ? cluster.Leader : cluster.FollowerOf(cluster.Leader);
        string ticket = Ticket(cluster, alone);
        cluster.Network.Connects = (from, to) => from != alone.Id && to != alone.Id;
        Task<PutResponse> identified = Put(alone, Attempt(ticket, isRepeat));
        Task<PutResponse> plain = alone.Running.Kv.Put(new PutRequest { Key = Key }, cluster.Call).AsTask();
        cluster.RunFor(TestMember.Options.ElectionTimeout * 3.5);
        Assert.Equal(EtcdErrors.TimeoutDueToConnectionLost, Assert.IsType<RefusalException>(identified.Exception?.InnerException).Error);
        Assert.False(plain.IsCompleted);
    }

    [Fact]
    public void The_time_of_a_freeze_does_not_count_as_time_without_a_leader()
    {
        // In one of these runs, the first tick after the freeze is the one that gives up the leader.
        for (int ticks = 0; ; ticks++)
        {
            TestCluster cluster = TestCluster.Started();
            ClusterMemberUnderTest frozen = cluster.FollowerOf(cluster.Leader);
            string ticket = Ticket(cluster, frozen);
            cluster.Network.Connects = (from, to) => from != frozen.Id && to != frozen.Id;
            Task<PutResponse> put = Put(frozen, Attempt(ticket));
            cluster.RunFor(ticks * TestMember.Options.HeartbeatInterval);
            if (frozen.State.Lead == 0)
                return;
            frozen.Stalled = ["consensus"];
            cluster.RunFor(2 * TestMember.Options.ElectionTimeout);
            (frozen.Stalled, cluster.Network.Connects) = ([], static (_, _) => true);
            Assert.Equal(2, cluster.Run(put).Header.Revision);
        }
    }

    [Fact]
    public void A_new_leader_knows_the_IDs_that_it_has_not_applied_yet()
    {
        TestCluster cluster = TestCluster.Started();
        ClusterMemberUnderTest old = cluster.Leader;
        ClusterMemberUnderTest heir = cluster.FollowerOf(old);
        string ticket = Ticket(cluster, old);
        cluster.Settle();
        heir.Stalled = ["apply"];
        cluster.Run(Put(old, Attempt(ticket)));
        Assert.Null(cluster.Run(old.Running.Engine.Requests.Leadership.MoveAsync(new(heir.Id), CancellationToken.None)));
        Task<PutResponse> late = Put(heir, Attempt(ticket));
        cluster.RunFor(TimeSpan.FromMilliseconds(100));
        heir.Stalled = [];
        Assert.Equal(2, cluster.Run(late).Header.Revision);
        Assert.Equal(2, RevisionLater(cluster));
    }

    [Fact]
    public void A_leader_that_has_forgotten_takes_no_ID_on_the_word_of_a_member_that_lags()
    {
        TestCluster cluster = WithSmallTables();
        ClusterMemberUnderTest leader = cluster.Leader;
        ClusterMemberUnderTest follower = cluster.FollowerOf(leader);
        string ticket = Ticket(cluster, leader);
        cluster.Settle();
        follower.Stalled = ["apply"];
        cluster.Run(Put(leader, Attempt(ticket)));
        FillTables(cluster);
        long revision = leader.Running.Engine.Data.Store.CurrentRevision;
        Task<PutResponse> late = Put(follower, Attempt(ticket));
        cluster.RunFor(TimeSpan.FromMilliseconds(100));
        follower.Stalled = [];
        Assert.Equal(OnceErrors.CannotTell, Refusal(cluster, late));
        Assert.Equal(revision, RevisionLater(cluster));
    }

    [Theory]
    [InlineData("eviction")]
    [InlineData("restart")]
    [InlineData("restart after a Raft snapshot")]
    [InlineData("snapshot")]
    [InlineData("authentication")]
    public void A_member_that_has_forgotten_a_write_says_so_and_does_not_write_again(string cause)
    {
        TestCluster cluster = WithSmallTables(static options => options with { SnapshotCount = 40, SnapshotCatchUpEntries = 5, BcryptCost = 4 });
        ClusterMemberUnderTest leader = cluster.Leader;
        ClusterMemberUnderTest asked = cluster.FollowerOf(leader);
        string ticket = Ticket(cluster, leader);
        TestCall repeat = Attempt(ticket, isRepeat: true);
        if (cause == "snapshot")
            cluster.Network.Connects = (from, to) => from != asked.Id && to != asked.Id;
        cluster.Run(Put(leader, Attempt(ticket)));
        if (cause == "eviction")
            FillTables(cluster);
        if (cause.EndsWith("snapshot", StringComparison.Ordinal))
            cluster.PutMany(leader, 400);
        if (cause == "authentication")
            repeat.Headers["token"] = EnableAuthentication(cluster, "alice")[0];
        if (cause.StartsWith("restart", StringComparison.Ordinal))
        {
            cluster.CommitDatabases();
            asked.Stop();
            asked.Start();
            cluster.RunUntil(() => asked.Running.Ready.IsCompleted);
        }

        cluster.Network.Connects = static (_, _) => true;
        long revision = RevisionLater(cluster);
        Assert.Equal(OnceErrors.CannotTell, Refusal(cluster, Put(asked, repeat)));
        Assert.Equal(revision, RevisionLater(cluster));
    }

    [Fact]
    public void A_single_member_finishes_after_a_power_cut_what_it_had_logged_and_what_it_had_not()
    {
        TestCluster cluster = TestCluster.Started(count: 1);
        string ticket = Ticket(cluster, cluster[0]);
        cluster.CommitDatabases();
        cluster[0].Stalled = ["commit"];
        cluster.Run(Put(cluster[0], Attempt(ticket)));
        cluster[0].CutPower(new SeededRandom(1));
        cluster[0].Stalled = [];
        cluster[0].Start();
        cluster.RunUntil(() => cluster[0].Running.Ready.IsCompleted);
        Assert.Equal(2, cluster.Run(Put(cluster[0], Attempt(ticket, isRepeat: true))).Header.Revision);
        Assert.Equal(3, cluster.Run(Put(cluster[0], Attempt(ticket, isRepeat: true, id: $"{1:x32}"))).Header.Revision);
    }

    [Fact]
    public void A_cluster_with_the_same_IDs_and_indexes_but_another_history_takes_no_ticket_of_the_first()
    {
        TestCluster first = TestCluster.Started();
        TestCluster second = new();
        second.Clock.Advance(TimeSpan.FromHours(1));
        second.Members.ForEach(static member => member.Start());
        second.RunUntil(() => second.Members.All(static member => member.Running.Ready.IsCompleted));
        second.PutMany(second[0], 20);
        Assert.Equal(OnceErrors.CannotTell, Refusal(second, Put(second[0], Attempt(Ticket(first, first[0]), isRepeat: true))));

        string ahead = "ffff." + Ticket(second, second[0]).Split('.', 2)[1];
        Assert.Equal(OnceErrors.CannotTell, Refusal(second, Put(second[0], Attempt(ahead))));
    }

    [Fact]
    public void A_member_that_has_missed_the_marker_of_the_term_takes_the_tickets_of_the_others()
    {
        TestCluster cluster = TestCluster.Started(configure: static options => options with { SnapshotCount = 40, SnapshotCatchUpEntries = 5 });
        ClusterMemberUnderTest old = cluster.Leader;
        ClusterMemberUnderTest behind = cluster.FollowerOf(old);
        cluster.Network.Connects = (from, to) => from != behind.Id && to != behind.Id;
        cluster.PutMany(old, 400);
        Assert.Null(cluster.Run(old.Running.Engine.Requests.Leadership.MoveAsync(new(cluster.FollowerOf(old, 1).Id), CancellationToken.None)));
        cluster.Network.Connects = static (_, _) => true;
        cluster.Settle();
        long revision = cluster.Put(old, "first", "of the term").Header.Revision;
        cluster.Settle();

        Assert.NotEqual(old.State.History.Markers[^1], behind.State.History.Markers[^1]);
        Assert.Equal(revision + 1, cluster.Run(Put(behind, Attempt(Ticket(cluster, old), isRepeat: true))).Header.Revision);
    }

    [Fact]
    public void A_result_whose_history_is_compacted_still_names_its_revision()
    {
        TestCluster cluster = TestCluster.Started();
        string ticket = Ticket(cluster, cluster[0]);
        PutRequest put = new() { Key = Key, PrevKv = true };
        cluster.Put(cluster[0], "a", "before");
        cluster.Run(Call(cluster[0], Routes.PutOnce, put, Attempt(ticket)));
        cluster.Run(cluster[0].Running.Kv.Compact(new CompactionRequest { Revision = 3 }, cluster.Call));
        TestCall repeat = Attempt(ticket, isRepeat: true);
        EtcdError lost = Refusal(cluster, Call(cluster[1], Routes.PutOnce, put, repeat));
        Assert.Equal((3, 3), (OnceErrors.RevisionIn(lost.Code, lost.Message), repeat.Account.Revision));
        Assert.StartsWith("etcdserver: the write was carried out", lost.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_write_that_was_refused_when_it_was_applied_stays_refused()
    {
        TestCluster cluster = TestCluster.Started();
        string ticket = Ticket(cluster, cluster[0]);
        PutRequest put = new() { Key = Key, Lease = 7 };
        Assert.Equal(EtcdErrors.LeaseNotFound, Refusal(cluster, Call(cluster[0], Routes.PutOnce, put, Attempt(ticket))));
        EtcdError final = OnceErrors.Refused(EtcdErrors.LeaseNotFound.Code, EtcdErrors.LeaseNotFound.Message);
        Assert.Equal(final, Refusal(cluster, Call(cluster[0], Routes.PutOnce, put, Attempt(ticket, isRepeat: true, id: $"{1:x32}"))));
        cluster.Run(cluster[0].Running.Lease.LeaseGrant(new LeaseGrantRequest { ID = 7, TTL = 60 }, cluster.Call));
        Assert.Equal(final, Refusal(cluster, Call(cluster[1], Routes.PutOnce, put, Attempt(ticket, isRepeat: true))));
    }

    [Fact]
    public void An_ID_belongs_to_its_user_and_to_one_request()
    {
        TestCluster cluster = TestCluster.Started(configure: static options => options with { BcryptCost = 4 });
        string[] tokens = EnableAuthentication(cluster, "alice", "bob", "root");
        TestCall root = new() { Headers = { ["token"] = tokens[2] } };
        string ticket = cluster.Run(Call(cluster[0], Routes.Ticket, new TicketRequest(), root)).Ticket;
        Task<PutResponse> PutAs(int user, PutRequest put)
        {
            TestCall call = Attempt(ticket, isRepeat: true);
            call.Headers["token"] = tokens[user];
            return Call(cluster[1], Routes.PutOnce, put, call);
        }

        PutRequest put = new() { Key = Key, PrevKv = true };
        Assert.Equal([2, 3, 2], ((int[])[0, 1, 0]).Select(user => cluster.Run(PutAs(user, put)).Header.Revision));
        Assert.Equal(OnceErrors.IdInUse, Refusal(cluster, PutAs(0, new PutRequest { Key = Key })));

        // Bob's previous value is no longer his to read.
        cluster.Run(cluster[0].Running.Auth.UserRevokeRole(new AuthUserRevokeRoleRequest { Name = "bob", Role = "r" }, root));
        EtcdError lost = Refusal(cluster, PutAs(1, put));
        Assert.Equal(3, OnceErrors.RevisionIn(lost.Code, lost.Message));
    }

    [Fact]
    public void Under_an_older_leader_a_member_gives_no_ticket_and_proposes_no_ID()
    {
        TestCluster cluster = TestCluster.Started();
        ClusterMemberUnderTest follower = cluster.FollowerOf(cluster.Leader);
        string ticket = Ticket(cluster, follower);
        cluster.Network.Kind = PeerKind.OlderTenet;
        cluster.Network.Loses = static message => message is Proposal ? throw new InvalidOperationException("it was proposed") : false;
        Assert.Equal("", Ticket(cluster, follower));
        Assert.Equal(OnceErrors.CannotTell, Refusal(cluster, Put(follower, Attempt(ticket))));
    }

    [Theory]
    [InlineData("", "5.5.5.5.5")]
    [InlineData("0123", "5.5.5.5.5")]
    [InlineData("g00102030405060708090a0b0c0d0e0f", "5.5.5.5.5")]
    [InlineData(Id, "")]
    [InlineData(Id, "5")]
    [InlineData(Id, "5.5.5.5.x")]
    [InlineData(Id, "5.5.5.5.5.5")]
    [InlineData(Id, "5.5.5.5.5", "True")]
    public void Bad_metadata_is_refused(string id, string ticket, string repeat = "false")
    {
        TestCluster cluster = TestCluster.Started(count: 1);
        TestCall call = Attempt(ticket, id: id);
        call.Headers[WriteMetadata.Repeat] = repeat;
        Assert.Equal(OnceErrors.BadMetadata, Refusal(cluster, Put(cluster[0], call)));
    }

    [Fact]
    public void The_table_is_taken_from_the_budget_of_the_clients_and_stops_growing()
    {
        TestCluster cluster = TestCluster.Started(count: 1, static options => options with { MemoryLimit = 128 << 20 });
        MemberEngine engine = cluster[0].Running.Engine;
        long share = engine.Usage.Budget.Share;
        for (ulong i = 1; i < 100_000; i++)
        {
            engine.Data.Outcomes.Add(new(i, 0), i, default);
            Assert.InRange(engine.Data.Outcomes.Bytes, 1, engine.Memory.OutcomeBytes * 11 / 10);
        }

        cluster.Put(cluster[0], "a", "1");
        Assert.InRange(share - engine.Usage.Budget.Share, engine.Data.Outcomes.Bytes / 4, engine.Data.Outcomes.Bytes);
    }

    private static TestCluster WithSmallTables(Func<MemberOptions, MemberOptions>? configure = null)
    {
        TestCluster cluster = new(configure: configure);
        cluster.Members.ForEach(static member => member.OutcomesMax = 4);
        cluster.Members.ForEach(static member => member.Start());
        cluster.RunUntil(() => cluster.Members.All(static member => member.Running.Ready.IsCompleted));
        return cluster;
    }

    private static void FillTables(TestCluster cluster)
    {
        for (int i = 1; i <= 4; i++)
            cluster.Run(Put(cluster.Leader, Attempt(Ticket(cluster, cluster.Leader), id: $"{i:x32}")));
    }

    /// <returns>A token for each user. All may write the key.</returns>
    private static string[] EnableAuthentication(TestCluster cluster, params string[] users)
    {
        AuthService auth = cluster.Leader.Running.Auth;
        cluster.Run(auth.RoleAdd(new AuthRoleAddRequest { Name = "r" }, cluster.Call));
        cluster.Run(auth.RoleGrantPermission(new AuthRoleGrantPermissionRequest { Name = "r", Perm = new() { PermType = Permission.Types.Type.Readwrite, Key = Key } }, cluster.Call));
        foreach (string user in users.Union(["root"]))
        {
            cluster.Run(auth.UserAdd(new AuthUserAddRequest { Name = user, Password = "pw" }, cluster.Call));
            cluster.Run(auth.UserGrantRole(new AuthUserGrantRoleRequest { User = user, Role = user == "root" ? user : "r" }, cluster.Call));
        }

        cluster.Run(auth.AuthEnable(new AuthEnableRequest(), cluster.Call));
        return [.. users.Select(user => cluster.Run(auth.Authenticate(new AuthenticateRequest { Name = user, Password = "pw" }, cluster.Call)).Token)];
    }

    private static string Ticket(TestCluster cluster, ClusterMemberUnderTest member) => cluster.Run(Call(member, Routes.Ticket, new TicketRequest(), cluster.Call)).Ticket;

    private static TestCall Attempt(string ticket, bool isRepeat = false, string id = Id) =>
        new() { Headers = { [WriteMetadata.Id] = id, [WriteMetadata.Ticket] = ticket, [WriteMetadata.Repeat] = isRepeat ? "true" : "false" } };

    private static Task<PutResponse> Put(ClusterMemberUnderTest member, TestCall call) => Call(member, Routes.PutOnce, new PutRequest { Key = Key }, call);

    private static Task<TResponse> Call<TRequest, TResponse>(ClusterMemberUnderTest member, Route<TRequest, TResponse> route, TRequest request, TestCall call)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new() =>
        member.Running.CallAsync(route, request, call).AsTask();

    private static EtcdError Refusal<T>(TestCluster cluster, Task<T> call) => Assert.Throws<RefusalException>(() => cluster.Run(call)).Error;

    private static long RevisionLater(TestCluster cluster)
    {
        cluster.RunFor(TestMember.Options.ElectionTimeout);
        return Assert.Single(cluster.Running.Select(static member => member.Running.Engine.Data.Store.CurrentRevision).Distinct());
    }
}
