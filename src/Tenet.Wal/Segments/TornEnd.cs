using Tenet.Foundation.Files;

namespace Tenet.Wal.Segments;

/// <summary>What a power failure has left after the last valid record: a torn record, or any sectors of the writes that were not synced.</summary>
internal static class TornEnd
{
    /// <summary>A multiple of a sector.</summary>
    private const int PieceBytes = 64 * 1024;

    /// <summary>Writes zeros over it, and syncs them. It needs no new space where a file system writes in place.</summary>
    /// <remarks>
    /// The zeros must be durable before a record is appended. Otherwise a power failure could leave a new record with an old sector in it, and
    /// Tenet and etcd take only a sector of zeros for torn. A power failure in here leaves each sector as it was or zero, so the end is still torn.
    /// </remarks>
    public static void Erase(IFile file, long from)
    {
        byte[] piece = new byte[PieceBytes];
        (long at, int count) = ReadLastUsedPiece(file, from, piece);

        // Reading ahead has cached the zeros in large folios, which each later fdatasync would walk over.
        file.DropCached(from);
        if (count == 0)
            return;
        try
        {
            byte[] zeros = new byte[PieceBytes];
            for (long next = from; next < at + count; next += PieceBytes)
                file.Write(zeros.AsSpan(0, (int)Math.Min(PieceBytes, at + count - next)), next);
            file.SyncData();
        }
        catch (IOException)
        {
            // The system may now show zeros that the disk never gets. With this piece, the next start erases as far again.
            file.Write(piece.AsSpan(0, count), at);
            throw;
        }
    }

    /// <returns>The offset of the piece, and its length up to the last byte that is not zero. That is 0 if there is none.</returns>
    private static (long At, int Count) ReadLastUsedPiece(IFile file, long from, byte[] piece)
    {
        (long At, int Count) last = default;
        for (long at = from; file.Read(piece.AsSpan(0, PieceBytes - (int)(at % PieceBytes)), at) is > 0 and int count; at += count)
        {
            if (piece.AsSpan(0, count).LastIndexOfAnyExcept((byte)0) is >= 0 and int index)
                last = (at, index + 1);
        }

        file.Read(piece.AsSpan(0, last.Count), last.At);
        return last;
    }
}
