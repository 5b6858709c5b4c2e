namespace Tenet.TestSupport.Http2;

/// <summary>The code of RFC 7541, appendix B. Codes of one length follow each other in the order of their symbols, so their lengths say it all.</summary>
internal static class HuffmanCode
{
    private const int EndOfString = 256;

    private const int BitsMax = 30;

    private static readonly byte[] Lengths =
    [
        13, 23, 28, 28, 28, 28, 28, 28, 28, 24, 30, 28, 28, 30, 28, 28, 28, 28, 28, 28, 28, 28, 30, 28, 28, 28, 28, 28, 28, 28, 28, 28,
        6, 10, 10, 12, 13, 6, 8, 11, 10, 10, 8, 11, 8, 6, 6, 6, 5, 5, 5, 6, 6, 6, 6, 6, 6, 6, 7, 8, 15, 6, 12, 10,
        13, 6, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 8, 7, 8, 13, 19, 13, 14, 6,
        15, 5, 6, 5, 6, 5, 6, 6, 6, 5, 7, 7, 6, 6, 6, 5, 6, 7, 6, 5, 5, 6, 7, 7, 7, 7, 7, 15, 11, 14, 13, 28,
        20, 22, 20, 20, 22, 22, 22, 23, 22, 23, 23, 23, 23, 23, 24, 23, 24, 24, 22, 23, 24, 23, 23, 23, 23, 21, 22, 23, 22, 23, 23, 24,
        22, 21, 20, 22, 22, 23, 23, 21, 23, 22, 22, 24, 21, 22, 23, 23, 21, 21, 22, 21, 23, 22, 23, 23, 20, 22, 22, 22, 23, 22, 22, 23,
        26, 26, 20, 19, 22, 23, 22, 25, 26, 26, 26, 27, 27, 26, 24, 25, 19, 21, 26, 27, 27, 26, 27, 24, 21, 21, 26, 26, 28, 27, 27, 27,
        20, 24, 20, 21, 22, 21, 21, 23, 22, 22, 25, 25, 24, 24, 26, 23, 26, 27, 26, 26, 27, 27, 27, 27, 27, 28, 27, 27, 27, 27, 27, 26,
        BitsMax,
    ];

    private static readonly uint[] Codes = MakeCodes();

    private static readonly Dictionary<(int Bits, uint Code), int> Symbols = Enumerable.Range(0, Codes.Length).ToDictionary(static symbol => ((int)Lengths[symbol], Codes[symbol]));

    /// <summary>Encodes a text, filled up with ones as it must be.</summary>
    public static byte[] Encode(ReadOnlySpan<byte> text)
    {
        List<byte> bytes = [];
        ulong pending = 0;
        int bits = 0;
        foreach (byte symbol in text)
        {
            pending = (pending << Lengths[symbol]) | Codes[symbol];
            for (bits += Lengths[symbol]; bits >= 8; bits -= 8)
                bytes.Add((byte)(pending >> (bits - 8)));
        }

        if (bits > 0)
            bytes.Add((byte)((pending << (8 - bits)) | (0xffu >> bits)));
        return [.. bytes];
    }

    /// <summary>Decodes a text.</summary>
    /// <exception cref="InvalidDataException">The bytes are not valid Huffman code.</exception>
    public static byte[] Decode(ReadOnlySpan<byte> coded)
    {
        List<byte> text = [];
        uint code = 0;
        int bits = 0;
        for (int bit = 0; bit < coded.Length * 8; bit++)
        {
            code = (code << 1) | ((uint)(coded[bit / 8] >> (7 - bit % 8)) & 1);
            bits++;
            if (Symbols.TryGetValue((bits, code), out int symbol))
            {
                if (symbol == EndOfString)
                    throw new InvalidDataException("the end of a string within it");
                text.Add((byte)symbol);
                (code, bits) = (0, 0);
            }
        }

        return bits < 8 && code == (1u << bits) - 1 ? [.. text] : throw new InvalidDataException("filled up with something else than fewer than eight ones");
    }

    private static uint[] MakeCodes()
    {
        uint[] codes = new uint[Lengths.Length];
        uint next = 0;
        for (int bits = 1; bits <= BitsMax; bits++, next <<= 1)
        {
            for (int symbol = 0; symbol < codes.Length; symbol++)
            {
                if (Lengths[symbol] == bits)
                    codes[symbol] = next++;
            }
        }

        return codes;
    }
}
