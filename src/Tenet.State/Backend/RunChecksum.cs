using System.Numerics;

namespace Tenet.State.Backends;

/// <summary>The CRC-32C and the length of a run of bytes. Two runs can be joined without their bytes, because a CRC is linear.</summary>
internal readonly record struct RunChecksum(uint Value, long Length)
{
    // Polynomials have the bit order of the CRC: the highest bit is the constant term.
    private const uint One = 1u << 31;

    /// <summary>For each byte of a length and each of its values: the factor that moves a CRC past so many bytes.</summary>
    private static readonly uint[] Shifts = TableOfShifts();

    /// <summary>This run, followed by another.</summary>
    public RunChecksum Then(RunChecksum next)
    {
        uint shifted = Value;
        int row = 0;
        for (long left = next.Length; left > 0; left >>= 8, row += 256)
            shifted = Multiply(shifted, Shifts[row + (int)(left & 255)]);
        return new RunChecksum(shifted ^ next.Value, Length + next.Length);
    }

    /// <summary>Multiplies modulo the CRC's polynomial. Each integer product takes every fourth bit, so its carries stay in the gaps.</summary>
    private static uint Multiply(uint left, uint right)
    {
        const ulong Fourth = 0x1111_1111_1111_1111;
        (ulong a0, ulong a1, ulong a2, ulong a3) = (left & Fourth, left & (Fourth << 1), left & (Fourth << 2), left & (Fourth << 3));
        (ulong b0, ulong b1, ulong b2, ulong b3) = (right & Fourth, right & (Fourth << 1), right & (Fourth << 2), right & (Fourth << 3));
        ulong product = ((a0 * b0) ^ (a1 * b3) ^ (a2 * b2) ^ (a3 * b1)) & Fourth;
        product |= ((a0 * b1) ^ (a1 * b0) ^ (a2 * b3) ^ (a3 * b2)) & (Fourth << 1);
        product |= ((a0 * b2) ^ (a1 * b1) ^ (a2 * b0) ^ (a3 * b3)) & (Fourth << 2);
        product |= ((a0 * b3) ^ (a1 * b2) ^ (a2 * b1) ^ (a3 * b0)) & (Fourth << 3);
        return (uint)(product >> 31) ^ BitOperations.Crc32C(0, unchecked((uint)(product << 1)));
    }

    private static uint[] TableOfShifts()
    {
        uint[] table = new uint[sizeof(long) * 256];
        uint step = One >> 8;
        for (int row = 0; row < table.Length; row += 256)
        {
            table[row] = One;
            for (int value = 1; value < 256; value++)
                table[row + value] = Multiply(table[row + value - 1], step);
            step = Multiply(table[row + 255], step);
        }

        return table;
    }
}
