namespace Tenet.Foundation.Files;

/// <summary>
/// The kind of a file lock. Locks of different kinds do not exclude each other, so each file is always locked with the same kind
/// (docs/spec/storage.md, 1.1).
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum FileLockKind
{
    /// <summary>Open-file-description lock over the whole file: segments of the write-ahead log. Outside Linux it is a flock, as in etcd.</summary>
    OpenFileDescription,

    /// <summary>flock: the backend's db file.</summary>
    Flock,
}
