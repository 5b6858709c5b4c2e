using System.Buffers;
using System.IO.Pipelines;
using Google.Protobuf;
using Tenet.Json;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Rpc.Calls;

namespace Tenet.Rpc.Gateway;

/// <summary>The body of a request: JSON messages one after another, read as they arrive.</summary>
internal sealed class GatewayBody(PipeReader reader, CallServices services, GatewayAccount account)
{
    /// <summary>
    /// The maximum bytes of JSON for one byte of a message: a byte is 4/3 characters of base64, and an escaped character has six bytes, which makes
    /// 8. A longer body cannot contain a message within the size limit.
    /// </summary>
    private const int JsonBytesPerByte = 8;

    /// <summary>A longer message is read only after memory is reserved for the longest.</summary>
    private const int UnreservedBytes = 64 * 1024;

    private readonly JsonScanner _scanner = new();

    private long JsonBytesMax => (long)services.Limits.ReceiveBytesMax * JsonBytesPerByte;

    /// <summary>The next message, or null when the body is at its end.</summary>
    /// <exception cref="RefusalException">The next data is not a valid message of this type.</exception>
    public async ValueTask<T?> ReadAsync<T>(IMessageCodec<T> codec, MessageShape shape, CancellationToken cancellation)
        where T : class
    {
        _scanner.Reset();
        account.Call.ReleaseRequest();
        long scanned = 0;
        while (true)
        {
            ReadResult read = await (scanned == 0 ? reader.ReadAsync(cancellation) : ReadRestAsync(scanned, cancellation));
            ReadOnlySequence<byte> buffer = read.Buffer;
            // After a refusal, all received data is discarded.
            SequencePosition used = buffer.End;
            SequencePosition seen = buffer.End;
            try
            {
                ScanOutcome outcome = Scan(buffer.Slice(scanned), ref scanned);
                if (outcome == ScanOutcome.NeedsMore && read.IsCompleted)
                    outcome = EndOfBody();
                if (_scanner.IsBlank && read.IsCompleted)
                    return null;
                if (outcome == ScanOutcome.Complete)
                {
                    T message = Decode(buffer.Slice(0, scanned), codec, shape);
                    used = seen = buffer.GetPosition(scanned);
                    return message;
                }

                if (scanned > JsonBytesMax)
                    throw GatewayRefusals.MessageTooLarge(JsonBytesMax).ToException();
                used = buffer.Start;
            }
            finally
            {
                reader.AdvanceTo(used, seen);
            }
        }
    }

    private async ValueTask<ReadResult> ReadRestAsync(long scanned, CancellationToken cancellation)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation, account.Cut);
        try
        {
            // Ordinary JSON is a third longer than its message. Longer text is charged as it comes.
            long reserved = Math.Min(4L * services.Limits.ReceiveBytesMax, account.Call.Budget.ReservationMax);
            if (scanned > UnreservedBytes && !account.Call.HasRequestMemory)
                await account.Call.ReserveRequestAsync(reserved, ended.Token);
            long extra = scanned > UnreservedBytes ? Math.Max(0, scanned - reserved / 2) : scanned;
            account.Call.Charge(extra);
            // The line end after a message does not begin the next one, so a stream may be idle after it.
            if (!_scanner.IsBlank || scanned > UnreservedBytes)
                account.Call.Stall();
            ReadResult read = await reader.ReadAsync(ended.Token);
            account.Call.Resume();
            account.Call.Charge(-extra);
            return read;
        }
        catch (OperationCanceledException) when (account.Call.ShedReason is { } reason)
        {
            throw reason.ToException();
        }
    }

    private ScanOutcome EndOfBody() => _scanner.IsBlank || _scanner.End() ? ScanOutcome.Complete : throw GatewayRefusals.CutBody.ToException();

    private ScanOutcome Scan(in ReadOnlySequence<byte> news, ref long scanned)
    {
        foreach (ReadOnlyMemory<byte> piece in news)
        {
            ScanOutcome outcome = _scanner.Feed(piece.Span, out int consumed);
            scanned += consumed;
            if (outcome == ScanOutcome.Refused)
                throw GatewayRefusals.InvalidJson(_scanner.Refusal).ToException();
            if (outcome == ScanOutcome.Complete)
                return outcome;
        }

        return ScanOutcome.NeedsMore;
    }

    private T Decode<T>(in ReadOnlySequence<byte> json, IMessageCodec<T> codec, MessageShape shape)
    {
        byte[]? joined = json.IsSingleSegment ? null : ArrayPool<byte>.Shared.Rent(checked((int)json.Length));
        try
        {
            ReadOnlySpan<byte> text = json.FirstSpan;
            if (joined is not null)
            {
                json.CopyTo(joined);
                text = joined.AsSpan(0, (int)json.Length);
            }

            using WireBuffer wire = new();
            JsonMessageReader.Read(text.TrimStart(" \t\r\n"u8), shape, wire);
            if (wire.Length > services.Limits.ReceiveBytesMax)
                throw Refusals.MessageTooLarge((uint)wire.Length, services.Limits.ReceiveBytesMax).ToException();
            services.Metrics.ReceivedBytes.Add(wire.Length);
            account.Call.AddReceived(wire.Length);
            ReadOnlySequence<byte> message = new(wire.Written);
            if (RequestFields.Admit<T>(message, account.Call, isKept: !account.Call.IsEndless) is { } refusal)
                throw refusal.ToException();
            return codec.Read(message);
        }
        catch (JsonRefusedException refused)
        {
            throw GatewayRefusals.InvalidJson(refused.Message).ToException();
        }
        catch (InvalidProtocolBufferException broken)
        {
            throw GatewayRefusals.InvalidMessage(broken.Message).ToException();
        }
        finally
        {
            if (joined is not null)
                ArrayPool<byte>.Shared.Return(joined);
        }
    }
}
