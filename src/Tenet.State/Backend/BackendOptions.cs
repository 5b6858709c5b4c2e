namespace Tenet.State.Backends;

/// <summary>Options of a backend.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record BackendOptions
{
    /// <summary>The number of operations in the open batch at which <see cref="Backend.WantsCommit"/> becomes true.</summary>
    public int BatchLimit { get; init; } = 10_000;

    /// <summary>
    /// The number of bytes in the open batch at which <see cref="Backend.WantsCommit"/> becomes true, which limits the memory for large
    /// values.
    /// </summary>
    public long BatchBytes { get; init; } = 64 << 20;

    /// <summary>The initial size of the file's memory mapping in bytes; 0 uses the size of the file.</summary>
    public long InitialMapBytes { get; init; }

    /// <summary>
    /// True to open an existing file for reading only. Missing buckets stay missing and read as empty, and leftovers of a defragmentation
    /// are not deleted.
    /// </summary>
    public bool ReadOnly { get; init; }

    /// <summary>True to commit without syncing the file (<c>--unsafe-no-fsync</c>).</summary>
    public bool UnsafeNoFsync { get; init; }

    /// <summary>True to lock the file's pages in memory (<c>--memory-mlock</c>).</summary>
    public bool LockMemory { get; init; }

    /// <summary>The time to wait until another process releases the file; null waits without a limit.</summary>
    public TimeSpan? LockTimeout { get; init; }

    /// <summary>Null to keep no checkpoint.</summary>
    internal Checkpoints.CheckpointOptions? Checkpoint { get; init; }

    /// <summary>Null to leave pages without a checksum as they are.</summary>
    internal PageProtection? Protection { get; init; }

    /// <summary>A monotonic time, by which the syncs of commits are measured.</summary>
    internal Func<TimeSpan> Now { get; init; } = static () => TimeSpan.Zero;
}
