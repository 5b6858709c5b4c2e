using System.Buffers;
using System.Buffers.Binary;
using Tenet.Protocol.Accounting;

namespace Tenet.Rpc.Http2;

/// <summary>Encodes frames into the buffer of the next write. The connection's lock guards it.</summary>
/// <param name="account">Is charged for large buffers.</param>
internal sealed class FrameOutput(CallAccount account)
{
    private const int BytesMin = 4 * 1024;

    private byte[] _buffer = [];

    public HeaderEncoder Encoder { get; } = new();

    public int Length { get; private set; }

    /// <summary>Takes the frames away. Give the array to <see cref="Return"/> when they are sent.</summary>
    public ArraySegment<byte> Take()
    {
        ArraySegment<byte> frames = new(_buffer, 0, Length);
        (_buffer, Length) = ([], 0);
        return frames;
    }

    public void Return(byte[] buffer)
    {
        if (buffer.Length == 0)
            return;
        account.Charge(-ChargeOf(buffer));
        ArrayPool<byte>.Shared.Return(buffer);
    }

    /// <summary>Adds a frame, and returns the space for its payload.</summary>
    public Span<byte> Put(scoped in Frame frame)
    {
        Reserve(Frame.HeadBytes + frame.Length);
        frame.Write(_buffer.AsSpan(Length));
        Span<byte> payload = _buffer.AsSpan(Length + Frame.HeadBytes, frame.Length);
        Length += Frame.HeadBytes + frame.Length;
        return payload;
    }

    public void PutHeaders(int stream, bool isOk, ResponseField[] fields, bool isLast)
    {
        byte end = isLast ? Frame.EndStream : (byte)0;
        int most = HeaderEncoder.SizeMax(fields);
        if (most <= Frame.LengthMax)
        {
            Reserve(Frame.HeadBytes + most);
            int length = Encoder.Write(isOk, fields, _buffer.AsSpan(Length + Frame.HeadBytes));
            new Frame(length, FrameType.Headers, (byte)(Frame.EndHeaders | end), stream).Write(_buffer.AsSpan(Length));
            Length += Frame.HeadBytes + length;
            return;
        }

        // END_STREAM belongs to the HEADERS frame, END_HEADERS to the last frame of the block (RFC 9113, 6.2).
        byte[] block = new byte[most];
        ReadOnlySpan<byte> rest = block.AsSpan(0, Encoder.Write(isOk, fields, block));
        for (FrameType type = FrameType.Headers; rest.Length > 0; type = FrameType.Continuation, end = 0)
        {
            int count = Math.Min(rest.Length, Frame.LengthMax);
            rest[..count].CopyTo(Put(new Frame(count, type, (byte)(end | (count == rest.Length ? Frame.EndHeaders : 0)), stream)));
            rest = rest[count..];
        }
    }

    public void PutReset(int stream, Http2Error error) => BinaryPrimitives.WriteInt32BigEndian(Put(new Frame(4, FrameType.ResetStream, 0, stream)), (int)error);

    public void PutWindowUpdate(int stream, int more) => BinaryPrimitives.WriteInt32BigEndian(Put(new Frame(4, FrameType.WindowUpdate, 0, stream)), more);

    public void PutPing() => Put(new Frame(8, FrameType.Ping, 0, 0)).Clear();

    public void PutGoAway(int lastStream, Http2Error error, string reason)
    {
        Span<byte> payload = Put(new Frame(8 + reason.Length, FrameType.GoAway, 0, 0));
        BinaryPrimitives.WriteInt32BigEndian(payload, lastStream);
        BinaryPrimitives.WriteInt32BigEndian(payload[4..], (int)error);
        System.Text.Encoding.ASCII.GetBytes(reason, payload[8..]);
    }

    /// <summary>The smallest buffers count as a part of the connection.</summary>
    private static int ChargeOf(byte[] buffer) => buffer.Length > 4 * BytesMin ? buffer.Length : 0;

    /// <summary>Makes space for more bytes.</summary>
    public void Reserve(int bytes)
    {
        if (_buffer.Length - Length >= bytes)
            return;
        byte[] larger = ArrayPool<byte>.Shared.Rent(Math.Max(BytesMin, Math.Max(_buffer.Length * 2, Length + bytes)));
        account.Charge(ChargeOf(larger));
        _buffer.AsSpan(0, Length).CopyTo(larger);
        Return(_buffer);
        _buffer = larger;
    }
}
