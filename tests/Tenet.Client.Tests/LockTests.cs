using Tenet.Client.Tests.Servers;

namespace Tenet.Client.Tests;

[Collection(SharedServersCollection.Name)]
public sealed class LockTests(SharedServers servers)
{
    [Theory]
    [OnTenet]
    [OnEtcd]
    public async Task A_lock_is_held_by_one_and_given_in_the_order_of_asking_with_a_greater_fencing_revision(ServerKind kind)
    {
        await using TenetClient client = await servers.ClientAsync(kind);
        HeldLock first = await client.Locks.AcquireAsync("locks/one");
        Assert.True(first.IsHeld);
        Assert.Null(await client.Locks.TryAcquireAsync("locks/one"));
        Task<HeldLock> second = client.Locks.AcquireAsync("locks/one");
        await QueuedAsync(client, "locks/one", 2);
        Task<HeldLock> third = client.Locks.AcquireAsync("locks/one");
        await QueuedAsync(client, "locks/one", 3);
        Assert.False(second.IsCompleted);
        await first.DisposeAsync();
        Assert.True(first.Lost.IsCancellationRequested);
        await using HeldLock held = await second;
        Assert.True(held.FencingRevision > first.FencingRevision);
        Assert.False(third.IsCompleted);
        await held.DisposeAsync();
        await using HeldLock last = await third;
        Assert.True(last.FencingRevision > held.FencingRevision);
    }

    [Theory]
    [OnTenet]
    [OnEtcd]
    public async Task A_contender_that_stops_waiting_leaves_the_queue(ServerKind kind)
    {
        await using TenetClient client = await servers.ClientAsync(kind);
        await using HeldLock held = await client.Locks.AcquireAsync("locks/left");
        using CancellationTokenSource stop = new();
        Task<HeldLock> waiting = client.Locks.AcquireAsync("locks/left", null, stop.Token);
        await QueuedAsync(client, "locks/left", 2);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
        await QueuedAsync(client, "locks/left", 1);
    }

    [Theory]
    [OnTenet]
    [OnEtcd]
    public async Task A_lock_whose_key_somebody_deletes_is_lost_and_writes_nothing_more(ServerKind kind)
    {
        await using TenetClient client = await servers.ClientAsync(kind);
        await using HeldLock held = await client.Locks.AcquireAsync("locks/deleted");
        Txn Write() => client.Kv.Txn().If(held.StillHeld).Then(Operation.Put("locks-guarded", "x"));
        Assert.True((await Write().CommitAsync()).Succeeded);
        TaskCompletionSource lost = new();
        using CancellationTokenRegistration registration = held.Lost.Register(lost.SetResult);
        await client.Kv.DeleteAsync(held.Key);
        Assert.False((await Write().CommitAsync()).Succeeded);
        await lost.Task.WaitAsync(TimeSpan.FromSeconds(30));
        Assert.False(held.IsHeld);
    }

    /// <summary>As with <c>etcdctl put</c>: the key stays, but it belongs to no client any more, and others do not wait for it.</summary>
    [Theory]
    [OnTenet]
    [OnEtcd]
    public async Task A_leadership_whose_key_somebody_writes_is_lost_too(ServerKind kind)
    {
        await using TenetClient client = await servers.ClientAsync(kind);
        await using Leadership leader = await client.Elections.CampaignAsync("written", "one");
        await leader.ProclaimAsync("two");
        TaskCompletionSource lost = new();
        using CancellationTokenRegistration registration = leader.Lost.Register(lost.SetResult);
        await client.Kv.PutAsync(leader.Key, "three");
        await lost.Task.WaitAsync(Eventually.Limit);
        await Eventually.TrueAsync("its condition does not hold", async _ => !(await client.Kv.Txn().If(leader.StillHeld).CommitAsync()).Succeeded);
        await using Leadership next = await client.Elections.CampaignAsync("written", "four");
        Assert.True(next.IsHeld);
    }

    [Theory]
    [OnTenet]
    [OnEtcd]
    public async Task A_waiter_whose_key_is_deleted_gets_OwnershipLostException(ServerKind kind)
    {
        await using TenetClient client = await servers.ClientAsync(kind);
        await using HeldLock held = await client.Locks.AcquireAsync("locks/place");
        Task<HeldLock> waiting = client.Locks.AcquireAsync("locks/place");
        RangeResult queue = await QueuedAsync(client, "locks/place", 2);
        await client.Kv.DeleteAsync(queue.Items.MaxBy(item => item.CreateRevision)!.KeyText);
        await held.DisposeAsync();
        await Assert.ThrowsAsync<OwnershipLostException>(() => waiting);
    }

    [Theory]
    [OnTenet]
    [OnEtcd]
    public async Task A_lock_waits_neither_for_data_below_its_name_nor_for_locks_with_longer_names(ServerKind kind)
    {
        await using TenetClient client = await servers.ClientAsync(kind);
        await client.Kv.PutAsync("orders/1", "data");
        await using HeldLock longer = await client.Locks.AcquireAsync("orders/42");
        await using HeldLock read = await client.Locks.AcquireReadAsync("orders");
        await using HeldLock semaphore = await client.Locks.AcquireSemaphoreAsync("orders", 1);
        await using (HeldLock? tried = await client.Locks.TryAcquireAsync("orders"))
            Assert.NotNull(tried);
        await using HeldLock held = await client.Locks.AcquireAsync("orders");
        Assert.Null(await client.Locks.TryAcquireAsync("orders"));
    }

