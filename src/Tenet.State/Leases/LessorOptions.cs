namespace Tenet.State.Leases;

/// <summary>Options for leases (docs/spec/api.md, 2.4).</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LessorOptions
{
    /// <summary>
    /// The minimum time to live in seconds; shorter requests are raised to it. etcd's value is 1.5 election timeouts in whole ticks,
    /// rounded up to seconds.
    /// </summary>
    public long TtlMinSeconds { get; init; } = 2;

    /// <summary>Not used.</summary>
    [Obsolete("It has no effect: leases are revoked as fast as the member applies entries.")]
    [EditorBrowsable(EditorBrowsableState.Never)]
    public int ExpiriesPerSecond { get; init; } = 1000;

    /// <summary>The time after which an expired lease is returned again if it was not revoked.</summary>
    public TimeSpan RevokeRetry { get; init; } = TimeSpan.FromSeconds(7);

    /// <summary>True to store the remaining time of long leases periodically (feature gate LeaseCheckpoint).</summary>
    public bool Checkpoints { get; init; }

    /// <summary>
    /// True to store the remaining time of checkpoints with any cluster version (feature gate LeaseCheckpointPersist). From cluster version
    /// 3.6 on it is always stored.
    /// </summary>
    public bool PersistCheckpoints { get; init; }

    /// <summary>The time between two checkpoints of a lease. A lease with less remaining time has no checkpoints.</summary>
    public TimeSpan CheckpointInterval { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>True to continue waiters on the thread pool. False for single-threaded members in simulations.</summary>
    public bool CompleteOnPool { get; init; } = true;
}
