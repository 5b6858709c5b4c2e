using Google.Protobuf.Reflection;
using Tenet.Json;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Rpc.Calls;
using Tenet.Transport.Listening;
using Tenet.Transport.Tls;

namespace Tenet.Rpc.Gateway;

/// <summary>Answers the calls of one method in JSON. There is one subclass for each call type, and one for methods that are not in the method table.</summary>
internal abstract class GatewayMethod(MethodDescriptor descriptor)
{
    private const int PieceBytes = 64 * 1024;

    /// <summary>A line of a stream up to this size is held whole if the budget allows, so that it is encoded only once.</summary>
    private const int WholeLineBytes = 4 * 1024 * 1024;

    /// <summary>The memory of JSON for each byte of its message: the text, and its copy in the connection's buffer.</summary>
    private const int JsonCopies = 3;

    /// <summary>The method's path in the table.</summary>
    public string Path { get; } = $"/{descriptor.Service.FullName}/{descriptor.Name}";

    public MessageShape RequestShape { get; } = MessageShape.Of(descriptor.InputType);

    protected MessageShape ResponseShape { get; } = MessageShape.Of(descriptor.OutputType);

    /// <summary>What follows the message in a line of a stream.</summary>
    protected static ReadOnlySpan<byte> LineEnd => "}\n"u8;

    /// <summary>The method's limits for each caller; null if it has none.</summary>
    public IRoute? Route { get; private set; }

    /// <summary>True if more requests may arrive while responses are sent.</summary>
    public bool IsDuplex { get; } = descriptor.IsClientStreaming;

    /// <summary>Answers one request. Throws only when the caller is gone.</summary>
    public Task AnswerAsync(GatewayExchange exchange)
    {
        CallAccount call = exchange.Account.Call;
        call.Method = Path;
        if (call.Connection.Slot?.Allows(Path) != false)
            return RunAsync(exchange);
        call.Failure = call.Connection.FullReason;

        // A spare connection would be refused for ever, and a client of JSON dials again only if it has lost its connection.
        if (call.Connection.Slot is { IsSpare: true } && DescriptorReserve.CanAccept(ListenerKind.Clients))
            call.Connection.Disconnect();
        return exchange.Reply.RefuseAsync(call.Failure).AsTask();
    }

    /// <summary>Creates the gateway handler of a method. <paramref name="row"/> is null if the method is not in the method table.</summary>
    public static GatewayMethod Of(MethodDescriptor descriptor, Method? row, CallHandler? handler)
    {
        GatewayMethod method = row is null ? new MissingGatewayMethod(descriptor) : row.Accept(new Maker(descriptor, handler!.Metrics));
        method.Route = row?.Route;
        return method;
    }

    /// <inheritdoc cref="AnswerAsync"/>
    protected abstract Task RunAsync(GatewayExchange exchange);

    /// <summary>Reads the only request message, and sends a refusal if it is invalid. An empty body is an empty message.</summary>
    /// <returns>The message, or null after a refusal.</returns>
    protected async ValueTask<T?> ReadOnlyRequestAsync<T>(GatewayExchange exchange, GatewayCall call, IMessageCodec<T> codec)
        where T : class
    {
        EtcdError refusal;
        try
        {
            return await exchange.Body.ReadAsync(codec, this, call, exchange.Aborted) ?? codec.Read(default);
        }
        catch (RefusalException refused)
        {
            refusal = refused.Error;
        }

        exchange.Account.Call.Failure = refusal;
        await exchange.Reply.RefuseAsync(refusal);
        return null;
    }

    /// <summary>Refuses a call that has expired or was cancelled before it starts. Returns true if it did.</summary>
    protected static async ValueTask<bool> IsOverAsync(GatewayExchange exchange, GatewayCall call)
    {
        if (!call.Cancellation.IsCancellationRequested)
            return false;
        call.Failure = call.WhyCanceled();
        await exchange.Reply.RefuseAsync(call.Failure);
        return true;
    }

