using System.Runtime.CompilerServices;
using Tenet.Foundation.Binary;

namespace Tenet.Raft.Wire;

/// <summary>A <see cref="ProtobufReader"/> for raftpb: it skips groups, gives slices that outlive it, and throws <see cref="RaftWireException"/>.</summary>
internal ref struct WireReader(ReadOnlyMemory<byte> bytes)
{
    private readonly ReadOnlyMemory<byte> _bytes = bytes;
    private ProtobufReader _fields = new(bytes.Span);

    /// <summary>The number of the current field.</summary>
    public readonly int Field => _fields.Field;

    /// <summary>Moves to the next field; false at the end.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool Next()
    {
        while (!_fields.IsAtEnd)
        {
            if (_fields.Next())
                return true;
            if (!_fields.TrySkipGroup())
                throw new RaftWireException(_fields.Malformed!);
        }

        return false;
    }

    /// <summary>The current field as a number; null if it has another wire type.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public readonly ulong? Number() => _fields.HoldsNumber ? _fields.Number : null;

    /// <summary>The current field as a slice of the input; null if it has another wire type.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public readonly ReadOnlyMemory<byte>? Bytes() => _fields.HoldsBytes ? _bytes[_fields.Range] : default(ReadOnlyMemory<byte>?);

    /// <summary>Adds the numbers of the current field to the list, whether it holds one or is packed.</summary>
    public readonly void Numbers(List<ulong> into)
    {
        if (_fields.HoldsNumber)
            into.Add(_fields.Number);
        for (ReadOnlySpan<byte> packed = _fields.HoldsBytes ? _fields.Bytes : []; !packed.IsEmpty;)
            into.Add(Varint.TryRead(ref packed, out ulong number) ? number : throw new RaftWireException("a packed list ends inside a number"));
    }
}
