using Tenet.Foundation.Files;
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

    /// <summary>The size of segments for a directory, which need not exist yet. The log needs two, and they get half of a small volume.</summary>
    internal static long SegmentBytesAt(IFileSystem files, string directory)
    {
        const long BytesMin = 8_000_000;
        const long Step = 1_000_000;
        while (!files.DirectoryExists(directory) && DurableName.ParentOf(directory) is var parent && parent != directory)
            directory = parent;
        return Math.Clamp((files.SpaceOf(directory)?.Size ?? long.MaxValue) / 4 / Step * Step, BytesMin, new WalOptions().SegmentBytes);
    }
}
