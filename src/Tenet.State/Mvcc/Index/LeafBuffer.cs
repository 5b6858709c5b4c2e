using Tenet.Foundation.Binary;

namespace Tenet.State.Mvcc.Index;

/// <summary>Sizes the arrays of the index. They grow by a quarter, and shrink when a third is unused.</summary>
internal static class LeafBuffer
{
    private const int ArrayHeaderBytes = 24;
    private const int SpareBytesMin = 48;

    /// <summary>What an array with so many bytes of elements takes on the heap. Empty arrays are shared.</summary>
    public static long HeapBytes(long length) => length == 0 ? 0 : ArrayHeaderBytes + (length + 7 & ~7L);

    /// <summary>Makes space for <paramref name="added"/> bytes in the place of <paramref name="removed"/> ones, and returns that space.</summary>
    public static Span<byte> Splice(scoped ref byte[] bytes, int used, int offset, int removed, int added)
    {
        byte[] old = bytes;
        int needed = checked(used - removed + added);
        bool grows = needed > old.Length;
        if (grows || (added < removed && needed < old.Length / 3 * 2))
        {
            bytes = Allocate(grows ? Math.Max(needed, WithSpare(used)) : needed);
            old.AsSpan(0, offset).CopyTo(bytes);
        }

        old.AsSpan((offset + removed)..used).CopyTo(bytes.AsSpan(offset + added));
        return bytes.AsSpan(offset, added);
    }

    /// <summary>Copies bytes into an array of their own, with or without space to grow.</summary>
    public static byte[] Copy(ReadOnlySpan<byte> bytes, bool withSpare)
    {
        byte[] copy = Allocate(withSpare ? WithSpare(bytes.Length) : bytes.Length);
        bytes.CopyTo(copy);
        return copy;
    }

    public static byte[] Allocate(int length) => length == 0 ? [] : LargeArrays.Allocate(length);

    public static int WithSpare(int length) => checked(length + Math.Max(SpareBytesMin, length / 4));
}
