using Tenet.Foundation.Files;
using Tenet.Foundation.Files.Simulation;
using Tenet.Foundation.Randomness;
using Tenet.Raft;
using static Tenet.Wal.Tests.TestLog;

namespace Tenet.Wal.Tests;

/// <summary>The directory of the log is a mount point that has other programs' files.</summary>
public sealed class LogDirectoryTests
{
    private const long SegmentBytes = 1024;

    private static readonly string[] Foreign = ["-wal", "0.db-wal", "duck.db.wal", "lost+found", "notes.tmp", "table", "wal.damaged-mine"];

    [Fact]
    public void A_power_cut_at_any_step_of_the_creation_leaves_a_whole_log_or_room_for_one()
    {
        SimFileSystem disk = Mounted();
        PowerCutsBeforeEach cuts = new(disk);
        disk.Faults = cuts;
        using WriteAheadLog log = Create(disk, SegmentBytes);
        disk.Faults = null;
        Assert.All(Enumerable.Range(0, 10), seed => Assert.True(WriteAheadLog.Exists(disk.Crash(new SeededRandom((ulong)seed)), WalPath)));
        Assert.Equal([false, true], cuts.Disks.Select(static left => WriteAheadLog.Exists(left, WalPath)).Distinct().Order());
        foreach (SimFileSystem left in cuts.Disks)
        {
            if (!WriteAheadLog.Exists(left, WalPath))
                Create(left, SegmentBytes).Dispose();
            WalRecovery recovery = Open(left);
            recovery.Log.Dispose();
            Assert.Equal(Metadata, recovery.Metadata.ToArray());
            Assert.Equal(["0000000000000000-0000000000000000.wal"], OwnNames(left));
        }
    }

    [Fact]
    public void A_power_cut_while_the_log_is_set_aside_leaves_all_of_it_in_one_place()
    {
        SimFileSystem disk = WithSegments();
        string[] segments = OwnNames(disk);
        PowerCutsBeforeEach cuts = new(disk);
        disk.Faults = cuts;
        new LogDirectory(disk, WalPath).SetAside(LogDirectory.Removed);
        disk.Faults = null;
        Assert.Equal([LogDirectory.Removed], OwnNames(disk.Crash(new SeededRandom(0))));
        foreach (SimFileSystem cut in cuts.Disks)
        {
            // The recovery may be interrupted too.
            PowerCutsBeforeEach again = new(cut, cutsForEach: 1);
            cut.Faults = again;
            new LogDirectory(cut, WalPath).Recover();
            cut.Faults = null;
            foreach (SimFileSystem left in again.Disks.Append(cut))
            {
                // etcd and older releases do not recover, and must not find a log without its end.
                string[] part = [.. OwnNames(left).Intersect(segments)];
                Assert.Equal(segments[^part.Length..], part);
                new LogDirectory(left, WalPath).Recover();
                Assert.Equal(segments, OwnNames(left) is [LogDirectory.Removed] ? left.List($"{WalPath}/{LogDirectory.Removed}") : OwnNames(left));
            }
        }
    }

    [Fact]
    public void Neither_a_purge_nor_a_deletion_takes_other_files()
    {
        SimFileSystem disk = WithSegments();
        string last = OwnNames(disk)[^1];
        FilePurger.Purge(disk, WalPath, "wal", keep: 1, needsLock: true);
        Assert.Equal([last], OwnNames(disk));
        LogDirectory log = new(disk, WalPath);
        log.SetAside(LogDirectory.DamagedPrefix + "20270101T000000Z");
        Assert.Single(log.Damaged);
        log.Delete();
        Assert.Empty(OwnNames(disk));
    }

    [LinuxFact]
    public void A_link_that_was_set_aside_is_deleted_without_the_log_behind_it()
    {
        using TemporaryDirectory directory = new();
        WriteAheadLog.Create(OsFileSystem.Instance, directory["fast"], Metadata, Options()).Dispose();
        Directory.CreateSymbolicLink(directory["wal.removed"], directory["fast"]);
        new LogDirectory(OsFileSystem.Instance, directory["wal.removed"]).Delete();
        Assert.Equal(["fast"], OsFileSystem.Instance.List(directory.Path));
        Assert.True(WriteAheadLog.Exists(OsFileSystem.Instance, directory["fast"]));
    }

    private static SimFileSystem Mounted()
    {
        SimFileSystem disk = new();
        disk.Mount(WalPath);
        foreach (string name in Foreign.Except(["lost+found"]))
            disk.WriteFile($"{WalPath}/{name}", "mine"u8);
        disk.MakeDurable();
        return disk;
    }

    private static SimFileSystem WithSegments()
    {
        SimFileSystem disk = Mounted();
        using (WriteAheadLog log = Create(disk, SegmentBytes))
        {
            for (ulong index = 1; index <= 3; index++)
                log.Save(new HardState(1, 1, index), Entries(index, index, bytes: (int)SegmentBytes));
        }

        disk.MakeDurable();
        Assert.InRange(OwnNames(disk).Length, 3, 5);
        return disk;
    }

    /// <summary>It also requires that all other files are there.</summary>
    private static string[] OwnNames(SimFileSystem disk)
    {
        Assert.Empty(Foreign.Except(disk.List(WalPath)));
        return [.. disk.List(WalPath).Except(Foreign)];
    }
}
