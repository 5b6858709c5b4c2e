using System.Collections.Concurrent;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Client.Tests.Servers;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Client.Tests;

/// <summary>What the client sends after each answer to a write with an ID, and what its caller learns.</summary>
public sealed class WriteIdTests
{
    private static readonly EtcdError Lost = EtcdErrors.Timeout;
    private static readonly EtcdError Unimplemented = new(StatusCode.Unimplemented, "unknown service tenetpb.Once");

    private static readonly Dictionary<string, EtcdError> Answers = new()
    {
        ["cannot tell"] = OnceErrors.CannotTell,
        ["unimplemented"] = Unimplemented,
        ["bad metadata"] = OnceErrors.BadMetadata,
        ["forbidden path"] = new(StatusCode.PermissionDenied, "RBAC: access denied"),
        ["no space"] = EtcdErrors.NoSpace,
        ["denied"] = EtcdErrors.PermissionDenied,
        ["invalid token"] = EtcdErrors.InvalidAuthToken,
        ["no lease"] = EtcdErrors.LeaseNotFound,
        ["id in use"] = OnceErrors.IdInUse,
    };

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Repeats_have_the_first_ID_and_ticket_and_outlast_temporary_refusals(int count)
    {
        await using ScriptedMembers members = await ScriptedMembers.StartAsync(count, Lost, EtcdErrors.TooManyRequests, EtcdErrors.NoLeader, EtcdErrors.Stopped);
        ConcurrentQueue<FailedAttempt> failed = new();
        await using TenetClient client = members.Client(options => options.AttemptFailed = failed.Enqueue);
        Assert.Equal(7, (await PutAsync(client)).Revision);
        AssertOneWrite(members, attempts: 5);
        Assert.Equal(count > 1, members.Writes[0].Server != members.Writes[1].Server);
        Assert.Equal(KvMethods.Put.Path, Assert.Single(failed.Select(static attempt => attempt.Method).Distinct()));
    }

    [Fact]
    public async Task The_connection_for_many_calls_carries_new_IDs_and_repeats_too()
    {
        await using ScriptedMembers members = await ScriptedMembers.StartAsync(1);

        // Without a deadline, only the ticket changes the headers that the client keeps.
        await using TenetClient client = members.Client(static options => options.CallTimeout = Timeout.InfiniteTimeSpan);
        await Eventually.TrueAsync("the connection is open", async _ =>
        {
            await Task.WhenAll(Enumerable.Range(0, 101).Select(_ => PutAsync(client)));
            return client.Invoker.Pool.All[0].Channel.HasDirectConnection;
        });
        await PutAsync(client);
        members.Refuse(OnceErrors.CannotTell, Lost);
        await PutAsync(client);

        ScriptedMembers.Seen[] writes = [.. members.Writes];
        Assert.Equal(writes[^2] with { IsRepeat = true }, writes[^1]);
        Assert.NotEqual(writes[^3].Ticket, writes[^2].Ticket);
        Assert.Distinct(writes[..^1].Select(static write => write.Id));
        Assert.All(writes[..^1], static write => Assert.Matches("^[0-9a-f]{32} t[0-9]+ False$", $"{write.Id} {write.Ticket} {write.IsRepeat}"));
    }

