using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Client.Tests.Servers;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Client.Tests;

public sealed class InvokerTests
{
    private static readonly PutRequest Put = new() { Key = ByteString.CopyFromUtf8("key") };
    private static readonly RangeRequest Range = new() { Key = ByteString.CopyFromUtf8("key") };
    private static readonly CallOptions Limit = new() { Timeout = TimeSpan.FromSeconds(30) };

    private readonly VirtualClock _clock = new();
    private int _calls;

    [Fact]
    public async Task A_write_that_may_have_been_carried_out_is_not_repeated()
    {
        await using FakeServer server = await FakeServer.StartAsync(RefuseTwiceAsync);
        List<FailedAttempt> failed = [];
        await using ClientInvoker invoker = Invoker(failed, server.Endpoint);
        CallException failure = await Assert.ThrowsAsync<OutcomeUnknownException>(() => invoker.UnaryAsync(KvMethods.Put, Put, Limit).WaitAsync(Eventually.Limit));
        Assert.Equal((StatusCode.Unavailable, "etcdserver: request timed out"), (failure.Code, failure.Message));
        Assert.Equal(1, _calls);
        Assert.Equal((0, "/etcdserverpb.KV/Put", server.Endpoint), (failed[0].Attempt, failed[0].Method, failed[0].Endpoint));
    }

    [Fact]
    public async Task No_change_of_keys_members_or_users_is_repeated()
    {
        await using FakeServer server = await FakeServer.StartAsync(context =>
        {
            Interlocked.Increment(ref _calls);
            return FakeServer.RefuseAsync(context, EtcdErrors.Timeout);
        });
        await using ClientInvoker invoker = Invoker([], server.Endpoint);
        await OnceAsync(KvMethods.Txn);
        await OnceAsync(KvMethods.DeleteRange);
        await OnceAsync(KvMethods.Compact);
        await OnceAsync(ClusterMethods.MemberAdd);
        await OnceAsync(ClusterMethods.MemberRemove);
        await OnceAsync(ClusterMethods.MemberUpdate);
        await OnceAsync(AuthMethods.UserAdd);
        await OnceAsync(AuthMethods.UserChangePassword);
        await OnceAsync(AuthMethods.RoleGrantPermission);
        await OnceAsync(AuthMethods.RoleRevokePermission);

        async Task OnceAsync<TRequest, TResponse>(ClientMethod<TRequest, TResponse> method)
            where TRequest : class, new()
            where TResponse : class
        {
            _calls = 0;
            Task call = invoker.UnaryAsync(method, new TRequest(), CallOptions.None);
            await _clock.AdvanceUntilAsync("the call has ended", () => call.IsCompleted);
            await Assert.ThrowsAsync<OutcomeUnknownException>(() => call);
            Assert.Equal((method.Path, 1), (method.Path, _calls));
        }
    }

    [Fact]
    public async Task A_read_is_repeated_until_it_is_answered()
    {
        await using FakeServer server = await FakeServer.StartAsync(RefuseTwiceAsync);
        List<FailedAttempt> failed = [];
        await using ClientInvoker invoker = Invoker(failed, server.Endpoint);
        Task read = invoker.UnaryAsync(KvMethods.Range, Range, new CallOptions { Timeout = TimeSpan.FromHours(1) });
        await _clock.AdvanceUntilAsync("the read has ended", () => read.IsCompleted);
        await read;
        Assert.Equal(3, _calls);
        Assert.Equal([0, 1], failed.Select(attempt => attempt.Attempt));
    }

    [Fact]
    public async Task A_connection_that_breaks_under_a_write_is_told_and_not_repeated()
    {
        await using FakeServer server = await FakeServer.StartAsync(context =>
        {
            Interlocked.Increment(ref _calls);
            context.Features.Get<Microsoft.AspNetCore.Connections.Features.IConnectionLifetimeFeature>()?.Abort();
            context.Abort();
            return Task.CompletedTask;
        });
        await using ClientInvoker invoker = Invoker([], server.Endpoint);
        CallException failure = await Assert.ThrowsAsync<OutcomeUnknownException>(() => invoker.UnaryAsync(KvMethods.Put, Put, Limit).WaitAsync(Eventually.Limit));
        Assert.False(failure.NeverSent);
        Assert.Equal(1, _calls);
    }

