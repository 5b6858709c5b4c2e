using Tenet.Client.Tests.Servers;
using Tenet.Protocol.Errors;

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
}
