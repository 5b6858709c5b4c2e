using Google.Protobuf;
using Tenet.Bolt;
using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Foundation.Files.Simulation;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Etcdserverpb;
using Tenet.State.Backends;
using Tenet.State.Backends.Checkpoints;
using Tenet.State.Mvcc;
using Tenet.State.Tests.Mvcc;

namespace Tenet.State.Tests.Backends;

/// <summary>A start from the checkpoint gives what a start from the database gives, or it does not happen.</summary>
public sealed class CheckpointTests
{
    private const string CheckpointPath = "/checkpoint";
    private const string Loaded = "loaded the checkpoint";

    private readonly RecordingLog _log = new();
    private readonly SimFileSystem _disk = StoreFixture.NewDisk();

    [Theory]
    [InlineData(1, 4_096)]
    [InlineData(2, 16_384)]
    [InlineData(3, 65_536)]
    public void It_follows_writes_compactions_and_defragmentations_and_stays_small(ulong seed, int pageSize)
    {
        BoltDatabase.Open(_disk, StoreFixture.Path, new BoltOptions { PageSize = pageSize }).Dispose();
        SeededRandom random = new(seed);
        Fill(_disk, seed);
        for (int life = 0; life < 6; life++)
        {
            using StoreFixture store = Open(_disk);
            for (int commit = 0; commit < 8; commit++)
            {
                Write(store, random);
                if (random.Chance(0.2) && !store.Store.HasCompactionWork)
                    store.Backend.Defragment();
                Assert.True(StartsFromCheckpoint(_disk.Clone()));
            }

            store.Backend.ForgetCrashes();
        }

        // 3,000 changes would take about 45,000 bytes.
        Assert.InRange(Content(_disk, CheckpointPath).Length, 1, 20_000);
    }

    [Fact]
    public void A_power_cut_at_any_moment_seldom_costs_it_and_never_makes_it_wrong()
    {
        Fill(_disk, 3);
        CrashEverywhere crashes = new(_disk, 3);
        SeededRandom random = new(3);
        _disk.Faults = crashes;
        using (StoreFixture store = Open(_disk))
        {
            for (int commit = 0; commit < 5; commit++)
                Write(store, random);
        }

        Assert.InRange(crashes.Disks.Count(StartsFromCheckpoint), crashes.Disks.Count * 3 / 4, crashes.Disks.Count);
    }

    [LinuxFact]
    public void The_pages_that_the_first_checkpoint_reads_do_not_stay_in_resident_memory()
    {
        const int DatabaseBytes = 64 << 20;
        string scratch = Directory.CreateTempSubdirectory("tenet-checkpoint-").FullName;
        try
        {
            CheckpointOptions checkpoint = new(Path.Combine(scratch, "checkpoint"), DatabaseBytes, _log);
            using StoreFixture store = new(OsFileSystem.Instance, options: new BackendOptions { Checkpoint = checkpoint }, path: Path.Combine(scratch, "db"));
            for (int commit = 0; commit < 20 && !File.Exists(checkpoint.Path); commit++)
            {
                for (int i = 0; i < 400; i++)
                    store.Put("key", new string('v', 16_000));
                store.Backend.CommitNow();
            }

            Assert.True(File.Exists(checkpoint.Path));
            Assert.InRange(MappedFiles.KiB("Rss", scratch), 0, DatabaseBytes / 1024 / 4);
        }
        finally
        {
            Directory.Delete(scratch, recursive: true);
        }
    }

    [Fact]
    public void A_start_reads_no_value_and_a_damaged_one_is_still_not_served()
    {
        using (StoreFixture store = Open(_disk))
        {
            for (int i = 0; i < 40; i++)
            {
                store.Put($"k{i}", $"value {i}".PadRight(3_000, '.'));
                store.Backend.CommitNow();
            }

            store.Backend.Defragment();
        }

        _disk.FlipBit(StoreFixture.Path, Content(_disk, StoreFixture.Path).AsSpan().IndexOf("value 17"u8), 0);

        using (StoreFixture store = Open(_disk))
        {
            Assert.Equal(40, store.Store.KeyCount);
            Assert.Throws<CorruptionException>(() => store.Get("k17"));
        }

        Open(_disk).Dispose();
        Open(_disk).Dispose();
        Assert.Throws<CorruptionException>(() => Open(_disk));
        Assert.Contains(_log.Lines, static line => line.Contains("any of its last 3 starts", StringComparison.Ordinal));
    }

