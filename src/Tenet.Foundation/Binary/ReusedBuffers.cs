using System.Buffers;

namespace Tenet.Foundation.Binary;

/// <summary>
/// Releases buffers that held values and are used again. A read after the release would rarely show, so tests and the simulator have them overwritten.
/// </summary>
internal static class ReusedBuffers
{
    /// <summary>No varint ends in this byte, so a run of it is no message.</summary>
    private const byte Garbage = 0xdd;

    private static readonly bool s_overwrites = AppContext.TryGetSwitch("Tenet.OverwriteReleasedBuffers", out bool isOn) && isOn;

    /// <summary>Says that nobody reads these bytes any more.</summary>
    public static void Release(Span<byte> bytes)
    {
        if (s_overwrites)
            bytes.Fill(Garbage);
    }

    /// <summary>Gets an array from the runtime's pool.</summary>
    public static byte[] Rent(int lengthMin) => LargeArrays.Create(lengthMin, static length => ArrayPool<byte>.Shared.Rent(length));

    /// <summary>Gives an array back to the runtime's pool.</summary>
    public static void Return(byte[] array)
    {
        Release(array);
        ArrayPool<byte>.Shared.Return(array);
    }
}
