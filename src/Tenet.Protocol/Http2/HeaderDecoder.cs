using System.Buffers;
using System.Text;

namespace Tenet.Protocol.Http2;

/// <summary>Reads the header blocks of one connection, in the order in which they came (RFC 7541).</summary>
internal sealed class HeaderDecoder
{
    /// <summary>The maximum size of a header list, as HTTP/2 counts it. This is grpc-go's limit.</summary>
    public const int ListBytesMax = 16 * 1024 * 1024;

    private readonly HeaderTable _table = new();

    /// <summary>Changes whenever the same bytes may decode to different fields.</summary>
    public int Version => _table.Version;

    /// <summary>Whether the last block had more than <see cref="ListBytesMax"/>. Its fields are incomplete then.</summary>
    public bool IsTooLong { get; private set; }

    /// <summary>Reads a block.</summary>
    /// <param name="block">The complete block.</param>
    /// <param name="fields">Filled with its fields.</param>
    /// <exception cref="Http2Exception">The block is malformed. Later blocks of the connection cannot be decoded either.</exception>
    public void Decode(ReadOnlySpan<byte> block, List<HeaderField> fields)
    {
        fields.Clear();
        long bytes = 0;
        bool begun = false;
        while (block.Length > 0)
        {
            byte first = block[0];
            if ((first & 0xe0) == 0x20)
            {
                int size = ReadNumber(ref block, 5);
                if (begun)
                    throw Broken("the table changes its size within a block");
                if (size > HeaderTable.BytesMax)
                    throw Broken("the table would be larger than allowed");
                _table.Resize(size);
                continue;
            }

            begun = true;
            HeaderField field;
            if ((first & 0x80) != 0)
            {
                field = Find(ReadNumber(ref block, 7));
            }
            else
            {
                bool kept = (first & 0x40) != 0;
                field = ReadLiteral(ref block, kept ? 6 : 4);
                if (kept)
                    _table.Add(field);
            }

            bytes += field.Size;
            if (bytes <= ListBytesMax)
                fields.Add(field);
        }

        IsTooLong = bytes > ListBytesMax;
    }

    private HeaderField Find(int number) => _table.Find(number) ?? throw Broken("a field has a number that the table does not have");

    private HeaderField ReadLiteral(ref ReadOnlySpan<byte> block, int prefixBits)
    {
        int number = ReadNumber(ref block, prefixBits);
        (string name, int nameBytes) = number == 0 ? ReadText(ref block) : (Find(number).Name, 0);
        if (number != 0)
            nameBytes = Encoding.UTF8.GetByteCount(name);
        (string value, int valueBytes) = ReadText(ref block);
        return new HeaderField(name, value, nameBytes + valueBytes);
    }

    private static (string Text, int Bytes) ReadText(ref ReadOnlySpan<byte> block)
    {
        bool coded = block.Length > 0 && (block[0] & 0x80) != 0;
        int length = ReadNumber(ref block, 7);
        if (length > block.Length)
            throw Broken("a text is longer than its block");
        ReadOnlySpan<byte> bytes = block[..length];
        block = block[length..];
        if (!coded)
            return (Encoding.UTF8.GetString(bytes), length);
        int most = HuffmanCode.DecodedMax(length);
        byte[]? rented = most > 512 ? ArrayPool<byte>.Shared.Rent(most) : null;
        Span<byte> text = rented ?? stackalloc byte[512];
        try
        {
            length = HuffmanCode.Decode(bytes, text);
            return length < 0 ? throw Broken("a text is not in the Huffman code") : (Encoding.UTF8.GetString(text[..length]), length);
        }
        finally
        {
            if (rented is not null)
                ArrayPool<byte>.Shared.Return(rented);
        }
    }

    private static int ReadNumber(ref ReadOnlySpan<byte> block, int prefixBits)
    {
        if (block.Length == 0)
            throw Broken("a block ends within a field");
        int most = (1 << prefixBits) - 1;
        long number = block[0] & most;
        block = block[1..];
        if (number < most)
            return (int)number;
        for (int shift = 0; ; shift += 7)
        {
            if (block.Length == 0)
                throw Broken("a block ends within a number");
            byte next = block[0];
            block = block[1..];
            number += (long)(next & 0x7f) << shift;
            if (number > int.MaxValue || shift > 28)
                throw Broken("a number is too large");
            if ((next & 0x80) == 0)
                return (int)number;
        }
    }

    private static Http2Exception Broken(string why) => new(Http2Error.Compression, why);
}