    [Fact]
    public async Task A_call_that_cannot_be_sent_to_one_endpoint_is_sent_to_another()
    {
        await using FakeServer server = await FakeServer.StartAsync(AnswerAsync);
        await using ClientInvoker invoker = Invoker([], $"127.0.0.1:{Ports.Next()}", server.Endpoint, $"127.0.0.1:{Ports.Next()}");
        for (int i = 0; i < 6; i++)
            await invoker.UnaryAsync(KvMethods.Put, Put, Limit);
        Assert.Equal(6, _calls);
    }

    [Fact]
    public async Task A_call_waits_for_an_endpoint_until_its_deadline_and_says_what_it_met()
    {
        List<FailedAttempt> failed = [];
        int port = Ports.Next();
        await using ClientInvoker invoker = Invoker(failed, $"127.0.0.1:{port}");
        CallException failure = await Assert.ThrowsAsync<UnavailableException>(() => _clock.TimeOutAsync(invoker, () => invoker.UnaryAsync(KvMethods.Range, Range, Limit)));
        string refused = $"connection error: desc = \"transport: Error while dialing: dial tcp 127.0.0.1:{port}: connect: connection refused\"";
        Assert.Equal((StatusCode.DeadlineExceeded, $"context deadline exceeded: {refused}"), (failure.Code, failure.Message));
        Assert.Equal($"latest balancer error: last connection error: {refused}", Assert.Single(failed).Error.Message);
        Assert.Equal(refused, failure.InnerException!.Message);
    }

    [Fact]
    public async Task The_pause_between_attempts_to_connect_doubles_up_to_two_seconds()
    {
        // A call that begins to wait connects at once. If the first attempt had failed by then, that would be a second one, with the next pause.
        TaskCompletionSource<Stream> refusal = new();
        await using ClientInvoker invoker = new(new TenetClientOptions { Endpoints = ["127.0.0.1:1"], Connect = (_, _) => new(refusal.Task) }.On(_clock));
        using CancellationTokenSource stop = new();
        Task call = invoker.UnaryAsync(KvMethods.Put, Put, CallOptions.None, stop.Token);
        refusal.SetException(new IOException("connection refused"));
        foreach (int milliseconds in (int[])[50, 100, 200, 400, 800, 1600, 2000, 2000])
            await _clock.ElapseAsync(TimeSpan.FromMilliseconds(milliseconds));
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
    }

    [Fact]
    public async Task An_endpoint_that_leaves_a_call_unanswered_is_passed_over()
    {
        int silent = 0;
        await using FakeServer first = await FakeServer.StartAsync(context =>
        {
            Interlocked.Increment(ref silent);
            return Task.Delay(Timeout.Infinite, context.RequestAborted);
        });
        await using FakeServer second = await FakeServer.StartAsync(AnswerAsync);
        await using ClientInvoker invoker = Invoker([], first.Endpoint, second.Endpoint);
        Task call;
        do
        {
            call = invoker.UnaryAsync(KvMethods.Put, Put, new CallOptions { Timeout = TimeSpan.FromSeconds(2) });
            await Eventually.TrueAsync("the call has arrived", () => call.IsCompleted || silent > 0);
        }
        while (call.IsCompletedSuccessfully);
        _clock.Advance(TimeSpan.FromSeconds(2));
        Assert.Equal(StatusCode.DeadlineExceeded, (await Assert.ThrowsAsync<OutcomeUnknownException>(() => call.WaitAsync(Eventually.Limit))).Code);
        Assert.Equal(4000, invoker.Pool.All[0].RestsUntil - _clock.Milliseconds());
        for (int i = 0; i < 6; i++)
            await invoker.UnaryAsync(KvMethods.Put, Put, Limit);
        Assert.Equal(1, silent);
    }

