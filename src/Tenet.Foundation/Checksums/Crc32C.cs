using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.InteropServices;

namespace Tenet.Foundation.Checksums;

/// <summary>
/// CRC-32C (Castagnoli), used by the write-ahead log, snapshot files and hashes of the store (docs/spec/storage.md, conventions).
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Crc32C
{
    /// <summary>Three lanes of this length cover nearly all of a database page.</summary>
    private const int LaneBytes = 1360;

    /// <summary>For each byte of a state and each of its values: that part of the state after a lane of zeros.</summary>
    private static readonly uint[] AfterLane = TableAfterLane();

    /// <summary>Continues a finished checksum: <c>Update(Update(0, A), B)</c> is the checksum of A followed by B.</summary>
    public static uint Update(uint checksum, ReadOnlySpan<byte> bytes)
    {
        uint state = ~checksum;
        for (; bytes.Length >= 3 * LaneBytes; bytes = bytes[(3 * LaneBytes)..])
            state = UpdateInLanes(state, bytes);
        while (bytes.Length >= sizeof(ulong))
        {
            state = BitOperations.Crc32C(state, BinaryPrimitives.ReadUInt64LittleEndian(bytes));
            bytes = bytes[sizeof(ulong)..];
        }

        foreach (byte value in bytes)
            state = BitOperations.Crc32C(state, value);
        return ~state;
    }

    /// <summary>The checksum of these bytes alone.</summary>
    public static uint Compute(ReadOnlySpan<byte> bytes) => Update(0, bytes);

    /// <summary>The CRC instruction takes three cycles, but one can begin in each cycle. The CRC is linear, so three lanes can be joined.</summary>
    private static uint UpdateInLanes(uint first, ReadOnlySpan<byte> bytes)
    {
        ReadOnlySpan<ulong> one = MemoryMarshal.Cast<byte, ulong>(bytes[..LaneBytes]);
        ReadOnlySpan<ulong> two = MemoryMarshal.Cast<byte, ulong>(bytes.Slice(LaneBytes, LaneBytes));
        ReadOnlySpan<ulong> three = MemoryMarshal.Cast<byte, ulong>(bytes.Slice(2 * LaneBytes, LaneBytes));
        uint second = 0;
        uint third = 0;
        for (int i = 0; i < LaneBytes / sizeof(ulong); i++)
        {
            first = BitOperations.Crc32C(first, LittleEndian(one[i]));
            second = BitOperations.Crc32C(second, LittleEndian(two[i]));
            third = BitOperations.Crc32C(third, LittleEndian(three[i]));
        }

        return SkipLane(SkipLane(first) ^ second) ^ third;
    }

    private static ulong LittleEndian(ulong word) => BitConverter.IsLittleEndian ? word : BinaryPrimitives.ReverseEndianness(word);

    private static uint SkipLane(uint state) =>
        AfterLane[(byte)state] ^ AfterLane[256 + (byte)(state >> 8)] ^ AfterLane[512 + (byte)(state >> 16)] ^ AfterLane[768 + (state >> 24)];

    private static uint[] TableAfterLane()
    {
        uint[] table = new uint[4 * 256];
        for (int bit = 0; bit < 32; bit++)
        {
            uint state = 1u << bit;
            for (int i = 0; i < LaneBytes / sizeof(ulong); i++)
                state = BitOperations.Crc32C(state, 0UL);
            Span<uint> part = table.AsSpan(bit / 8 * 256, 256);
            int value = 1 << (bit % 8);
            for (int lower = 0; lower < value; lower++)
                part[value + lower] = state ^ part[lower];
        }

        return table;
    }
}
