using Tenet.Foundation.Files;

namespace Tenet.Archive;

/// <summary>Background writes on a disk that may also hold the write-ahead log.</summary>
internal static class GentleWrites
{
    /// <summary>An fsync of the log waits for the one that is running. With this much it waits about a millisecond.</summary>
    private const long SyncBytes = 256 << 10;

    /// <summary>Writes the next bytes of a growing file, and syncs it in small steps. The caller must still sync at the end.</summary>
    public static void WriteGently(this IFile file, ReadOnlySpan<byte> bytes, long offset)
    {
        file.Write(bytes, offset);
        if (offset / SyncBytes != (offset + bytes.Length) / SyncBytes)
            file.SyncData();
    }
}
