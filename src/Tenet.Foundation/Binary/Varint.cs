using System.Numerics;
using System.Runtime.CompilerServices;

namespace Tenet.Foundation.Binary;

/// <summary>Reads and writes protobuf's variable-length integers: seven bits per byte, the lowest first.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Varint
{
    /// <summary>The largest encoded size.</summary>
    public const int BytesMax = 10;

    /// <summary>Gets the encoded size of a value, 1 to 10 bytes.</summary>
    public static int SizeOf(ulong value) => (BitOperations.Log2(value | 1) * 9 + 73) / 64;

    /// <summary>Writes a value to the start of <paramref name="target"/> and returns its size.</summary>
    public static int Write(Span<byte> target, ulong value)
    {
        int at = 0;
        for (; value >= 0x80; value >>= 7)
            target[at++] = (byte)(value | 0x80);
        target[at++] = (byte)value;
        return at;
    }

    /// <summary>Reads a value at <paramref name="at"/>, which then points after it. Returns false if it is incomplete or longer than 10 bytes.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool TryRead(ReadOnlySpan<byte> bytes, ref int at, out ulong value)
    {
        value = 0;
        for (int shift = 0; shift < 70 && (uint)at < (uint)bytes.Length; shift += 7)
        {
            byte next = bytes[at++];
            value |= (ulong)(next & 0x7f) << shift;
            if (next < 0x80)
                return true;
        }

        return false;
    }

    /// <summary>Reads a value from the start of <paramref name="bytes"/>, which then begins after it. Returns false, and moves nothing, if there is none.</summary>
    public static bool TryRead(ref ReadOnlySpan<byte> bytes, out ulong value)
    {
        int length = 0;
        if (!TryRead(bytes, ref length, out value))
            return false;
        bytes = bytes[length..];
        return true;
    }
}
