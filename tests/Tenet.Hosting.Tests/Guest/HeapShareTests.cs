using System.Globalization;
using Tenet.Client;
using Xunit.Abstractions;

namespace Tenet.Hosting.Tests.Guest;

/// <summary>A member stays within its share of a real process's heap.</summary>
[Trait("Run", "Long")]
public sealed class HeapShareTests(ITestOutputHelper output) : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly string _url = $"http://127.0.0.1:{Ports.Next()}";
    private int _keys;

    private string[] OnDisk => [$"DataDirectory={_directory["data"]}", $"ListenClientUrls:0={_url}"];

    private string[] InMemory => ["InMemory=true", $"ListenClientUrls:0={_url}"];

    [Fact]
    public async Task Beside_a_large_cache_a_member_refuses_keys_and_restarts_do_not_raise_its_share()
    {
        for (int start = 0; start < 3; start++)
        {
            using HostProcess host = new(OnDisk);
            await host.AskAsync("begin heap-used");
            await host.ReadyAsync();
            await using TenetClient client = new(_url);
            await Task.WhenAll(Enumerable.Range(0, 16).Select(_ => Assert.ThrowsAsync<NoSpaceException>(() => AddKeysAsync(client, int.MaxValue))));
            Assert.InRange((await client.Kv.RangeAsync(KeyRange.Prefix("0"), new RangeOptions { Limit = 1 })).Count, 10_000, 15_000);
            Assert.InRange(await LiveHeapAsync(host), 160, 160 + 64);
        }
    }

    [Fact]
    public async Task In_the_smallest_heap_of_a_program_large_garbage_leaves_space_for_small_objects()
    {
        using HostProcess host = new(OnDisk, heapMebibytes: 48, hasLargeRegions: true);
        await host.ReadyAsync();
        for (int round = 0; round < 4; round++)
            Assert.Equal("0", await host.AskAsync("large-garbage"));
        Assert.Equal("none", await host.AskAsync("failure"));
    }

    [Theory]
    [InlineData(9_500)]
    [InlineData(13_000)]
    [InlineData(100_000)]
    public async Task Data_from_a_larger_share_opens_and_takes_writes(int keys)
    {
        await using TenetClient client = new(_url);
        using (HostProcess large = new([.. OnDisk, "MemoryLimit=340MiB"]))
        {
            await large.ReadyAsync();
            await AddKeysAsync(client, keys);

            // A start measures the database, so this commits it. Otherwise a third of the keys can be only in the log at the kill.
            await client.Maintenance.DefragmentAsync(_url);
        }

        using HostProcess host = new(OnDisk);
        await host.ReadyAsync();
        await AddKeysAsync(client, keys + 5_000);
        Assert.Equal(keys + 5_000, (await client.Kv.RangeAsync(KeyRange.Prefix("0"), new RangeOptions { Limit = 1 })).Count);
        Assert.Contains("set MemoryLimit", host.Log);
    }

    [Fact]
    public async Task Many_large_writes_succeed_beside_a_large_cache_without_a_forced_collection()
    {
        using HostProcess host = new(OnDisk, countsCollections: true);
        await host.AskAsync("begin heap-used");
        await host.ReadyAsync();
        await using TenetClient client = new(new TenetClientOptions { Endpoints = [_url], CallTimeout = Eventually.Limit });
        string value = new('v', 1_000_000);
        for (int round = 0; round < 6; round++)
            await Task.WhenAll(Enumerable.Range(0, 64).Select(key => client.Kv.PutAsync($"key{key}", value)));
        Assert.Equal("0", await host.AskAsync("forced-collections"));
        await LiveHeapAsync(host);
        await Eventually.TrueAsync("that collection is counted", async _ => await host.AskAsync("forced-collections") != "0");
    }

    [Fact]
    public async Task In_memory_a_megabyte_that_is_overwritten_and_compacted_stays_small()
    {
        using HostProcess host = new(InMemory, heapMebibytes: 8192);
        await host.ReadyAsync();
        await using TenetClient client = new(_url);
        for (int round = 1; round <= 400; round++)
        {
            long revision = await OverwriteAsync(client);
            if (round % 5 == 0)
                await client.Kv.CompactAsync(revision, physical: true);
            if (round % 50 == 0)
                Assert.InRange(await LiveHeapAsync(host), 0, 99);
        }
    }

    [Fact]
    public async Task In_memory_the_quota_keeps_the_history_within_the_share()
    {
        using HostProcess host = new(InMemory);
        await host.AskAsync("begin heap-used");
        await host.ReadyAsync();
        await using TenetClient client = new(_url);
        await Assert.ThrowsAsync<NoSpaceException>(async () =>
        {
            for (int round = 0; round < 400; round++)
                await OverwriteAsync(client);
        });
        Assert.InRange(await LiveHeapAsync(host), 160, 160 + 64);
        await client.Maintenance.DefragmentAsync(_url);
        Assert.NotNull(await client.GetAsync("key0"));
    }

    public void Dispose() => _directory.Dispose();

    private static async Task<long> OverwriteAsync(TenetClient client) =>
        (await Task.WhenAll(Enumerable.Range(0, 20).Select(key => client.Kv.PutAsync($"key{key}", new string('v', 50_000))))).Max(static put => put.Revision);

    private async Task<int> LiveHeapAsync(HostProcess host)
    {
        string mebibytes = await host.AskAsync("live-heap");
        output.WriteLine($"live heap: {mebibytes} MiB");
        return int.Parse(mebibytes, CultureInfo.InvariantCulture);
    }

    private async Task AddKeysAsync(TenetClient client, int upTo)
    {
        while (_keys < upTo)
            await client.Kv.Txn().Then([.. Enumerable.Range(Interlocked.Add(ref _keys, 100), 100).Select(static i => Operation.Put($"{i:d8}{new string('k', 1000)}", ""))]).CommitAsync();
    }
}
