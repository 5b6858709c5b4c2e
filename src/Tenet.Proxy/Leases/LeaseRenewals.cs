using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Proxy.Calls;

namespace Tenet.Proxy.Leases;

/// <summary>
/// Combines the renewals of a lease by several clients: while a renewal is running, and for a sixth of the time to live after it, no
/// further one is sent to the servers. A client that is answered with an earlier renewal gets the remaining time, so that it never believes
/// in a longer lifetime than the servers do. A client that renews after each third of the time to live, as client libraries do, always gets
/// a new renewal.
/// </summary>
internal sealed class LeaseRenewals(Upstream upstream, TimeProvider clock, CancellationToken stopping)
{
    /// <summary>The maximum number of renewals during the time to live.</summary>
    private const int Parts = 6;

    /// <summary>The time limit for a renewal.</summary>
    private static readonly TimeSpan AnswerMax = TimeSpan.FromSeconds(10);

    /// <summary>How long a renewal is shared among callers with credentials. The servers check those only when they are asked.</summary>
    private static readonly TimeSpan CredentialsMax = TimeSpan.FromSeconds(1);

    private const int SweepMin = 1024;

    private readonly Lock _lock = new();
    private readonly Dictionary<(long Lease, Caller Caller), Renewal> _renewals = [];
    private int _sweepAt = SweepMin;

    /// <summary>Renews a lease. If the servers refuse it, the task fails with their error.</summary>
    public async Task<LeaseKeepAliveResponse> RenewAsync(long lease, Caller caller)
    {
        Renewal renewal;
        TimeSpan age = TimeSpan.Zero;
        lock (_lock)
        {
            if (!_renewals.TryGetValue((lease, caller), out Renewal? latest) || !IsFresh(latest, caller))
            {
                if (_renewals.Count >= _sweepAt)
                    Sweep();
                _renewals[(lease, caller)] = latest = new Renewal(AskAsync(lease, caller), clock.GetTimestamp());
            }
            else
            {
                age = clock.GetElapsedTime(latest.Since);
            }

            renewal = latest;
        }

        LeaseKeepAliveResponse response = await renewal.Answer;
        if (age == TimeSpan.Zero || response.TTL <= 0)
            return response;
        // Too little may be left for a client that joined. A time to live of 0 would say that the lease is gone.
        if (age >= TimeSpan.FromSeconds(response.TTL) / Parts || response.TTL == 1)
            return await AskAsync(lease, caller);
        // The time to live started when the servers renewed the lease, which was after the request.
        long left = response.TTL - (long)Math.Ceiling(age.TotalSeconds);
        return new LeaseKeepAliveResponse { Header = response.Header, ID = response.ID, TTL = left };
    }

    /// <summary>Renews a lease of the proxy itself, which is not shared.</summary>
    public Task<LeaseKeepAliveResponse> RenewOwnAsync(long lease) => AskAsync(lease, default);

    /// <summary>Discards the last renewal of a lease.</summary>
    public void Forget(long lease)
    {
        lock (_lock)
        {
            foreach ((long Lease, Caller Caller) key in _renewals.Keys.Where(key => key.Lease == lease).ToList())
                _renewals.Remove(key);
        }
    }

    private bool IsFresh(Renewal renewal, Caller caller)
    {
        if (!renewal.Answer.IsCompleted)
            return true;
        if (!caller.IsAnonymous && clock.GetElapsedTime(renewal.Since) >= CredentialsMax)
            return false;
        return renewal.Answer.IsCompletedSuccessfully && clock.GetElapsedTime(renewal.Since) < TimeSpan.FromSeconds(renewal.Answer.Result.TTL) / Parts;
    }

    private void Sweep()
    {
        foreach (((long Lease, Caller Caller) key, Renewal renewal) in _renewals.ToList())
        {
            if (!IsFresh(renewal, key.Caller))
                _renewals.Remove(key);
        }

        _sweepAt = Math.Max(SweepMin, 2 * _renewals.Count);
    }

    private async Task<LeaseKeepAliveResponse> AskAsync(long lease, Caller caller)
    {
        // Not under the lock of the first caller.
        await Task.Yield();
        using CancellationTokenSource timeout = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        timeout.CancelAfter(AnswerMax);
        try
        {
            await using IDuplexCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> call = upstream.Open(LeaseMethods.LeaseKeepAlive, caller, timeout.Token);
            await call.WriteAsync(new LeaseKeepAliveRequest { ID = lease }, timeout.Token);
            await call.CompleteAsync();
            LeaseKeepAliveResponse? response = await call.ReadAsync(timeout.Token);
            if (response is not null)
                return response;
            throw new CallException(StatusCode.Unavailable, "the server ended the stream without an answer");
        }
        catch (Exception failure) when (failure is OperationCanceledException or CallException && timeout.IsCancellationRequested && !stopping.IsCancellationRequested)
        {
            throw EtcdErrors.Timeout.ToException();
        }
        catch (CallException failure)
        {
            throw Upstream.Refusal(failure, stopping);
        }
    }

    private sealed record Renewal(Task<LeaseKeepAliveResponse> Answer, long Since);
}
