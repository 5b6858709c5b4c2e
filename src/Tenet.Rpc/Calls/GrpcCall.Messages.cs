using System.Buffers;
using System.Runtime.CompilerServices;
using Google.Protobuf;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Framing;
using Tenet.Rpc.Http2;

namespace Tenet.Rpc.Calls;

/// <summary>The messages of a call: taken from the request's data, put into the answer's.</summary>
internal sealed partial class GrpcCall
{
    /// <summary>Messages up to this size are encoded at once; larger ones piece by piece.</summary>
    private const int SpanBytesMax = 16 * 1024 - MessageFrame.HeaderBytes;

    /// <summary>From here on it is worth a look whether there is memory for a message.</summary>
    private const int LargeBytes = 32 * 1024 * 1024;

    /// <summary>At this many bytes a message is not held back for the one that follows it.</summary>
    private const int HeldBackBytesMax = 64 * 1024;

    /// <summary>Where short messages are encoded, before they are copied to where the answers of a connection leave together.</summary>
    [ThreadStatic]
    private static byte[]? t_message;

    private PooledPieces? _heldBack;

    /// <summary>Why reading failed, after <see cref="ReadOutcome.Refused"/>.</summary>
    public EtcdError? ReadRefusal { get; private set; }

    /// <summary>Takes one message out of what has arrived, if it is there.</summary>
    /// <param name="codec">How it is read.</param>
    /// <param name="unary">Whether it is the only one.</param>
    /// <param name="message">The message.</param>
    /// <param name="seen">How much has arrived, if more is needed.</param>
    /// <param name="wanted">How much is needed.</param>
    public ReadOutcome Take<T>(IMessageCodec<T> codec, bool unary, out T? message, out long seen, out long wanted)
        where T : class
    {
        message = null;
        wanted = 0;
        // In this order: what comes in between is seen.
        bool isAll = _stream.HasAllData || _stream.IsGone;
        ReadOnlySequence<byte> bytes = _stream.Read();
        seen = bytes.Length;
        int used = 0;
        try
        {
            var frame = MessageFrame.Read(bytes, _services.Limits.ReceiveBytesMax);
            switch (frame.State)
            {
                case FrameState.Complete:
                    used = MessageFrame.HeaderBytes + (int)frame.Length;
                    return Decode(frame, codec, unary, out message);
                case FrameState.TooLarge:
                    used = (int)seen;
                    return Refuse(Refusals.MessageTooLarge(frame.Length, _services.Limits.ReceiveBytesMax));
                default:
                    if (!isAll)
                    {
                        wanted = frame.State == FrameState.NeedsPayload ? MessageFrame.HeaderBytes + frame.Length : 0;
                        return ReadOutcome.NeedsMore;
                    }

                    used = (int)seen;
                    // grpc-go takes a header that is cut short for the end of the stream.
                    if (frame.State == FrameState.NeedsHeader)
                        return ReadOutcome.End;
                    return Refuse(unary ? Refusals.CutMessage : Refusals.CutStreamMessage);
            }
        }
        finally
        {
            _stream.Use(used);
        }
    }

    /// <summary>Waits for the next message. <see cref="ReadOutcome.NeedsMore"/> does not come back.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<(ReadOutcome Outcome, T? Message)> ReadAsync<T>(IMessageCodec<T> codec, bool unary, CancellationToken cancellation)
        where T : class
    {
        while (true)
        {
            ReadOutcome outcome = Take(codec, unary, out T? message, out long seen, out long wanted);
            if (outcome != ReadOutcome.Message && _stream.IsAbandoned)
                throw new OperationCanceledException("the caller is gone");
            if (outcome != ReadOutcome.NeedsMore)
                return (outcome, message);
            await _stream.MoreAsync(seen, wanted, cancellation);
        }
    }

    /// <summary>The whole answer of a unary call.</summary>
    public void Respond<T>(T message, IMessageCodec<T> codec, int size)
    {
        if (_traced)
            _answeredAt = DateTime.UtcNow;
        Send(message, codec, size, s_succeeded);
    }

    /// <summary>
    /// Sends one message of a stream, with those held back before it, and waits until there is space for more. A message that another
    /// follows at once is held back. One caller at a time; after a wait that was cancelled, none.
    /// </summary>
    public ValueTask SendAsync<T>(T message, IMessageCodec<T> codec, bool moreFollows, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        if (_stream.IsGone)
            throw new OperationCanceledException("the caller is gone");
        if (moreFollows || _heldBack is not null)
        {
            PooledPieces held = _heldBack ?? new PooledPieces();
            // Should encoding fail, nothing of it may go out.
            _heldBack = null;
            Put(message, codec, CheckSize(message, codec), held);
            _heldBack = held;
            if (moreFollows && held.Length < HeldBackBytesMax)
                return ValueTask.CompletedTask;
            SendHeldBack();
        }
        else
        {
            Send(message, codec, CheckSize(message, codec), last: null);
        }

        ValueTask writable = _stream.WaitToWriteAsync();
        return writable.IsCompletedSuccessfully ? writable : new ValueTask(writable.AsTask().WaitAsync(cancellation));
    }