    [Fact]
    public async Task A_call_of_a_user_ends_with_its_own_deadline_when_the_token_does_not_come()
    {
        await using FakeServer server = await FakeServer.StartAsync(context => Task.Delay(Timeout.Infinite, context.RequestAborted));
        await using ClientInvoker invoker = new(new TenetClientOptions { Endpoints = [server.Endpoint], User = "root", Password = "secret", CallTimeout = Timeout.InfiniteTimeSpan });
        CallException failure = await Assert.ThrowsAsync<UnavailableException>(
            () => invoker.UnaryAsync(KvMethods.Put, Put, new CallOptions { Timeout = TimeSpan.FromMilliseconds(100) }));
        Assert.Equal((StatusCode.DeadlineExceeded, "context deadline exceeded"), (failure.Code, failure.Message));
    }

    [Fact]
    public async Task A_learner_is_asked_no_further_if_there_are_others()
    {
        int learner = 0;
        int puts = 0;
        await using FakeServer first = await FakeServer.StartAsync(context =>
        {
            Interlocked.Increment(ref learner);
            return FakeServer.RefuseAsync(context, EtcdErrors.NotSupportedForLearner);
        });
        await using FakeServer second = await FakeServer.StartAsync(AnswerAsync);
        await using (ClientInvoker both = Invoker([], first.Endpoint, second.Endpoint))
        {
            // Calls go only to connected endpoints, and the voter may answer any number of them before the learner is connected.
            await Eventually.TrueAsync("the learner has been asked", async _ =>
            {
                await both.UnaryAsync(KvMethods.Put, Put, Limit);
                puts++;
                return learner > 0;
            });
            for (int i = 0; i < 4; i++)
                await both.UnaryAsync(KvMethods.Put, Put, Limit);
        }

        Assert.Equal(puts + 4, _calls);
        Assert.Equal(1, learner);
        await using ClientInvoker alone = Invoker([], first.Endpoint);
        Assert.Equal(EtcdErrors.NotSupportedForLearner.Message, (await Assert.ThrowsAsync<UnavailableException>(() => alone.UnaryAsync(KvMethods.Put, Put, Limit))).Message);
    }

    [Fact]
    public async Task Concurrent_calls_all_reach_the_voter_beside_a_learner()
    {
        await using FakeServer learner = await FakeServer.StartAsync(static context => FakeServer.RefuseAsync(context, EtcdErrors.NotSupportedForLearner));
        await using FakeServer voter = await FakeServer.StartAsync(AnswerAsync);
        await using ClientInvoker both = Invoker([], learner.Endpoint, voter.Endpoint);
        await Task.WhenAll(Enumerable.Range(0, 90).Select(_ => both.UnaryAsync(KvMethods.Put, Put, Limit)));
        Assert.Equal(90, _calls);
    }

    [Fact]
    public async Task Disposing_the_invoker_of_one_endpoint_leaves_the_client_open()
    {
        await using FakeServer server = await FakeServer.StartAsync(AnswerAsync);
        await using ClientInvoker invoker = Invoker([], server.Endpoint);
        await invoker.At(server.Endpoint).DisposeAsync();
        await invoker.UnaryAsync(KvMethods.Put, Put, Limit);
        await invoker.At(server.Endpoint).UnaryAsync(KvMethods.Put, Put, Limit);
        Assert.Equal(2, _calls);
    }

