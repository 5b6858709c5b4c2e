namespace Tenet.Bench.Http2;

/// <summary>Walks over the fields of a protobuf message. To decode responses would cost more than to serve them.</summary>
internal ref struct ProtoFields(ReadOnlySpan<byte> message)
{
    private const int LengthDelimited = 2;

    private ReadOnlySpan<byte> _rest = message;

    public int Number { get; private set; }

    /// <summary>The number, or the length of <see cref="Bytes"/>.</summary>
    public long Value { get; private set; }

    public ReadOnlySpan<byte> Bytes { get; private set; }

    /// <summary>The first field with this number; empty and 0 if there is none.</summary>
    public static ProtoFields Find(ReadOnlySpan<byte> message, int number)
    {
        ProtoFields fields = new(message);
        while (fields.MoveNext())
        {
            if (fields.Number == number)
                return fields;
        }

        return default;
    }

    public bool MoveNext()
    {
        if (_rest.IsEmpty)
            return false;
        long tag = ReadVarint();
        (Number, Value) = ((int)(tag >> 3), ReadVarint());
        Bytes = (tag & 7) == LengthDelimited ? _rest[..(int)Value] : default;
        _rest = _rest[Bytes.Length..];
        return true;
    }

    private long ReadVarint()
    {
        long value = 0;
        for (int at = 0; ; at++)
        {
            byte next = _rest[at];
            value |= (long)(next & 0x7f) << 7 * at;
            if (next >= 0x80)
                continue;
            _rest = _rest[(at + 1)..];
            return value;
        }
    }
}