    [Theory]
    [OnTenet]
    [OnEtcd]
    public async Task Readers_share_a_lock_and_wait_for_writers_who_asked_before(ServerKind kind)
    {
        await using TenetClient client = await servers.ClientAsync(kind);
        HeldLock reader = await client.Locks.AcquireReadAsync("shared");
        HeldLock? another = await client.Locks.TryAcquireReadAsync("shared");
        Assert.NotNull(another);
        Assert.Null(await client.Locks.TryAcquireWriteAsync("shared"));
        Task<HeldLock> writer = client.Locks.AcquireWriteAsync("shared");
        await QueuedAsync(client, "shared", 3);
        Assert.Null(await client.Locks.TryAcquireReadAsync("shared"));
        Task<HeldLock> late = client.Locks.AcquireReadAsync("shared");
        await QueuedAsync(client, "shared", 4);
        await another.DisposeAsync();
        Assert.False(writer.IsCompleted);
        await reader.DisposeAsync();
        HeldLock written = await writer;
        Assert.True(written.FencingRevision > another.FencingRevision);
        Assert.False(late.IsCompleted);
        await written.DisposeAsync();
        await (await late).DisposeAsync();
    }

    /// <summary>Keys as Go's <c>recipe.RWMutex</c> makes them.</summary>
    [Theory]
    [OnTenet]
    [OnEtcd]
    public async Task A_reader_waits_for_a_writer_of_the_Go_client(ServerKind kind)
    {
        await using TenetClient client = await servers.ClientAsync(kind);
        await using KeptLease session = await client.Leases.HoldAsync(TimeSpan.FromSeconds(60));
        await client.Kv.PutAsync("both/write/1766311200000000000", "", new PutOptions { LeaseId = session.Id });
        Assert.Null(await client.Locks.TryAcquireReadAsync("both"));
        Task<HeldLock> reader = client.Locks.AcquireReadAsync("both");
        RangeResult queue = await QueuedAsync(client, "both", 2);
        Assert.Matches("^both/read/[0-9]{19}$", queue.Items[0].KeyText);
        await client.Kv.DeleteAsync("both/write/1766311200000000000");
        await (await reader).DisposeAsync();
    }

    [Theory]
    [OnTenet]
    [OnEtcd]
    public async Task A_semaphore_is_held_by_as_many_as_it_allows_and_given_in_the_order_of_asking(ServerKind kind)
    {
        await using TenetClient client = await servers.ClientAsync(kind);
        HeldLock first = await client.Locks.AcquireSemaphoreAsync("pool", 2);
        HeldLock? second = await client.Locks.TryAcquireSemaphoreAsync("pool", 2);
        Assert.NotNull(second);
        Assert.Null(await client.Locks.TryAcquireSemaphoreAsync("pool", 2));
        Task<HeldLock> third = client.Locks.AcquireSemaphoreAsync("pool", 2);
        await QueuedAsync(client, "pool", 3);
        Task<HeldLock> fourth = client.Locks.AcquireSemaphoreAsync("pool", 2);
        await QueuedAsync(client, "pool", 4);
        Assert.False(third.IsCompleted);
        await second.DisposeAsync();
        HeldLock next = await third;
        Assert.False(fourth.IsCompleted);
        await first.DisposeAsync();
        await (await fourth).DisposeAsync();
        await next.DisposeAsync();
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => client.Locks.AcquireSemaphoreAsync("pool", 0));
    }

    [Theory]
    [OnTenet]
    [OnEtcd]
    public async Task An_election_is_won_by_one_and_observed_by_all(ServerKind kind)
    {
        await using TenetClient client = await servers.ClientAsync(kind);
        await using IAsyncEnumerator<KeyValue> observed = client.Elections.ObserveAsync("election").GetAsyncEnumerator();
        Assert.Null(await client.Elections.LeaderAsync("election"));
        Leadership first = await client.Elections.CampaignAsync("election", "first");
        Task<Leadership> candidate = client.Elections.CampaignAsync("election", "second");
        await QueuedAsync(client, "election", 2);
        Assert.Equal("first", await NextAsync(observed));
        await first.ProclaimAsync("first again");
        Assert.Equal("first again", await NextAsync(observed));
        Assert.Equal("first again", (await client.Elections.LeaderAsync("election"))!.ValueText);
        await first.DisposeAsync();
        await using Leadership second = await candidate;
        Assert.Equal("second", await NextAsync(observed));
        Assert.True(second.FencingRevision > first.FencingRevision);
        await Assert.ThrowsAsync<OwnershipLostException>(() => first.ProclaimAsync("too late"));
    }

    private static async Task<RangeResult> QueuedAsync(TenetClient client, string name, int count)
    {
        using CancellationTokenSource limit = new(TimeSpan.FromSeconds(30));
        while (true)
        {
            RangeResult queue = await client.Kv.RangeAsync(KeyRange.Prefix(name + "/"), null, limit.Token);
            if (queue.Count == count)
                return queue;
            await Task.Delay(10, limit.Token);
        }
    }

    private static async Task<string> NextAsync(IAsyncEnumerator<KeyValue> observed)
    {
        Assert.True(await observed.MoveNextAsync());
        return observed.Current.ValueText;
    }
}
