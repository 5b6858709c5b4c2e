using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Proxy.Calls;

namespace Tenet.Proxy.Leases;

/// <summary>A keep-alive stream to the servers, which is opened when it is needed. One renewal at a time.</summary>
internal sealed class RenewalStream(Upstream upstream, Caller caller, CancellationToken cancellation) : IAsyncDisposable
{
    /// <summary>The time limit for a renewal.</summary>
    private static readonly TimeSpan AnswerMax = TimeSpan.FromSeconds(10);

    private readonly CancellationTokenSource _timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
    private IDuplexCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse>? _call;

    /// <summary>Renews a lease. If the servers refuse it, the task fails with their error, and the stream must be disposed.</summary>
    public async Task<LeaseKeepAliveResponse> RenewAsync(long lease, bool isLast = false)
    {
        _timeout.CancelAfter(AnswerMax);
        try
        {
            LeaseKeepAliveResponse response = await AskAsync(lease, isLast);
            _timeout.CancelAfter(Timeout.InfiniteTimeSpan);
            return response;
        }
        catch (Exception failure) when (failure is OperationCanceledException or CallException && _timeout.IsCancellationRequested && !cancellation.IsCancellationRequested)
        {
            throw EtcdErrors.Timeout.ToException();
        }
        catch (CallException failure)
        {
            throw Upstream.Refusal(failure, cancellation);
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_call is not null)
            await _call.DisposeAsync();
        _timeout.Dispose();
    }

    private async Task<LeaseKeepAliveResponse> AskAsync(long lease, bool isLast)
    {
        bool wasOpen = _call is not null;
        _call ??= upstream.Open(LeaseMethods.LeaseKeepAlive, caller, _timeout.Token);
        try
        {
            // If the stream has ended, the read throws the reason.
            await _call.WriteAsync(new LeaseKeepAliveRequest { ID = lease }, _timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (isLast)
                await _call.CompleteAsync();
            return await _call.ReadAsync(_timeout.Token) ?? throw new CallException(StatusCode.Unavailable, "the server ended the stream without an answer");
        }
        catch (CallException ended) when (wasOpen && ended.Code == StatusCode.Unavailable && ended.Message != EtcdErrors.InvalidAuthToken.Message)
        {
            // Its server has gone since the last renewal, and another may take the token.
            await _call.DisposeAsync();
            _call = null;
            return await AskAsync(lease, isLast);
        }
    }
}
