namespace Tenet.Rpc.Http2;

/// <summary>
/// Encodes the header blocks of one connection (HPACK), in the order in which they are sent. The three fields that every call has go into the
/// caller's dynamic table, so that they need one byte each. No other field is worth the memory.
/// </summary>
internal sealed class HeaderEncoder
{
    /// <summary><c>:status: 200</c> in the static table.</summary>
    private const byte Status200 = 0x80 | 8;

    /// <summary>The size of a dynamic table that is enough for all three fields.</summary>
    private const int TableBytesMin = 256;

    /// <summary>For each of the three fields: the order in which it was added to the dynamic table, from 1; 0 if it was not added yet.</summary>
    private readonly int[] _sent = new int[ResponseField.KeptCount];

    private int _sentCount;
    private int _tableBytes = HeaderTable.BytesMax;
    private int _resize = -1;

    /// <summary>Applies the caller's limit for the size of the dynamic table.</summary>
    public void Resize(uint tableBytesMax)
    {
        int size = (int)Math.Min(tableBytesMax, HeaderTable.BytesMax);
        if (size == _tableBytes)
            return;
        _tableBytes = size;
        _resize = size;
        Array.Clear(_sent);
        _sentCount = 0;
    }

    /// <summary>Gets the maximum size of the encoded block.</summary>
    public static int SizeMax(ReadOnlySpan<ResponseField> fields)
    {
        // Changes of the table's size, and the status.
        int size = 16;
        foreach (ResponseField field in fields)
            size += field.Bytes.Length;
        return size;
    }

    /// <summary>Writes a block and returns its length.</summary>
    /// <param name="isOk">Whether it begins with the HTTP status 200.</param>
    /// <param name="fields">The fields that follow.</param>
    /// <param name="output">Receives the block; needs <see cref="SizeMax"/> bytes.</param>
    public int Write(bool isOk, ReadOnlySpan<ResponseField> fields, Span<byte> output)
    {
        int length = 0;
        if (_resize >= 0)
        {
            // Resize to zero first, which clears the caller's dynamic table.
            output[length++] = 0x20;
            byte[] size = Number(_resize, 5);
            size[0] |= 0x20;
            size.CopyTo(output[length..]);
            length += size.Length;
            _resize = -1;
        }

        if (isOk)
            output[length++] = Status200;
        foreach (ResponseField field in fields)
        {
            if (field.Kept >= 0 && _sent[field.Kept] > 0)
            {
                output[length++] = (byte)(0x80 | (HeaderTable.FixedCount + 1 + _sentCount - _sent[field.Kept]));
                continue;
            }

            field.Bytes.CopyTo(output[length..]);
            if (field.Kept >= 0 && _tableBytes >= TableBytesMin)
            {
                output[length] = 0x40;
                _sent[field.Kept] = ++_sentCount;
            }

            length += field.Bytes.Length;
        }

        return length;
    }

    /// <summary>Encodes an HPACK integer with a prefix of this number of bits. The bits before the prefix are zero.</summary>
    public static byte[] Number(int number, int prefixBits)
    {
        int most = (1 << prefixBits) - 1;
        if (number < most)
            return [(byte)number];
        List<byte> bytes = [(byte)most];
        for (number -= most; number >= 0x80; number >>= 7)
            bytes.Add((byte)(number | 0x80));
        bytes.Add((byte)number);
        return [.. bytes];
    }
}
