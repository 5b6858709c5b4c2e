namespace Tenet.Bolt;

/// <summary>Options for opening a database file.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record BoltOptions
{
    /// <summary>True to open an existing file for reading with a shared lock. All writes are refused.</summary>
    public bool ReadOnly { get; init; }

    /// <summary>
    /// True to take no lock, together with <see cref="ReadOnly"/>. The data is valid only if no other process commits during the read:
    /// compare the newest transaction ID before and after.
    /// </summary>
    public bool WithoutLock { get; init; }

    /// <summary>
    /// True to omit all syncs: a crash of the machine may then lose data or damage the file (etcd's <c>--unsafe-no-fsync</c>).
    /// </summary>
    public bool NoSync { get; init; }

    /// <summary>
    /// True to not store the list of free pages, which is then rebuilt from the tree when the file is opened. This is etcd's setting on
    /// Linux (docs/spec/storage.md, 4.5).
    /// </summary>
    public bool NoFreelistSync { get; init; } = true;

    /// <summary>Address space to map at opening, in bytes; 0 maps what the file needs (docs/spec/storage.md, 4.8).</summary>
    public long InitialMapBytes { get; init; }

    /// <summary>
    /// The page size for a new file, a power of two from 1024 to 65536; 0 uses that of the machine. Existing files keep theirs.
    /// </summary>
    public int PageSize { get; init; }

    /// <summary>True to lock the file's pages in memory (etcd's <c>--memory-mlock</c>).</summary>
    public bool LockMemory { get; init; }

    /// <summary>The time to wait for the file lock; null waits without a limit.</summary>
    public TimeSpan? LockTimeout { get; init; }

    /// <summary>True to check the whole file after each commit and to throw if there is a problem. For tests.</summary>
    public bool Strict { get; init; }

    /// <summary>True if the caller has the free pages found before its first write: see <see cref="BoltDatabase.ScanPages"/>.</summary>
    internal bool DefersScan { get; init; }

    /// <summary>A monotonic time, by which the syncs of commits are measured.</summary>
    internal Func<TimeSpan> Now { get; init; } = static () => TimeSpan.Zero;
}
