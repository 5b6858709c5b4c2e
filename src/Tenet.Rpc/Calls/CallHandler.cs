using Tenet.Protocol.Calls;

namespace Tenet.Rpc.Calls;

/// <summary>Runs the calls of one method. There is one subclass for each call type: unary, server stream and duplex.</summary>
internal abstract class CallHandler(MethodMetrics metrics)
{
    /// <summary>The method's counters.</summary>
    public MethodMetrics Metrics { get; } = metrics;

    /// <summary>The path of the method.</summary>
    public string Path { get; private set; } = "";

    /// <summary>The method's limits for each caller; null if it has none.</summary>
    public IRoute? Route { get; private set; }

    /// <summary>Whether a stopping server cancels the call at once.</summary>
    public abstract bool Endless { get; }

    /// <summary>Whether a call may be answered on the thread that reads the connection.</summary>
    public abstract bool IsQuick { get; }

    /// <summary>Answers one call. The returned task never fails.</summary>
    public abstract ValueTask RunAsync(GrpcCall call);

    /// <summary>Creates the handler for a row of the method table.</summary>
    public static CallHandler Of(Method method, RpcMetrics metrics)
    {
        if (method.CountedAs is { } path)
            method = method with { Path = path };
        CallHandler handler = method.Accept(new Maker(metrics));
        handler.Path = method.Path;
        handler.Route = method.Route;
        return handler;
    }

    private sealed class Maker(RpcMetrics metrics) : IMethodVisitor<CallHandler>
    {
        public CallHandler VisitUnary<TRequest, TResponse>(UnaryMethod<TRequest, TResponse> method)
            where TRequest : class
            where TResponse : class => new UnaryHandler<TRequest, TResponse>(method, MetricsOf(method, "unary"));

        public CallHandler VisitServerStream<TRequest, TResponse>(ServerStreamMethod<TRequest, TResponse> method)
            where TRequest : class
            where TResponse : class => new ServerStreamHandler<TRequest, TResponse>(method, MetricsOf(method, "server_stream"));

        public CallHandler VisitDuplex<TRequest, TResponse>(DuplexMethod<TRequest, TResponse> method)
            where TRequest : class => new DuplexHandler<TRequest, TResponse>(method, MetricsOf(method, "bidi_stream"));

        private MethodMetrics MetricsOf(Method method, string shape) => new(metrics, shape, method.Service, method.Name);
    }
}
