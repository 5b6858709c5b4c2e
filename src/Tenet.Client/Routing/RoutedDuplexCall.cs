using Tenet.Client.Calls;
using Tenet.Protocol.Errors;

namespace Tenet.Client.Routing;

/// <summary>
/// A duplex call of a client with several endpoints. It starts at the first endpoint that can be reached, with the user's token, and stays
/// there. A broken call is not restarted: only its caller knows what to send again.
/// </summary>
internal sealed class RoutedDuplexCall<TRequest, TResponse> : IDuplexCall<TRequest, TResponse>
    where TRequest : class
    where TResponse : class
{
    private readonly ClientInvoker _invoker;
    private readonly CancellationTokenSource _stop;
    private readonly Task<DuplexCall<TRequest, TResponse>> _opening;
    private RoutedEndpoint? _endpoint;
    private string? _token;
    private int _disposed;

    public RoutedDuplexCall(ClientInvoker invoker, ClientMethod<TRequest, TResponse> method, CallOptions options, CancellationToken cancellation)
    {
        _invoker = invoker;
        _stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        _opening = invoker.RouteAsync(method, null, options, (method, _, attempt) => OpenAsync(method, attempt, cancellation), _stop.Token);
    }

    /// <summary>The endpoint of the call, once it is open.</summary>
    public RoutedEndpoint Endpoint => _endpoint!;

    public async Task WriteAsync(TRequest request, CancellationToken cancellation = default)
    {
        DuplexCall<TRequest, TResponse> call = await _opening.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            await call.WriteAsync(_invoker.Keys.Add(request), cancellation).ConfigureAwait(false);
        }
        catch (CallException failure)
        {
            RecordEnd(failure);
            throw FailureKinds.Typed(failure);
        }
    }

    /// <summary>Sends a message. Returns false if the call has ended; the next read throws the reason.</summary>
    public async Task<bool> TryWriteAsync(TRequest request, CancellationToken cancellation) =>
        await (await _opening.WaitAsync(cancellation).ConfigureAwait(false)).TryWriteAsync(_invoker.Keys.Add(request), cancellation).ConfigureAwait(false);

    public async Task CompleteAsync() => await (await _opening.ConfigureAwait(false)).CompleteAsync().ConfigureAwait(false);

    public async ValueTask<TResponse?> ReadAsync(CancellationToken cancellation = default)
    {
        DuplexCall<TRequest, TResponse> call = await _opening.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            TResponse? message = await call.ReadAsync(cancellation).ConfigureAwait(false);
            _endpoint!.Succeeded();
            if (message is not null)
                _invoker.Keys.Strip(message);
            return message;
        }
        catch (CallException failure)
        {
            RecordEnd(failure);
            throw FailureKinds.Typed(failure);
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _disposed, 1) != 0)
            return;
        await _stop.CancelAsync().ConfigureAwait(false);
        await ((Task)_opening).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_opening.IsCompletedSuccessfully)
            await (await _opening.ConfigureAwait(false)).DisposeAsync().ConfigureAwait(false);
        _stop.Dispose();
    }

    private async Task<DuplexCall<TRequest, TResponse>> OpenAsync(ClientMethod<TRequest, TResponse> method, ClientInvoker.Attempt attempt, CancellationToken cancellation)
    {
        (_endpoint, _token) = (attempt.Endpoint, attempt.Token);
        DuplexCall<TRequest, TResponse> call = attempt.Channel.Duplex(method, attempt.Options, attempt.Token, cancellation);
        try
        {
            await call.Opened.WaitAsync(attempt.Cancellation).ConfigureAwait(false);
            return call;
        }
        catch
        {
            await call.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Records why this call ended, for later calls: a failed endpoint pauses, a refused token is replaced.</summary>
    public void RecordEnd(CallException failure)
    {
        if ((failure.Code == StatusCode.Unavailable || FailureKinds.IsLearner(failure)) && !_invoker.IsDisposed)
            _endpoint!.Failed(failure);
        if (_invoker.Credentials.IsRefusal(failure))
            _invoker.Credentials.Forget(_token);
    }
}