    [Fact]
    public async Task A_call_without_a_deadline_waits_for_a_new_token_as_long_as_it_takes()
    {
        int logins = 0;
        await using FakeServer server = await FakeServer.StartAsync(context =>
            context.Request.Path != AuthMethods.Authenticate.Path
                ? context.Request.Headers["token"] == "1" ? FakeServer.RefuseAsync(context, EtcdErrors.InvalidAuthToken) : AnswerAsync(context)
                : Interlocked.Increment(ref logins) is var login && login == 2
                    ? Task.Delay(Timeout.Infinite, context.RequestAborted)
                    : FakeServer.AnswerAsync(context, new AuthenticateResponse { Token = $"{login}" }));

        // An empty token, as from an empty variable, is no token.
        await using ClientInvoker invoker = new(new TenetClientOptions { Endpoints = [server.Endpoint], User = "root", Password = "secret", Token = "" }.On(_clock));
        Task call = invoker.UnaryAsync(KvMethods.Put, Put, CallOptions.None);
        await Eventually.TrueAsync("the second login has arrived", () => logins == 2);
        _clock.Advance(TimeSpan.FromHours(1));
        await call.WaitAsync(Eventually.Limit);
        Assert.Equal((3, 1), (logins, _calls));
    }

    [Fact]
    public async Task A_user_is_authenticated_once_and_again_when_a_token_is_refused()
    {
        int logins = 0;
        List<string> tokens = [];
        await using FakeServer server = await FakeServer.StartAsync(context =>
        {
            if (context.Request.Path == AuthMethods.Authenticate.Path)
                return FakeServer.AnswerAsync(context, new AuthenticateResponse { Token = $"token {++logins}" });
            string token = context.Request.Headers["token"].ToString();
            tokens.Add(token);
            return token == "token 1" && tokens.Count > 2 ? FakeServer.RefuseAsync(context, EtcdErrors.InvalidAuthToken) : FakeServer.AnswerAsync(context, new PutResponse());
        });
        await using ClientInvoker invoker = new(new TenetClientOptions { Endpoints = [server.Endpoint], User = "root", Password = "secret" });
        for (int i = 0; i < 4; i++)
            await invoker.UnaryAsync(KvMethods.Put, Put, Limit);
        Assert.Equal(["token 1", "token 1", "token 1", "token 2", "token 2"], tokens);
        Assert.Equal(2, logins);
    }

    [Fact]
    public async Task A_user_of_a_cluster_without_authentication_goes_on_without_a_token()
    {
        List<bool> hadToken = [];
        await using FakeServer server = await FakeServer.StartAsync(context =>
        {
            if (context.Request.Path == AuthMethods.Authenticate.Path)
                return FakeServer.RefuseAsync(context, EtcdErrors.AuthNotEnabled);
            hadToken.Add(context.Request.Headers.ContainsKey("token"));
            return FakeServer.AnswerAsync(context, new PutResponse());
        });
        await using ClientInvoker invoker = new(new TenetClientOptions { Endpoints = [server.Endpoint], User = "root", Password = "secret" });
        await invoker.UnaryAsync(KvMethods.Put, Put, Limit);
        Assert.Equal([false], hadToken);
    }

    [Fact]
    public async Task A_given_token_is_sent_and_its_refusal_is_told()
    {
        await using FakeServer server = await FakeServer.StartAsync(context =>
        {
            Assert.Equal("made elsewhere", context.Request.Headers["token"].ToString());
            Interlocked.Increment(ref _calls);
            return FakeServer.RefuseAsync(context, EtcdErrors.InvalidAuthToken);
        });
        await using ClientInvoker invoker = new(new TenetClientOptions { Endpoints = [server.Endpoint], Token = "made elsewhere" });
        CallException failure = await Assert.ThrowsAsync<AccessDeniedException>(() => invoker.UnaryAsync(KvMethods.Put, Put, Limit));
        Assert.Equal(StatusCode.Unauthenticated, failure.Code);
        Assert.Equal(1, _calls);
    }

    [Fact]
    public async Task Streams_find_an_endpoint_as_well()
    {
        await using FakeServer server = await FakeServer.StartAsync(AnswerAsync);
        await using ClientInvoker invoker = Invoker([], $"127.0.0.1:{Ports.Next()}", server.Endpoint);
        for (int i = 0; i < 4; i++)
        {
            List<SnapshotResponse> pieces = [];
            await foreach (SnapshotResponse piece in invoker.ServerStreamAsync(MaintenanceMethods.Snapshot, new SnapshotRequest(), Limit))
                pieces.Add(piece);
            Assert.Single(pieces);
            await using IDuplexCall<WatchRequest, WatchResponse> watch = invoker.Duplex(WatchMethods.Watch, Limit);
            await watch.WriteAsync(new WatchRequest());
            await watch.CompleteAsync();
            Assert.NotNull(await watch.ReadAsync());
            Assert.Null(await watch.ReadAsync());
        }
    }

