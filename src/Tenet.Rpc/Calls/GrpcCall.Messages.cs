using System.Buffers;
using System.Runtime.CompilerServices;
using Google.Protobuf;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Framing;
using Tenet.Rpc.Http2;

namespace Tenet.Rpc.Calls;

/// <summary>Reads the request messages of a call and writes its response messages.</summary>
internal sealed partial class GrpcCall
{
    /// <summary>Messages up to this size are encoded at once; larger ones piece by piece.</summary>
    private const int SpanBytesMax = 16 * 1024 - MessageFrame.HeaderBytes;

    /// <summary>The memory of a request for each of its bytes: the parsed message, its entry in the log, and its record.</summary>
    private const int RequestCopies = 3;

    /// <summary>A request up to this size needs no reservation.</summary>
    private const int UnreservedBytes = 64 * 1024;

    /// <summary>A smaller request counts as a part of its stream.</summary>
    private const int ChargedRequestBytes = 512;

    /// <summary>Held-back messages are sent when they reach this number of bytes, even if another message follows.</summary>
    private const int HeldBackBytesMax = 16 * 1024;

    /// <summary>The buffer in which short messages are encoded before they are copied to the connection's output buffer.</summary>
    [ThreadStatic]
    private static byte[]? t_message;

    private PooledPieces? _heldBack;

    /// <summary>What the caller may send as the current message; null until the route is asked.</summary>
    private int? _routeBytesMax;

    /// <summary>True while only a part of a message has been sent.</summary>
    private bool _isInMessage;

    /// <summary>Why reading failed, after <see cref="ReadOutcome.Refused"/>.</summary>
    public EtcdError? ReadRefusal { get; private set; }

