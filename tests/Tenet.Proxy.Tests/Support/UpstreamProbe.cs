using System.Collections.Concurrent;
using Tenet.Client.Calls;
using Tenet.Protocol.Errors;

namespace Tenet.Proxy.Tests.Support;

/// <summary>Stands between the proxy and the server: notes which calls are made, and breaks streams.</summary>
internal sealed class UpstreamProbe(ICallInvoker server) : ICallInvoker, IPiecewiseInvoker
{
    private CancellationTokenSource _break = new();
    private Func<Task> _deliver = static () => Task.CompletedTask;

    /// <summary>Whether the server cannot be reached.</summary>
    public bool IsCutOff { get; set; }

    /// <summary>A method whose answers are lost on their way.</summary>
    public string LostAnswers { get; set; } = "";

    /// <summary>A method whose next call breaks, and reaches the server only when it is delivered.</summary>
    public string Delayed { get; set; } = "";

    /// <summary>False makes it an invoker like those of other programs.</summary>
    public bool ReadsInPieces { get; set; } = server is IPiecewiseInvoker;

    /// <summary>New streams deliver their answers only after this.</summary>
    public Task StreamsWaitFor { get; set; } = Task.CompletedTask;

    /// <summary>Gives what an answer of a stream waits for before it is delivered.</summary>
    public Func<object?, Task> Holds { get; set; } = static _ => Task.CompletedTask;

    public ConcurrentQueue<(string Path, CallOptions Options)> Calls { get; } = new();

    public int Count(string path) => Calls.Count(call => call.Path == path);

    /// <summary>Lets the delayed call reach the server.</summary>
    public Task DeliverAsync() => _deliver();

    /// <summary>Ends every stream as a server that goes away does.</summary>
    public async Task BreakStreamsAsync() => await Interlocked.Exchange(ref _break, new CancellationTokenSource()).CancelAsync();

    public Task<TResponse> UnaryAsync<TRequest, TResponse>(ClientMethod<TRequest, TResponse> method, TRequest request, CallOptions options, CancellationToken cancellation = default)
        where TRequest : class
        where TResponse : class
        => PassAsync(method, request, options, () => server.UnaryAsync(method, request, options, cancellation));

    public Task<(TResponse? Message, ResponseBody? Body)> BeginAsync<TRequest, TResponse>(
        ClientMethod<TRequest, TResponse> method, TRequest request, CallOptions options, CancellationToken cancellation)
        where TRequest : class
        where TResponse : class
        => PassAsync(method, request, options, () => ((IPiecewiseInvoker)server).BeginAsync(method, request, options, cancellation));

    private async Task<T> PassAsync<TRequest, TResponse, T>(ClientMethod<TRequest, TResponse> method, TRequest request, CallOptions options, Func<Task<T>> call)
        where TRequest : class
        where TResponse : class
    {
        Calls.Enqueue((method.Path, options));
        if (IsCutOff)
            throw new CallException(StatusCode.Unavailable, "the server cannot be reached");
        if (Delayed == method.Path)
        {
            Delayed = "";
            _deliver = () => server.UnaryAsync(method, request, options, CancellationToken.None);
            throw new CallException(StatusCode.Unavailable, "the connection broke");
        }

        T response = await call();
        return LostAnswers == method.Path ? throw new CallException(StatusCode.Unavailable, "the connection broke") : response;
    }

    public IAsyncEnumerable<TResponse> ServerStreamAsync<TRequest, TResponse>(ClientMethod<TRequest, TResponse> method, TRequest request, CallOptions options, CancellationToken cancellation = default)
        where TRequest : class
        where TResponse : class
    {
        Calls.Enqueue((method.Path, options));
        return server.ServerStreamAsync(method, request, options, cancellation);
    }

    public IDuplexCall<TRequest, TResponse> Duplex<TRequest, TResponse>(ClientMethod<TRequest, TResponse> method, CallOptions options, CancellationToken cancellation = default)
        where TRequest : class
        where TResponse : class
    {
        Calls.Enqueue((method.Path, options));
        return new Breakable<TRequest, TResponse>(this, server.Duplex(method, options, cancellation), StreamsWaitFor, IsCutOff ? new CancellationToken(canceled: true) : _break.Token);
    }

    private sealed class Breakable<TRequest, TResponse>(UpstreamProbe probe, IDuplexCall<TRequest, TResponse> call, Task released, CancellationToken broken)
        : IDuplexCall<TRequest, TResponse>
        where TRequest : class
        where TResponse : class
    {
        public Task WriteAsync(TRequest request, CancellationToken cancellation = default) => call.WriteAsync(request, cancellation);

        public Task CompleteAsync() => call.CompleteAsync();

        public async ValueTask<TResponse?> ReadAsync(CancellationToken cancellation = default)
        {
            using CancellationTokenSource either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, broken);
            try
            {
                await released.WaitAsync(either.Token);
                TResponse? response = await call.ReadAsync(either.Token);
                await probe.Holds(response).WaitAsync(either.Token);
                return response;
            }
            catch (Exception) when (broken.IsCancellationRequested && !cancellation.IsCancellationRequested)
            {
                throw new CallException(StatusCode.Unavailable, "the server went away");
            }
        }

        public ValueTask DisposeAsync() => call.DisposeAsync();
    }
}
