using Google.Protobuf;
using Tenet.Client.Calls;
using Tenet.Protocol.Calls;

namespace Tenet.Proxy.Calls;

/// <summary>Creates the method table of the proxy.</summary>
internal static class MethodRows
{
    /// <summary>Services whose calls may change permissions or keys that the proxy does not know.</summary>
    private static readonly string[] Changing = ["etcdserverpb.Auth", "v3lockpb.Lock", "v3electionpb.Election"];

    /// <summary>Creates a unary method that the proxy handles itself.</summary>
    public static Method Unary<TRequest, TResponse>(ClientMethod<TRequest, TResponse> method, Func<TRequest, CallContext, ValueTask<TResponse>> handler)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
        => new UnaryMethod<TRequest, TResponse>(method.Path, method.RequestCodec, method.ResponseCodec, handler);

    /// <summary>Creates a unary method whose large answers are passed on in pieces, unless the calls are observed.</summary>
    public static Method Piecewise<TRequest, TResponse>(ClientMethod<TRequest, TResponse> method, Func<TRequest, CallContext, ValueTask<Answer<TResponse>>> handler)
        where TRequest : class
        where TResponse : class
    {
        return new UnaryMethod<TRequest, TResponse>(method.Path, method.RequestCodec, method.ResponseCodec, WholeAsync) { CursorHandler = handler };

        async ValueTask<TResponse> WholeAsync(TRequest request, CallContext context) =>
            await Upstream.WholeAsync(await handler(request, context), method.ResponseCodec, context.Account, context.Cancellation);
    }

    /// <summary>Creates a duplex method that the proxy handles itself.</summary>
    public static Method Duplex<TRequest, TResponse>(
        ClientMethod<TRequest, TResponse> method, Func<IRequestReader<TRequest>, IResponseWriter<TResponse>, CallContext, Task> handler)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
        => new DuplexMethod<TRequest, TResponse>(method.Path, method.RequestCodec, method.ResponseCodec, handler);

    /// <summary>Adds a forwarding method for each of etcd's calls that is not in the given table.</summary>
    /// <param name="own">The methods that the proxy handles itself.</param>
    /// <param name="upstream">The servers for forwarded calls.</param>
    /// <param name="changed">Called after each call that may have changed permissions, or keys that it does not name.</param>
    public static IReadOnlyList<Method> Complete(IReadOnlyList<Method> own, Upstream upstream, Action changed)
    {
        HashSet<string> taken = [.. own.Select(static method => method.Path)];
        IEnumerable<MethodRoute> others = Routes.Methods.Where(route => !route.IsOwn && !taken.Contains(route.Path));
        return [.. own, .. others.Select(route => Passed(route, upstream, changed))];
    }

    private static Method Passed(MethodRoute route, Upstream upstream, Action changed)
    {
        string path = route.Path;
        ClientMethod<RawMessage, RawMessage> raw = new(path, RawCodec.Instance, RawCodec.Instance);
        if (route.Describe().IsServerStreaming)
        {
            return new ServerStreamMethod<RawMessage, RawMessage>(
                path, RawCodec.Instance, RawCodec.Instance, (request, output, context) => upstream.StreamAsync(raw, request, output, Caller.Of(context), context.Cancellation))
            {
                Endless = route.IsEndless,
            };
        }

        if (!Changing.Contains(route.Service))
            return Piecewise(raw, (request, context) => upstream.BeginAsync(raw, request, Caller.Of(context), context.Account, context.Cancellation));

        return new UnaryMethod<RawMessage, RawMessage>(path, RawCodec.Instance, RawCodec.Instance, async (request, context) =>
        {
            try
            {
                return await upstream.CallAsync(raw, request, Caller.Of(context), context.Cancellation);
            }
            finally
            {
                changed();
            }
        })
        {
            Endless = route.IsEndless,
        };
    }
}
