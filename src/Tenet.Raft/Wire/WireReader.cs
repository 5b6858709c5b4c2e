using Tenet.Foundation.Binary;

namespace Tenet.Raft.Wire;

/// <summary>Reads protocol buffer fields from a span. For any input, a read yields a field, reaches the end, or throws <see cref="RaftWireException"/>.</summary>
internal ref struct WireReader(ReadOnlyMemory<byte> bytes)
{
    private const int GroupDepthMax = 64;

    private readonly ReadOnlyMemory<byte> _bytes = bytes;
    private readonly ReadOnlySpan<byte> _span = bytes.Span;
    private int _position;

    /// <summary>The number of the current field.</summary>
    public int Field { get; private set; }

    /// <summary>The wire type of the current field.</summary>
    public int WireType { get; private set; }

    /// <summary>Moves to the next field; false at the end.</summary>
    public bool Next()
    {
        if (_position == _span.Length)
            return false;
        ulong tag = Read();
        if (tag >> 3 is 0 or > 0x1fffffff)
            throw new RaftWireException($"no field has the tag {tag}");
        Field = (int)(tag >> 3);
        WireType = (int)(tag & 7);
        return true;
    }

    /// <summary>Reads the current field as a number. If it has another wire type, skips it and returns null.</summary>
    public ulong? Number()
    {
        if (WireType == 0)
            return Read();
        Skip();
        return null;
    }

    /// <summary>Reads the current field as a slice of the input. If it has another wire type, skips it and returns null.</summary>
    public ReadOnlyMemory<byte>? Bytes()
    {
        if (WireType != 2)
        {
            Skip();
            return null;
        }

        int length = Length(Read());
        ReadOnlyMemory<byte> value = _bytes.Slice(_position, length);
        _position += length;
        return value;
    }

    /// <summary>Adds the numbers of the current field to the list, whether it holds one or is packed.</summary>
    public void Numbers(List<ulong> into)
    {
        if (WireType != 2)
        {
            if (Number() is { } number)
                into.Add(number);
            return;
        }

        int end = Length(Read());
        end += _position;
        while (_position < end)
            into.Add(Read());
        if (_position != end)
            throw new RaftWireException("a packed list ends inside a number");
    }

    /// <summary>Skips the current field.</summary>
    public void Skip() => Skip(Field, WireType, 0);

    private void Skip(int field, int wireType, int depth)
    {
        switch (wireType)
        {
            case 0:
                Read();
                break;
            case 1:
                _position += Length(8);
                break;
            case 2:
                int length = Length(Read());
                _position += length;
                break;
            case 3:
                SkipGroup(field, depth);
                break;
            case 5:
                _position += Length(4);
                break;
            default:
                throw new RaftWireException($"field {field} has the wire type {wireType}");
        }
    }

    private void SkipGroup(int field, int depth)
    {
        if (depth == GroupDepthMax)
            throw new RaftWireException("groups are nested too deeply");
        while (Next())
        {
            if (WireType == 4)
            {
                if (Field != field)
                    throw new RaftWireException($"group {field} is ended by group {Field}");
                return;
            }

            Skip(Field, WireType, depth + 1);
        }

        throw new RaftWireException($"group {field} does not end");
    }

    private ulong Read()
    {
        int start = _position;
        if (Varint.TryRead(_span, ref _position, out ulong value))
            return value;
        throw new RaftWireException(_position - start == Varint.BytesMax ? $"a number is longer than {Varint.BytesMax} bytes" : "the bytes end inside a number");
    }

    private readonly int Length(ulong wanted)
    {
        if (wanted > (ulong)(_span.Length - _position))
            throw new RaftWireException($"a field of {wanted} bytes has only {_span.Length - _position} left");
        return (int)wanted;
    }
}