    [Theory]
    [InlineData("no space")]
    [InlineData("denied")]
    [InlineData("invalid token")]
    [InlineData("no lease")]
    [InlineData("id in use")]
    public async Task A_refused_repeat_leaves_the_outcome_unknown(string answer)
    {
        await using ScriptedMembers members = await ScriptedMembers.StartAsync(3, Lost, Answers[answer]);
        await using TenetClient client = members.Client();
        AssertLost(await Assert.ThrowsAsync<OutcomeUnknownException>(() => PutAsync(client)));
        AssertOneWrite(members, attempts: 2);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_repeat_logs_in_again_and_a_refused_login_leaves_the_outcome_unknown(bool isAccepted)
    {
        await using ScriptedMembers members = await ScriptedMembers.StartAsync(1);
        members.Then(static context => FakeServer.AnswerAsync(context, new AuthenticateResponse { Token = "first" }));
        members.Refuse(Lost, EtcdErrors.InvalidAuthToken);
        members.Then(context => isAccepted ? FakeServer.AnswerAsync(context, new AuthenticateResponse { Token = "second" }) : FakeServer.RefuseAsync(context, EtcdErrors.AuthFailed));
        await using TenetClient client = members.Client(static options => options.User = options.Password = "app");
        if (isAccepted)
        {
            await PutAsync(client);
            Assert.Equal(members.Writes[1] with { IsRepeat = true, Token = "second" }, members.Writes[^1]);
        }
        else
        {
            AssertLost(await Assert.ThrowsAsync<OutcomeUnknownException>(() => PutAsync(client)));
        }
    }

    [Theory]
    [InlineData("no space", typeof(NoSpaceException))]
    [InlineData("denied", typeof(AccessDeniedException))]
    [InlineData("no lease", typeof(CallException))]
    public async Task A_refusal_that_is_the_writes_result_reaches_the_caller_as_the_plain_one(string answer, Type type)
    {
        EtcdError refusal = Answers[answer];
        await using ScriptedMembers members = await ScriptedMembers.StartAsync(1, Lost, OnceErrors.Refused(refusal.Code, refusal.Message));
        await using TenetClient client = members.Client();
        CallException failure = (CallException)await Assert.ThrowsAsync(type, () => PutAsync(client));
        Assert.Equal((refusal.Code, refusal.Message), (failure.Code, failure.Message));
        AssertOneWrite(members, attempts: 2);
    }

    [Theory]
    [InlineData("cannot tell")]
    [InlineData("unimplemented")]
    [InlineData("bad metadata")]
    [InlineData("forbidden path")]
    public async Task Each_endpoint_that_answers_is_asked_once_whether_it_can_tell(string answer)
    {
        await using ScriptedMembers members = await ScriptedMembers.StartAsync(3, Lost, Answers[answer], Answers[answer], Answers[answer]);
        await using TenetClient client = members.Client(static options => options.Endpoints.Add($"127.0.0.1:{Ports.Next()}"));
        AssertLost(await Assert.ThrowsAsync<OutcomeUnknownException>(() => PutAsync(client)));
        AssertOneWrite(members, attempts: 4);
        Assert.Equal([0, 1, 2], members.Writes.Skip(1).Select(static write => write.Server).Order());
    }

    [Fact]
    public async Task The_last_endpoint_may_be_the_one_that_can_tell_also_in_an_ordered_pool()
    {
        await using ScriptedMembers members = await ScriptedMembers.StartAsync(3, Lost, OnceErrors.CannotTell, Unimplemented);
        await using TenetClient client = members.Client(static options => options.OrdersEndpoints = true);
        Assert.Equal(7, (await PutAsync(client)).Revision);
        AssertOneWrite(members, attempts: 4);
        Assert.Equal([0, 1, 2], members.Writes.Skip(1).Select(static write => write.Server).Order());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task A_first_attempt_with_a_stale_ticket_gets_one_new_ticket_and_then_goes_plain(int refusals)
    {
        await using ScriptedMembers members = await ScriptedMembers.StartAsync(1, [.. Enumerable.Repeat(OnceErrors.CannotTell, refusals)]);
        await using TenetClient client = members.Client(static options => options.On(new VirtualClock()).AttemptFailed = static attempt => Assert.Fail(attempt.Error.Message));
        await PutAsync(client);
        (string, string?, bool)[] expected = [(Routes.PutOnce.Path, "t1", false), (Routes.PutOnce.Path, "t2", false), (KvMethods.Put.Path, null, false)];
        Assert.Equal(expected[..(refusals + 1)], members.Writes.Select(static write => (write.Path, write.Ticket, write.IsRepeat)));
    }

    [Theory]
    [InlineData("unimplemented")]
    [InlineData("bad metadata")]
    [InlineData("forbidden path")]
    public async Task An_endpoint_that_gives_tickets_but_takes_no_IDs_gets_plain_writes_which_are_not_repeated(string answer)
    {
        await using ScriptedMembers members = await ScriptedMembers.StartAsync(1, Answers[answer], Lost);
        await using TenetClient client = members.Client();
        AssertLost(await Assert.ThrowsAsync<OutcomeUnknownException>(() => PutAsync(client)));
        await PutAsync(client);
        Assert.Equal([Routes.PutOnce.Path, KvMethods.Put.Path, KvMethods.Put.Path], members.Writes.Select(static write => write.Path));
        Assert.Null(members.Writes[^1].Id);
    }

    [Fact]
    public async Task An_attempt_that_was_refused_leaves_its_ID_behind()
    {
        // A member would give the same refusal for that ID again.
        await using ScriptedMembers members = await ScriptedMembers.StartAsync(1, EtcdErrors.AuthOldRevision);
        await using TenetClient client = members.Client();
        await PutAsync(client);
        Assert.NotEqual(members.Writes[0].Id, members.Writes[1].Id);
        Assert.False(members.Writes[1].IsRepeat);
    }

    [Fact]
    public async Task A_revocation_goes_on_without_its_ID_if_no_member_can_tell()
    {
        await using ScriptedMembers members = await ScriptedMembers.StartAsync(1, Lost, OnceErrors.CannotTell, Lost);
        await using TenetClient client = members.Client();
        await client.Leases.RevokeAsync(5).WaitAsync(Eventually.Limit);
        string[] paths = [Routes.LeaseRevokeOnce.Path, Routes.LeaseRevokeOnce.Path, LeaseMethods.LeaseRevoke.Path, LeaseMethods.LeaseRevoke.Path];
        Assert.Equal(paths, members.Writes.Select(static write => write.Path));
    }

    [Fact]
    public async Task A_revocation_that_began_without_an_ID_gets_none()
    {
        await using ScriptedMembers members = await ScriptedMembers.StartAsync(2, Lost);
        members.AnswerTicket = static (context, number) => number == 1 ? FakeServer.RefuseAsync(context, Unimplemented) : ScriptedMembers.GiveTicketAsync(context, number);
        await using TenetClient client = members.Client();
        await client.Leases.RevokeAsync(5).WaitAsync(Eventually.Limit);
        Assert.Equal([LeaseMethods.LeaseRevoke.Path, LeaseMethods.LeaseRevoke.Path], members.Writes.Select(static write => write.Path));
    }

    [Fact]
    public async Task Calls_that_change_nothing_or_name_no_lease_get_no_ID()
    {
        await using ScriptedMembers members = await ScriptedMembers.StartAsync(1);
        await using TenetClient client = members.Client();
        await client.Leases.GrantAsync(TimeSpan.FromMinutes(1));
        await client.Kv.Txn().If(Condition.Missing("a")).CommitAsync();
        await client.Kv.Txn().Then(Operation.Nested(client.Kv.Txn().Then(Operation.Get("a")))).CommitAsync();
        await client.Kv.Txn().Else(Operation.Nested(client.Kv.Txn().Else(Operation.Delete("a")))).CommitAsync();
        Assert.Equal([LeaseMethods.LeaseGrant.Path, KvMethods.Txn.Path, KvMethods.Txn.Path, Routes.TxnOnce.Path], members.Writes.Select(static write => write.Path));
    }

    [Fact]
    public async Task An_answer_that_is_cut_off_is_asked_for_once_at_each_endpoint_and_the_caller_learns_that_the_write_happened()
    {
        EtcdError cut = LimitErrors.WriteAnswerLost("no memory");
        await using ScriptedMembers members = await ScriptedMembers.StartAsync(2, Lost, cut, OnceErrors.CannotTell);
        await using TenetClient client = members.Client();
        Assert.Equal(cut.Message, (await Assert.ThrowsAsync<OutcomeUnknownException>(() => PutAsync(client))).Message);
        AssertOneWrite(members, attempts: 3);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Repeats_end_with_an_unknown_outcome_and_not_with_the_last_refusal(bool hasDeadline)
    {
        VirtualClock clock = new();
        await using ScriptedMembers members = await ScriptedMembers.StartAsync(1, [Lost, .. Enumerable.Repeat(EtcdErrors.TooManyRequests, 200)]);
        await using TenetClient client = members.Client(options => options.On(clock));
        Task put = client.Invoker.UnaryAsync(KvMethods.Put, new PutRequest(), new CallOptions { Timeout = hasDeadline ? TimeSpan.FromSeconds(2) : null });
        await Eventually.TrueAsync("it is repeated", () => members.Writes.Count == 2);
        await Eventually.TrueAsync("the call ends", () =>
        {
            clock.Advance(TimeSpan.FromMilliseconds(250));
            return put.IsCompleted;
        });
        OutcomeUnknownException failure = await Assert.ThrowsAsync<OutcomeUnknownException>(() => put);
        Assert.Equal(hasDeadline ? StatusCode.DeadlineExceeded : Lost.Code, failure.Code);
        if (!hasDeadline)
            AssertOneWrite(members, attempts: 100);
    }

    [Fact]
    public async Task A_cancelled_call_is_not_repeated()
    {
        using CancellationTokenSource stop = new();
        await using ScriptedMembers members = await ScriptedMembers.StartAsync(1, Lost);
        await using TenetClient client = members.Client(options => options.AttemptFailed = _ => stop.Cancel());
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => client.Kv.PutAsync("a", "b", cancellation: stop.Token));
        await PutAsync(client);
        Assert.Equal([false, false], members.Writes.Select(static write => write.IsRepeat));
    }

    private static Task<PutResult> PutAsync(TenetClient client) => client.Kv.PutAsync("a", "b").WaitAsync(Eventually.Limit);

    private static void AssertLost(CallException failure) => Assert.Equal((Lost.Code, Lost.Message), (failure.Code, failure.Message));

    private static void AssertOneWrite(ScriptedMembers members, int attempts)
    {
        ScriptedMembers.Seen first = members.Writes[0];
        Assert.Equal((Routes.PutOnce.Path, 32, false), (first.Path, first.Id?.Length, first.IsRepeat));
        Assert.All(members.Writes.Skip(1), repeat => Assert.Equal(first with { Server = repeat.Server, IsRepeat = true }, repeat));
        Assert.Equal(attempts, members.Writes.Count);
    }
}
