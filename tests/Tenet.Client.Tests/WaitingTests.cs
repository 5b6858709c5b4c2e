using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Client.Tests.Servers;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Client.Tests;

/// <summary>What waits by its nature waits for as long as a member needs: a pause, an election, a full queue.</summary>
public sealed class WaitingTests
{
    private readonly VirtualClock _clock = new();

    [Fact]
    public async Task The_limit_of_calls_does_not_bound_locks_and_elections()
    {
        await using FakeServer silent = await FakeServer.StartAsync(static context => Task.Delay(Timeout.Infinite, context.RequestAborted));
        await using TenetClient client = new(new TenetClientOptions { Endpoints = [silent.Endpoint] }.On(_clock));
        using CancellationTokenSource stop = new();
        await using IAsyncEnumerator<KeyValue> observed = client.Elections.ObserveAsync("office", stop.Token).GetAsyncEnumerator(stop.Token);
        Task[] waiting =
        [
            client.Locks.AcquireAsync("job", null, stop.Token),
            client.Elections.CampaignAsync("office", "me", null, stop.Token),
            observed.MoveNextAsync().AsTask(),
        ];

        Task[] limited = [client.Locks.TryAcquireAsync("job"), client.Elections.LeaderAsync("office")];
        _clock.Advance(TimeSpan.FromDays(1));
        foreach (Task task in limited)
            Assert.Equal(StatusCode.DeadlineExceeded, (await Assert.ThrowsAsync<UnavailableException>(() => task.WaitAsync(Eventually.Limit))).Code);

        Assert.All(waiting, static task => Assert.False(task.IsCompleted, task.Exception?.ToString()));
        await stop.CancelAsync();
        foreach (Task task in waiting)
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => task);
    }

    [Theory]
    [OnTenet]
    [OnEtcd]
    public async Task A_user_that_starts_during_an_outage_waits_for_its_first_login(ServerKind kind)
    {
        await using TestServer server = await TestServer.StartAsync(kind);
        await server.EnableUsersAsync("app/");
        await server.StopAsync();
        int failedLogins = 0;
        await using TenetClient client = server.Client(_clock, options =>
        {
            options.User = options.Password = "app";
            options.AttemptFailed = _ => Interlocked.Increment(ref failedLogins);
        });
        LockOptions lasting = new() { TimeToLive = TimeSpan.FromDays(300) };
        Task[] waiting =
        [
            client.Locks.AcquireAsync("app/job", lasting),
            client.Elections.CampaignAsync("app/office", "me", lasting),
            FirstAsync(client.Elections.ObserveAsync("app/office")),
            FirstAsync(client.Watch.FollowAsync(KeyRange.Prefix("app/"))),
            FirstAsync(client.Watch.EventsAsync(KeyRange.Prefix("app/"), new WatchOptions { StartRevision = 1 })),
        ];
        Task limited = client.Kv.GetAsync("app/key");
        await Eventually.TrueAsync("a login has timed out for each caller", () =>
        {
            _clock.Advance(Eventually.Limit);
            return Volatile.Read(ref failedLogins) > waiting.Length;
        });
        await Assert.ThrowsAsync<UnavailableException>(() => limited);

        await server.StartAsync();
        await _clock.AdvanceUntilAsync("all are served", () => waiting.All(static task => task.IsCompleted));
        await Task.WhenAll(waiting);
    }

    [Fact]
    public async Task Calls_that_have_timed_out_leave_no_logins_behind()
    {
        int logins = 0;
        TaskCompletionSource answers = new();
        await using FakeServer server = await FakeServer.StartAsync(async context =>
        {
            Interlocked.Increment(ref logins);
            await answers.Task;
            await FakeServer.RefuseAsync(context, EtcdErrors.AuthFailed);
        });
        await using TenetClient client = new(new TenetClientOptions { Endpoints = [server.Endpoint], User = "app", Password = "wrong" }.On(_clock));
        CallOptions brief = new() { Timeout = TimeSpan.FromSeconds(1) };
        Task puts = Task.WhenAll(Enumerable.Range(0, 20).Select(_ => client.Invoker.UnaryAsync(KvMethods.Put, new PutRequest(), brief)));
        _clock.Advance(TimeSpan.FromSeconds(1));
        await Assert.ThrowsAsync<UnavailableException>(() => puts.WaitAsync(Eventually.Limit));

        answers.SetResult();
        await Assert.ThrowsAsync<AccessDeniedException>(() => client.Locks.AcquireAsync("job").WaitAsync(Eventually.Limit));
        Assert.Equal(2, logins);
    }

    [Fact]
    public async Task A_lock_is_acquired_after_an_outage_that_is_longer_than_its_time_to_live()
    {
        await using TestServer server = await TestServer.StartAsync(ServerKind.Tenet);
        await server.StopAsync();
        await using TenetClient client = server.Client(_clock);
        LockOptions options = new() { TimeToLive = TimeSpan.FromHours(3) };
        Task<HeldLock> waiting = client.Locks.AcquireAsync("job", options);
        await Eventually.TrueAsync("the client has noticed the outage", () => client.Invoker.Pool.IsUnreachable);
        _clock.Advance(options.TimeToLive);
        await server.StartAsync();
        await _clock.AdvanceUntilAsync("the lock is acquired", () => waiting.IsCompleted);
        await using HeldLock held = await waiting;
        Assert.True(held.IsHeld);
        Assert.NotNull(await client.Kv.GetAsync(held.Key));
    }

    private static async Task FirstAsync<T>(IAsyncEnumerable<T> stream)
    {
        await using IAsyncEnumerator<T> items = stream.GetAsyncEnumerator();
        Assert.True(await items.MoveNextAsync());
    }
}
