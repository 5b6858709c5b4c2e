using Google.Protobuf;
using Tenet.Protocol.Calls;
using Tenet.Server.Gate;

namespace Tenet.Server.Services;

/// <summary>Gives rows of <see cref="Routes"/> their handlers, behind the gate. An overload with a codec is for a handler that encodes its own result.</summary>
internal sealed class MethodTable(CallGate gate)
{
    private readonly List<Method> _methods = [];

    public IReadOnlyList<Method> All => _methods;

    public void Unary<TRequest, TResponse>(Route<TRequest, TResponse> route, Func<TRequest, CallContext, ValueTask<TResponse>> handler)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new() =>
        Add(route, new UnaryMethod<TRequest, TResponse>(route.Path, ProtobufCodec<TRequest>.Instance, ProtobufCodec<TResponse>.Instance, gate.Unary(route, handler)));

    public void Keys<TRequest, TResponse>(
        Route<TRequest, TResponse> route, Func<TRequest, CallContext, ValueTask<Answer<TResponse>>> handler, IMessageCodec<TRequest>? requests = null)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new() =>
        Keys(route, handler, ProtobufCodec<TResponse>.Instance, WholeAnswers.WholeAsync, requests);

    /// <summary>A method whose response may be a cursor. Its <c>Handler</c> makes the same call, and drains the cursor.</summary>
    public void Keys<TRequest, TResponse, TResult>(
        Route<TRequest, TResponse> route,
        Func<TRequest, CallContext, ValueTask<Answer<TResult>>> handler,
        IMessageCodec<TResult> codec,
        Func<Answer<TResult>, CallContext, ValueTask<TResult>> drain,
        IMessageCodec<TRequest>? requests = null)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
        where TResult : class
    {
        Func<TRequest, CallContext, ValueTask<Answer<TResult>>> gated = gate.WithCursor(route, handler);
        async ValueTask<TResult> WholeAsync(TRequest request, CallContext context) => await drain(await gated(request, context), context);
        Add(route, new UnaryMethod<TRequest, TResult>(route.Path, requests ?? ProtobufCodec<TRequest>.Instance, codec, WholeAsync) { CursorHandler = gated });
    }

    /// <summary>A write with an ID. The gate and the metrics take it for the method of etcd that it stands for.</summary>
    public void Once<TRequest, TResponse>(
        Route<TRequest, TResponse> route, Func<TRequest, CallContext, ValueTask<Answer<TResponse>>> handler, IMessageCodec<TRequest>? requests = null)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
    {
        Keys((Route<TRequest, TResponse>)route.StandsFor!, handler, requests);
        _methods[^1] = _methods[^1] with { Path = route.Path, CountedAs = route.StandsFor!.Path };
    }

    public void Stream<TRequest, TResponse>(Route<TRequest, TResponse> route, Func<TRequest, IResponseWriter<TResponse>, CallContext, Task> handler)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new() =>
        Stream(route, handler, ProtobufCodec<TResponse>.Instance);

    public void Stream<TRequest, TResponse, TResult>(
        Route<TRequest, TResponse> route, Func<TRequest, IResponseWriter<TResult>, CallContext, Task> handler, IMessageCodec<TResult> codec)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
        where TResult : class =>
        Add(route, new ServerStreamMethod<TRequest, TResult>(
            route.Path, ProtobufCodec<TRequest>.Instance, codec, (request, responses, context) => gate.Stream(route, request, context, call => handler(request, responses, call))));

    public void Duplex<TRequest, TResponse>(Route<TRequest, TResponse> route, Func<IRequestReader<TRequest>, IResponseWriter<TResponse>, CallContext, Task> handler)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new() =>
        Duplex(route, handler, ProtobufCodec<TResponse>.Instance);

    public void Duplex<TRequest, TResponse, TResult>(
        Route<TRequest, TResponse> route, Func<IRequestReader<TRequest>, IResponseWriter<TResult>, CallContext, Task> handler, IMessageCodec<TResult> codec)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new() =>
        Add(route, new DuplexMethod<TRequest, TResult>(
            route.Path, ProtobufCodec<TRequest>.Instance, codec, (requests, responses, context) => gate.Stream(route, null, context, call => handler(requests, responses, call))));

    private void Add(Route route, Method method) => _methods.Add(method with { Route = gate.LimitsOf(route), Endless = route.IsEndless, IsQuick = route.IsQuick });
}
