using Tenet.Foundation;
using Tenet.State.Backends;

namespace Tenet.Server.Apply;

/// <summary>
/// Decides how long the open batch waits for its commit (docs/spec/storage.md, 5.8). A commit writes about ten pages beside its records, and the log
/// has those already. So a small batch of keys and leases waits for more, unless the user has set the interval.
/// </summary>
/// <remarks>Belongs to the apply loop.</remarks>
internal sealed class CommitSchedule(MemberOptions options, TimeProvider clock, Backend backend)
{
    /// <summary>Larger batches would save little. Their commits would delay the log's syncs.</summary>
    private const long WorthyBytes = 256 * 1024;

    private const int WorthyOperations = 1_000;

    /// <summary>A batch of this size does not wait for the interval. More would only take memory, and leave the CPU's caches before it is written.</summary>
    private const long AmpleBytes = 4 << 20;

    /// <summary>A commit in steps keeps up with so much on an ordinary cloud volume, with time to spare.</summary>
    private const long CalmBytesPerSecond = 8_000_000;

    /// <summary>It leaves the commit time to end within 10 s.</summary>
    private static readonly TimeSpan QuietInterval = TimeSpan.FromSeconds(9.5);

    private readonly long _interval = clock.TimestampsOf(options.BackendBatchInterval);
    private readonly long _quietInterval = clock.TimestampsOf(options.FixedBatchInterval ?? QuietInterval);
    private long? _openedAt;

    /// <summary>When the batch is old enough, as a timestamp; <see cref="long.MaxValue"/> if it is empty.</summary>
    public long DueAt { get; private set; } = long.MaxValue;

    public bool IsDue => backend.WantsCommit || backend.IsBatchFull || IsAmple || (DueAt != long.MaxValue && clock.GetTimestamp() >= DueAt);

    private bool IsAmple => backend.PendingBytes >= AmpleBytes && options.FixedBatchInterval is null;

    /// <summary>Starts and tools read members, users and alarms from the file alone, and a compaction frees no page before its commit.</summary>
    private bool IsWorthIt => backend.HasPendingMetadata || backend.PendingBytes >= WorthyBytes || backend.PendingOperations >= WorthyOperations;

    /// <summary>Looks at the batch. Called in each turn, because a compaction writes to it too.</summary>
    public void Update()
    {
        if (backend.PendingOperations == 0)
            return;
        _openedAt ??= clock.GetTimestamp();
        DueAt = _openedAt.Value + (IsWorthIt ? _interval : _quietInterval);
    }

    /// <summary>Ends the batch. If it has filled slowly and nobody waits for it, its commit leaves the disk to the log.</summary>
    /// <returns>Null if there is nothing to commit.</returns>
    public SealedBatch? Seal(bool force, bool isAwaited)
    {
        bool isCalm = !backend.WantsCommit && _openedAt is { } openedAt && backend.PendingBytes <= CalmBytesPerSecond * clock.GetElapsedTime(openedAt).TotalSeconds;
        SealedBatch? batch = backend.Seal(force);
        batch?.HasTime = isCalm && !isAwaited;
        Reset();
        return batch;
    }

    /// <summary>The batch was sealed or dropped.</summary>
    public void Reset() => (_openedAt, DueAt) = (null, long.MaxValue);
}
