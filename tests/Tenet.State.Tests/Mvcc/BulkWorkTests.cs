using Tenet.Foundation.Logging;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Etcdserverpb;
using Tenet.State.Backends;
using Tenet.State.Backends.Checkpoints;
using Tenet.State.Mvcc;
using Tenet.State.Mvcc.Index;

namespace Tenet.State.Tests.Mvcc;

/// <summary>Starts and compactions of many keys. The oracle is a store that has made the same history and never started again.</summary>
public sealed class BulkWorkTests
{
    private static readonly string[] Pieces = ["a", "b", "ab", "\0", "\u00ff", "/", "0", "1", "/registry/pods/", new('x', 140)];

    [Theory]
    [InlineData(1, 3, 2_000, 0, true)]
    [InlineData(2, 300, 1, 3_000, false)]
    [InlineData(3, 3_000, 30_000, 0, true)]
    [InlineData(4, 3_000, 20_000, 200_000, false)]
    [InlineData(5, 3_000, 1 << 20, 0, true)]
    public void A_rebuilt_index_answers_as_the_store_that_made_the_history(ulong seed, int keyCount, int partBytes, int spareBytes, bool hasCheckpoint)
    {
        SeededRandom random = new(seed);
        string[] keys = KeysOf(random, keyCount);
        using StoreFixture made = new(leases: NewLeases(), options: OptionsOf(hasCheckpoint));
        for (int round = 0; round < 3; round++)
        {
            Write(random, keys, transactions: 12, made);
            if (round > 0)
                made.Compact(made.Store.CurrentRevision - random.Next(8));
            made.Backend.CommitNow();
            Assert.Equal(hasCheckpoint, made.Backend.ReadCheckpoint() is not null);
            HashKvResult? hash = made.Store.HashFromMemory(0).Response;

            FakeLeases leases = NewLeases();
            using MvccStore rebuilt = MvccStore.Restore(made.Backend, leases, SequentialRunner.Instance, new RestoreMemory { PartBytes = partBytes, SpareBytes = spareBytes });

            AssertSameAnswers(made.Store, rebuilt, random, keys);
            Assert.Equal(made.Leases.Attached, leases.Attached);
            Assert.Equal(round == 0 ? hash : made.Store.HashVerified(0).Response, rebuilt.HashFromMemory(0).Response);
            AssertSameSums(made.Store, rebuilt);
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_compaction_that_is_interrupted_again_and_again_loses_nothing(ulong seed)
    {
        SeededRandom random = new(seed);
        string[] keys = KeysOf(random, 1_500);
        using StoreFixture twin = new(leases: NewLeases());
        StoreFixture store = new(leases: NewLeases(), options: OptionsOf(hasCheckpoint: true));
        Write(random, keys, transactions: 25, store, twin);
        long revision = store.Store.CurrentRevision - 1;
        Assert.Null(store.Store.StartCompaction(revision));
        while (store.Store.HasCompactionWork)
        {
            Write(random, keys, transactions: 1, store, twin);
            for (bool more = true; more && store.Store.RecordsCompacted < 400;)
                more = store.Store.RunCompactionBatch(random.Next(1, 300));
            store.Backend.CommitNow();
            store.Store.RunCompactionBatch(100);
            store.Dispose();
            store = new StoreFixture(store.Files, NewLeases(), OptionsOf(hasCheckpoint: true));
            AssertSameAnswers(twin.Store, store.Store, random, keys);
        }

        twin.Compact(revision, batch: 1);
        Assert.Equal(twin.Backend.Hash(), store.Backend.Hash());
        Assert.Equal(twin.Leases.Attached, store.Leases.Attached);
        AssertSameSums(twin.Store, store.Store);
        using (BackendRead read = store.Backend.OpenRead())
            Assert.Empty(read.Committed.Check().Problems);
        store.Dispose();
    }

    [Theory]
    [InlineData(64 * 64 + 1, 0, 1 << 20)]
    [InlineData(9_000, 0, 50_000)]
    [InlineData(30, 100_000, 1 << 20)]
    public void A_rebuilt_index_is_no_larger_and_shrinks_to_nothing(int keys, int padding, int partBytes)
    {
        using StoreFixture made = new();
        for (int i = 0; i < keys; i++)
            made.Put($"{i * 7_919 % keys:d5}{new string('k', padding)}", "");
        using MvccStore rebuilt = MvccStore.Restore(made.Backend, made.Leases, new ThreadedRunner(3), new RestoreMemory { PartBytes = partBytes });
        AssertSameSums(made.Store, rebuilt);
        Assert.InRange(rebuilt.IndexBytes, 1, made.Store.IndexBytes);
        for (long revision = 1; revision <= keys; revision += keys / 20)
            Assert.Equal(revision - 1, Read(rebuilt, "\0", revision, limit: 1).Count);

        using (MvccWrite write = rebuilt.BeginWrite())
            Assert.Equal(keys, write.DeleteRange([0], [0]));
        using ReadView view = rebuilt.OpenView();
        bool anyKept = false;
        for (byte[]? next = []; next is not null;)
            next = view.Index.Compact(next, long.MaxValue, limit: 500, ref anyKept);
        Assert.Equal((0, 0, 0), (view.Index.KeyCount, view.Index.KeyBytes, view.Index.HistoryBytes));
        Assert.InRange(view.Index.Bytes, 0, 100);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(5_000)]
    public void A_start_gives_up_only_if_index_and_table_do_not_fit(int keys)
    {
        using StoreFixture made = new();
        for (int i = 0; i < 5_000; i++)
            made.Put($"k{i * 7_919 % keys}", "");
        RestoreMemory memory = new() { BytesMax = made.Store.MemoryBytes + IndexLeaf.ObjectBytes, SpareBytes = 1 << 20, PartBytes = 4_000 };
        MvccStore.Restore(made.Backend, made.Leases, SequentialRunner.Instance, memory).Dispose();
        memory = memory with { BytesMax = memory.BytesMax / 2 };
        Assert.Throws<InsufficientMemoryException>(() => MvccStore.Restore(made.Backend, made.Leases, SequentialRunner.Instance, memory));
    }

    /// <summary>A member that has restarted must not accept far more than its peers can hold.</summary>
    [Theory]
    [InlineData(false, 0, 1.05)]
    [InlineData(false, 1, 1.05)]
    [InlineData(false, 50, 1.05)]
    [InlineData(true, 0, 1.3)]
    public void An_index_that_has_grown_takes_little_more_memory_than_a_rebuilt_one(bool isRandom, int laterKeys, double ratioMax)
    {
        SeededRandom random = new(1);
        using StoreFixture made = new();
        for (int i = 0; i < laterKeys; i++)
            made.Put($"z{i}", "");
        for (int i = 0; i < 10_000; i++)
            made.Put($"k{(isRandom ? random.Next(100_000_000) : i):d8}", "");
        long grown = made.Store.MemoryBytes;
        using StoreFixture rebuilt = made.Reopen();
        Assert.InRange((double)grown / rebuilt.Store.MemoryBytes, 0.95, ratioMax);
    }

    [Fact]
    public void A_rebuilt_index_knows_how_far_a_compaction_must_go()
    {
        using StoreFixture made = new();
        for (int i = 0; i < 5_000; i++)
            made.Put($"k{i % 1_000}", "");
        using StoreFixture rebuilt = made.Reopen();
        Assert.InRange(rebuilt.Store.RevisionFreeing(0.25) ?? 0, 1_950, 2_050);
    }

    private static FakeLeases NewLeases() => new() { Granted = { 1, 2, long.MinValue } };

    private static BackendOptions OptionsOf(bool hasCheckpoint) =>
        new() { Checkpoint = hasCheckpoint ? new CheckpointOptions("/snap/checkpoint", 0, NoLog.Instance) : null };

    private static string[] KeysOf(SeededRandom random, int count) =>
        [.. Enumerable.Range(0, count).Select(_ => RandomKey(random)).Distinct().Order(StringComparer.Ordinal)];

    private static string RandomKey(SeededRandom random) => string.Concat(Enumerable.Range(0, random.Next(2, 7)).Select(_ => Pieces[random.Next(Pieces.Length)]));

    private static void Write(SeededRandom random, string[] keys, int transactions, params StoreFixture[] stores)
    {
        long[] leases = [0, 0, 0, 1, 2, long.MinValue];
        for (int i = 0; i < transactions; i++)
        {
            MvccWrite[] writes = [.. stores.Select(static store => store.Store.BeginWrite())];
            int from = random.Next(keys.Length);
            int to = Math.Min(keys.Length - 1, from + random.Next(2 + keys.Length / 4));
            foreach (MvccWrite write in writes)
                write.DeleteRange(StoreFixture.Bytes(keys[from]).Span, StoreFixture.Bytes(keys[to]).Span);
            foreach (string key in keys.Where((_, at) => at == to || ((at < from || at > to) && random.Chance(0.1))))
            {
                (byte[] value, long lease) = (new byte[random.Next(random.Chance(0.01) ? 20_000 : 40)], leases[random.Next(leases.Length)]);
                foreach (MvccWrite write in writes)
                    write.Put(StoreFixture.Bytes(key).Span, value, lease);
            }

            foreach (MvccWrite write in writes)
                write.Dispose();
        }
    }

    private static RangeResponse Read(MvccStore store, string start, long revision, long limit)
    {
        RangeRequest request = new() { Key = StoreFixture.Bytes(start), RangeEnd = StoreFixture.Bytes("\0"), Revision = revision, Limit = limit };
        using RangeResult result = new KvExecutor(store, NewLeases()).Range(request).Response!;
        return result.ToResponse();
    }

    private static void AssertSameAnswers(MvccStore expected, MvccStore actual, SeededRandom random, string[] keys)
    {
        for (long revision = Math.Max(1, actual.CompactRevision); revision <= expected.CurrentRevision; revision++)
        {
            string start = keys[random.Next(keys.Length)];
            Assert.Equal(Read(expected, "\0", revision, limit: 0), Read(actual, "\0", revision, limit: 0));
            Assert.Equal(Read(expected, start, revision, limit: 2), Read(actual, start, revision, limit: 2));
            Assert.True(VersionsAt(expected, keys, revision).SequenceEqual(VersionsAt(actual, keys, revision)), $"the versions at {revision} differ");
        }
    }

    private static KeyVersion[] VersionsAt(MvccStore store, string[] keys, long revision)
    {
        using ReadView view = store.OpenView();
        return [.. keys.Select(key => view.Index.TryGet(StoreFixture.Bytes(key).Span, revision, out KeyVersion version) ? version : default)];
    }

    private static void AssertSameSums(MvccStore expected, MvccStore actual) => Assert.Equal(CheckedSums(expected), CheckedSums(actual));

    private static (int Keys, int Live, long KeyBytes, long DeletedKeyBytes) CheckedSums(MvccStore store)
    {
        using ReadView view = store.OpenView();
        KeyIndex index = view.Index;
        long historyBytes = 0;
        for (IndexCursor cursor = index.Scan(KeyRange.All); cursor.MoveNext();)
            historyBytes += cursor.Entry.HistoryBytes;
        Assert.Equal(historyBytes, index.HistoryBytes);
        Assert.InRange(HeapOf(index) - HeapOf(new KeyIndex()) - index.Bytes, -100, 100);
        return (index.KeyCount, index.LiveCount, index.KeyBytes, index.DeletedKeyBytes);

        static long HeapOf(KeyIndex index) => HeapSize.Of(index) - HeapSize.Of(index.Sample);
    }
}
