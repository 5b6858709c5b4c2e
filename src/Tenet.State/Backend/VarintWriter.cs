using System.Runtime.CompilerServices;
using Tenet.Foundation.Binary;

namespace Tenet.State.Backends;

/// <summary>Writes varints and plain bytes into a span that has space for them.</summary>
internal ref struct VarintWriter(Span<byte> space)
{
    private readonly Span<byte> _space = space;

    public int Length { get; private set; }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Write(long number)
    {
        if ((ulong)number <= (ulong)sbyte.MaxValue)
            _space[Length++] = (byte)number;
        else
            Length += Varint.Write(_space[Length..], (ulong)number);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Write(scoped ReadOnlySpan<byte> bytes) => bytes.CopyTo(Take(bytes.Length));

    /// <summary>Gets the next bytes, which the caller fills.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public Span<byte> Take(int length)
    {
        Length += length;
        return _space.Slice(Length - length, length);
    }
}
