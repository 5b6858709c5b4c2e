using System.Runtime.CompilerServices;
using Tenet.Foundation.Binary;

namespace Tenet.State.Backends;

/// <summary>Reads what a <see cref="VarintWriter"/> has written, from a position on. Malformed bytes give an <see cref="IOException"/>.</summary>
internal ref struct VarintReader(ReadOnlySpan<byte> bytes, int position)
{
    private readonly ReadOnlySpan<byte> _bytes = bytes;
    private int _position = position;

    public readonly int Position => _position;

    public static IOException Malformed() => new("the summary of a record is malformed");

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public long Read() => Varint.TryRead(_bytes, ref _position, out ulong number) ? (long)number : throw Malformed();

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ReadOnlySpan<byte> Take(long length)
    {
        if ((ulong)length > (ulong)(_bytes.Length - _position))
            throw Malformed();
        _position += (int)length;
        return _bytes.Slice(_position - (int)length, (int)length);
    }
}
