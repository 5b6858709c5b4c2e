using static Google.Protobuf.WireFormat;

namespace Tenet.Client.Calls;

/// <summary>Finds where the beginning of a protobuf message can be cut, so that both parts are messages.</summary>
internal static class WholeFields
{
    /// <summary>The bytes before the first field that is incomplete, malformed or a group. The decoder judges that field when the rest has come.</summary>
    public static int LengthOf(ReadOnlySpan<byte> bytes)
    {
        int whole = 0;
        for (ReadOnlySpan<byte> rest = bytes; TrySkipField(ref rest);)
            whole = bytes.Length - rest.Length;
        return whole;
    }

    private static bool TrySkipField(ref ReadOnlySpan<byte> rest) => TryReadVarint(ref rest, out ulong tag) && (WireType)(tag & 7) switch
    {
        WireType.Varint => TryReadVarint(ref rest, out _),
        WireType.LengthDelimited => TryReadVarint(ref rest, out ulong length) && TrySkip(ref rest, length),
        WireType.Fixed32 => TrySkip(ref rest, sizeof(int)),
        WireType.Fixed64 => TrySkip(ref rest, sizeof(long)),
        _ => false,
    };

    private static bool TrySkip(ref ReadOnlySpan<byte> rest, ulong bytes)
    {
        if (bytes > (ulong)rest.Length)
            return false;
        rest = rest[(int)bytes..];
        return true;
    }

    private static bool TryReadVarint(ref ReadOnlySpan<byte> rest, out ulong value)
    {
        value = 0;
        for (int shift = 0; shift < 64 && !rest.IsEmpty; shift += 7)
        {
            byte next = rest[0];
            rest = rest[1..];
            value |= (next & 0x7fUL) << shift;
            if (next < 0x80)
                return true;
        }

        return false;
    }
}
