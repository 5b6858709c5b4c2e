using System.Buffers.Binary;
using Tenet.Foundation;
using Tenet.Foundation.Checksums;

namespace Tenet.Bolt.Pages;

/// <summary>
/// The checksum at the end of a page, if its content leaves space for it (docs/spec/storage.md, 4.1). bbolt neither writes nor reads it: it fills
/// the rest of a page with zeros.
/// </summary>
internal static class PageChecksum
{
    public const int Bytes = 8;

    private const uint Mark = 0x6b436e54;
    private const uint Polynomial = 0x82f63b78;

    public static void Write(Span<byte> end, uint checksum)
    {
        BinaryPrimitives.WriteUInt32LittleEndian(end, Mark);
        BinaryPrimitives.WriteUInt32LittleEndian(end[sizeof(uint)..], checksum);
    }

    public static bool IsPresent(ReadOnlySpan<byte> page) => BinaryPrimitives.ReadUInt32LittleEndian(page[^Bytes..]) == Mark && !EndsWithin(page, Bytes);

    /// <summary>True if a page has no checksum, but space for one.</summary>
    public static bool IsMissing(ReadOnlySpan<byte> page) => !page[^Bytes..].ContainsAnyExcept((byte)0) && !EndsWithin(page, Bytes);

    /// <summary>True if the content of a page takes the place of a checksum. With the mark there, it is damage that makes the content look so long.</summary>
    public static bool HasNoSpace(ReadOnlySpan<byte> page) => BinaryPrimitives.ReadUInt32LittleEndian(page[^Bytes..]) != Mark && EndsWithin(page, Bytes);

    /// <summary>Checks a page with its continuation pages, if it has a checksum or must have one.</summary>
    /// <exception cref="CorruptionException">The page has changed since it was written.</exception>
    public static void Verify(ReadOnlySpan<byte> page, bool isRequired, string path, long offset)
    {
        ReadOnlySpan<byte> end = page[^Bytes..];
        if (BinaryPrimitives.ReadUInt32LittleEndian(end) != Mark && !isRequired)
            return;
        uint stored = BinaryPrimitives.ReadUInt32LittleEndian(end[sizeof(uint)..]);
        uint computed = Crc32C.Compute(page[..^Bytes]);
        // Content that extends into the last bytes may look like a checksum.
        if (stored != computed && (isRequired || !EndsWithin(page, Bytes)))
            throw new CorruptionException(path, offset, $"a page with the checksum {stored:x8}", $"{computed:x8}");
    }

    /// <summary>True if the page ends with its checksum, even if the mark is damaged.</summary>
    public static bool Fits(ReadOnlySpan<byte> page) => Syndrome(page) == 0;

    /// <summary>Corrects one flipped bit. Each bit changes a CRC-32C in its own way, which no two others do together.</summary>
    public static bool TryCorrect(Span<byte> page)
    {
        if (BinaryPrimitives.ReadUInt32LittleEndian(page[^Bytes..]) != Mark)
            return false;
        uint syndrome = Syndrome(page);
        uint ofBit = Polynomial;
        for (long bit = 8L * (page.Length - Bytes) - 1; bit >= 0; bit--)
        {
            if (ofBit == syndrome)
            {
                page[(int)(bit / 8)] ^= (byte)(1 << (int)(bit % 8));
                return true;
            }

            ofBit = (ofBit >> 1) ^ ((ofBit & 1) * Polynomial);
        }

        // The bit is one of the checksum itself.
        return uint.IsPow2(syndrome);
    }

    private static uint Syndrome(ReadOnlySpan<byte> page) => BinaryPrimitives.ReadUInt32LittleEndian(page[^sizeof(uint)..]) ^ Crc32C.Compute(page[..^Bytes]);

    /// <summary>True if the content of the page ends in its last bytes.</summary>
    private static bool EndsWithin(ReadOnlySpan<byte> page, int last)
    {
        PageHeader header = PageHeader.Read(page);
        long end = PageHeader.Bytes;
        if (header.Flags == PageFlags.Freelist)
        {
            end += header.Count < FreelistPage.CountInBody
                ? sizeof(ulong) * header.Count
                : sizeof(ulong) + sizeof(ulong) * (long)Math.Min(BinaryPrimitives.ReadUInt64LittleEndian(page[PageHeader.Bytes..]), int.MaxValue);
        }
        else if (header.Count > 0 && PageHeader.Bytes + header.Count * PageView.ElementBytes <= page.Length)
        {
            // The data of the last element is the last in the page.
            end += (header.Count - 1) * PageView.ElementBytes;
            ReadOnlySpan<byte> element = page.Slice((int)end, PageView.ElementBytes);
            bool isLeaf = header.Flags == PageFlags.Leaf;
            end += BinaryPrimitives.ReadUInt32LittleEndian(element[(isLeaf ? 4 : 0)..]) + (long)BinaryPrimitives.ReadUInt32LittleEndian(element[(isLeaf ? 8 : 4)..]);
            end += isLeaf ? BinaryPrimitives.ReadUInt32LittleEndian(element[12..]) : 0;
        }

        return end > page.Length - last && end <= page.Length;
    }
}