    [Fact]
    public async Task A_token_that_is_cancelled_after_its_stream_was_disposed_only_cancels()
    {
        await using FakeServer server = await FakeServer.StartAsync(AnswerAsync);
        await using ClientInvoker invoker = Invoker([], server.Endpoint);
        IDuplexCall<WatchRequest, WatchResponse> watch = invoker.Duplex(WatchMethods.Watch, Limit);
        await watch.WriteAsync(new WatchRequest());
        await watch.DisposeAsync();
        CancellationToken cancelled = new(canceled: true);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(async () => await watch.ReadAsync(cancelled));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => watch.WriteAsync(new WatchRequest(), cancelled));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_read_that_is_cancelled_before_the_server_has_answered_is_only_cancelled(bool isDisposed)
    {
        await using FakeServer server = await FakeServer.StartAsync(static context => Task.Delay(Timeout.Infinite, context.RequestAborted));
        await using ClientInvoker invoker = Invoker([], server.Endpoint);
        await using IDuplexCall<WatchRequest, WatchResponse> watch = invoker.Duplex(WatchMethods.Watch, Limit);
        await watch.WriteAsync(new WatchRequest());
        if (isDisposed)
            await watch.DisposeAsync();
        CancellationToken cancelled = new(canceled: true);
        Assert.Equal(cancelled, (await Assert.ThrowsAnyAsync<OperationCanceledException>(async () => await watch.ReadAsync(cancelled))).CancellationToken);
    }

    [Fact]
    public async Task A_stream_that_is_refused_before_anything_was_sent_says_why()
    {
        await using FakeServer server = await FakeServer.StartAsync(context => FakeServer.RefuseAsync(context, EtcdErrors.PermissionDenied));
        await using TenetClient client = new(server.Endpoint);
        await using IAsyncEnumerator<WatchEvent> watch = client.Watch.EventsAsync(KeyRange.All).GetAsyncEnumerator();
        Assert.Equal(EtcdErrors.PermissionDenied.Message, (await Assert.ThrowsAsync<AccessDeniedException>(async () => await watch.MoveNextAsync())).Message);
        Assert.Equal(EtcdErrors.PermissionDenied.Message, (await Assert.ThrowsAsync<AccessDeniedException>(() => client.Leases.KeepAliveOnceAsync(1))).Message);
    }

    [Fact]
    public void Options_that_cannot_serve_are_refused_with_every_reason()
    {
        ArgumentException refused = Assert.Throws<ArgumentException>(() => new ClientInvoker(new TenetClientOptions { Endpoints = ["ftp://here"], User = "root", DialTimeout = TimeSpan.Zero }));
        Assert.Equal(
            "'ftp://here' is not an endpoint; expected host:port, http://, https://, unix: or unixs:; a user needs a password; the dial timeout must be positive or infinite", refused.Message);
        Assert.Throws<ArgumentException>(() => new ClientInvoker(new TenetClientOptions()));
    }

    private ClientInvoker Invoker(List<FailedAttempt> failed, params string[] endpoints) => new(new TenetClientOptions
    {
        Endpoints = endpoints,
        AttemptFailed = attempt =>
        {
            lock (failed)
                failed.Add(attempt);
        },
    }.On(_clock));

    private Task RefuseTwiceAsync(HttpContext context) => Interlocked.Increment(ref _calls) <= 2
        ? FakeServer.RefuseAsync(context, EtcdErrors.Timeout)
        : FakeServer.AnswerAsync(context, new RangeResponse());

    private Task AnswerAsync(HttpContext context)
    {
        Interlocked.Increment(ref _calls);
        return FakeServer.AnswerAsync(context, new PutResponse());
    }
}
