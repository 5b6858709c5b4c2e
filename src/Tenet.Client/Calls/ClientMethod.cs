using Google.Protobuf;
using Tenet.Protocol.Calls;

namespace Tenet.Client.Calls;

/// <summary>A gRPC method for a client: its path and the codecs of its messages.</summary>
public sealed record ClientMethod<TRequest, TResponse>(string Path, IMessageCodec<TRequest> RequestCodec, IMessageCodec<TResponse> ResponseCodec)
    where TRequest : class
    where TResponse : class;

/// <summary>Creates <see cref="ClientMethod{TRequest, TResponse}"/> objects.</summary>
public static class ClientMethod
{
    /// <summary>Creates a method that uses the generated codecs of its messages.</summary>
    public static ClientMethod<TRequest, TResponse> Of<TRequest, TResponse>(string path)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
        => new(path, ProtobufCodec<TRequest>.Instance, ProtobufCodec<TResponse>.Instance);

    /// <summary>Creates the method of a row in <see cref="Routes"/>.</summary>
    internal static ClientMethod<TRequest, TResponse> Of<TRequest, TResponse>(Route<TRequest, TResponse> route)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
        => Of<TRequest, TResponse>(route.Path);
}
