using System.Buffers.Binary;
using Tenet.Foundation.Checksums;
using Tenet.Foundation.Files;
using Tenet.Foundation.Files.Simulation;
using Tenet.Foundation.Randomness;
using Tenet.State.Backends;

namespace Tenet.Simulation.Faults;

/// <summary>Changes bytes of a file behind its member's back.</summary>
internal static class FileDamage
{
    private const int PageBytes = 4096;
    private const int PieceBytes = 64 * 1024;

    /// <summary>Flips one bit. It seldom hits a zero byte, because most of those are unused.</summary>
    /// <returns>The offset.</returns>
    public static int FlipBit(SimFileSystem disk, string path, SeededRandom random)
    {
        byte[] content = ReadWritten(disk, path);
        if (content.Length == 0)
            return 0;
        int at = random.Next(content.Length);
        for (int attempt = 0; attempt < 8 && content[at] == 0; attempt++)
            at = random.Next(content.Length);
        disk.FlipBit(path, at, random.Next(8));
        return at;
    }

    /// <summary>Replaces bytes in a database and corrects the checksums of their pages, as a fault of memory or of the code would.</summary>
    public static void Miswrite(SimFileSystem disk, string path, ReadOnlySpan<byte> from, ReadOnlySpan<byte> to)
    {
        byte[] content = ReadWritten(disk, path);
        byte[] changed = [.. content];
        for (int at = content.AsSpan().IndexOf(from); at >= 0; at = changed.AsSpan().IndexOf(from))
        {
            to.CopyTo(changed.AsSpan(at));
            if (PageAround(changed, at) is { } page)
                BinaryPrimitives.WriteUInt32LittleEndian(changed.AsSpan(page)[^4..], Crc32C.Compute(changed.AsSpan(page)[..^8]));
        }

        for (int at = 0; at < content.Length; at++)
        {
            for (int bits = content[at] ^ changed[at]; bits != 0; bits &= bits - 1)
                disk.FlipBit(path, at, int.TrailingZeroCount(bits));
        }
    }

    /// <summary>Makes a member expect what its file has, as if a value had been wrong before it was stored. Only its peers can tell then.</summary>
    public static void Conceal(Backend backend)
    {
        RecordTable table = new();
        using BackendRead read = backend.OpenRead();
        for (BackendCursor cursor = read.Scan(Bucket.Key, []); cursor.MoveNext();)
            table.Add(RecordRow.Of(RecordSummary.Of(cursor.Key, cursor.Value, backend.Path).Revision, cursor.Value));
        backend.Keep(table);
    }

    /// <returns>Null if the place is in a free page whose beginning was overwritten.</returns>
    private static Range? PageAround(byte[] content, int at)
    {
        int start = at / PageBytes * PageBytes;
        while (start > 0 && BinaryPrimitives.ReadInt64LittleEndian(content.AsSpan(start)) != start / PageBytes)
            start -= PageBytes;
        long end = start + PageBytes * (1L + BinaryPrimitives.ReadUInt32LittleEndian(content.AsSpan(start + 12)));
        return start > 0 && end > at && end <= content.Length ? start..(int)end : null;
    }

    /// <summary>A file without the space that was only reserved at its end.</summary>
    private static byte[] ReadWritten(SimFileSystem disk, string path)
    {
        // Reading is no event of the member's disk.
        IDiskFaults? faults = disk.Faults;
        disk.Faults = null;
        List<byte> content = [];
        using (IFile file = disk.Open(path, FileOpenMode.Existing, FileAccess.Read))
        {
            byte[] piece = new byte[PieceBytes];
            while (file.Read(piece, content.Count) is var count && piece.AsSpan(0, count).ContainsAnyExcept((byte)0))
                content.AddRange(piece.AsSpan(0, count));
        }

        disk.Faults = faults;
        return [.. content.Take(content.FindLastIndex(static value => value != 0) + 1)];
    }
}
