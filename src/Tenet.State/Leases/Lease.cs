namespace Tenet.State.Leases;

/// <summary>A lease in the lessor. Its mutable state is protected by the lessor's lock.</summary>
internal sealed class Lease(LeaseId id, long ttlSeconds)
{
    /// <summary>An expiry that is never reached. It is used on members that do not measure time.</summary>
    public static readonly TimeSpan Never = TimeSpan.MaxValue;

    public LeaseId Id { get; } = id;

    public long TtlSeconds { get; } = ttlSeconds;

    /// <summary>The remaining time of the last checkpoint in seconds; 0 if there was none since the last renewal.</summary>
    public long CheckpointSeconds { get; set; }

    /// <summary>True if a checkpoint was handed out to be proposed, and none has been applied since.</summary>
    public bool HasCheckpointUnderWay { get; set; }

    /// <summary>The time at which the lease expires. <see cref="Never"/> unless this member measures time.</summary>
    public TimeSpan Expiry { get; set; } = Never;

    /// <summary>
    /// The time at which the lease is next returned for revocation: its expiry, or later if it was returned already. The queue of expiring
    /// leases is ordered by this.
    /// </summary>
    public TimeSpan OfferAt { get; set; } = Never;

    /// <summary>The time of the next checkpoint; <see cref="Never"/> if none is due.</summary>
    public TimeSpan CheckpointAt { get; set; } = Never;

    /// <summary>The attached keys in key order; null if there are none, which is the case for most leases most of the time.</summary>
    public SortedSet<ReadOnlyMemory<byte>>? Keys { get; set; }

    /// <summary>About the memory of <see cref="Keys"/>.</summary>
    public long AttachedBytes { get; set; }

    /// <summary>
    /// Completes when the lease is revoked or the member no longer measures time. Created for the first caller that waits.
    /// </summary>
    public TaskCompletionSource? Gone { get; set; }

    /// <summary>The time to live when the lease starts again: the granted one, or the remaining time of the last checkpoint.</summary>
    public TimeSpan FreshCount => TimeSpan.FromTicks((CheckpointSeconds > 0 ? CheckpointSeconds : TtlSeconds) * TimeSpan.TicksPerSecond);
}
