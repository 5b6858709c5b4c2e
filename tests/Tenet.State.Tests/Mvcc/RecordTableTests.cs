using System.Text;
using Tenet.Foundation;
using Tenet.Foundation.Checksums;
using Tenet.Foundation.Files;
using Tenet.Foundation.Files.Simulation;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Etcdserverpb;
using Tenet.State.Backends;
using Tenet.State.Mvcc;

namespace Tenet.State.Tests.Mvcc;

/// <summary>Compactions, hashes and checks that rest on the table of records. The full read of the file is the oracle.</summary>
public class RecordTableTests
{
    private const int PageBytes = 4_096;

    [Fact]
    public void Joined_checksums_equal_that_of_the_joined_bytes()
    {
        SeededRandom random = new(1);
        byte[] bytes = [.. Enumerable.Range(0, 70_000).Select(_ => (byte)random.Next(256))];
        foreach (int cut in new[] { 0, 1, 255, 256, 4_464, 69_744, 69_999, 70_000 })
            Assert.Equal(Run(bytes), Run(bytes.AsSpan(0, cut)).Then(Run(bytes.AsSpan(cut))));

        // Each length is checked against two halves, up to many terabytes.
        for (RunChecksum half = Run(bytes); half.Length < 1L << 60; half = half.Then(half))
            Assert.Equal(Run("x"u8).Then(half).Then(half), Run("x"u8).Then(half.Then(half)));

        static RunChecksum Run(ReadOnlySpan<byte> run) => new(Crc32C.Compute(run), run.Length);
    }

    [Theory]
    [InlineData(1, 2)]
    [InlineData(2, 4)]
    [InlineData(3, 30)]
    [InlineData(4, 900)]
    [InlineData(5, 300, 16_384)]
    [InlineData(6, 300, 65_536)]
    public void The_hash_from_memory_equals_that_of_the_file_in_every_phase_of_compactions(ulong seed, int keys, int pageSize = PageBytes)
    {
        SeededRandom random = new(seed);
        StoreFixture store = new(StoreFixture.NewDisk(pageSize));
        for (int step = 0; step < 300; step++)
        {
            for (int i = random.Next(2 + keys / 30); i > 0; i--)
                Write(random, store, keys);
            if (random.Chance(0.15))
                store.Store.StartCompaction(AnyRevision(random, store));
            store.Store.RunCompactionBatch(1 + random.Next(2 + keys / 3));
            if (random.Chance(0.02))
                store = store.Reopen();
            long revision = AnyRevision(random, store);
            HashKvResult read = store.Store.HashVerified(revision).Response!;
            HashKvResult derived = store.Store.HashFromMemory(revision).Response!;
            Assert.Equal((read, read.Equivalent), (derived, derived.Equivalent));
        }

        store.Put("last", "");
        store.Compact(store.Store.CurrentRevision);
        Assert.Equal(store.Store.KeyCount, CountRecords(store));
        store.Dispose();
    }

    [Theory]
    [InlineData(1, 2)]
    [InlineData(2, 900)]
    public void The_hash_of_a_compaction_is_the_one_that_the_file_had_before(ulong seed, int keys)
    {
        SeededRandom random = new(seed);
        using StoreFixture store = new();
        for (int round = 0; round < 60; round++)
        {
            store.Put("k000", "v");
            for (int i = random.Next(4 + keys / 10); i > 0; i--)
                Write(random, store, keys);
            long revision = Math.Max(store.Store.CompactRevision + 1, AnyRevision(random, store));
            HashKvResult before = store.HashKv(revision);
            store.Compact(revision, batch: 1 + random.Next(20));
            HashKvResult kept = store.Store.CompactionHashes[^1];
            Assert.Equal(before, kept with { Hash = kept.Equivalent ?? kept.Hash });
        }
    }

