using Tenet.Client.Tests.Servers;

namespace Tenet.Client.Tests;

/// <summary>The name of a lock may be a prefix of the application's data.</summary>
[Collection(SharedServersCollection.Name)]
public sealed class LockBesideDataTests(SharedServers servers)
{
    [Theory]
    [OnTenet]
    [OnEtcd]
    public async Task Locks_and_elections_do_not_download_the_data_below_their_name(ServerKind kind)
    {
        VirtualClock clock = new();
        await using TenetClient client = (await servers.GetAsync(kind)).Client(clock, static options => options.ReceiveBytesMax = 50_000);
        await WriteAsync("before");
        Assert.Null(await client.Elections.LeaderAsync("beside"));
        Leadership first = await client.Elections.CampaignAsync("beside", "first");
        await WriteAsync("after");
        Assert.Null(await client.Locks.TryAcquireAsync("beside"));
        Task<HeldLock?> queued = client.Locks.TryAcquireAsync("beside", new LockOptions { TryTimeout = TimeSpan.FromSeconds(1) });
        clock.Advance(TimeSpan.FromSeconds(1));
        Assert.Null(await queued.WaitAsync(Eventually.Limit));
        Task<Leadership> second = client.Elections.CampaignAsync("beside", "second");
        Assert.Equal("first", (await client.Elections.LeaderAsync("beside"))!.ValueText);
        await first.DisposeAsync();
        await using (await second.WaitAsync(Eventually.Limit))
            Assert.Equal("second", (await client.Elections.LeaderAsync("beside"))!.ValueText);

        Task WriteAsync(string suffix) => Task.WhenAll(Enumerable.Range(0, 5).Select(i =>
            client.Kv.Txn().Then([.. Enumerable.Range(0, 100).Select(j => Operation.Put($"beside/{j}-{i}{suffix}", new string('x', 1000)))]).CommitAsync()));
    }

    [Theory]
    [OnTenet]
    [OnEtcd]
    public async Task A_holder_is_found_wherever_its_key_lies_among_the_data(ServerKind kind)
    {
        await using TenetClient client = await servers.ClientAsync(kind);
        byte[] alphabet = [0, 1, (byte)'a', (byte)'b', 0xfe, 0xff];
        Random random = new(28);
        byte[][] keys = [.. Enumerable.Range(0, 300).Select(_ => (byte[])[.. "among/"u8, .. random.GetItems(alphabet, random.Next(1, 5))]).DistinctBy(Convert.ToHexString)];
        await Task.WhenAll(keys.Select(key => client.Kv.PutAsync(key, key)));
        await client.Kv.PutAsync("among/newest", "");
        await using KeptLease lease = await client.Leases.HoldAsync(TimeSpan.FromHours(1));
        foreach (byte[] key in keys)
        {
            await client.Kv.PutAsync(key, key, new PutOptions { LeaseId = lease.Id });
            Assert.True(await client.Locks.TryAcquireAsync("among") is null, Convert.ToHexString(key));
            await client.Kv.PutAsync(key, key);
        }

        await using HeldLock? free = await client.Locks.TryAcquireAsync("among");
        Assert.NotNull(free);
    }
}
