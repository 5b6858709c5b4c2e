namespace Tenet.Protocol.Calls;

/// <summary>A gRPC method: its path and its handler. There is one derived class for each type of call that etcd uses.</summary>
public abstract record Method(string Path)
{
    /// <summary>
    /// True if the call continues until the client ends it, so that a stopping member cancels it instead of waiting. This always applies to
    /// duplex calls.
    /// </summary>
    public bool Endless { get; init; }

    /// <summary>
    /// True if the handler never blocks its thread: it answers within microseconds or returns a task at once. Such calls, and the requests
    /// of such streams, run on the thread that reads their connection, which is much cheaper.
    /// </summary>
    public bool IsQuick { get; init; }

    /// <summary>The method's limits for each caller; null if it has none.</summary>
    internal IRoute? Route { get; init; }

    /// <summary>The path under which metrics, accounts, traces and logs name its calls; null for its own.</summary>
    internal string? CountedAs { get; init; }

    /// <summary>The full service name: <c>etcdserverpb.KV</c> for <c>/etcdserverpb.KV/Put</c>.</summary>
    public string Service => Path[1..Path.LastIndexOf('/')];

    /// <summary>The method name: <c>Put</c> for <c>/etcdserverpb.KV/Put</c>.</summary>
    public string Name => Path[(Path.LastIndexOf('/') + 1)..];

    /// <summary>Creates the same method with an observer for its messages.</summary>
    public abstract Method Observed(ICallObserver observer);

    /// <summary>Calls the visitor's method for this type of call.</summary>
    /// <exception cref="NotSupportedException">The type of call is unknown.</exception>
    public virtual T Accept<T>(IMethodVisitor<T> visitor) =>
        throw new NotSupportedException($"{Path} is a {GetType()}; a transport answers only unary, server stream and duplex methods");
}

/// <summary>A method with one request and one response.</summary>
public sealed record UnaryMethod<TRequest, TResponse>(
    string Path,
    IMessageCodec<TRequest> RequestCodec,
    IMessageCodec<TResponse> ResponseCodec,
    Func<TRequest, CallContext, ValueTask<TResponse>> Handler) : Method(Path)
    where TRequest : class
    where TResponse : class
{
    private readonly Func<TRequest, CallContext, ValueTask<Answer<TResponse>>>? _cursorHandler;
    private readonly Delegate? _standsFor;

    /// <summary>
    /// Answers as <see cref="Handler"/> does, but gives a large response as a cursor. It is null in a copy with another <see cref="Handler"/>, which
    /// must not be bypassed.
    /// </summary>
    internal Func<TRequest, CallContext, ValueTask<Answer<TResponse>>>? CursorHandler
    {
        get => ReferenceEquals(_standsFor, Handler) ? _cursorHandler : null;
        init => (_cursorHandler, _standsFor) = (value, Handler);
    }

    /// <summary>Calls the method for a transport that can send a cursor.</summary>
    internal async ValueTask<Answer<TResponse>> AnswerAsync(TRequest request, CallContext context) =>
        CursorHandler is { } handler ? await handler(request, context).ConfigureAwait(true) : new(await Handler(request, context).ConfigureAwait(true));

    /// <inheritdoc/>
    public override T Accept<T>(IMethodVisitor<T> visitor) => visitor.VisitUnary(this);

    /// <inheritdoc/>
    public override Method Observed(ICallObserver observer) => this with
    {
        // The observer may block.
        IsQuick = false,
        Handler = async (request, context) =>
        {
            observer.Received(context, request, null);
            TResponse response;
            try
            {
                response = await Handler(request, context).ConfigureAwait(false);
            }
            catch (Exception failure)
            {
                observer.Sent(context, null, failure);
                throw;
            }

            observer.Sent(context, response, null);
            return response;
        },
    };
}

/// <summary>A method with one request and a stream of responses.</summary>
public sealed record ServerStreamMethod<TRequest, TResponse>(
    string Path,
    IMessageCodec<TRequest> RequestCodec,
    IMessageCodec<TResponse> ResponseCodec,
    Func<TRequest, IResponseWriter<TResponse>, CallContext, Task> Handler) : Method(Path)
    where TRequest : class
    where TResponse : class
{
    /// <inheritdoc/>
    public override T Accept<T>(IMethodVisitor<T> visitor) => visitor.VisitServerStream(this);

    /// <inheritdoc/>
    public override Method Observed(ICallObserver observer) => this with
    {
        Handler = (request, output, context) =>
        {
            observer.Received(context, request, null);
            return Handler(request, new ObservedWriter<TResponse>(output, context, observer), context);
        },
    };
}

/// <summary>A method with streams in both directions. (etcd's API has no method with a stream of requests and one response.)</summary>
public sealed record DuplexMethod<TRequest, TResponse>(
    string Path,
    IMessageCodec<TRequest> RequestCodec,
    IMessageCodec<TResponse> ResponseCodec,
    Func<IRequestReader<TRequest>, IResponseWriter<TResponse>, CallContext, Task> Handler) : Method(Path)
    where TRequest : class
{
    /// <inheritdoc/>
    public override T Accept<T>(IMethodVisitor<T> visitor) => visitor.VisitDuplex(this);

    /// <inheritdoc/>
    public override Method Observed(ICallObserver observer) => this with
    {
        // The observer may block.
        IsQuick = false,
        Handler = (requests, output, context) =>
            Handler(new ObservedReader<TRequest>(requests, context, observer), new ObservedWriter<TResponse>(output, context, observer), context),
    };
}
