using Tenet.Foundation;

namespace Tenet.Archive;

/// <summary>The body of an object with entries (docs/spec/archive.md, 5): entries as Raft's log has them, with marks that tell the time.</summary>
internal static class EntriesObject
{
    private const byte Entry = 1;
    private const byte Mark = 2;

    /// <summary>More than any request may have.</summary>
    private const int EntryBytesMax = 1 << 30;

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

    /// <summary>Reads an object in order. After the last item, its digest and its link to the object before have been checked.</summary>
    /// <param name="store">The archive.</param>
    /// <param name="name">The object.</param>
    /// <param name="previous">The object before, as it was read; null if that is a copy of the database or was not read.</param>
    /// <param name="ended">Gets the link to this object.</param>
    /// <param name="cancellation">Ends the reading.</param>
    /// <exception cref="CorruptionException">The object, or the one before, has changed since it was written.</exception>
    public static IEnumerable<ArchivedItem> Read(
        IArchiveStore store, ObjectName name, ArchiveLink? previous, Action<ArchiveLink> ended, CancellationToken cancellation)
    {
        using ArchiveObject content = ArchiveObject.Open(store, name, cancellation);
        if (previous is not null && content.Previous is { } expected && expected.Name == previous.Name && expected.Digest != previous.Digest)
        {
            // The damage may be in this object's own header.
            content.ReadToEnd(name);
            throw new CorruptionException($"{store.Place.TrimEnd('/')}/{previous.Name}", 0, $"SHA-256 {expected.Digest}, as the next object says", previous.Digest);
        }

        using BinaryReader body = new(content.Body);
        while (ReadItem(body, store, name) is { } item)
        {
            cancellation.ThrowIfCancellationRequested();
            yield return item;
        }

        ended(content.ReadToEnd(name));
    }

    private static ArchivedItem? ReadItem(BinaryReader body, IArchiveStore store, ObjectName name)
    {
        try
        {
            int kind = body.BaseStream.ReadByte();
            if (kind < 0)
                return null;
            if (kind == Mark)
            {
                ArchivePoint point = new(
                    (ulong)body.Read7BitEncodedInt64(), body.Read7BitEncodedInt64(), DateTimeOffset.FromUnixTimeMilliseconds(body.Read7BitEncodedInt64()));
                return new ArchivedItem(null, point);
            }

            int length = kind == Entry ? body.Read7BitEncodedInt() : -1;
            if (length is >= 0 and <= EntryBytesMax && body.ReadBytes(length) is { } entry && entry.Length == length)
                return new ArchivedItem(entry, default);
        }
        catch (Exception failure) when (failure is EndOfStreamException or FormatException or InvalidOperationException or InvalidDataException or ArgumentOutOfRangeException)
        {
            // Below.
        }

        throw new CorruptionException($"{store.Place.TrimEnd('/')}/{name}", 0, "entries", "damaged data");
    }
}
