using Tenet.Foundation.Files.Simulation;
using Tenet.Raft;
using Tenet.Raft.Wire;
using Tenet.Wal.Reading;

namespace Tenet.Wal.Tests;

/// <summary>Only entries that are in force are read from a log that is in use.</summary>
public sealed class EntryRangeTests
{
    private readonly SimFileSystem _disk = TestLog.NewDisk();

    [Fact]
    public void Replaced_entries_are_left_out()
    {
        using WriteAheadLog log = TestLog.Create(_disk, segmentBytes: 4096);
        log.Save(null, TestLog.Entries(1, 60));
        log.Save(null, TestLog.Entries(41, 100, term: 2));
        log.Save(null, TestLog.Entries(91, 120, term: 3));
        Assert.Equal([.. TestLog.Entries(30, 40), .. TestLog.Entries(41, 90, 2), .. TestLog.Entries(91, 110, 3)], Read(30, 110), Same);
        Assert.Null(Read(30, 121));
    }

    [Fact]
    public void A_snapshot_of_the_member_itself_changes_nothing()
    {
        using WriteAheadLog log = TestLog.Create(_disk);
        log.Save(null, TestLog.Entries(1, 60));
        log.SaveSnapshot(TestLog.Snapshot(50));
        log.Save(null, TestLog.Entries(61, 70));
        Assert.Equal(TestLog.Entries(10, 70), Read(10, 70), Same);
    }

    /// <param name="index">The snapshot: within the entries that were never committed, at their end, and behind them.</param>
    [Theory]
    [InlineData(60UL)]
    [InlineData(100UL)]
    [InlineData(130UL)]
    public void What_a_snapshot_of_a_leader_replaced_is_not_there(ulong index)
    {
        using WriteAheadLog log = TestLog.Create(_disk);
        log.Save(null, TestLog.Entries(1, 100));
        log.SaveSnapshot(TestLog.Snapshot(index, term: 2));
        log.Save(null, TestLog.Entries(index + 1, index + 20, term: 2));
        Assert.Null(Read(50, index + 10));
        Assert.Equal(TestLog.Entries(index + 1, index + 20, term: 2), Read(index + 1, index + 20), Same);
    }

    [Theory]
    [InlineData(1UL, 40)]
    [InlineData(2UL, 0)]
    public void A_restart_has_the_entries_beyond_a_snapshot_only_if_they_can_follow_it(ulong term, int kept)
    {
        using (WriteAheadLog log = TestLog.Create(_disk))
        {
            log.Save(null, TestLog.Entries(1, 100));
            log.SaveSnapshot(TestLog.Snapshot(60, term));
            log.Save(new HardState { Term = term, Commit = 60 }, []);
        }

        WalRecovery found = TestLog.Open(_disk, TestLog.Snapshot(60, term));
        using WriteAheadLog reopened = found.Log;
        Assert.Equal((kept, 60 + (ulong)kept), (found.Entries.Count, reopened.LastIndex));
    }

    private static bool Same(Entry one, Entry other) => one.Index == other.Index && one.Term == other.Term && one.Data.Span.SequenceEqual(other.Data.Span);

    private List<Entry>? Read(ulong first, ulong last) =>
        EntryRange.Find(_disk, TestLog.WalPath, first, last)?.Read().Select(static entry => RaftCodec.ReadEntry(entry.Data.ToArray())).ToList();
}
