using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Server.Loops;
using Tenet.Wal;

namespace Tenet.Server.Tasks;

/// <summary>
/// Limits the number of log segments and snapshot files (docs/spec/storage.md, 1.2), and prepares the next segment, so that the log loop
/// does not wait for it. Segments that recovery may need are locked and stay. The space of deleted segments is freed in steps.
/// </summary>
internal sealed class PurgeLoop(MemberOptions options, MemberEnvironment environment, WriteAheadLog log, UnlinkedFiles unlinked, LogSpace space) : ITurn
{
    private const int UnlinkedMax = 3;
    private const double RetryFill = 0.05;

    private static readonly TimeSpan MeasureInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan TightInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);

    /// <summary>The shortest pause between two steps that free space: on some disks each freed block causes a discard command.</summary>
    private static readonly TimeSpan ShortenRest = TimeSpan.FromMilliseconds(5);

    /// <summary>The shortest pause between two steps of zeros for the next segment.</summary>
    private static readonly TimeSpan FillRest = TimeSpan.FromMilliseconds(10);

    private readonly long _shortenRest = environment.Clock.TimestampsOf(ShortenRest);
    private readonly long _interval = environment.Clock.TimestampsOf(Interval);
    private long _nextAt = environment.Clock.GetTimestamp();
    private long _prepareAgainAt = long.MinValue;
    private long _shortenAt;
    private long _fillAt = long.MaxValue;
    private long _measureAt = environment.Clock.GetTimestamp();

    /// <summary>How full the present segment was when the next one found no space; null if it did.</summary>
    private double? _fillAtLastTry;

    public string Name => "purge";

    public long WakeAt => Math.Min(_fillAt, unlinked.IsEmpty ? _measureAt : Math.Min(_shortenAt, _measureAt));

    public bool RunTurn()
    {
        long now = environment.Clock.GetTimestamp();
        bool worked = Shorten(now) || Fill(now);
        bool needsSegment = log.NeedsNextSegment && (_fillAtLastTry is not { } fill || Math.Abs(log.SegmentFill - fill) > RetryFill);
        if (now < _measureAt && !needsSegment)
            return worked;
        space.Measure();

        // Writers can fill gigabytes in one interval, so old segments go whenever a new one begins.
        if (now >= _nextAt || needsSegment || space.IsTight)
            PurgeFiles(now);
        _fillAtLastTry = log.NeedsNextSegment && !TryPrepareSegment(now) ? log.SegmentFill : null;
        space.Publish(isFreeing: !unlinked.IsEmpty);
        _fillAt = _fillAt == long.MaxValue ? now : _fillAt;
        _measureAt = now + environment.Clock.TimestampsOf(space.IsTight ? TightInterval : MeasureInterval);
        return true;
    }

    private void PurgeFiles(long now)
    {
        _nextAt = now + _interval;
        Purge(options.SnapshotDirectory, "snap", SnapshotsKept, needsLock: false);
        PurgeSegments();

        // Deleted files still take their space. They go without a rest if that is needed, or if they come faster than they go.
        while (unlinked.Count > (space.IsTight ? 0 : UnlinkedMax))
            unlinked.Step();
        space.Measure();
    }

    private bool TryPrepareSegment(long now)
    {
        if (now < _prepareAgainAt || !space.MayPrepare)
            return false;
        try
        {
            log.PrepareNextSegment();
            return true;
        }
        catch (IOException failure)
        {
            // The current segment is not full yet. If the disk still fails when it is full, the log loop fails and the member stops.
            _prepareAgainAt = now + _interval;
            environment.Log.Warn("failed to preallocate a log segment", new LogField("error", failure));
            return false;
        }
    }

    private bool Fill(long now)
    {
        if (now < _fillAt)
            return false;
        _fillAt = long.MaxValue;
        if (!log.TryFillNextSegment())
            return false;
        _fillAt = environment.Clock.GetTimestamp() + environment.Clock.TimestampsOf(FillRest);
        return true;
    }

    private bool Shorten(long now)
    {
        if (now < _shortenAt || unlinked.IsEmpty)
            return false;
        unlinked.Step();
        long ended = environment.Clock.GetTimestamp();
        _shortenAt = ended + Math.Max(2 * (ended - now), _shortenRest);
        return true;
    }

    /// <summary>The log may not have recorded the newest file. The one before it then holds the members for a start without the database.</summary>
    private int SnapshotsKept => options.MaxSnapshotFiles == 1 ? 2 : options.MaxSnapshotFiles;

    private void PurgeSegments()
    {
        List<IFile> removed = [];
        space.BeforePurge();
        Purge(options.EffectiveWalDirectory, "wal", space.SegmentsKept, needsLock: true, removed.Add);
        if (removed.Count == 0)
            return;
        space.OnSegmentsRemoved();

        // Before any of them gets shorter: see UnlinkedFiles.
        environment.Files.SyncDirectory(options.EffectiveWalDirectory);
        removed.ForEach(options.HasFilesInMemory ? static file => file.Dispose() : unlinked.Add);
    }

    private void Purge(string directory, string suffix, int keep, bool needsLock, Action<IFile>? takes = null)
    {
        PurgeResult result = FilePurger.Purge(environment.Files, directory, suffix, keep, needsLock, takes);
        foreach (string path in result.Removed)
            environment.Log.Info("purged", new LogField("path", path));
        if (result.StoppedAt is { } locked)
            environment.Log.Debug("failed to lock file", new LogField("path", locked));
    }
}
