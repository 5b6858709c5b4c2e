using Tenet.Bolt;
using Tenet.Foundation.Files;
using Tenet.Foundation.Hashes;

namespace Tenet.Offline.Snapshots;

/// <summary>The two checks of a snapshot file. Its last bytes show damage since it was sent, and its pages show damage that the sender had.</summary>
internal static class SnapshotCheck
{
    /// <summary>Compares the file with the checksum at its end. A member's own database has none.</summary>
    /// <exception cref="OfflineException">They differ.</exception>
    public static void RequireChecksum(IFileSystem files, string path)
    {
        using IFile file = files.Open(path, FileOpenMode.Existing, FileAccess.Read);
        if (!SnapshotChecksum.IsIn(file.Length))
            return;
        using SnapshotChecksum checksum = new();
        byte[] piece = new byte[1 << 20];
        while (file.Read(piece, checksum.Length) is var count and > 0)
            checksum.Append(piece.AsSpan(0, count));
        if (checksum.Finish() is { } problem)
            throw new OfflineException($"snapshot file integrity check failed: {problem}. Use another snapshot. If there is none, 'tenetutl snapshot salvage' saves what can be read");
    }

    /// <summary>Verifies all pages in use.</summary>
    /// <exception cref="Foundation.CorruptionException">One is damaged.</exception>
    public static void VerifyPages(IFile file) => ImageFile.Verify(file, addsChecksums: false);
}
