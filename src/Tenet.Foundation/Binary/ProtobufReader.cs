using System.Runtime.CompilerServices;

namespace Tenet.Foundation.Binary;

/// <summary>
/// Reads the fields of a protobuf message without its schema. It copies nothing and never throws: it stops before a field that it cannot read.
/// Every entry and record passes here. So the rare paths are static, which lets the compiler keep a reader in registers.
/// </summary>
internal ref struct ProtobufReader(ReadOnlySpan<byte> message)
{
    private const int VarintType = 0, Fixed64Type = 1, BytesType = 2, GroupType = 3, GroupEndType = 4, Fixed32Type = 5;
    private const int GroupDepthMax = 64;

    private readonly ReadOnlySpan<byte> _message = message;
    private int _start;

    /// <summary>The current field's number and wire type, as they are encoded.</summary>
    public uint Tag { get; private set; }

    /// <summary>The integer, if the current field <see cref="HoldsNumber"/>.</summary>
    public ulong Number { get; private set; }

    /// <summary>The offset after the last whole field.</summary>
    public int End { get; private set; }

    public readonly int Field => (int)(Tag >> 3);

    /// <summary>True for a varint.</summary>
    public readonly bool HoldsNumber => (Tag & 7) == VarintType;

    /// <summary>True for a field with a length: bytes, a string, a message or a packed list.</summary>
    public readonly bool HoldsBytes => (Tag & 7) == BytesType;

    /// <summary>The content of the current field; empty for a varint.</summary>
    public readonly ReadOnlySpan<byte> Bytes => _message[_start..End];

    /// <summary>Where <see cref="Bytes"/> lies in the message.</summary>
    public readonly Range Range => _start..End;

    /// <summary>After <see cref="Next"/> has returned false, this says whether the message was whole.</summary>
    public readonly bool IsAtEnd => End == _message.Length;

    /// <summary>Why <see cref="Next"/> has returned false; null at the end of the message.</summary>
    public readonly string? Malformed
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => IsAtEnd ? null : Describe(_message[End..]);
    }

    /// <summary>The bytes of the field that these numbers lead to; empty if it is absent or cannot be read.</summary>
    public static ReadOnlySpan<byte> Find(ReadOnlySpan<byte> message, params scoped ReadOnlySpan<int> path)
    {
        if (path.IsEmpty)
            return message;
        for (ProtobufReader reader = new(message); reader.Next();)
        {
            if (reader.Field == path[0])
                return Find(reader.Bytes, path[1..]);
        }

        return [];
    }

    /// <summary>Moves to the next field. False at the end, and before a field that is incomplete, malformed or a group.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool Next()
    {
        int at = End;
        if (!Varint.TryRead(_message, ref at, out ulong tag) || !IsTag(tag))
            return false;
        ulong length = 0;
        if ((tag & 7) == VarintType)
        {
            if (!Varint.TryRead(_message, ref at, out ulong number))
                return false;
            Number = number;
        }
        else if (!TryReadLength(_message, tag, ref at, out length) || length > (ulong)(_message.Length - at))
        {
            return false;
        }

        (Tag, _start, End) = ((uint)tag, at, at + (int)length);
        return true;
    }

    /// <summary>Moves past the group before which <see cref="Next"/> has stopped. False if no whole group follows.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool TrySkipGroup()
    {
        int length = LengthOfGroup(_message[End..], depth: 0);
        End += length;
        return length > 0;
    }

    /// <summary>A field's number is not 0, and has at most 29 bits.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool IsTag(ulong tag) => tag is >= 8 and <= uint.MaxValue;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool TryReadLength(ReadOnlySpan<byte> bytes, ulong tag, ref int at, out ulong length)
    {
        if ((tag & 7) == BytesType)
            return Varint.TryRead(bytes, ref at, out length);
        length = (tag & 7) == Fixed64Type ? 8u : 4u;
        return (tag & 7) is Fixed64Type or Fixed32Type;
    }

    /// <returns>0 if the bytes begin with no whole group.</returns>
    private static int LengthOfGroup(ReadOnlySpan<byte> bytes, int depth)
    {
        int at = 0;
        if (depth == GroupDepthMax || !Varint.TryRead(bytes, ref at, out ulong tag) || !IsTag(tag) || (tag & 7) != GroupType)
            return 0;
        int length;
        do
        {
            ProtobufReader inner = new(bytes[at..]);
            length = inner.Next() ? inner.End : LengthOfGroup(bytes[at..], depth + 1);
            at += length;
        }
        while (length > 0);
        return Varint.TryRead(bytes, ref at, out ulong last) && last == tag - GroupType + GroupEndType ? at : 0;
    }

    private static string Describe(ReadOnlySpan<byte> field)
    {
        if (!Varint.TryRead(ref field, out ulong tag))
            return "proto: a field's tag is cut off";
        return (tag & 7) switch
        {
            _ when !IsTag(tag) => $"proto: illegal tag {tag}",
            VarintType => $"proto: field {tag >> 3} holds a number that is cut off or too long",
            BytesType => $"proto: field {tag >> 3} is longer than its message",
            _ => $"proto: illegal wireType {tag & 7}",
        };
    }
}
