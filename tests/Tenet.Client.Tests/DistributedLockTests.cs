using Medallion.Threading;
using Microsoft.Extensions.DependencyInjection;
using Tenet.Client.Tests.Faults;
using Tenet.Client.Tests.Servers;
using Tenet.DistributedLock;

namespace Tenet.Client.Tests;

/// <summary>What the DistributedLock library promises of each backend.</summary>
[Collection(SharedServersCollection.Name)]
public sealed class DistributedLockTests(SharedServers servers)
{
    private static readonly TimeSpan s_short = TimeSpan.FromMilliseconds(50);
    private static readonly LockOptions s_long = new() { TimeToLive = TimeSpan.FromHours(3) };

    private readonly VirtualClock _clock = new();

    [Theory]
    [OnTenet]
    [OnEtcd]
    public async Task A_lock_excludes_others_of_its_name_until_it_is_released(ServerKind kind)
    {
        await using TenetClient client = await servers.ClientAsync(kind);
        TenetDistributedSynchronizationProvider locks = new(client);
        IDistributedLock one = locks.CreateLock("dl/one");
        IDistributedSynchronizationHandle held = await one.AcquireAsync();
        Assert.Null(await one.TryAcquireAsync());
        Assert.Null(one.TryAcquire());
        Assert.Null(await client.Locks.TryAcquireAsync("dl/one"));
        await using (await locks.AcquireLockAsync("dl/ONE"))
        await using (await locks.AcquireLockAsync("dl"))
            Assert.Equal("dl/one", one.Name);
        held.Dispose();
        held.Dispose();
        using IDistributedSynchronizationHandle? again = one.TryAcquire();
        Assert.True(Assert.IsType<TenetLockHandle>(again).FencingRevision > ((TenetLockHandle)held).FencingRevision);
    }

    [Theory]
    [InlineData("")]
    [InlineData("/")]
    [InlineData("%00\0 \u001f\uffff\\*")]
    [InlineData("\ud800")]
    public async Task Any_string_is_a_name(string name)
    {
        await using TenetClient client = await servers.ClientAsync(ServerKind.Tenet);
        await client.Kv.PutAsync("/data", "x");
        TenetDistributedSynchronizationProvider locks = new(client);
        await using (await locks.AcquireLockAsync(name))
            Assert.Null(await locks.TryAcquireLockAsync(name));
        await using (await locks.AcquireWriteLockAsync(name))
            Assert.Null(await locks.TryAcquireReadLockAsync(name));
        await using (await locks.AcquireSemaphoreAsync(name, 1))
            Assert.Null(await locks.TryAcquireSemaphoreAsync(name, 1));
    }

    [Fact]
    public async Task A_free_lock_is_acquired_even_with_a_timeout_that_is_shorter_than_a_call()
    {
        BlockableLink link = new();
        await using TenetClient client = (await servers.GetAsync(ServerKind.Tenet)).Client(_clock, options => options.Connect = link.Over(null));
        TenetDistributedSynchronizationProvider locks = new(client, s_long);
        for (int i = 0; i < 5; i++)
        {
            link.Block();
            Task<IDistributedSynchronizationHandle?> trying = locks.TryAcquireLockAsync($"dl/quick{i}", s_short).AsTask();
            _clock.Advance(s_short);
            link.Unblock();
            await using IDistributedSynchronizationHandle? held = await trying.WaitAsync(Eventually.Limit);
            Assert.NotNull(held);
        }
    }

    [Theory]
    [OnTenet]
    [OnEtcd]
    public async Task Whoever_waited_too_long_or_is_cancelled_leaves_no_trace(ServerKind kind)
    {
        await using TenetClient client = await servers.ClientAsync(kind, _clock);
        IDistributedLock busy = new TenetDistributedSynchronizationProvider(client, s_long).CreateLock("dl/busy");
        using CancellationTokenSource stop = new();
        await using (await busy.AcquireAsync())
        {
            Assert.Null(await TimeOutAsync(busy.TryAcquireAsync(s_short).AsTask()));
            await Assert.ThrowsAsync<TimeoutException>(() => TimeOutAsync(Task.Run(() => busy.Acquire(s_short))));
            Task waiting = busy.AcquireAsync(cancellationToken: stop.Token).AsTask();
            Assert.False(waiting.IsCompleted);
            await stop.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
        }

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => busy.TryAcquireAsync(cancellationToken: stop.Token).AsTask());
        Assert.Throws<ArgumentOutOfRangeException>(() => { _ = busy.AcquireAsync(TimeSpan.FromSeconds(-2)).AsTask(); });
        await using IDistributedSynchronizationHandle? free = await busy.TryAcquireAsync();
        Assert.NotNull(free);

