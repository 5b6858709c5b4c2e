using Tenet.Foundation.Files.Simulation;
using Tenet.Raft;
using static Tenet.Wal.Tests.TestLog;

namespace Tenet.Wal.Tests;

/// <summary>A sync that reaches a block for the first time must commit the file system's journal too.</summary>
public sealed class ZeroFillTests
{
    private const long SegmentBytes = 2_000_000;
    private const int EntryBytes = 5_000;

    private static readonly TimeSpan OrdinaryPause = TimeSpan.FromMilliseconds(5);

    private readonly VirtualClock _clock = new();

    [Fact]
    public void Few_syncs_reach_a_new_block_in_the_first_segment_and_none_in_later_ones()
    {
        (SimFileSystem disk, Blocks blocks, WriteAheadLog log) = Begin();
        Append(log, 390, OrdinaryPause);
        Assert.InRange(blocks.SyncsOfNewBlocks, 1, 9);

        blocks.SyncsOfNewBlocks = 0;
        Append(log, 1_000, OrdinaryPause);
        Assert.Equal(0, blocks.SyncsOfNewBlocks);

        log.Dispose();
        Assert.Equal(Entries(1, 1_390, bytes: EntryBytes), Open(disk).Entries);
    }

    [Theory]
    [InlineData(false, false, 5)]
    [InlineData(true, true, 5)]
    [InlineData(true, false, 0.1)]
    public void No_zeros_are_written_where_they_only_cost(bool overwritesInPlace, bool noFsync, double pauseMilliseconds)
    {
        (_, Blocks blocks, WriteAheadLog log) = Begin(overwritesInPlace, noFsync);
        Append(log, 100, TimeSpan.FromMilliseconds(pauseMilliseconds));
        long before = blocks.Bytes;
        Append(log, 1_000, TimeSpan.FromMilliseconds(pauseMilliseconds));
        Assert.InRange(blocks.Bytes - before, 1_000 * EntryBytes, 1_000 * (EntryBytes + 50));
    }

    [Fact]
    public void A_segment_that_is_taken_with_a_part_of_its_zeros_keeps_its_records()
    {
        (SimFileSystem disk, _, WriteAheadLog log) = Begin();
        Append(log, 100, OrdinaryPause);
        Append(log, 400, TimeSpan.Zero);
        Append(log, 200, OrdinaryPause);
        log.Dispose();
        Assert.Equal(Entries(1, 700, bytes: EntryBytes), Open(disk).Entries);
    }

    [Fact]
    public void Zeros_that_the_disk_refuses_cost_no_entry()
    {
        (SimFileSystem disk, Blocks blocks, WriteAheadLog log) = Begin();
        blocks.RefusedLength = 16 * 1024;
        Append(log, 500, OrdinaryPause);
        log.Dispose();
        Assert.InRange(blocks.Refusals, 2, 3);
        Assert.Equal(Entries(1, 500, bytes: EntryBytes), Open(disk).Entries);
    }

    private (SimFileSystem, Blocks, WriteAheadLog) Begin(bool overwritesInPlace = true, bool noFsync = false)
    {
        SimFileSystem disk = NewDisk(overwritesInPlace);
        Blocks blocks = new();
        disk.Faults = blocks;
        return (disk, blocks, WriteAheadLog.Create(disk, WalPath, Metadata, new WalOptions { SegmentBytes = SegmentBytes, Time = _clock, UnsafeNoFsync = noFsync }));
    }

    private void Append(WriteAheadLog log, int count, TimeSpan pause)
    {
        for (int i = 0; i < count; i++)
        {
            _clock.Advance(pause);
            Entry[] entries = [Entry(log.LastIndex + 1, bytes: EntryBytes)];
            log.Save(null, entries);
            log.PrepareNextSegment();
            log.TryFillNextSegment();
        }
    }

    /// <summary>Follows the blocks of each file. A simulated file is known by the name with which it was created.</summary>
    private sealed class Blocks : IDiskFaults
    {
        private readonly Dictionary<string, long> _written = [];
        private readonly HashSet<string> _grown = [];
        private string? _next;

        public long Bytes { get; private set; }

        /// <summary>Those of the segment that is appended to.</summary>
        public int SyncsOfNewBlocks { get; set; }

        public int RefusedLength { get; set; } = -1;

        public int Refusals { get; private set; }

        public void Before(in DiskEvent operation)
        {
            if (operation.Operation == DiskOperation.Write && operation.Length == RefusedLength)
            {
                Refusals++;
                throw new IOException("No space left on device");
            }
        }

        public void After(in DiskEvent operation)
        {
            switch (operation.Operation)
            {
                case DiskOperation.Preallocate:
                    (_next, _written[operation.Path]) = (operation.Path, 0);
                    break;
                case DiskOperation.Write:
                    Bytes += operation.Length;
                    Reach(operation.Path, (Math.Min(operation.Offset + operation.Length, SegmentBytes) + 4095) / 4096);
                    break;
                case DiskOperation.SyncData when _grown.Remove(operation.Path) && operation.Path != _next:
                    SyncsOfNewBlocks++;
                    break;
            }
        }

        private void Reach(string path, long blocks)
        {
            if (blocks <= _written.GetValueOrDefault(path))
                return;
            _grown.Add(path);
            _written[path] = blocks;
        }
    }
}
