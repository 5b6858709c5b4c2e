using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using Google.Protobuf;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Framing;

namespace Tenet.Client.Calls;

/// <summary>
/// Reads the messages of a response body. The buffer grows with the data that arrives, not with the length that a frame announces.
/// </summary>
internal sealed class MessageReader : IDisposable
{
    private const int BufferBytes = 4096;
    private const int BufferBytesKept = 256 * 1024;
    private const int PieceBytes = 64 * 1024;

    private readonly Stream _body;
    private readonly int _bytesMax;
    private byte[] _buffer;
    private int _start;
    private int _end;

    /// <summary>The bytes of the current message that an <see cref="IPiecewiseCodec{T}"/> has not got yet.</summary>
    private int _undecoded;

    /// <summary>Reads a complete body from an array of the shared pool, and returns the array to the pool afterwards.</summary>
    public MessageReader(byte[] body, int length, int bytesMax)
        : this(Stream.Null, bytesMax, body) => _end = length;

    /// <summary>Reads a body as it comes.</summary>
    public MessageReader(Stream body, int bytesMax)
        : this(body, bytesMax, ArrayPool<byte>.Shared.Rent(BufferBytes))
    {
    }

    private MessageReader(Stream body, int bytesMax, byte[] buffer) => (_body, _bytesMax, _buffer) = (body, bytesMax, buffer);

    /// <summary>True if the body ended in the middle of a message.</summary>
    public bool EndedInside => _start < _end || _undecoded > 0;

    /// <summary>Gets the next message; null at the end of the body.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<T?> ReadAsync<T>(IMessageCodec<T> codec, CancellationToken cancellation)
        where T : class
    {
        while (true)
        {
            if (TryTake(codec, out T? message))
                return message;
            if (_end - _start >= PieceBytes && codec is IPiecewiseCodec<T> piecewise)
                return await ReadInPiecesAsync(piecewise, cancellation).ConfigureAwait(false);
            EnsureCapacity();
            int read = await _body.ReadAsync(_buffer.AsMemory(_end), cancellation).ConfigureAwait(false);
            if (read == 0)
                return null;
            _end += read;
        }
    }

    /// <summary>Returns the buffer to the pool. Must not be called during a read.</summary>
    public void Dispose()
    {
        if (_buffer.Length > 0)
            ArrayPool<byte>.Shared.Return(_buffer);
        _buffer = [];
        _start = _end = 0;
    }

    public static CallException TooLarge(long length, int bytesMax) =>
        new(StatusCode.ResourceExhausted, $"grpc: received message larger than max ({length} vs. {bytesMax})") { IsTooLarge = true };

    public static CallException Compressed() => new(StatusCode.Internal, "grpc: compressed flag set with identity or empty encoding");

    public static T Decode<T>(IMessageCodec<T> codec, in ReadOnlySequence<byte> bytes)
        where T : class
    {
        try
        {
            return codec.Read(bytes);
        }
        catch (InvalidProtocolBufferException failure)
        {
            throw Malformed(failure);
        }
    }

    private static CallException Malformed(InvalidProtocolBufferException failure) =>
        new(StatusCode.Internal, $"grpc: failed to unmarshal the received message: {failure.Message}", failure);

    /// <summary>Reads a message whose length has been accepted. The buffer grows only for a field that is larger than it.</summary>
    private async Task<T?> ReadInPiecesAsync<T>(IPiecewiseCodec<T> codec, CancellationToken cancellation)
        where T : class
    {
        if (_buffer[_start] != 0)
            throw Compressed();
        _undecoded = BinaryPrimitives.ReadInt32BigEndian(_buffer.AsSpan(_start + 1));
        _start += MessageFrame.HeaderBytes;
        try
        {
            T message = codec.Read(TakePiece());
            while (_undecoded > 0)
            {
                EnsureCapacity();
                int read = await _body.ReadAsync(_buffer.AsMemory(_end), cancellation).ConfigureAwait(false);
                if (read == 0)
                    return null;
                _end += read;
                message = codec.ReadMore(TakePiece());
            }

            return message;
        }
        catch (InvalidProtocolBufferException failure)
        {
            throw Malformed(failure);
        }
    }

    private ReadOnlySequence<byte> TakePiece()
    {
        int length = _end - _start >= _undecoded ? _undecoded : WholeFields.LengthOf(_buffer.AsSpan(_start.._end));
        ReadOnlySequence<byte> piece = new(_buffer, _start, length);
        _start += length;
        _undecoded -= length;
        return piece;
    }

    private bool TryTake<T>(IMessageCodec<T> codec, out T? message)
        where T : class
    {
        message = null;
        MessageFrame frame = MessageFrame.Read(new ReadOnlySequence<byte>(_buffer, _start, _end - _start), _bytesMax);
        switch (frame.State)
        {
            case FrameState.TooLarge:
                throw TooLarge(frame.Length, _bytesMax);
            case not FrameState.Complete:
                return false;
        }

        if (frame.Flag != 0)
            throw Compressed();
        message = Decode(codec, frame.Payload);
        _start += MessageFrame.HeaderBytes + (int)frame.Length;
        return true;
    }

    private void EnsureCapacity()
    {
        int pending = _end - _start;
        if (pending == 0)
        {
            _start = _end = 0;
            if (_buffer.Length > BufferBytesKept && _undecoded == 0)
                Replace(BufferBytes, 0);
        }
        else if (_end == _buffer.Length)
        {
            // If one unfinished message fills the buffer, its size doubles; otherwise the rest moves to the front.
            if (_start == 0)
                Replace((int)Math.Min(2L * _buffer.Length, Array.MaxLength), pending);
            else
                Buffer.BlockCopy(_buffer, _start, _buffer, 0, pending);
            (_start, _end) = (0, pending);
        }
    }

    private void Replace(int bytes, int pending)
    {
        byte[] larger = ArrayPool<byte>.Shared.Rent(bytes);
        Buffer.BlockCopy(_buffer, _start, larger, 0, pending);
        ArrayPool<byte>.Shared.Return(_buffer);
        _buffer = larger;
    }
}
