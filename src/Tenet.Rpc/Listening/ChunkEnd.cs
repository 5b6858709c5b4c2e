using System.Buffers;

namespace Tenet.Rpc.Listening;

/// <summary>Finds where the chunks of a body end and its trailers begin (RFC 9112, 7.1). It only gets bytes that Kestrel has accepted.</summary>
internal sealed class ChunkEnd
{
    private const int LineEndBytes = 2;

    private long _size;
    private long _dataLeft;
    private bool _isAfterSize;

    public bool IsReached { get; private set; }

    public void Pass(in ReadOnlySequence<byte> bytes)
    {
        SequenceReader<byte> reader = new(bytes);
        while (!IsReached && !reader.End)
        {
            long data = Math.Min(_dataLeft, reader.Remaining);
            reader.Advance(data);
            _dataLeft -= data;
            if (reader.TryRead(out byte one))
                TakeOfSizeLine((char)one);
        }
    }

    private void TakeOfSizeLine(char one)
    {
        _isAfterSize |= !char.IsAsciiHexDigit(one);
        if (!_isAfterSize)
            _size = 16 * _size + (char.IsAsciiDigit(one) ? one - '0' : char.ToLowerInvariant(one) - 'a' + 10);
        if (one != '\n')
            return;
        IsReached = _size == 0;
        (_dataLeft, _size, _isAfterSize) = (_size + LineEndBytes, 0, false);
    }
}
