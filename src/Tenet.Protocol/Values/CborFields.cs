namespace Tenet.Protocol.Values;

/// <summary>Finds a field of a CBOR map (RFC 8949). It reads only items that state their length, which Kubernetes' do.</summary>
internal static class CborFields
{
    public const byte Null = 0xf6;

    private const int Bytes = 2, Text = 3, List = 4, Map = 5, Tag = 6;

    /// <summary>The CBOR of a field's value; empty if it is absent or cannot be read. The name must be shorter than 24 bytes.</summary>
    public static ReadOnlySpan<byte> Find(ReadOnlySpan<byte> cbor, ReadOnlySpan<byte> name)
    {
        if (TakeHead(ref cbor) is not (Map, int count))
            return [];
        for (; count > 0 && TakeItem(ref cbor) is [_, .. var key]; count--)
        {
            ReadOnlySpan<byte> value = TakeItem(ref cbor);
            if (value.IsEmpty || key.SequenceEqual(name))
                return value;
        }

        return [];
    }

    private static ReadOnlySpan<byte> TakeItem(scoped ref ReadOnlySpan<byte> rest)
    {
        ReadOnlySpan<byte> start = rest;
        for (long open = 1; open > 0; open--)
        {
            if (TakeHead(ref rest) is not (int type, int count))
                return [];
            int length = type is Bytes or Text ? count : 0;
            if (length > rest.Length)
                return [];
            rest = rest[length..];
            open += type switch { List => count, Map => 2L * count, Tag => 1, _ => 0 };
        }

        return start[..^rest.Length];
    }

    private static (int Type, int Count)? TakeHead(scoped ref ReadOnlySpan<byte> rest)
    {
        if (rest.IsEmpty)
            return null;
        (int type, int small) = Math.DivRem((int)rest[0], 32);
        int size = small < 24 ? 0 : 1 << (small - 24);
        if (size > 8 || size >= rest.Length)
            return null;
        long count = size == 0 ? small : 0;
        foreach (byte one in rest.Slice(1, size))
            count = Math.Min((count << 8) | one, int.MaxValue);
        rest = rest[(1 + size)..];
        return (type, (int)count);
    }
}
