using Tenet.Foundation.Logging;

namespace Tenet.Wal;

/// <summary>Options of a write-ahead log. The defaults are etcd's.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record WalOptions
{
    /// <summary>
    /// True to not sync appended data: a power failure may then lose acknowledged writes. New logs, segment names and repairs are still
    /// synced.
    /// </summary>
    public bool UnsafeNoFsync { get; init; }

    /// <summary>The size in bytes at which a segment is finished and the next one begins (docs/spec/storage.md, 2.1).</summary>
    public long SegmentBytes { get; init; } = 64_000_000;

    /// <summary>Receives the size of writes and the duration of syncs.</summary>
    public IWalObserver? Observer { get; init; }

    /// <summary>Receives lines about repairs, ignored files and slow syncs.</summary>
    public ILog Log { get; init; } = NoLog.Instance;

    /// <summary>The clock for durations, and for the name of a log whose creation failed.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;
}
