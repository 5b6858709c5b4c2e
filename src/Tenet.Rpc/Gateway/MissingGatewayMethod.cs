using Google.Protobuf.Reflection;
using Tenet.Protocol.Errors;

namespace Tenet.Rpc.Gateway;

/// <summary>A method that has a path and no row in the table: answered as gRPC answers it.</summary>
internal sealed class MissingGatewayMethod(MethodDescriptor descriptor) : GatewayMethod(descriptor)
{
    private readonly bool _streams = descriptor.IsServerStreaming;

    protected override async Task RunAsync(GatewayExchange exchange)
    {
        EtcdError error = exchange.Services.Handlers.RefusalFor(Path);
        await (_streams ? exchange.Reply.EndStreamAsync(error) : exchange.Reply.RefuseAsync(error));
    }
}