    [Fact]
    public void Crashes_do_not_make_a_member_forget_that_a_page_without_a_checksum_has_changed()
    {
        Fill(_disk, 11);
        byte[] ofEtcd = Content(_disk, StoreFixture.Path);
        EtcdPages.RemoveChecksums(ofEtcd);
        Store(_disk, StoreFixture.Path, ofEtcd);
        using (StoreFixture store = Open(_disk))
        {
            store.Put("k", "right");
            store.Backend.CommitNow();
        }

        byte[] content = Content(_disk, StoreFixture.Path);
        Span<byte> fromValue = content.AsSpan(content.AsSpan().IndexOf("right"u8));
        "wrong"u8.CopyTo(fromValue);
        fromValue.Slice(fromValue.IndexOf("TnCk"u8), 8).Clear();
        Store(_disk, StoreFixture.Path, content);

        for (int start = 0; start < 6; start++)
        {
            using StoreFixture store = Open(_disk);
            Assert.Throws<CorruptionException>(() => store.Get("k"));
        }
    }

    [Fact]
    public void Any_flipped_bit_or_cut_makes_the_start_build_it_again()
    {
        Fill(_disk, 4);
        byte[] content = Content(_disk, CheckpointPath);
        SeededRandom random = new(4);
        for (int i = 0; i < 30; i++)
        {
            SimFileSystem disk = _disk.Clone();
            if (i % 5 == 4)
                Store(disk, CheckpointPath, content[..random.Next(content.Length)]);
            else
                disk.FlipBit(CheckpointPath, i < 13 ? i : random.Next(content.Length), random.Next(8));
            AssertIsRebuilt(disk);
        }
    }

    [Fact]
    public void One_of_an_earlier_state_or_of_another_history_of_the_same_length_is_not_used()
    {
        Fill(_disk, 5);
        SimFileSystem earlier = _disk.Clone();
        SimFileSystem fork = _disk.Clone();
        foreach ((SimFileSystem disk, string value) in new[] { (_disk, "a"), (fork, "b") })
        {
            using StoreFixture store = Open(disk);
            store.Put("k", value);
            store.Backend.CommitNow();
        }

        foreach (SimFileSystem other in new[] { earlier, fork })
        {
            SimFileSystem disk = _disk.Clone();
            Store(disk, CheckpointPath, Content(other, CheckpointPath));
            AssertIsRebuilt(disk);
        }
    }

    [Fact]
    public void It_is_not_used_after_a_program_without_checkpoints_has_written()
    {
        Fill(_disk, 6);
        using (StoreFixture other = new(_disk, NewLeases()))
            Write(other, new SeededRandom(6));

        AssertIsRebuilt(_disk);
    }

    [Fact]
    public void A_large_file_with_hardly_any_history_gets_one_too()
    {
        using (StoreFixture other = new(_disk))
        {
            other.Put("k", "v");
            other.Backend.Put(Bucket.Lease, "large"u8, new byte[100_000]);
            other.Backend.CommitNow();
        }

        AssertIsRebuilt(_disk);
    }

    [Theory]
    [InlineData(DiskOperation.Write)]
    [InlineData(DiskOperation.SyncData)]
    public void A_disk_that_refuses_it_stops_neither_a_commit_nor_a_start(DiskOperation refused)
    {
        Fill(_disk, 7);
        SeededRandom random = new(7);
        _disk.Faults = new FailOn(static path => path.StartsWith(CheckpointPath, StringComparison.Ordinal), refused);
        for (int life = 0; life < 2; life++)
        {
            using StoreFixture store = Open(_disk);
            Write(store, random);
            Assert.Equal(["snap"], _disk.List("/"));
        }

        _disk.Faults = null;
        AssertIsRebuilt(_disk);
    }

    [Fact]
    public void It_gives_its_space_back_before_the_disk_is_full()
    {
        Fill(_disk, 8);
        using StoreFixture store = Open(_disk);
        _disk.CapacityBytes = _disk.OccupiedBytes + 200_000;

        store.Put("k", "v");
        store.Backend.CommitNow();

        Assert.Equal(["snap"], _disk.List("/"));
        Assert.Contains(_log.Lines, static line => line.Contains("the checkpoint needs", StringComparison.Ordinal));
    }

