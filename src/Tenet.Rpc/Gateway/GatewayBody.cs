using System.Buffers;
using System.IO.Pipelines;
using Google.Protobuf;
using Tenet.Foundation.Guests;
using Tenet.Foundation.Logging;
using Tenet.Json;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Rpc.Calls;
using Tenet.Transport.Listening;

namespace Tenet.Rpc.Gateway;

/// <summary>The body of a request: JSON messages one after another. Text is converted and dropped as it arrives, so only the message takes memory.</summary>
/// <param name="reader">The text.</param>
/// <param name="declaredBytes">The length of a body that has one message; null if it is not known.</param>
/// <param name="services">The objects that all calls share.</param>
/// <param name="account">Is charged for the message.</param>
internal sealed class GatewayBody(PipeReader reader, long? declaredBytes, CallServices services, GatewayAccount account)
{
    /// <summary>The limits are checked after each piece of text.</summary>
    private const int PieceBytes = 16 * 1024;

    /// <summary>A message grows beyond this only after memory is reserved for all of it.</summary>
    private const int UnreservedBytes = 32 * 1024;

    /// <summary>The memory of a request for each of its bytes: its buffer, the parsed message, its entry in the log, and its record.</summary>
    private const int RequestCopies = 4;

    /// <summary>etcd's refusal names the size of the message. So one that is too large is counted on, without memory, for this long.</summary>
    private static readonly TimeSpan CountTime = TimeSpan.FromSeconds(1);

    private readonly JsonScanner _scanner = new();

    /// <summary>True if a message was refused for its JSON, and not for its size or its caller.</summary>
    public bool IsInvalid { get; private set; }

    /// <summary>The next message, or null when the body is at its end.</summary>
    /// <exception cref="RefusalException">The next data is not a valid message of this type.</exception>
    public async ValueTask<T?> ReadAsync<T>(IMessageCodec<T> codec, GatewayMethod method, CallContext call, CancellationToken cancellation)
        where T : class
    {
        _scanner.Reset();
        account.Call.ReleaseRequest();
        JsonLimits limits = new(services.Limits.ReceiveBytesMax, method.Route, call);
        limits.Check(declaredBytes ?? 0, messageBytes: 0);
        using WireBuffer wire = new(services.Limits.ReceiveBytesMax);
        try
        {
            JsonMessageReader json = new(method.RequestShape, wire);
            if (!await ConvertAsync(json, wire, limits, cancellation))
                return null;
            json.End();
            return wire.IsTooLong ? throw limits.TooLarge(wire.Length) : Decode(wire, codec);
        }
        catch (JsonRefusedException refused)
        {
            throw Invalid(GatewayRefusals.InvalidJson(refused.Message));
        }
        catch (InvalidProtocolBufferException broken)
        {
            throw Invalid(GatewayRefusals.InvalidMessage(broken.Message));
        }
        catch (OperationCanceledException) when (account.Call.ShedReason is { } reason)
        {
            throw reason.ToException();
        }
        catch (OutOfMemoryException)
        {
            // Nothing has changed yet, so the caller can try again.
            throw account.Call.Connection.Ledger.ShedReason.ToException();
        }
    }

    private static void CancelRead(object? reader) => ((PipeReader)reader!).CancelPendingRead();

    /// <summary>Reads up to the end of one value. False if the body has none.</summary>
    private async ValueTask<bool> ConvertAsync(JsonMessageReader json, WireBuffer wire, JsonLimits limits, CancellationToken cancellation)
    {
        long textBytes = 0;
        ITimer? counting = null;
        // A read that ends by its token would leave the body unusable, and a caller that is still sending would not get the refusal.
        await using CancellationTokenRegistration shedding = account.Cut.UnsafeRegister(CancelRead, reader);
        try
        {
            while (true)
            {
                ReadResult read = await (textBytes == 0 ? reader.ReadAsync(cancellation) : ReadRestAsync(wire, cancellation));
                bool isComplete = Take(read.Buffer, json, out int used);
                textBytes += used;
                limits.Check(textBytes, wire.Length);
                if (isComplete)
                    return true;
                if (read.IsCompleted && used == 0)
                    return _scanner.IsBlank || _scanner.End() ? !_scanner.IsBlank : throw Invalid(GatewayRefusals.CutBody);
                if (account.Call.ShedReason is { } shed)
                    throw shed.ToException();
                if (!wire.IsTooLong)
                    continue;
                if (read.IsCanceled)
                    throw limits.TooLarge(wire.Length);
                account.Call.ReleaseRequest();
                counting ??= Guard.Timer(TimeProvider.System, reader.CancelPendingRead, CountTime, Timeout.InfiniteTimeSpan, NoLog.Instance);
            }
        }
        finally
        {
            // This waits for a callback that has begun, so that it cannot hit the connection's next request.
            if (counting is not null)
                await counting.DisposeAsync();
        }
    }

    /// <summary>Converts the next piece of the received text, and gives it back to the reader. True at the end of the value.</summary>
    private bool Take(in ReadOnlySequence<byte> received, JsonMessageReader json, out int used)
    {
        used = 0;
        try
        {
            foreach (ReadOnlyMemory<byte> piece in received.Slice(0, Math.Min(received.Length, PieceBytes)))
            {
                bool isComplete = json.Feed(_scanner, piece.Span, out int accepted);
                used += accepted;
                if (isComplete)
                    return true;
            }

            return false;
        }
        finally
        {
            reader.AdvanceTo(received.GetPosition(used));
        }
    }

    private async ValueTask<ReadResult> ReadRestAsync(WireBuffer wire, CancellationToken cancellation)
    {
        // A buffer is up to twice as large as its content.
        long held = wire.IsTooLong ? 0 : 2 * wire.Length;
        if (held > 2 * UnreservedBytes && !account.Call.HasRequestMemory)
            await ReserveAsync(held, cancellation);
        long extra = Math.Max(0, held - account.Call.RequestMemory);
        account.Call.Charge(extra);
        // The line end after a message does not begin the next one, so a stream may be idle after it.
        if (!_scanner.IsBlank)
            account.Call.Stall();
        ReadResult read = await reader.ReadAsync(cancellation);
        account.Call.Resume();
        account.Call.Charge(-extra);
        return read;
    }

    private async ValueTask ReserveAsync(long held, CancellationToken cancellation)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation, account.Cut);
        long longest = Math.Min(declaredBytes ?? long.MaxValue, services.Limits.ReceiveBytesMax);
        // The connection reads ahead while the request waits.
        long waiting = held + SocketConnections.ReadAheadBytes;
        account.Call.Charge(waiting);
        await account.Call.ReserveRequestAsync(Math.Min(RequestCopies * longest, account.Call.Budget.ReservationMax), ended.Token);
        account.Call.Charge(-waiting);
    }

    private RefusalException Invalid(EtcdError refusal)
    {
        IsInvalid = true;
        return refusal.ToException();
    }

    private T Decode<T>(WireBuffer wire, IMessageCodec<T> codec)
    {
        services.Metrics.ReceivedBytes.Add(wire.Length);
        account.Call.AddReceived(wire.Length);
        ReadOnlySequence<byte> message = new(wire.Written);
        if (RequestFields.Admit<T>(message, account.Call, isKept: !account.Call.IsEndless) is { } refusal)
            throw refusal.ToException();
        return codec.Read(message);
    }
}
