namespace Tenet.Protocol.Http2;

/// <summary>The Huffman code for strings in header blocks (RFC 7541, appendix B). It is canonical, so the code lengths define it completely.</summary>
internal static class HuffmanCode
{
    private const int LengthMin = 5;
    private const int LengthMax = 30;
    private const int EndOfString = 256;

    /// <summary>The code length in bits of each symbol.</summary>
    private static ReadOnlySpan<byte> Lengths =>
    [
        13, 23, 28, 28, 28, 28, 28, 28, 28, 24, 30, 28, 28, 30, 28, 28, 28, 28, 28, 28, 28, 28, 30, 28, 28, 28, 28, 28, 28, 28, 28, 28,
        6, 10, 10, 12, 13, 6, 8, 11, 10, 10, 8, 11, 8, 6, 6, 6, 5, 5, 5, 6, 6, 6, 6, 6, 6, 6, 7, 8, 15, 6, 12, 10,
        13, 6, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 8, 7, 8, 13, 19, 13, 14, 6,
        15, 5, 6, 5, 6, 5, 6, 6, 6, 5, 7, 7, 6, 6, 6, 5, 6, 7, 6, 5, 5, 6, 7, 7, 7, 7, 7, 15, 11, 14, 13, 28,
        20, 22, 20, 20, 22, 22, 22, 23, 22, 23, 23, 23, 23, 23, 24, 23, 24, 24, 22, 23, 24, 23, 23, 23, 23, 21, 22, 23, 22, 23, 23, 24,
        22, 21, 20, 22, 22, 23, 23, 21, 23, 22, 22, 24, 21, 22, 23, 23, 21, 21, 22, 21, 23, 22, 23, 23, 20, 22, 22, 22, 23, 22, 22, 23,
        26, 26, 20, 19, 22, 23, 22, 25, 26, 26, 26, 27, 27, 26, 24, 25, 19, 21, 26, 27, 27, 26, 27, 24, 21, 21, 26, 26, 28, 27, 27, 27,
        20, 24, 20, 21, 22, 21, 21, 23, 22, 22, 25, 25, 24, 24, 26, 23, 26, 27, 26, 26, 27, 27, 27, 27, 27, 28, 27, 27, 27, 27, 27, 26,
        30,
    ];

    /// <summary>All symbols, by length and then by value.</summary>
    private static readonly short[] s_symbols = [.. Enumerable.Range(0, EndOfString + 1).OrderBy(static symbol => Lengths[symbol]).Select(static symbol => (short)symbol)];

    /// <summary>For each length: the first code, left-aligned in 32 bits, and the index of its symbol in s_symbols.</summary>
    private static readonly (uint Code, int Symbol)[] s_first = First();

    /// <summary>Gets the maximum decoded size of this many encoded bytes.</summary>
    public static int DecodedMax(int codedBytes) => codedBytes * 8 / LengthMin + 1;

    /// <summary>Decodes a text.</summary>
    /// <returns>Its length; negative if the bytes are not a valid encoding.</returns>
    public static int Decode(ReadOnlySpan<byte> coded, Span<byte> text)
    {
        ulong bits = 0;
        int count = 0;
        int length = 0;
        while (true)
        {
            for (; count <= 56 && coded.Length > 0; coded = coded[1..], count += 8)
                bits |= (ulong)coded[0] << (56 - count);
            uint next = (uint)(bits >> 32);
            int size = LengthMin;
            while (size < LengthMax && next >= s_first[size + 1].Code)
                size++;
            if (size > count)
            {
                // The remaining bits must be padding: ones up to the end of the last byte.
                return count < 8 && bits >> (63 - count) == (2ul << count) - 2 ? length : -1;
            }

            (uint code, int symbol) = s_first[size];
            int found = s_symbols[symbol + (int)((next - code) >> (32 - size))];
            if (found == EndOfString)
                return -1;
            text[length++] = (byte)found;
            bits <<= size;
            count -= size;
        }
    }

    private static (uint Code, int Symbol)[] First()
    {
        var first = new (uint Code, int Symbol)[LengthMax + 1];
        uint code = 0;
        int symbol = 0;
        for (int size = LengthMin; size <= LengthMax; size++)
        {
            first[size] = (code, symbol);
            int count = Lengths.Count((byte)size);
            symbol += count;
            code += (uint)count << (32 - size);
        }

        return first;
    }
}
