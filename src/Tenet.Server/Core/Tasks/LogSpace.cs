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
    private int _claimed;

    /// <summary>True if two more segments would reach into the reserve.</summary>
    public bool IsTight => Unreserved < 2 * environment.WalSegmentBytes;

    /// <summary>0 keeps all.</summary>
    public int SegmentsKept => options.MaxWalFiles == 0 ? 0 : Math.Max(IsTight ? 1 : options.MaxWalFiles, EndsClaim ? 0 : _claimed);

    /// <summary>On a tight disk the next segment waits for the space of an old one, as long as it can.</summary>
    public bool MayPrepare => !IsTight || (FitsSegment && (NeedsSegmentSoon || Segments == 1));

    private long Unreserved => _free - meter.Disk.Reserve - meter.Disk.ExpiryBytes;

    /// <summary>
    /// A feature loses its segments before they cost a write. One old segment costs nothing while it has the place of the next one, which gives a
    /// working archive half a segment of time.
    /// </summary>
    private bool EndsClaim
    {
        get
        {
            if (!IsTight || (_claimed <= 2 && log.NeedsNextSegment && !NeedsSegmentSoon))
                return false;
            return Unreserved - (NeedsSegmentSoon ? environment.WalSegmentBytes : 0) < meter.Disk.Reserve / 2;
        }
    }

    private bool NeedsSegmentSoon => log.NeedsNextSegment && log.SegmentFill > 0.5;

    /// <summary>The log cannot go on without a second segment, so that one comes before the database.</summary>
    private bool FitsSegment => _free - environment.WalSegmentBytes >= (Segments == 1 ? CopySpace.LeastReserve : meter.Disk.Reserve / 4);

    private int Segments => WalSegment.Of(environment.Files, options.EffectiveWalDirectory).Count;

    /// <summary>The record of a deletion is smaller than the memory that attaches its key to a lease.</summary>
    private long ExpiryBytes => Math.Max(0, data.Lessor.MemoryBytes - (long)data.Lessor.Count * Lessor.LeaseBytes);

    public void Measure() => _free = environment.Files.FreeBytes(options.EffectiveWalDirectory) ?? long.MaxValue;

    /// <summary>Asks which segments a feature needs. It is hurried some segments before the disk is tight.</summary>
    public void BeforePurge()
    {
        _claimed = hooks.LogClaim?.SegmentsNeeded ?? 0;
        if (_claimed > 1 && Unreserved < 5 * environment.WalSegmentBytes)
            hooks.LogClaim!.Hurry();
    }

    public void OnSegmentsRemoved()
    {
        if (Segments < _claimed)
            hooks.LogClaim!.OnLost();
    }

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
        VolumeSpace? volume = environment.Files.SpaceOf(options.SnapshotDirectory);
        bool hasCopy = isFreeing || hadCopy || backend.IsDefragmenting;
        DiskSpace disk = meter.Disk.Next(Math.Min(size, backend.Size), volume?.Free, hasCopy);
        if (IsTight)
        {
            (int segments, int kept) = (Segments, SegmentsKept);
            disk = disk with { IsLogFull = NeedsSegmentSoon && !FitsSegment, IsLogShrinking = kept > 0 && segments > kept, IsLogKept = kept == 0 && segments > 1 };
        }

        long others = hasCopy ? meter.Disk.OtherBytes : OtherBytes(volume, size);
        meter.Disk = disk with { ExpiryBytes = ExpiryBytes, OtherBytes = others };
        if (disk.IsLogShrinking)
            apply.SpaceDemands.TryPost(SpaceDemand.Snapshot);
    }

    /// <summary>A log on a volume of the same size counts as being on this one. It would only make the other files seem smaller.</summary>
    private long OtherBytes(VolumeSpace? volume, long databaseBytes)
    {
        if (volume is not { } space)
            return 0;
        bool hasLog = string.IsNullOrEmpty(options.WalDirectory) || environment.Files.SpaceOf(options.WalDirectory)?.Size == space.Size;
        long logBytes = hasLog ? (Segments + (log.NeedsNextSegment ? 0 : 1)) * environment.WalSegmentBytes : 0;
        return Math.Max(0, space.Used - databaseBytes - logBytes);
    }
}
