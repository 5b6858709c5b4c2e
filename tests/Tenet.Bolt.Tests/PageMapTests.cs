using Tenet.Bolt.Space;
using Tenet.Foundation.Files.Simulation;
using Tenet.Foundation.Randomness;

namespace Tenet.Bolt.Tests;

/// <summary>The stored map names exactly the pages that a scan finds free.</summary>
public sealed class PageMapTests
{
    private const int PageSize = 1024;
    private static readonly BoltOptions Options = new() { PageSize = PageSize, DefersScan = true };
    private static readonly byte[] Note = [.. "sixteen bytes ok"u8];

    [Fact]
    public void It_follows_commits_rollbacks_and_old_readers_while_the_file_grows_over_several_chunks()
    {
        SimFileSystem disk = new();
        SeededRandom random = new(1);
        for (int life = 0; life < 8; life++)
        {
            using BoltDatabase database = BoltDatabase.Open(disk, "/db", Options);
            if (life == 0)
                database.ScanPages();
            else
                Assert.True(database.TryUseMap(static note => note.SequenceEqual(Note)));
            using BoltReadTransaction old = database.BeginRead();
            Assert.Equal(FreePageScan.Load(old.Snapshot.Pages).ToArray(), old.FreePages());
            for (int i = 0; i < 5; i++)
                Change(database, random, valueBytesMax: 100_000, commits: i != 2);
            Assert.True(life < 7 || database.Map!.OwnPages.Count() > 1);
        }
    }

    [Theory]
    [InlineData(PageSize)]
    [InlineData(16_384)]
    [InlineData(65_536)]
    public void A_flipped_bit_in_its_directory_or_in_a_chunk_is_noticed(int pageSize)
    {
        SimFileSystem disk = new();
        using BoltDatabase database = BoltDatabase.Open(disk, "/db", Options with { PageSize = pageSize });
        database.ScanPages();
        Change(database, new SeededRandom(2), valueBytesMax: 100, commits: true);
        int directory = (int)(database.TxId % 2) * pageSize + 80;
        int bitmap = (int)database.Map!.OwnPages.Single() * pageSize + 16;

        foreach (int offset in Enumerable.Range(directory, 50).Concat(Enumerable.Range(bitmap, 4)))
        {
            SimFileSystem damaged = disk.Clone();
            damaged.FlipBit("/db", offset, offset % 8);
            using BoltDatabase opened = BoltDatabase.Open(damaged, "/db", Options);
            Assert.False(opened.TryUseMap(static _ => true));
        }
    }

    private static void Change(BoltDatabase database, SeededRandom random, int valueBytesMax, bool commits)
    {
        using BoltWriteTransaction transaction = database.BeginWrite();
        transaction.Note = Note;
        BoltBucket bucket = transaction.CreateBucketIfMissing("key"u8);
        for (int i = 0; i < 10; i++)
        {
            bucket.Put([(byte)random.Next(256)], new byte[random.Next(valueBytesMax)]);
            bucket.Delete([(byte)random.Next(256)]);
        }

        if (commits)
            transaction.Commit();
    }
}
