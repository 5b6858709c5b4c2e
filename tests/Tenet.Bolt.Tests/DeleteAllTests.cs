using Tenet.Bolt.Tests.Support;
using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Foundation.Files.Simulation;
using Tenet.Foundation.Randomness;

namespace Tenet.Bolt.Tests;

/// <summary>Deleting many keys in one pass.</summary>
public sealed class DeleteAllTests
{
    private const int PageBytes = 4096;

    [Theory]
    [InlineData(1, 5, 0, 20)]
    [InlineData(2, 2_000, 0, 700)]
    [InlineData(3, 150, 0, 20_000)]
    [InlineData(4, 300, 4_040, 4_070)]
    [InlineData(5, 2_000, 0, 300, 16_384)]
    [InlineData(6, 40, 16_328, 16_358, 16_384)]
    [InlineData(7, 5_000, 0, 40, 65_536)]
    [InlineData(8, 20, 65_480, 65_510, 65_536)]
    public void It_leaves_what_single_deletions_leave(ulong seed, int count, int valueMin, int valueMax, int pageSize = PageBytes)
    {
        SeededRandom random = new(seed);
        using BoltDatabase together = new SimFileSystem().Open(Databases.Options with { PageSize = pageSize });
        using BoltDatabase singly = new SimFileSystem().Open(Databases.Options with { PageSize = pageSize });
        for (int round = 0; round < 8; round++)
        {
            (int Key, int Bytes)[] puts = [.. Enumerable.Range(0, count).Where(_ => round % 3 == 0 || random.Chance(0.02)).Select(key => (key, random.Next(valueMin, valueMax)))];
            bool isInRun = random.Chance(0.5);
            Keys keys = new([.. Enumerable.Range(0, count + 2).Where(_ => (isInRun ^= random.Chance(0.03)) || round == 7)]);
            together.Write(transaction => Put(transaction, puts).DeleteAll(keys));
            singly.Write(transaction =>
            {
                BoltBucket bucket = Put(transaction, puts);
                for (int i = 0; i < keys.Count; i++)
                    bucket.Delete(keys[i]);
            });

            // This releases the pages that the commits have freed.
            singly.BeginWrite().Dispose();
            together.BeginWrite().Dispose();
            Assert.Equal(singly.Describe(), together.Describe());
            Assert.Equal(singly.SizeInUse, together.SizeInUse);
            Assert.Empty(together.Problems());
            using BoltReadTransaction view = together.BeginRead();
            WriterInvariants.Check(view, "b"u8);
        }
    }

    [Theory]
    [InlineData(4_096)]
    [InlineData(16_384)]
    [InlineData(65_536)]
    public void The_prefetch_counts_the_pages_that_are_decoded_and_stops_at_its_limit(int pageSize)
    {
        using BoltDatabase database = new SimFileSystem().Open(Databases.Options with { PageSize = pageSize });

        // One branch, and 20 leaves with 4 keys each.
        database.Fill(80, valueBytes: pageSize / 9);
        using BoltReadTransaction view = database.BeginRead();
        (int, long) Fetch(IEnumerable<int> keys, long pagesMax) => view.PrefetchOf(view.Bucket("b"u8)!).Fetch(new Keys([.. keys]), pagesMax);
        int[] twoOfEachLeaf = [.. Enumerable.Range(0, 30).Select(static i => 2 * i)];

        Assert.Equal((30, 16), Fetch(twoOfEachLeaf, 100));
        Assert.Equal((8, 5), Fetch(twoOfEachLeaf, 5));
        Assert.Equal((2, 2), Fetch(twoOfEachLeaf, -3));
        Assert.Equal((61, 2), Fetch(Enumerable.Range(0, 61), 5));
    }

    [Fact]
    public void A_damaged_value_goes_with_its_leaf()
    {
        using BoltDatabase database = Damaged(valueBytes: 15_000, offset: 9_000, change: 1);
        DeleteFirst(database);
        Assert.Empty(database.Problems());
    }

    [Theory]
    [InlineData("the pages of the next leaf too", 15_000, 12, 4)]
    [InlineData("one page of the next leaf too", 15_000, 12, 1)]
    [InlineData("fewer continuation pages", 15_000, 12, -1)]
    [InlineData("another key", 15_000, 33, 1)]
    [InlineData("fewer elements", 1_000, 10, -1)]
    [InlineData("a value that stays", 1_000, 1_500, 1)]
    public void Damage_that_could_affect_other_records_is_reported(string damage, int valueBytes, int offset, int change)
    {
        using BoltDatabase database = Damaged(valueBytes, offset, change);
        Assert.True(Record.Exception(() => DeleteFirst(database)) is CorruptionException, damage);
    }

    private static void DeleteFirst(BoltDatabase database) =>
        database.Write(transaction => transaction.Bucket("b"u8)!.DeleteAll(new Keys([0])));

    /// <summary>Changes a byte of the first leaf.</summary>
    private static BoltDatabase Damaged(int valueBytes, int offset, int change)
    {
        SimFileSystem files = new();
        BoltDatabase database = files.Open(Databases.Options with { Strict = false });
        database.Fill(20, valueBytes);
        using BoltReadTransaction view = database.BeginRead();
        long at = (long)view.Snapshot.Pages.Page(view.Bucket("b"u8)!.RootPage).Child(0) * PageBytes + offset;
        using IFile file = files.Open(Databases.Path, FileOpenMode.Existing, FileAccess.ReadWrite);
        file.Write([(byte)(files.ReadAll()[at] + change)], at);
        return database;
    }

    private static BoltBucket Put(BoltWriteTransaction transaction, (int Key, int Bytes)[] puts)
    {
        BoltBucket bucket = transaction.CreateBucketIfMissing("b"u8);
        foreach ((int key, int bytes) in puts)
            bucket.Put(KeyOf(key), new byte[bytes]);
        return bucket;
    }

    private static byte[] KeyOf(int number) => Databases.Bytes($"k{number:d5}");

    private sealed class Keys(int[] numbers) : AscendingKeys
    {
        public override int Count => numbers.Length;

        public override ReadOnlySpan<byte> this[int index] => KeyOf(numbers[index]);
    }
}