    [Fact]
    public void A_compaction_and_a_hash_from_memory_do_not_read_the_records_that_stay()
    {
        using StoreFixture store = Filled();
        using StoreFixture twin = Filled();
        Change(store, "k050", static (page, at) => page[at + 10] ^= 1);
        foreach (StoreFixture each in new[] { store, twin })
        {
            each.Put("k000", "new");
            each.Compact(each.Put("k099", "new"));
            each.Backend.CommitNow();
        }

        Assert.Equal(2, store.Store.RecordsCompacted);
        Assert.Equal(twin.HashKv(), store.Store.HashFromMemory(0).Response);
        Assert.Throws<CorruptionException>(() => store.HashKv());
    }

    [Fact]
    public void A_crash_after_any_batch_brings_back_no_deleted_key()
    {
        StoreFixture store = new();
        foreach (string key in new[] { "c", "a", "b", "a", "c" })
            store.Put(key, "v");
        store.Delete("a", "d");
        Assert.Null(store.Store.StartCompaction(store.Put("z", "v")));
        for (int left = 8; left > 0; left--)
        {
            while (store.Store.RecordsCompacted == 0)
                store.Store.RunCompactionBatch(1);
            store = store.Reopen();
            Assert.Equal(left, CountRecords(store));
            Assert.Empty(store.Get("a", "d").Kvs);
        }

        store.Dispose();
    }

    [Theory]
    [InlineData(4)]
    [InlineData(5)]
    public void A_second_deletion_of_a_key_is_removed_and_not_hashed(long revision)
    {
        using StoreFixture written = new();
        written.Put("k", "v");
        written.Delete("k");
        written.Backend.PutRecord(new StoredRevision(new Revision(4, 0), IsTombstone: true), KeyValueRecord.Encode(new KeyValueFields { Key = "k"u8 }));
        using StoreFixture store = written.Reopen();
        store.Put("other", "v");
        Assert.Null(store.Store.StartCompaction(revision));
        Assert.Equal(store.HashKv(), store.Store.HashFromMemory(0).Response);
        store.FinishCompaction();
        Assert.Equal(1, CountRecords(store));
    }

    [Theory]
    [InlineData("wrong")]
    [InlineData("missing")]
    [InlineData("moved")]
    public void Damage_in_a_page_without_a_checksum_is_found_and_not_served(string damage)
    {
        SimFileSystem disk;
        using (StoreFixture filled = Filled())
            disk = (SimFileSystem)filled.Files;
        byte[] content = disk.ReadFile(StoreFixture.Path);
        EtcdPages.RemoveChecksums(content);
        disk.WriteFile(StoreFixture.Path, content);
        using StoreFixture store = new(disk);
        Scrub(store);
        Change(store, "k099", (page, at) => _ = damage switch
        {
            "wrong" => page[at + 20] ^= 1,
            "missing" => page[10]--,
            _ => page[at - 3] ^= 1,
        });

        Assert.Throws<CorruptionException>(() => Scrub(store));
        Assert.Throws<CorruptionException>(() => store.Get("k099"));
        Assert.Throws<CorruptionException>(() => store.Get("k", "l"));
        Assert.Throws<CorruptionException>(() => store.Store.ReadHistory(1, long.MaxValue));
        Assert.Throws<CorruptionException>(() => store.Store.HashVerified(0));
        Assert.NotEqual(store.HashKv(), store.Store.HashFromMemory(0).Response);
        Assert.Single(store.Get("k001").Kvs);

        // The page is rewritten with a checksum, which does not make the record right.
        store.Put("next", "v");
        store.Backend.CommitNow();
        Assert.Throws<CorruptionException>(() => store.Get("k099"));
    }

