using Tenet.Bolt.Tests.Support;
using Tenet.Foundation;
using Tenet.Foundation.Files.Simulation;
using Tenet.Foundation.Randomness;

namespace Tenet.Bolt.Tests;

/// <summary>Pages have checksums, so a bit that has changed on the disk never changes an answer.</summary>
public sealed class ChecksumTests
{
    private readonly SimFileSystem _files = new();

    [Theory]
    [InlineData(1, 40)]
    [InlineData(2, 400)]
    [InlineData(3, 3_000)]
    [InlineData(4, 30_000)]
    public void A_changed_bit_is_reported_and_never_read(ulong seed, int valueBytesMax)
    {
        SeededRandom random = new(seed);
        using (BoltDatabase database = _files.Open(Databases.Options with { NoFreelistSync = false }))
        {
            for (int commit = 0; commit < 10; commit++)
            {
                database.Write(transaction =>
                {
                    BoltBucket bucket = transaction.CreateBucketIfMissing("b"u8);
                    for (int i = 0; i < 20; i++)
                    {
                        byte[] value = new byte[random.Next(valueBytesMax)];
                        value.AsSpan().Fill((byte)random.Next(256));
                        bucket.Put(Databases.Bytes($"k{random.Next(300):d5}"), value);
                    }
                });
            }

            Assert.Empty(database.Problems());
        }

        byte[] file = _files.ReadAll();
        string content = ReadAll(file)!;
        int noticed = 0;
        for (int i = 0; i < 100; i++)
        {
            int at = 2 * 4096 + random.Next(file.Length - 2 * 4096);
            byte[] changed = [.. file];
            changed[at] ^= (byte)(1 << random.Next(8));
            string? read = ReadAll(changed);
            Assert.True(read is null || read == content, $"byte {at} has changed, and so has the content");
            noticed += read is null ? 1 : 0;
        }

        Assert.InRange(noticed, 1, 100);
    }

    /// <summary>Zeros take the checksum away with the content, so that the page looks like one of etcd.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_sector_of_zeros_is_reported_and_never_read(bool wasOfEtcd)
    {
        using (BoltDatabase database = _files.Open())
        {
            database.Write(static transaction =>
            {
                BoltBucket bucket = transaction.CreateBucket("b"u8);
                for (int i = 0; i < 12; i++)
                    bucket.Put(BitConverter.GetBytes(i), Databases.Bytes(new string('v', 1_000 * i)));
            });
        }

        if (wasOfEtcd)
        {
            byte[] bare = _files.ReadAll();
            EtcdPages.RemoveChecksums(bare);
            _files.WriteFile(Databases.Path, bare);
            using BoltDatabase database = _files.Open();
            database.AddChecksums(static _ => true);
            database.Write(static transaction => transaction.CreateBucket("c"u8));
        }

        byte[] file = _files.ReadAll();
        Assert.True(file.AsSpan(8).StartsWith("\x04\0C1"u8) || file.AsSpan(4096 + 8).StartsWith("\x04\0C1"u8), "the claim has its stored form");
        string content = ReadAll(file)!;
        for (int at = 2 * 4096; at < 40 * 4096 && at < file.Length; at += 512)
        {
            byte[] changed = [.. file];
            changed.AsSpan(at, 512).Clear();
            Assert.True((ReadAll(changed) ?? content) == content, $"the sector at {at} is lost, and the content has changed");
        }
    }

    [Fact]
    public void A_value_that_looks_like_a_checksum_is_read_as_data()
    {
        const int ValueBytes = 4096 - 16 - 16 - 1 - 8;
        using (BoltDatabase database = _files.Open())
            database.Write(static transaction => transaction.CreateBucket("b"u8).Put("k"u8, new byte[ValueBytes]));
        byte[] file = _files.ReadAll();
        int page = Enumerable.Range(2, file.Length / 4096 - 2).Single(page => BitConverter.ToInt32(file, page * 4096 + 28) == ValueBytes) * 4096;
        Assert.Equal("TnCk"u8, file.AsSpan(page + 4096 - 8, 4));

        // As another program writes it: the value ends with the page.
        EtcdPages.ClearClaims(file);
        BitConverter.TryWriteBytes(file.AsSpan(page + 28), ValueBytes + 8);
        Assert.Contains($"= {ValueBytes + 8}:", ReadAll(file));
    }