    /// <summary>Writes a message as JSON.</summary>
    protected void Write<T>(GatewayExchange exchange, JsonOutput output, T message, IMessageCodec<T> codec, bool html)
    {
        CountSent(exchange, codec.SizeOf(message));
        using JsonMessageWriter writer = new(output);
        writer.Begin(ResponseShape, html);
        codec.Write(message, writer);
        writer.End();
    }

    /// <summary>
    /// Writes a large message as JSON. What is too long to hold is sent in parts meanwhile, as fast as the caller reads; <paramref name="output"/> then
    /// gets the last part.
    /// </summary>
    /// <param name="exchange">The request.</param>
    /// <param name="output">Has the text before the message.</param>
    /// <param name="cursor">The message. It is disposed.</param>
    /// <param name="isLine">True for a line of a stream.</param>
    /// <param name="cancellation">Fires when the call ends.</param>
    protected async ValueTask WriteAsync(GatewayExchange exchange, JsonOutput output, AnswerCursor cursor, bool isLine, CancellationToken cancellation)
    {
        using AnswerCursor owned = cursor;
        if (cursor.Length > exchange.Services.Limits.SendBytesMax)
            throw new CallRefusedException(Refusals.ResponseTooLarge(cursor.Length, exchange.Services.Limits.SendBytesMax));
        CallAccount account = exchange.Account.Call;
        long wholeBytesMax = isLine ? Math.Min(WholeLineBytes, account.Budget.ReservationMax / JsonCopies) : PieceBytes;
        bool isWhole = cursor.Length <= wholeBytesMax;
        long reserved = JsonCopies * (isWhole ? cursor.Length : PieceBytes + cursor.OvershootMax);
        await account.ReserveAsync(reserved, cancellation);
        if (isLine && !isWhole && exchange.Reply.NeedsLineLength)
            exchange.Reply.LineBytes = output.Length + await MeasureAsync(cursor, cancellation) + LineEnd.Length;
        using JsonMessageWriter writer = new(output);
        writer.Begin(ResponseShape, html: isLine);
        while (await cursor.WriteNextAsync(writer, PieceBytes, cancellation))
        {
            if (!isWhole && output.Length >= PieceBytes)
                await exchange.Account.WhileSendingAsync(0, exchange.Reply.SendPartAsync(output, cancellation));
        }

        writer.End();
        CountSent(exchange, cursor.Length);
        account.Charge(-reserved);
    }

    /// <summary>Encodes a message only to learn the length of its JSON, and rewinds it.</summary>
    private async ValueTask<long> MeasureAsync(AnswerCursor cursor, CancellationToken cancellation)
    {
        using JsonOutput piece = new();
        using JsonMessageWriter writer = new(piece);
        writer.Begin(ResponseShape, html: true);
        long length = 0;
        while (await cursor.WriteNextAsync(writer, PieceBytes, cancellation))
        {
            length += piece.Length;
            // Empties it for the next piece.
            piece.Dispose();
        }

        writer.End();
        cursor.Rewind();
        return length + piece.Length;
    }

    private static void CountSent(GatewayExchange exchange, long bytes)
    {
        exchange.Services.Metrics.SentBytes.Add(bytes);
        exchange.Account.Call.AddSent(bytes);
    }

    private sealed class Maker(MethodDescriptor descriptor, MethodMetrics metrics) : IMethodVisitor<GatewayMethod>
    {
        public GatewayMethod VisitUnary<TRequest, TResponse>(UnaryMethod<TRequest, TResponse> method)
            where TRequest : class
            where TResponse : class => new UnaryGatewayMethod<TRequest, TResponse>(descriptor, method, metrics);

        public GatewayMethod VisitServerStream<TRequest, TResponse>(ServerStreamMethod<TRequest, TResponse> method)
            where TRequest : class
            where TResponse : class => new ServerStreamGatewayMethod<TRequest, TResponse>(descriptor, method, metrics);

        public GatewayMethod VisitDuplex<TRequest, TResponse>(DuplexMethod<TRequest, TResponse> method)
            where TRequest : class => new DuplexGatewayMethod<TRequest, TResponse>(descriptor, method, metrics);
    }
}
