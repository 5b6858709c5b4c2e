using System.Buffers.Binary;
using System.Text;
using Tenet.Bolt;
using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Foundation.Files.Simulation;
using Tenet.State.Backends;
using Tenet.State.Backends.Checkpoints;
using Tenet.State.Tests.Mvcc;

namespace Tenet.State.Tests.Backends;

/// <summary>From the first start on a database of etcd, no value can change unnoticed, and none leaves the member damaged.</summary>
public sealed class PageProtectionTests
{
    private const int PageBytes = 4_096;
    private const int Keys = 60;
    private const string Adding = "adding checksums to the pages that etcd wrote";
    private const string Left = "some pages get their checksums only when they are written again";

    private readonly RecordingLog _log = new();
    private readonly SimFileSystem _disk = StoreFixture.NewDisk();
    private readonly uint _hash;

    public PageProtectionTests()
    {
        using (StoreFixture store = new(_disk))
        {
            // In one page, and in several.
            for (int i = 0; i < Keys; i++)
                store.Put($"k{i:d2}", $"value{i:d2}".PadRight(i % 10 == 9 ? 9_000 : 700, '.'));
            store.Backend.CommitNow();
        }

        WriteAsEtcd(_disk);
        using StoreFixture written = new(_disk.Clone());
        _hash = written.Backend.Hash();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_first_start_covers_every_value_and_so_does_one_after_etcd_has_run_again(bool hasCheckpoint)
    {
        for (int move = 0; move < 2; move++)
        {
            Assert.True(Start(_disk, hasCheckpoint).Has(Adding));
            Assert.Equal(0, Uncovered(_disk));
            Assert.False(Start(_disk, hasCheckpoint).Has(Adding));
            WriteAsEtcd(_disk, fillsPages: false);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_start_after_a_crash_at_any_moment_finishes_it(bool hasCheckpoint)
    {
        PowerCutsBeforeEach cuts = new(_disk, cutsForEach: 1);
        _disk.Faults = cuts;
        Start(_disk, hasCheckpoint);
        foreach (SimFileSystem crashed in cuts.Disks)
        {
            Start(crashed, hasCheckpoint);
            Assert.False(Start(crashed, hasCheckpoint: false).Has(Adding));
        }
    }

    [Theory]
    [InlineData("disk")]
    [InlineData("quota")]
    public void Without_space_the_file_does_not_grow_and_only_full_pages_wait_for_a_later_start(string limit)
    {
        long length = _disk.ReadFile(StoreFixture.Path).Length;
        _disk.CapacityBytes = limit == "disk" ? _disk.OccupiedBytes : long.MaxValue;
        Assert.True(Start(_disk, hasCheckpoint: true, quota: limit == "quota" ? length : 0).Has(Left));
        Assert.Equal(length, _disk.ReadFile(StoreFixture.Path).Length);
        _disk.CapacityBytes = long.MaxValue;
        Assert.InRange(Uncovered(_disk), 1, Keys / 2);

        Assert.False(Start(_disk, hasCheckpoint: false).Has(Left));
        Assert.Equal(0, Uncovered(_disk));
    }

    [Fact]
    public void A_disk_that_refuses_to_overwrite_does_not_prevent_the_start()
    {
        _disk.Faults = new FailOn(static _ => true, DiskOperation.Write);
        Assert.True(Start(_disk, hasCheckpoint: true).Has(Left));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_database_whose_damage_shows_gets_no_checksums(bool hasCheckpoint)
    {
        byte[] content = _disk.ReadFile(StoreFixture.Path);
        content[content.AsSpan().IndexOf("k31"u8) - 2] = 0xFF;
        _disk.WriteFile(StoreFixture.Path, content);
        Assert.Throws<CorruptionException>(() => Start(_disk, hasCheckpoint));
        Assert.Equal(content, _disk.ReadFile(StoreFixture.Path));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_image_with_a_changed_value_cannot_be_read_also_if_its_page_has_no_checksum(bool isProtected)
    {
        if (isProtected)
            Start(_disk, hasCheckpoint: false);
        using StoreFixture store = new(_disk);
        Assert.False(new BackendScrub(store.Backend).Step(static (_, _) => { }, static () => false));
        for (int i = 0; i < Keys; i++)
        {
            FlipValue(_disk, i);
            Assert.Throws<CorruptionException>(() => ReadImage(store));
            FlipValue(_disk, i);
        }

        ReadImage(store);
    }

    [Fact]
    public void An_image_cannot_be_read_if_damage_has_taken_a_checksum_away()
    {
        Start(_disk, hasCheckpoint: false);
        using StoreFixture store = new(_disk);
        Assert.False(new BackendScrub(store.Backend).Step(static (_, _) => { }, static () => false));
        byte[] content = _disk.ReadFile(StoreFixture.Path);
        int at = content.AsSpan().LastIndexOf("value00"u8);
        content[at] ^= 1;
        content.AsSpan((at / PageBytes + 1) * PageBytes - 8, 8).Fill(0xFF);
        using (IFile file = _disk.Open(StoreFixture.Path, FileOpenMode.Existing, FileAccess.ReadWrite))
            file.Write(content, 0);
        Assert.Throws<CorruptionException>(() => ReadImage(store));
    }

    [Fact]
    public void Damage_during_the_transfer_of_an_image_ends_it()
    {
        Start(_disk, hasCheckpoint: false);
        using StoreFixture store = new(_disk);
        for (int i = 0; i < Keys; i++)
        {
            using BackendImage image = store.Backend.OpenImage();
            image.Read(new byte[PageBytes]);
            FlipValue(_disk, i);
            Assert.Throws<CorruptionException>(() => Drain(image));
            FlipValue(_disk, i);
        }
    }

    private static void ReadImage(StoreFixture store)
    {
        using BackendImage image = store.Backend.OpenImage();
        Drain(image);
    }

    private static void Drain(BackendImage image)
    {
        byte[] piece = new byte[5_000];
        while (image.Read(piece) > 0)
        {
            // Pieces end within pages.
        }
    }

    /// <summary>Flips a bit in each copy of a value, also in free pages. A second call takes that back.</summary>
    private static void FlipValue(SimFileSystem disk, int number)
    {
        byte[] content = disk.ReadFile(StoreFixture.Path);
        byte[] value = Encoding.ASCII.GetBytes($"value{number:d2}");
        for (int from = 0; content.AsSpan(from).IndexOf(value) is var at and >= 0; from += at + 1)
            disk.FlipBit(StoreFixture.Path, from + at + value.Length, 0);
    }

    /// <summary>Counts the values in which a flipped bit passes a start that has only the database.</summary>
    private static int Uncovered(SimFileSystem disk) => Enumerable.Range(0, Keys).Count(number =>
    {
        SimFileSystem damaged = disk.Clone();
        FlipValue(damaged, number);
        return Record.Exception(() => new StoreFixture(damaged).Dispose()) is not CorruptionException;
    });

    /// <summary>Takes the checksums and the name of the checkpoint away, and lets every third leaf of the history end where its checksum was.</summary>
    private static void WriteAsEtcd(SimFileSystem disk, bool fillsPages = true)
    {
        byte[] content = disk.ReadFile(StoreFixture.Path);
        EtcdPages.ClearClaims(content);
        using (BoltDatabase database = BoltDatabase.Open(disk, StoreFixture.Path, new BoltOptions { ReadOnly = true }))
        using (BoltReadTransaction view = database.BeginRead())
        {
            HashSet<ulong> free = [.. view.FreePages()];
            for (int id = 2, leaves = 0; id < view.Size / PageBytes; id++)
            {
                if (free.Contains((ulong)id))
                    continue;
                int overflow = BinaryPrimitives.ReadInt32LittleEndian(content.AsSpan(id * PageBytes + 12));
                Span<byte> page = content.AsSpan(id * PageBytes, (overflow + 1) * PageBytes);
                page[^8..].Clear();
                if (fillsPages && page.IndexOf("value"u8) >= 0 && ++leaves % 3 == 0)
                    Fill(page);
                id += overflow;
            }
        }

        disk.WriteFile(StoreFixture.Path, content);
        disk.MakeDurable();
    }

    /// <summary>Makes the last record of a leaf longer, by saying again and again that it has no lease.</summary>
    private static void Fill(Span<byte> leaf)
    {
        int element = 16 * BinaryPrimitives.ReadUInt16LittleEndian(leaf[10..]);
        int start = element + BinaryPrimitives.ReadInt32LittleEndian(leaf[(element + 4)..]) + BinaryPrimitives.ReadInt32LittleEndian(leaf[(element + 8)..]);
        int end = start + BinaryPrimitives.ReadInt32LittleEndian(leaf[(element + 12)..]);
        for (; end + 2 <= leaf.Length; end += 2)
            leaf[end] = 0x30;
        BinaryPrimitives.WriteInt32LittleEndian(leaf[(element + 12)..], end - start);
    }

    /// <summary>Also requires that no record has changed.</summary>
    private RecordingLog Start(SimFileSystem disk, bool hasCheckpoint, long quota = 0)
    {
        _log.Entries.Clear();
        BackendOptions options = new() { Protection = new PageProtection(_log, quota), Checkpoint = hasCheckpoint ? new CheckpointOptions("/checkpoint", 32 << 10, _log) : null };
        using StoreFixture store = new(disk, options: options);
        Assert.Equal(_hash, store.Backend.Hash());
        using BackendRead read = store.Backend.OpenRead();
        Assert.True(read.Committed.Check().IsSound);
        return _log;
    }
}