    [Theory]
    [InlineData("get")]
    [InlineData("scan")]
    [InlineData("write")]
    [InlineData("copy")]
    public void A_page_that_changes_after_it_was_read_is_not_served_and_gets_no_new_checksum(string use)
    {
        using BoltDatabase database = _files.Open();
        database.Write(static transaction =>
        {
            BoltBucket bucket = transaction.CreateBucket("b"u8);
            for (int i = 0; i < 100; i++)
                bucket.Put(Databases.Bytes($"k{i:d5}"), new byte[100]);
        });
        database.Describe();
        int at = _files.ReadAll().AsSpan().IndexOf("k00050"u8) + 50;
        _files.FlipBit(Databases.Path, at, 4);
        using BoltReadTransaction read = database.BeginRead();
        using BoltDatabase target = new SimFileSystem().Open();
        Action used = use switch
        {
            "get" => () => read.Bucket("b"u8)!.TryGet("k00050"u8, out _),
            "scan" => () => database.Describe(),
            "write" => () => database.Write(static transaction => transaction.Bucket("b"u8)!.Put("k00050a"u8, [])),
            _ => () => new BoltCopy(read, target).Step(1000, long.MaxValue),
        };
        Assert.Equal(at / 4096 * 4096, Assert.Throws<CorruptionException>(used).Offset);
    }

    [Fact]
    public void An_open_inline_bucket_keeps_its_values_when_the_page_around_it_changes()
    {
        using BoltDatabase database = _files.Open();
        database.Write(static transaction => transaction.CreateBucket("b"u8).Put("k"u8, "MARK"u8));
        using BoltReadTransaction read = database.BeginRead();
        BoltBucket bucket = read.Bucket("b"u8)!;
        _files.FlipBit(Databases.Path, _files.ReadAll().AsSpan().IndexOf("MARK"u8), 0);
        Assert.True(bucket.TryGet("k"u8, out ReadOnlySpan<byte> value));
        Assert.Equal("MARK"u8, value);
        Assert.Throws<CorruptionException>(() => database.Describe());
    }

    [Fact]
    public void Pages_without_checksums_get_the_ones_that_a_commit_would_have_written()
    {
        using (BoltDatabase database = _files.Open())
        {
            database.Write(static transaction =>
            {
                BoltBucket bucket = transaction.CreateBucket("b"u8);
                for (int i = 0; i < 300; i++)
                    bucket.Put(BitConverter.GetBytes(i), [.. "MARK"u8, .. new byte[i * 31]]);
            });
        }

        byte[] written = _files.ReadAll();
        byte[] bare = [.. written];
        EtcdPages.RemoveChecksums(bare);
        EtcdPages.ClearClaims(written);
        Assert.NotEqual(written, bare);
        using (Foundation.Files.IFile file = _files.Open(Databases.Path, Foundation.Files.FileOpenMode.Existing, FileAccess.ReadWrite))
        {
            file.Write(bare, 0);
            ImageFile.Verify(file, addsChecksums: true);
        }

        Assert.Equal(written, _files.ReadAll());
    }

    /// <summary>Everything in the file; null if it is refused as damaged.</summary>
    private static string? ReadAll(byte[] content)
    {
        SimFileSystem files = new();
        using (Foundation.Files.IFile created = files.Open(Databases.Path, Foundation.Files.FileOpenMode.OpenOrCreate, FileAccess.ReadWrite))
            created.Write(content, 0);
        try
        {
            using BoltDatabase database = files.Open(Databases.Options with { ReadOnly = true });
            return database.Describe();
        }
        catch (CorruptionException)
        {
            return null;
        }
    }
}
