using Google.Protobuf.Reflection;
using Tenet.Protocol.Calls;
using Tenet.Rpc.Calls;

namespace Tenet.Rpc.Gateway;

/// <summary>A duplex call: reads requests one after another from the body, which may stay open, and writes a line for each response.</summary>
internal sealed class DuplexGatewayMethod<TRequest, TResponse>(
    MethodDescriptor descriptor, DuplexMethod<TRequest, TResponse> method, MethodMetrics metrics) : StreamGatewayMethod<TResponse>(descriptor, metrics)
    where TRequest : class
{
    protected override async Task RunAsync(GatewayExchange exchange)
    {
        using GatewayCall call = exchange.Open(Path, endless: true);
        if (await IsOverAsync(exchange, call))
            return;
        GatewayRequestReader<TRequest> requests = new(exchange.Body, method.RequestCodec, this, Metrics, call);
        await StreamAsync(exchange, call, method.ResponseCodec, async output =>
        {
            await method.Handler(requests, output, call);
            // A refused request ends the call with that refusal, even if the handler treated it as a normal end by the caller.
            requests.ThrowIfRefused();
        });
    }
}
