using Tenet.Foundation;
using Tenet.Foundation.Files.Simulation;
using Tenet.Raft;
using static Tenet.Wal.Tests.TestLog;

namespace Tenet.Wal.Tests;

/// <summary>Which damage counts when a start looks for its snapshot.</summary>
public sealed class LastSnapshotTests
{
    [Fact]
    public void A_truncated_segment_is_damage_from_that_of_the_snapshot_on()
    {
        SimFileSystem disk = NewDisk();
        string recordedIn = "";
        using (WriteAheadLog log = Create(disk, segmentBytes: 1024))
        {
            for (ulong index = 1; index <= 40; index++)
            {
                log.Save(new HardState(1, 1, index), Entries(index, index, bytes: 200));
                if (index != 20)
                    continue;
                recordedIn = Last(disk);
                log.SaveSnapshot(Snapshot(index));
            }
        }

        string[] segments = [.. disk.List(WalPath).Where(static name => name.EndsWith(".wal", StringComparison.Ordinal)).Select(static name => $"{WalPath}/{name}")];
        int needed = Array.IndexOf(segments, recordedIn);
        Assert.InRange(needed, 2, segments.Length - 3);
        for (int i = 0; i < segments.Length - 1; i++)
        {
            SimFileSystem damaged = disk.Clone();
            damaged.WriteFile(segments[i], disk.ReadFile(segments[i]).AsSpan(0, 60));
            WalSnapshot Find() => WriteAheadLog.LastSnapshot(damaged, WalPath, new RecordingLog());
            if (i < needed)
                Assert.Equal(Snapshot(20), Find());
            else
                Assert.Throws<CorruptionException>(Find);
        }
    }
}