    /// <summary>Reads one message from the received data, if it is complete.</summary>
    /// <param name="codec">Decodes the message.</param>
    /// <param name="unary">True if the call is unary.</param>
    /// <param name="message">The message.</param>
    /// <param name="seen">The number of bytes that have arrived, if more are needed.</param>
    /// <param name="wanted">The number of bytes that are needed.</param>
    public ReadOutcome Take<T>(IMessageCodec<T> codec, bool unary, out T? message, out long seen, out long wanted)
        where T : class
    {
        message = null;
        wanted = 0;
        // Check for the end before reading the data, so that data that arrives in between is not missed.
        bool isAll = _stream.HasAllData || _stream.IsGone;
        ReadOnlySequence<byte> bytes = _stream.Read();
        seen = bytes.Length;
        int used = 0;
        try
        {
            var frame = MessageFrame.Read(bytes, _services.Limits.ReceiveBytesMax);
            switch (frame.State)
            {
                case not FrameState.TooLarge when frame.Length > IRoute.BodyBytesMin && frame.Length > RouteBytesMax():
                    used = (int)seen;
                    return Refuse(_head.Handler!.Route!.TooLarge(this));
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
                    // grpc-go treats a truncated header as the end of the stream.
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

    /// <summary>Waits for the next message. Never returns <see cref="ReadOutcome.NeedsMore"/>.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<(ReadOutcome Outcome, T? Message)> ReadAsync<T>(IMessageCodec<T> codec, bool unary, CancellationToken cancellation)
        where T : class
    {
        // The handler is done with the message before.
        Account.ReleaseRequest();
        while (true)
        {
            ReadOutcome outcome = Take(codec, unary, out T? message, out long seen, out long wanted);
            if (outcome != ReadOutcome.Message && _stream.IsAbandoned)
                throw new OperationCanceledException("the caller is gone");
            if (outcome != ReadOutcome.NeedsMore)
                return (outcome, message);
            if (seen == 0)
                await _stream.MoreAsync(seen, cancellation);
            else
                await WaitForRestAsync(seen, wanted, cancellation);
        }
    }

    /// <summary>Charges the request of a unary call that has to wait for its answer.</summary>
    public void KeepRequest()
    {
        if (Account is { Received: > ChargedRequestBytes } account)
            account.Charge(Math.Max(0, RequestCopies * account.Received - account.RequestMemory));
    }

    /// <summary>Sends the complete response of a unary call.</summary>
    public void Respond<T>(T message, IMessageCodec<T> codec, int size)
    {
        if (_traced)
            _answeredAt = DateTime.UtcNow;
        Send(message, codec, size, s_succeeded);
    }

    /// <summary>
    /// Sends one message of a stream, together with those held back before it, and waits until there is space for more. A message is held back if
    /// another follows at once. Calls must not overlap, and no call may follow a cancelled wait.
    /// </summary>
    public ValueTask SendAsync<T>(T message, IMessageCodec<T> codec, bool moreFollows, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        if (_stream.IsGone)
            throw new OperationCanceledException("the caller is gone");
        if (moreFollows || _heldBack is not null)
        {
            PooledPieces held = _heldBack ?? new PooledPieces();
            // If encoding fails, none of the buffer may be sent.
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

    /// <summary>Sends the held-back messages when the announced next message does not come.</summary>
    public void SendHeldBack()
    {
        if (_heldBack is not { } held)
            return;
        _heldBack = null;
        CountSent(held.Length);
        _stream.Connection.Responses.Send(_stream, TakeAnswer(), held, last: null);
    }

    /// <summary>The size of a message, if it may be sent.</summary>
    /// <exception cref="CallRefusedException">It is too large.</exception>
    public int CheckSize<T>(T message, IMessageCodec<T> codec)
    {
        int size = codec.SizeOf(message);
        CheckLength(size);
        return size <= Account.Budget.Capacity ? size : throw new CallRefusedException(Refusals.NoMemory);
    }

    /// <exception cref="CallRefusedException">A message of this length is too large.</exception>
    public void CheckLength(long length)
    {
        if (length > _services.Limits.SendBytesMax)
            throw new CallRefusedException(Refusals.ResponseTooLarge(length, _services.Limits.SendBytesMax));
    }

    /// <summary>Waits for more of a message. The caller may send more than its window only after the memory for all of it is reserved.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    private async ValueTask WaitForRestAsync(long seen, long wanted, CancellationToken cancellation)
    {
        if (_stream.MissingWindow(wanted) is > 0 and long missing)
        {
            // Padding uses up window without adding data (RFC 9113, 6.1), so one message can come here many times.
            if (!Account.HasRequestMemory)
                await Account.ReserveRequestAsync(RequestCopies * wanted, cancellation.CanBeCanceled ? cancellation : Cancellation);
            _stream.Admit((int)missing);
        }

        Account.Stall();
        await _stream.MoreAsync(seen, cancellation);
        Account.Resume();
    }

    private void CountSent(long bytes)
    {
        _services.Metrics.SentBytes.Add(bytes);
        Account.AddSent(bytes);
    }

    private void Send<T>(T message, IMessageCodec<T> codec, int size, ResponseField[]? last)
    {
        CountSent(size);
        if (size > SpanBytesMax || _head.IsGzip)
        {
            PooledPieces buffer = new();
            Put(message, codec, size, buffer);
            _stream.Connection.Responses.Send(_stream, TakeAnswer(), buffer, last);
            return;
        }

        Span<byte> bytes = (t_message ??= new byte[MessageFrame.HeaderBytes + SpanBytesMax]).AsSpan(0, MessageFrame.HeaderBytes + size);
        MessageFrame.WriteHeader(bytes, compressed: false, size);
        codec.Write(message, bytes[MessageFrame.HeaderBytes..]);
        _stream.Connection.Responses.Send(_stream, TakeAnswer(), bytes, last);
    }

    private void Put<T>(T message, IMessageCodec<T> codec, int size, PooledPieces buffer)
    {
        if (_head.IsGzip)
        {
            byte[] plain = new byte[size];
            codec.Write(message, plain);
            byte[] packed = Gzip.Compress(plain);
            PutPrefix(buffer, compressed: true, packed.Length);
            buffer.Write(packed);
            return;
        }

        PutPrefix(buffer, compressed: false, size);
        codec.Write(message, buffer);
    }

    private ReadOutcome Decode<T>(in MessageFrame frame, IMessageCodec<T> codec, bool unary, out T? message)
        where T : class
    {
        message = null;
        ReadOnlySequence<byte> payload = frame.Payload;
        if (frame.Flag > 1)
            return Refuse(Refusals.PayloadFormat(frame.Flag));
        PooledPieces? plain = null;
        try
        {
            if (frame.Flag == 1)
            {
                if (!_head.IsGzip)
                    return Refuse(Refusals.CompressedWithoutEncoding);
                plain = new PooledPieces();
                int bytesMax = Math.Min(RouteBytesMax(), _services.Limits.ReceiveBytesMax);
                if (!Gzip.TryDecompress(payload, bytesMax, plain))
                    return Refuse(bytesMax < _services.Limits.ReceiveBytesMax ? _head.Handler!.Route!.TooLarge(this) : Refusals.TooLargeDecompressed(bytesMax));
                if (!FitsDecompressed(plain.Length))
                    return Refuse(Account.Connection.Ledger.ShedReason);
                payload = plain.Read();
            }

            _services.Metrics.ReceivedBytes.Add(payload.Length);
            Account.AddReceived(payload.Length);
            if (RequestFields.Admit<T>(payload, Account, isKept: unary) is { } refusal)
                return Refuse(refusal);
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
        catch (OutOfMemoryException)
        {
            // Nothing has changed yet, so the caller can try again.
            return Refuse(Account.Connection.Ledger.ShedReason);
        }
        finally
        {
            plain?.Clear();
            // The caller's rights may change before the next message of a stream.
            _routeBytesMax = null;
        }
    }

    private int RouteBytesMax() => _routeBytesMax ??= Math.Max(IRoute.BodyBytesMin, _head.Handler?.Route?.BodyBytesMax(this) ?? int.MaxValue);

    /// <summary>A compressed message has reserved memory only for its size on the wire.</summary>
    private bool FitsDecompressed(long length) =>
        length <= UnreservedBytes || Account.Budget.HasFree(Account.Caller, Math.Min(RequestCopies * length - Account.RequestMemory, Account.Budget.ReservationMax));

    private ReadOutcome Refuse(EtcdError error)
    {
        ReadRefusal = error;
        return ReadOutcome.Refused;
    }

    private void ResetMessages()
    {
        _heldBack?.Clear();
        _heldBack = null;
        _isInMessage = false;
        _routeBytesMax = null;
        ReadRefusal = null;
    }
}