    [Fact]
    public void A_scrub_finds_a_removed_record_that_is_back()
    {
        using StoreFixture store = Filled();
        RecordTable table = new();
        using (BackendRead read = store.Backend.OpenRead())
        {
            foreach (RecordRow row in read.Records.All().From(default).Where(static row => row.Revision.Main != 50))
                table.Add(row);
        }

        store.Backend.Keep(table);
        Assert.Contains("revision 50_0", Assert.Throws<CorruptionException>(() => Scrub(store)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_scrub_beside_writes_and_compactions_ends_and_spares_reads_the_comparison()
    {
        SeededRandom random = new(3);
        using StoreFixture store = Filled();
        BackendScrub scrub = new(store.Backend);
        for (int steps = 0; scrub.Step(static (_, _) => { }, static () => true); steps++)
        {
            Assert.InRange(steps, 0, 110);
            store.Put($"new{steps}", "v");
            store.Compact(store.Put($"k{random.Next(100):d3}", "v"));
            if (random.Chance(0.2))
                store.Backend.CommitNow();
        }

        using BackendRead read = store.Backend.OpenRead();
        Assert.False(read.Records.IsUnprotected(new Revision(2, 0)));
    }

    [Fact]
    public void The_table_takes_about_eight_bytes_for_a_record_and_shrinks()
    {
        RecordTable table = new();
        StoredRevision[] keys = [.. Enumerable.Range(1, 20_000).Select(static main => new StoredRevision(new Revision(main, 0), IsTombstone: false))];
        foreach (StoredRevision key in keys)
            table.Add(new RecordRow(key, 2_000, 7));
        RecordBlocks blocks = table.View().All();
        Assert.InRange(blocks.Bytes, 1, 8 * keys.Length);
        blocks = blocks.Without([.. keys.Where(static key => key.Revision.Main % 20 != 0)]);
        Assert.InRange(blocks.Bytes, 1, 10 * keys.Length / 20);
        Assert.Equal(0, blocks.Without(keys).Bytes);
    }

    private static StoreFixture Filled()
    {
        StoreFixture store = new();
        for (int i = 0; i < 100; i++)
            store.Put($"k{i:d3}", new string('v', 400));
        return store.Reopen();
    }

    /// <summary>Changes the page that has a key. The change gets the page, and the place of the key in it.</summary>
    private static void Change(StoreFixture store, string key, Action<byte[], int> change)
    {
        using IFile file = store.Files.Open(StoreFixture.Path, FileOpenMode.Existing, FileAccess.ReadWrite);
        byte[] content = new byte[file.Length];
        file.Read(content, 0);
        (int number, int at) = Math.DivRem(content.AsSpan().IndexOf(Encoding.ASCII.GetBytes(key)), PageBytes);
        byte[] page = content.AsSpan(number * PageBytes, PageBytes).ToArray();
        change(page, at);
        file.Write(page, number * PageBytes);
    }

    private static void Scrub(StoreFixture store) => Assert.False(new BackendScrub(store.Backend).Step(static (_, _) => { }, static () => false));

    private static int CountRecords(StoreFixture store)
    {
        using BackendRead read = store.Backend.OpenRead();
        int count = 0;
        for (BackendCursor cursor = read.Scan(Bucket.Key, []); cursor.MoveNext();)
            count++;
        return count;
    }

    private static long AnyRevision(SeededRandom random, StoreFixture store)
    {
        (int low, int high) = ((int)Math.Max(1, store.Store.CompactRevision), (int)store.Store.CurrentRevision);
        return random.Next(3) switch
        {
            0 => low,
            1 => high,
            _ => random.Next(low, high + 1),
        };
    }

    private static void Write(SeededRandom random, StoreFixture store, int keys)
    {
        string key = $"k{random.Next(keys):d3}";
        switch (random.Next(10))
        {
            case < 6:
                store.Put(key, new string('v', random.Next(300)));
                break;
            case < 9:
                store.Delete(key, random.Chance(0.1) ? $"{key[..3]}a" : "");
                break;
            default:
                // Only a range without an end may be deleted and written in one transaction.
                string last = $"k{keys - 1:d3}";
                RequestOp delete = new() { RequestDeleteRange = new() { Key = StoreFixture.Bytes(last), RangeEnd = StoreFixture.Bytes("\0") } };
                RequestOp put = new() { RequestPut = new() { Key = StoreFixture.Bytes(last) } };
                Assert.Null(store.Kv.Execute(new TxnRequest { Success = { random.Chance(0.7) ? new[] { delete, put } : [put, delete] } }).Error);
                break;
        }
    }
}
