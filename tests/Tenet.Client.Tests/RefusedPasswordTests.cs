using Microsoft.AspNetCore.Http;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Client.Tests.Servers;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Client.Tests;

/// <summary>A refused password looks like no outage, and the client works again when the cluster accepts it.</summary>
public sealed class RefusedPasswordTests
{
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);

    private readonly VirtualClock _clock = new();
    private volatile EtcdError? _refusal = EtcdErrors.AuthFailed;
    private volatile int _answeredLoginsMax = int.MaxValue;
    private int _logins;

    [Theory]
    [OnTenet]
    [OnEtcd]
    public async Task Many_calls_cost_three_logins_each_time_and_pass_when_the_cause_is_gone(ServerKind kind)
    {
        await using TestServer server = await TestServer.StartAsync(kind);
        await server.EnableUsersAsync("app/");
        await using TenetClient root = server.ClientOf("root");
        await using TenetClient client = server.Client(_clock, options =>
        {
            LimitedUser.LogIn(options);
            options.AttemptFailed = attempt => Interlocked.Add(ref _logins, attempt.Method == AuthMethods.Authenticate.Path ? 1 : 0);
        });
        await PutAsync(client);
        foreach (Func<Task> mend in (Func<Task>[])[() => root.Auth.ChangePasswordAsync("app", "app"), () => root.Auth.DisableAsync()])
        {
            _logins = 0;
            await root.Auth.ChangePasswordAsync("app", "another");
            await AssertRefusedAsync(client, calls: 20);
            Assert.Equal(3, _logins);

            await mend();
            Task waiter = client.WaitingKv.GetAsync("app/key");
            await _clock.AdvanceUntilAsync("the call without a deadline has ended", () => waiter.IsCompleted);
            await waiter;
            await PutAsync(client);
        }
    }

    [Fact]
    public async Task Calls_fail_at_once_while_one_login_tries_again_and_an_outage_then_shows_as_one()
    {
        await using FakeServer server = await FakeServer.StartAsync(AnswerAsync);
        await using TenetClient client = Client(server);
        await AssertRefusedAsync(client, calls: 3);
        await AssertRefusedAsync(client, calls: 20);
        Assert.Equal(3, _logins);

        _answeredLoginsMax = 3;
        _clock.Advance(s_pause);
        await Eventually.TrueAsync("the next login has arrived", () => Volatile.Read(ref _logins) == 4);
        await AssertRefusedAsync(client, calls: 20);
        Assert.Equal(4, _logins);

        await Eventually.TrueAsync("a call reports the outage", async _ =>
        {
            Task put = PutAsync(client);
            _clock.Advance(Eventually.Limit);
            return await Record.ExceptionAsync(() => put) is UnavailableException;
        });
    }

    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, 0)]
    [InlineData(3, 1)]
    public async Task A_new_user_is_served_at_once_after_few_refusals_or_a_quiet_second(int refusals, int quietSeconds)
    {
        await using FakeServer server = await FakeServer.StartAsync(AnswerAsync);
        await using TenetClient client = Client(server);
        await AssertRefusedAsync(client, refusals);
        _refusal = null;
        _clock.Advance(TimeSpan.FromSeconds(quietSeconds));
        await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => PutAsync(client)));
    }

    [Fact]
    public async Task Watches_waiters_and_streams_share_the_next_login()
    {
        await using FakeServer server = await FakeServer.StartAsync(AnswerAsync);
        await using TenetClient client = Client(server);
        await AssertRefusedAsync(client, calls: 3);
        Task[] waiting =
        [
            client.Locks.AcquireAsync("job"),
            client.Elections.CampaignAsync("office", "me"),
            FirstAsync(client.Elections.ObserveAsync("office")),
            FirstAsync(client.Watch.EventsAsync(KeyRange.All)),
            client.Maintenance.SnapshotAsync(Stream.Null),
        ];
        _clock.Advance(s_pause);
        foreach (Task call in waiting)
            await Assert.ThrowsAsync<AccessDeniedException>(() => call.WaitAsync(Eventually.Limit));
        Assert.Equal(4, _logins);
    }

    [Fact]
    public async Task A_call_that_times_out_behind_a_refused_login_is_refused()
    {
        TaskCompletionSource allWait = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await using FakeServer server = await FakeServer.StartAsync(async context =>
        {
            await allWait.Task;
            await AnswerAsync(context);
        });
        await using TenetClient client = Client(server);
        _answeredLoginsMax = 1;
        Task first = AssertRefusedAsync(client, calls: 1);
        Task second = client.Invoker.UnaryAsync(KvMethods.Put, new PutRequest(), new CallOptions { Timeout = s_pause });
        allWait.SetResult();
        await first;
        _clock.Advance(s_pause);
        await Assert.ThrowsAsync<AccessDeniedException>(() => second.WaitAsync(Eventually.Limit));
    }

    [Fact]
    public async Task One_endpoint_that_refuses_the_password_fails_only_the_call_that_asked_it()
    {
        await using FakeServer stray = await FakeServer.StartAsync(AnswerAsync);
        await using FakeServer member = await FakeServer.StartAsync(static context => FakeServer.AnswerAsync(context, new AuthenticateResponse { Header = new() }));
        await using TenetClient client = Client(stray, member);
        client.Invoker.Pool.ConnectNow();
        await Eventually.TrueAsync("all endpoints are ready", () => client.Invoker.Pool.All.All(static one => one.IsOpen));
        await Eventually.TrueAsync("the stray endpoint is next", () => client.Invoker.Pool.TryNext(0) == client.Invoker.Pool.All[1]);
        Exception?[] failures = await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => Record.ExceptionAsync(() => PutAsync(client))));
        Assert.IsType<AccessDeniedException>(Assert.Single(failures.OfType<Exception>()));
    }

    private static async Task PutAsync(TenetClient client) => await client.Kv.PutAsync("app/key", "").WaitAsync(Eventually.Limit);

    private static async Task AssertRefusedAsync(TenetClient client, int calls)
    {
        AccessDeniedException[] refusals = await Task.WhenAll(Enumerable.Range(0, calls).Select(_ => Assert.ThrowsAsync<AccessDeniedException>(() => PutAsync(client))));
        Assert.All(refusals, static refusal => Assert.Equal((EtcdErrors.AuthFailed.Code, EtcdErrors.AuthFailed.Message), (refusal.Code, refusal.Message)));
    }

    private static async Task FirstAsync<T>(IAsyncEnumerable<T> stream)
    {
        await using IAsyncEnumerator<T> items = stream.GetAsyncEnumerator();
        await items.MoveNextAsync();
    }

    private TenetClient Client(params FakeServer[] servers) =>
        new(new TenetClientOptions { Endpoints = [.. servers.Select(static server => server.Endpoint)], User = "app", Password = "app" }.On(_clock));

    private Task AnswerAsync(HttpContext context)
    {
        if (context.Request.Path != AuthMethods.Authenticate.Path)
            return FakeServer.AnswerAsync(context, new PutResponse { Header = new() });
        if (Interlocked.Increment(ref _logins) > _answeredLoginsMax)
            return Task.Delay(Timeout.Infinite, context.RequestAborted);
        return _refusal is { } refusal ? FakeServer.RefuseAsync(context, refusal) : FakeServer.AnswerAsync(context, new AuthenticateResponse { Token = "token" });
    }
}
