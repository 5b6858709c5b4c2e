namespace Tenet.Foundation.Files;

/// <summary>Writing of large files on a disk that also holds a write-ahead log.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class LargeFiles
{
    private const long StepBytes = 2 << 20;

    /// <summary>Some file systems ignore a request for write-back, and a disk has a cache of its own.</summary>
    private const long SyncBytes = 32 << 20;

    /// <summary>
    /// Writes the next bytes of a growing file, and sends it to the disk in steps of 2 MiB. Otherwise the system collects gigabytes, and syncs of the log
    /// wait for seconds while those are written. On Linux the disk writes one step while the caller produces the next. The caller must still sync at the end.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static void WriteEvenly(this IFile file, ReadOnlySpan<byte> bytes, long offset)
    {
        ArgumentNullException.ThrowIfNull(file);
        file.Write(bytes, offset);
        if (!Completes(StepBytes, offset, bytes.Length))
            return;
        bool isUnderWay = file.TryWriteBehind();
        if (!isUnderWay || Completes(SyncBytes, offset, bytes.Length))
            file.SyncData();
    }

    /// <summary>As <see cref="WriteEvenly"/>, but it never syncs. Systems other than Linux get a plain write.</summary>
    internal static void WriteBehind(this IFile file, ReadOnlySpan<byte> bytes, long offset)
    {
        file.Write(bytes, offset);
        if (Completes(StepBytes, offset, bytes.Length))
            _ = file.TryWriteBehind();
    }

    private static bool Completes(long step, long offset, int length) => offset / step != (offset + length) / step;
}
