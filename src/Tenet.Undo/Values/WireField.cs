using Tenet.Foundation.Binary;

using static Google.Protobuf.WireFormat;

namespace Tenet.Undo.Values;

/// <summary>A field of a protobuf message. A varint has an integer, and any other field has bytes. The default is an absent field.</summary>
internal readonly record struct WireField(int Number, WireType Wire, long Integer, ReadOnlyMemory<byte> Bytes)
{
    /// <summary>The fields of a message by their numbers; null if the bytes are no message.</summary>
    public static ILookup<int, WireField>? TryParse(ReadOnlyMemory<byte> message)
    {
        List<WireField> fields = [];
        ProtobufReader reader = new(message.Span);
        while (reader.Next())
            fields.Add(new(reader.Field, GetTagWireType(reader.Tag), reader.HoldsNumber ? (long)reader.Number : 0, message[reader.Range]));
        return reader.IsAtEnd ? fields.ToLookup(static field => field.Number) : null;
    }

    public static ILookup<int, WireField> Parse(ReadOnlyMemory<byte> message) => TryParse(message) ?? throw new InvalidDataException("The value is not valid protobuf.");

    /// <summary>The fields 1 and 2 of a message, such as the name and the value in an entry of a map.</summary>
    public static (WireField First, WireField Second) ParsePair(ReadOnlyMemory<byte> message)
    {
        ILookup<int, WireField> fields = Parse(message);
        return (fields[1].LastOrDefault(), fields[2].LastOrDefault());
    }

    /// <summary>The numbers of a list, which may be packed into one field.</summary>
    public List<WireField> Unpack()
    {
        if (Wire != WireType.LengthDelimited)
            return [this];
        List<WireField> numbers = [];
        for (ReadOnlySpan<byte> rest = Bytes.Span; !rest.IsEmpty;)
            numbers.Add(new(Number, WireType.Varint, Varint.TryRead(ref rest, out ulong number) ? (long)number : throw new InvalidDataException("A list ends within a number."), default));
        return numbers;
    }
}
