using Google.Protobuf;
using Tenet.Foundation.Binary;

namespace Tenet.Protocol.Values;

/// <summary>Reads the fields of a protobuf message without its schema, and copies nothing.</summary>
internal ref struct ProtobufReader(ReadOnlySpan<byte> message)
{
    private readonly ReadOnlySpan<byte> _message = message;
    private int _at;

    public readonly bool IsAtEnd => _at == _message.Length;

    /// <summary>The bytes of the field that these numbers lead to; empty if it is absent or cannot be read.</summary>
    public static ReadOnlySpan<byte> Find(ReadOnlySpan<byte> message, params scoped ReadOnlySpan<int> path)
    {
        if (path.IsEmpty)
            return message;
        ProtobufReader reader = new(message);
        while (reader.ReadField() is { } field)
        {
            if (field.Number == path[0])
                return Find(message[field.Bytes], path[1..]);
        }

        return [];
    }

    /// <summary>The next field; null if none follows whole. A varint has an integer, and any other field has bytes.</summary>
    public (int Number, WireFormat.WireType Wire, long Integer, Range Bytes)? ReadField()
    {
        if (ReadVarint() is not (long tag and >= 8 and <= uint.MaxValue))
            return null;
        (int number, WireFormat.WireType wire) = ((int)(tag >> 3), WireFormat.GetTagWireType((uint)tag));
        if (wire == WireFormat.WireType.Varint)
            return ReadVarint() is long integer ? (number, wire, integer, default) : null;
        long length = wire switch
        {
            WireFormat.WireType.LengthDelimited => ReadVarint() ?? -1,
            WireFormat.WireType.Fixed64 => 8,
            WireFormat.WireType.Fixed32 => 4,
            _ => -1,
        };
        if (length < 0 || length > _message.Length - _at)
            return null;
        _at += (int)length;
        return (number, wire, 0, (_at - (int)length).._at);
    }

    public long? ReadVarint() => Varint.TryRead(_message, ref _at, out ulong value) ? unchecked((long)value) : null;
}
