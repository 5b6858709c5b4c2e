using Tenet.Bolt;
using Tenet.Foundation.Files;
using Tenet.Protocol.Etcdserverpb;
using Tenet.State.Backends;

namespace Tenet.State.Tests.Mvcc;

/// <summary>The memory of a compaction's commits. The file is a real one, because a simulated disk takes memory too.</summary>
public sealed class CompactionMemoryTests : IDisposable
{
    private const int BatchBytes = 128 << 10;
    private const int Keys = 40_000;

    private readonly TemporaryDirectory _directory = new();

    public static TheoryData<int> PageSizes => [4_096, 16_384, 65_536];

    public void Dispose() => _directory.Dispose();

    [Theory]
    [MemberData(nameof(PageSizes))]
    public void A_commit_for_a_few_records_of_every_page_stays_small(int pageSize)
    {
        using StoreFixture store = Open(pageSize);
        Put(store, Enumerable.Range(0, Keys));
        Put(store, Enumerable.Range(0, Keys).Where(static key => key % 50 == 0));

        Assert.InRange(Compact(store).Max(), 1, 4 * BatchBytes);
        Assert.Equal((Keys / 50, Keys), (store.Store.RecordsCompacted, store.Get("\0", "\0").Kvs.Count));
    }

    [Theory]
    [MemberData(nameof(PageSizes))]
    public void So_does_one_that_merges_what_is_left_of_pages_with_full_neighbours(int pageSize)
    {
        using StoreFixture store = Open(pageSize);
        int keysOfPage = pageSize / 60;
        for (int first = 0; first + keysOfPage <= Keys; first += keysOfPage)
        {
            Put(store, Enumerable.Range(first, keysOfPage));
            store.Put("summary", new string('v', pageSize * 3 / 4));
        }

        // Most of this is garbage at once: both pages are decoded, and then copied into one.
        Assert.InRange(Compact(store).Max(), 1, 10 * BatchBytes);
        Assert.Equal(Keys / keysOfPage - 1, store.Store.RecordsCompacted);
    }

    [Theory]
    [MemberData(nameof(PageSizes))]
    public void Pages_that_lose_all_their_records_shorten_no_step(int pageSize)
    {
        using StoreFixture store = Open(pageSize);
        for (int i = 0; i < 100; i++)
            store.Put("key", new string('v', pageSize - 200));

        Assert.Single(Compact(store));
    }

    private static void Put(StoreFixture store, IEnumerable<int> keys)
    {
        TxnRequest request = new() { Success = { keys.Select(static key => new RequestOp { RequestPut = new() { Key = StoreFixture.Bytes($"{key:d5}") } }) } };
        Assert.Null(store.Kv.Execute(request).Error);
    }

    /// <returns>The bytes that each commit has allocated.</returns>
    private static List<long> Compact(StoreFixture store)
    {
        Assert.Null(store.Store.StartCompaction(store.Store.CurrentRevision));
        store.Backend.CommitNow();
        List<long> commits = [];
        for (bool hasMore = true; hasMore;)
        {
            hasMore = store.Store.RunCompactionBatch(1_000);
            if (hasMore && !store.Backend.WantsCommit)
                continue;
            long before = GC.GetAllocatedBytesForCurrentThread();
            store.Backend.CommitNow();
            commits.Add(GC.GetAllocatedBytesForCurrentThread() - before);
        }

        return commits;
    }

    private StoreFixture Open(int pageSize)
    {
        string path = Path.Combine(_directory.Path, "db");
        BoltDatabase.Open(OsFileSystem.Instance, path, new BoltOptions { PageSize = pageSize }).Dispose();
        return new(OsFileSystem.Instance, options: new BackendOptions { BatchBytes = BatchBytes, UnsafeNoFsync = true }, path: path);
    }
}
