using Tenet.Foundation.Files;
using Tenet.Server.Apply;
using Tenet.Server.Messages;
using Tenet.State.Backends;
using Tenet.State.Leases;
using Tenet.Wal;
using Tenet.Wal.Reading;

namespace Tenet.Server.Tasks;

/// <summary>Measures the disk for the <see cref="PurgeLoop"/>, and says how much of it the log may have. On a tight disk that is its present segment and the next.</summary>
internal sealed class LogSpace(MemberOptions options, MemberEnvironment environment, WriteAheadLog log, MemberData data, SpaceMeter meter, FeatureHooks hooks, ApplyInbox apply)
{
    private long _free = long.MaxValue;

    /// <summary>True if two more segments would reach into the reserve.</summary>
    public bool IsTight => _free < meter.Disk.Reserve + 2 * environment.WalSegmentBytes;

    /// <summary>0 keeps all. What a feature needs stays even on a tight disk: a backup would have a gap otherwise.</summary>
    public int SegmentsKept => options.MaxWalFiles == 0 ? 0 : Math.Max(IsTight ? 1 : options.MaxWalFiles, hooks.SegmentsNeeded());

    /// <summary>On a tight disk the next segment waits for the space of an old one, as long as it can.</summary>
    public bool MayPrepare => !IsTight || (FitsSegment && (NeedsSegmentSoon || Segments == 1));

    private bool NeedsSegmentSoon => log.NeedsNextSegment && log.SegmentFill > 0.5;

    /// <summary>The log cannot go on without a second segment, so that one comes before the database.</summary>
    private bool FitsSegment => _free - environment.WalSegmentBytes >= (Segments == 1 ? CopySpace.LeastReserve : meter.Disk.Reserve / 4);

    private int Segments => WalSegment.Of(environment.Files, options.EffectiveWalDirectory).Count;

    /// <summary>The record of a deletion is smaller than the memory that attaches its key to a lease.</summary>
    private long ExpiryBytes => Math.Max(0, data.Lessor.MemoryBytes - (long)data.Lessor.Count * Lessor.LeaseBytes);

    public void Measure() => _free = environment.Files.FreeBytes(options.EffectiveWalDirectory) ?? long.MaxValue;

    /// <summary>Clients can write before the first purge has ended. The space of the segment that it prepares is not theirs.</summary>
    public void PublishAtStart()
    {
        Measure();
        long segment = MayPrepare ? environment.WalSegmentBytes : 0;
        long? free = environment.Files.FreeBytes(options.SnapshotDirectory) is { } bytes ? Math.Max(0, bytes - segment) : null;
        meter.Disk = meter.Disk.Next(data.Backend.Size, free, hasCopy: false) with { ExpiryBytes = ExpiryBytes };
    }

    /// <summary>Tells the admission and the upkeep what is left after a purge.</summary>
    /// <param name="isFreeing">True if deleted files still take space.</param>
    public void Publish(bool isFreeing)
    {
        Backend backend = data.Backend;
        bool hadCopy = backend.IsDefragmenting;

        // The size first: a commit in between then makes the capacity too small for a moment, and never too large.
        long size = backend.Size;
        long? free = environment.Files.FreeBytes(options.SnapshotDirectory);
        DiskSpace disk = meter.Disk.Next(Math.Min(size, backend.Size), free, hasCopy: isFreeing || hadCopy || backend.IsDefragmenting);
        if (IsTight)
        {
            (int segments, int kept) = (Segments, SegmentsKept);
            bool isFull = NeedsSegmentSoon && !FitsSegment;

            // A working archive can lack the segment before the present one, for a moment.
            int usual = isFull || disk.IsExhausted ? 1 : 2;
            disk = disk with { IsLogFull = isFull, IsLogShrinking = kept > 0 && segments > kept, IsLogKept = (kept == 0 ? segments : kept) > usual };
        }

        meter.Disk = disk with { ExpiryBytes = ExpiryBytes };
        if (disk.IsLogShrinking)
            apply.SpaceDemands.TryPost(SpaceDemand.Snapshot);
    }
}
