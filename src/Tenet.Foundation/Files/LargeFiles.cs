namespace Tenet.Foundation.Files;

/// <summary>Writing of large files on a disk that also holds a write-ahead log.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class LargeFiles
{
    private const long SyncBytes = 2 << 20;

    /// <summary>
    /// Writes the next bytes of a growing file, and syncs it every 2 MiB. Otherwise the system collects gigabytes, and syncs of the log wait for
    /// seconds while those are written. The caller must still sync at the end.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static void WriteEvenly(this IFile file, ReadOnlySpan<byte> bytes, long offset)
    {
        ArgumentNullException.ThrowIfNull(file);
        file.Write(bytes, offset);
        if (offset / SyncBytes != (offset + bytes.Length) / SyncBytes)
            file.SyncData();
    }
}
