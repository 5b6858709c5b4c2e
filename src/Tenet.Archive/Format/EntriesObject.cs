using Tenet.Foundation;
using Tenet.Raft.Wire;

namespace Tenet.Archive;

/// <summary>The body of an object with entries (docs/spec/archive.md, 5): entries as Raft's log has them, with marks that tell the time.</summary>
internal static class EntriesObject
{
    private const byte Entry = 1;
    private const byte Mark = 2;

    /// <summary>More than any request may have.</summary>
    private const int EntryBytesMax = 1 << 30;

    /// <summary>A length may be damaged, so more memory than this is taken only as the bytes arrive.</summary>
    private const int TrustedBytes = 2 << 20;

    /// <summary>Writes an entry.</summary>
    public static void WriteEntry(BinaryWriter body, ReadOnlySpan<byte> entry)
    {
        body.Write(Entry);
        body.Write7BitEncodedInt(entry.Length);
        body.Write(entry);
    }

    /// <summary>Writes when the entries before this had been applied.</summary>
    public static void WriteMark(BinaryWriter body, ArchivePoint point)
    {
        body.Write(Mark);
        body.Write7BitEncodedInt64((long)point.Index);
        body.Write7BitEncodedInt64(point.Revision);
        body.Write7BitEncodedInt64(point.Time.ToUnixTimeMilliseconds());
    }

    /// <summary>Reads an object in order. After the last item its digest has been compared, and it has had exactly the entries that its name says.</summary>
    /// <exception cref="CorruptionException">The object has changed since it was written.</exception>
    public static IEnumerable<ArchivedItem> Read(ArchiveObject content, ObjectName name, CancellationToken cancellation)
    {
        using BinaryReader body = new(content.Body, System.Text.Encoding.UTF8, leaveOpen: true);
        ulong last = name.First - 1;
        while (ReadItem(body, content) is { } item)
        {
            cancellation.ThrowIfCancellationRequested();
            ulong index = item.IsMark ? item.Mark.Point.Index : item.Entry.Index;
            if (!item.IsMark)
                last++;
            if (index != last || index > name.Last.Index)
                throw new CorruptionException(content.Path, 0, $"the entries {name.First} to {name.Last.Index} in order", $"entry {index}");
            yield return item;
        }

        content.Finish();
        if (last != name.Last.Index)
            throw new CorruptionException(content.Path, 0, $"the entries up to {name.Last.Index}", $"those up to {last}");
    }

    private static ArchivedItem? ReadItem(BinaryReader body, ArchiveObject content)
    {
        try
        {
            int kind = body.BaseStream.ReadByte();
            if (kind < 0)
                return null;
            if (kind == Mark)
                return new ArchivedItem(null, default, ReadMark(body, content.Header));
            if (kind == Entry && body.Read7BitEncodedInt() is >= 0 and <= EntryBytesMax and int length)
            {
                byte[] bytes = ReadBytes(body.BaseStream, length);
                return new ArchivedItem(bytes, RaftCodec.ReadEntry(bytes), default);
            }
        }
        catch (Exception failure) when (failure is EndOfStreamException or FormatException or InvalidOperationException or InvalidDataException or ArgumentOutOfRangeException)
        {
            // Below.
        }

        throw new CorruptionException(content.Path, 0, "entries", "damaged data");
    }

    private static ArchiveMark ReadMark(BinaryReader body, ObjectHeader header)
    {
        ArchivePoint point = new((ulong)body.Read7BitEncodedInt64(), body.Read7BitEncodedInt64(), DateTimeOffset.FromUnixTimeMilliseconds(body.Read7BitEncodedInt64()));
        return new ArchiveMark(point, IsTimed: !header.Untimed.Any(range => point.Index >= range.First && point.Index <= range.Last));
    }

    private static byte[] ReadBytes(Stream body, int length)
    {
        byte[] bytes = new byte[Math.Min(length, TrustedBytes)];
        body.ReadExactly(bytes);
        while (bytes.Length < length)
        {
            int read = bytes.Length;
            Array.Resize(ref bytes, Math.Min(length, 2 * read));
            body.ReadExactly(bytes.AsSpan(read));
        }

        return bytes;
    }
}
