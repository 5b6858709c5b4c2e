using Tenet.Protocol.Framing;

namespace Tenet.Rpc.Http2;

/// <summary>Follows the bytes that a stream has sent, to know whether they end inside a gRPC message.</summary>
internal struct MessageBoundary
{
    private int _headerBytes;
    private uint _length;
    private uint _left;

    public readonly bool IsInside => _headerBytes > 0 || _left > 0;

    public void Pass(ReadOnlySpan<byte> sent)
    {
        while (sent.Length > _left)
        {
            // The header is a flag and a length of four bytes, which shift the flag out.
            _length = _length << 8 | sent[(int)_left];
            sent = sent[((int)_left + 1)..];
            _headerBytes = (_headerBytes + 1) % MessageFrame.HeaderBytes;
            _left = _headerBytes == 0 ? _length : 0;
        }

        _left -= (uint)sent.Length;
    }
}