    /// <summary>Sends what is held back for a message that does not follow after all.</summary>
    public void SendHeldBack()
    {
        if (_heldBack is not { } held)
            return;
        _heldBack = null;
        _services.Metrics.SentBytes.Add(held.Length);
        _stream.Connection.Send(_stream, TakeAnswer(), held, last: null);
    }

    /// <summary>The size of a message, if it may be sent.</summary>
    /// <exception cref="CallRefusedException">It is too large.</exception>
    public int CheckSize<T>(T message, IMessageCodec<T> codec)
    {
        int size = codec.SizeOf(message);
        if (size > _services.Limits.SendBytesMax)
            throw new CallRefusedException(Refusals.ResponseTooLarge(size, _services.Limits.SendBytesMax));
        return size < LargeBytes || HasRoomFor(size) ? size : throw new CallRefusedException(Refusals.NoMemory);
    }

    /// <summary>Asked before the first byte is written: after that the call could only be torn off, and its caller would not know why.</summary>
    private static bool HasRoomFor(int size)
    {
        long most = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes - size;
        if (GC.GetTotalMemory(forceFullCollection: false) < most)
            return true;
        // Some of it may be garbage. Seldom enough: it takes a response that hardly fits.
        GC.Collect();
        return GC.GetTotalMemory(forceFullCollection: false) < most;
    }

    private void Send<T>(T message, IMessageCodec<T> codec, int size, ResponseField[]? last)
    {
        _services.Metrics.SentBytes.Add(size);
        if (size > SpanBytesMax || _head.IsGzip)
        {
            PooledPieces buffer = new();
            Put(message, codec, size, buffer);
            _stream.Connection.Send(_stream, TakeAnswer(), buffer, last);
            return;
        }

        Span<byte> bytes = (t_message ??= new byte[MessageFrame.HeaderBytes + SpanBytesMax]).AsSpan(0, MessageFrame.HeaderBytes + size);
        MessageFrame.WriteHeader(bytes, compressed: false, size);
        codec.Write(message, bytes[MessageFrame.HeaderBytes..]);
        _stream.Connection.Send(_stream, TakeAnswer(), bytes, last);
    }

    private void Put<T>(T message, IMessageCodec<T> codec, int size, PooledPieces buffer)
    {
        if (_head.IsGzip)
        {
            byte[] plain = new byte[size];
            codec.Write(message, plain);
            byte[] packed = Gzip.Compress(plain);
            MessageFrame.WriteHeader(buffer.GetSpan(MessageFrame.HeaderBytes), compressed: true, packed.Length);
            buffer.Advance(MessageFrame.HeaderBytes);
            buffer.Write(packed);
            return;
        }

        MessageFrame.WriteHeader(buffer.GetSpan(MessageFrame.HeaderBytes), compressed: false, size);
        buffer.Advance(MessageFrame.HeaderBytes);
        codec.Write(message, buffer);
    }

    private ReadOutcome Decode<T>(in MessageFrame frame, IMessageCodec<T> codec, bool unary, out T? message)
        where T : class
    {
        message = null;
        ReadOnlySequence<byte> payload = frame.Payload;
        if (frame.Flag > 1)
            return Refuse(Refusals.PayloadFormat(frame.Flag));
        try
        {
            if (frame.Flag == 1)
            {
                if (!_head.IsGzip)
                    return Refuse(Refusals.CompressedWithoutEncoding);
                if (!Gzip.TryDecompress(payload, _services.Limits.ReceiveBytesMax, out byte[] plain))
                    return Refuse(Refusals.TooLargeDecompressed(_services.Limits.ReceiveBytesMax));
                payload = new ReadOnlySequence<byte>(plain);
            }

            _services.Metrics.ReceivedBytes.Add(payload.Length);
            message = codec.Read(payload);
            return ReadOutcome.Message;
        }
        catch (InvalidProtocolBufferException)
        {
            return Refuse(unary ? Refusals.Undecodable : Refusals.UndecodableOnStream);
        }
        catch (InvalidDataException)
        {
            return Refuse(Refusals.BrokenCompression);
        }
    }

    private ReadOutcome Refuse(EtcdError error)
    {
        ReadRefusal = error;
        return ReadOutcome.Refused;
    }

    private void ResetMessages()
    {
        _heldBack?.Clear();
        _heldBack = null;
        ReadRefusal = null;
    }
}