        async Task<T> TimeOutAsync<T>(Task<T> waiting)
        {
            await Eventually.TrueAsync("it is in the queue", async _ => (await client.Kv.RangeAsync(KeyRange.Prefix("dl/busy/"))).Count == 2);
            _clock.Advance(s_short);
            await Eventually.TrueAsync("it has given up", () => waiting.IsCompleted);
            return await waiting;
        }
    }

    [Theory]
    [OnTenet]
    [OnEtcd]
    public async Task HandleLostToken_is_cancelled_by_a_loss_but_not_by_a_release(ServerKind kind)
    {
        await using TenetClient client = await servers.ClientAsync(kind);
        TenetDistributedSynchronizationProvider locks = new(client);
        IDistributedSynchronizationHandle released = await locks.AcquireLockAsync("dl/lost");
        CancellationToken token = released.HandleLostToken;
        await released.DisposeAsync();
        Assert.False(token.IsCancellationRequested);
        Assert.Throws<ObjectDisposedException>(() => released.HandleLostToken);

        await using IDistributedSynchronizationHandle held = await locks.AcquireLockAsync("dl/lost");
        TaskCompletionSource lost = new();
        using CancellationTokenRegistration registration = held.HandleLostToken.Register(lost.SetResult);
        await client.Kv.DeleteAsync(KeyRange.Prefix("dl/lost/"));
        await lost.Task.WaitAsync(Eventually.Limit);
        Assert.False((await client.Kv.Txn().If(((TenetLockHandle)held).StillHeld).CommitAsync()).Succeeded);
    }

    [Fact]
    public async Task A_holder_without_network_is_told_before_its_lease_can_expire()
    {
        BlockableLink link = new();
        await using TenetClient cut = (await servers.GetAsync(ServerKind.Tenet)).Client(_clock, options => options.Connect = link.Over(null));
        IDistributedSynchronizationHandle held = await new TenetDistributedSynchronizationProvider(cut, s_long).AcquireLockAsync("dl/cut");
        CancellationToken lost = held.HandleLostToken;
        link.Block();
        _clock.Advance(s_long.TimeToLive - TimeSpan.FromSeconds(2));
        Assert.False(lost.IsCancellationRequested);
        _clock.Advance(TimeSpan.FromSeconds(1));
        await Eventually.TrueAsync("the holder is told", () => lost.IsCancellationRequested);
        link.Unblock();
        await held.DisposeAsync();
    }

    [Theory]
    [OnTenet]
    [OnEtcd]
    public async Task A_waiter_whose_lease_is_revoked_still_gets_the_lock(ServerKind kind)
    {
        await using TenetClient client = await servers.ClientAsync(kind);
        TenetDistributedSynchronizationProvider locks = new(client);
        IDistributedSynchronizationHandle held = await locks.AcquireLockAsync("dl/place");
        Task<IDistributedSynchronizationHandle> waiting = locks.AcquireLockAsync("dl/place").AsTask();
        KeyValue place = await Eventually.GetAsync("it waits", async _ => (await client.Kv.RangeAsync(KeyRange.Prefix("dl/place/"))).Items.OrderBy(item => item.CreateRevision).ElementAtOrDefault(1));
        await client.Leases.RevokeAsync(place.LeaseId);
        await held.DisposeAsync();
        await (await waiting.WaitAsync(Eventually.Limit)).DisposeAsync();
    }

    [Fact]
    public async Task Locks_below_a_prefix_exclude_those_whose_names_have_it()
    {
        await using TenetClient client = await servers.ClientAsync(ServerKind.Tenet);
        TenetDistributedSynchronizationProvider below = new(client.WithPrefix("dl/below/"));
        await using IDistributedSynchronizationHandle writer = await below.AcquireWriteLockAsync("one");
        Assert.Null(await client.Locks.TryAcquireReadAsync("dl/below/one"));
        Assert.Null(await below.TryAcquireWriteLockAsync("one", s_short));
    }

    [Fact]
    public async Task A_forgotten_handle_is_released()
    {
        await using TenetClient client = await servers.ClientAsync(ServerKind.Tenet);
        TenetDistributedSynchronizationProvider locks = new(client);
        new Action(() => locks.AcquireLock("dl/forgotten"))();
        await Eventually.TrueAsync("the garbage collector released it", async _ =>
        {
            GC.Collect();
            await using IDistributedSynchronizationHandle? free = await locks.TryAcquireLockAsync("dl/forgotten");
            return free is not null;
        });
    }

    [Fact]
    public async Task A_host_has_all_providers_of_the_client_that_was_named()
    {
        await using TenetClient client = await servers.ClientAsync(ServerKind.Tenet);
        ServiceCollection services = new();
        services.AddKeyedSingleton("stock", client);
        await using ServiceProvider provider = services.AddTenetDistributedLocks(client: "stock").BuildServiceProvider();
        await using IDistributedSynchronizationHandle held = await provider.GetRequiredService<IDistributedLockProvider>().AcquireLockAsync("dl/host");
        await using IDistributedSynchronizationHandle reader = await provider.GetRequiredService<IDistributedReaderWriterLockProvider>().AcquireReadLockAsync("dl/host");
        await using IDistributedSynchronizationHandle place = await provider.GetRequiredService<IDistributedSemaphoreProvider>().AcquireSemaphoreAsync("dl/host", 5);
        Assert.Equal(3, (await client.Kv.RangeAsync(KeyRange.Prefix("dl/host/"))).Count);
    }
}