    [Fact]
    public void Damage_while_it_is_read_is_made_up_from_the_database()
    {
        Fill(_disk, 9);
        using StoreFixture plain = new(_disk.Clone(), NewLeases());
        using Backend backend = Backend.Open(_disk, StoreFixture.Path, Options());
        _disk.FlipBit(CheckpointPath, Content(_disk, CheckpointPath).Length * 3 / 4, 1);

        using MvccStore store = MvccStore.Restore(backend, NewLeases(), SequentialRunner.Instance);

        Assert.Equal((plain.Store.KeyCount, plain.HashKv()), (store.KeyCount, store.HashKv(0).Response));
        Assert.False(_disk.FileExists(CheckpointPath));
    }

    [Fact]
    public void The_stored_sample_of_version_1_opens()
    {
        string sample = Path.Combine(SourceTree.Root, "tests/Tenet.State.Tests/Backend/Checkpoint1");
        Store(_disk, StoreFixture.Path, File.ReadAllBytes(Path.Combine(sample, "db")));
        Store(_disk, CheckpointPath, File.ReadAllBytes(Path.Combine(sample, "checkpoint")));

        Assert.True(StartsFromCheckpoint(_disk));
    }

    private static FakeLeases NewLeases() => new() { Granted = { 7, -7 } };

    private static void Write(StoreFixture store, SeededRandom random)
    {
        for (int i = 0; i < 60; i++)
        {
            string key = $"/pods/{random.Next(80)}";
            if (random.Chance(0.1))
                store.Delete(key, random.Chance(0.5) ? key + "5" : "");
            else
                store.Put(key, new string('v', random.Next(random.Chance(0.02) ? 9_000 : 100)), 7 * (random.Next(3) - 1));
        }

        // Some commits fall in the middle of a compaction.
        store.FinishCompaction();
        if (random.Chance(0.6))
            store.Store.StartCompaction(store.Store.CurrentRevision - random.Next(30));
        for (int batch = random.Next(12); batch > 0; batch--)
            store.Store.RunCompactionBatch(25);
        store.Backend.CommitNow();
    }

    private static byte[] Content(SimFileSystem disk, string path)
    {
        using IFile file = disk.Open(path, FileOpenMode.Existing, FileAccess.Read);
        byte[] content = new byte[file.Length];
        file.Read(content, 0);
        return content;
    }

    private static void Store(SimFileSystem disk, string path, byte[] content)
    {
        using IFile file = disk.Open(path, FileOpenMode.Truncate, FileAccess.ReadWrite);
        file.Write(content, 0);
    }

    /// <summary>Everything that a client could see, also after further writes and a compaction.</summary>
    private static string Observe(StoreFixture store)
    {
        RangeResponse oldest = store.Get("\0", "\0", Math.Max(1, store.Store.CompactRevision));
        string leases = string.Join(' ', store.Leases.Attached);
        store.FinishCompaction();
        foreach (ByteString key in oldest.Kvs.Select(static record => record.Key))
            store.Put(key.ToStringUtf8(), "again");
        store.Put("new", "key");
        store.Compact(store.Store.CurrentRevision);
        store.Backend.CommitNow();
        return $"{oldest.ToByteString().ToBase64()} {leases} {store.Store.CompactionHashes[^1]} {store.Backend.Hash()}";
    }

    private BackendOptions Options() => new() { Checkpoint = new CheckpointOptions(CheckpointPath, 32 << 10, _log) };

    private StoreFixture Open(SimFileSystem disk) => new(disk, NewLeases(), Options());

    private void Fill(SimFileSystem disk, ulong seed)
    {
        SeededRandom random = new(seed);
        using StoreFixture store = Open(disk);
        for (int commit = 0; commit < 4; commit++)
            Write(store, random);
    }

    private void AssertIsRebuilt(SimFileSystem disk)
    {
        Assert.False(StartsFromCheckpoint(disk));
        Assert.True(StartsFromCheckpoint(disk));
    }

    /// <summary>Also compares the start with one that knows no checkpoints.</summary>
    private bool StartsFromCheckpoint(SimFileSystem disk)
    {
        _log.Entries.Clear();
        using StoreFixture plain = new(disk.Clone(), NewLeases());
        using StoreFixture store = Open(disk);
        Assert.Equal(Observe(plain), Observe(store));
        using BackendRead read = store.Backend.OpenRead();
        BoltCheckReport report = read.Committed.Check();
        Assert.True(report.IsSound, report.ToString());
        return _log.Has(Loaded);
    }
}
