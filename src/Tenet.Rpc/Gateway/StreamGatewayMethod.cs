using Google.Protobuf.Reflection;
using Tenet.Json;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Rpc.Calls;

namespace Tenet.Rpc.Gateway;

/// <summary>The base class for streams: writes lines of <c>{"result":…}</c>, and a last line of <c>{"error":…}</c> if the call fails.</summary>
internal abstract class StreamGatewayMethod<TResponse>(MethodDescriptor descriptor, MethodMetrics metrics) : GatewayMethod(descriptor)
{
    protected MethodMetrics Metrics { get; } = metrics;

    protected async Task StreamAsync(
        GatewayExchange exchange, GatewayCall call, IMessageCodec<TResponse> codec, Func<IResponseWriter<TResponse>, Task> handler)
    {
        long started = Metrics.Start();
        exchange.Account.Call.IsEndless = true;
        EtcdError? error = null;
        try
        {
            await handler(new Writer(this, exchange, codec));
        }
        catch (Exception failure)
        {
            error = exchange.Judge(failure, call);
        }

        Metrics.Handled(error?.Code ?? StatusCode.Ok, started);
        if (exchange.Reply.IsInMessage)
            exchange.Account.Abort();
        else if (!exchange.Aborted.IsCancellationRequested)
            await exchange.Reply.EndStreamAsync(error);
    }

    private sealed class Writer(StreamGatewayMethod<TResponse> method, GatewayExchange exchange, IMessageCodec<TResponse> codec) : IResponseWriter<TResponse>, ICursorWriter
    {
        public async ValueTask WriteAsync(TResponse message, CancellationToken cancellation, bool moreFollows = false)
        {
            method.Metrics.Sent.Increment();
            using JsonOutput line = new();
            line.Write("{\"result\":"u8);
            method.Write(exchange, line, message, codec, html: true);
            line.Write(LineEnd);
            await exchange.Account.WhileSendingAsync(line.Length, exchange.Reply.SendLineAsync(line, moreFollows, cancellation));
        }

        public async ValueTask WriteAsync(AnswerCursor cursor, CancellationToken cancellation)
        {
            method.Metrics.Sent.Increment();
            using JsonOutput line = new();
            line.Write("{\"result\":"u8);
            try
            {
                await method.WriteAsync(exchange, line, cursor, isLine: true, cancellation);
            }
            finally
            {
                // Its chunk has begun by now, or the next line is whole: this one, or an error.
                exchange.Reply.LineBytes = null;
            }

            line.Write(LineEnd);
            await exchange.Account.WhileSendingAsync(line.Length, exchange.Reply.SendLineAsync(line, moreFollows: false, cancellation));
        }
    }
}
