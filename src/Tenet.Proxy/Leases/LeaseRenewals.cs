using Tenet.Protocol.Etcdserverpb;
using Tenet.Proxy.Calls;

namespace Tenet.Proxy.Leases;

/// <summary>
/// Combines the renewals of a lease by clients without a token: while a renewal is running, and for a sixth of the time to live after it, no
/// further one is sent to the servers. A client that is answered with an earlier renewal gets the remaining time, so that it never believes
/// in a longer lifetime than the servers do. A client that renews after each third of the time to live, as client libraries do, always gets
/// a new renewal.
/// </summary>
internal sealed class LeaseRenewals(Upstream upstream, TimeProvider clock, CancellationToken stopping)
{
    /// <summary>The maximum number of renewals during the time to live.</summary>
    private const int Parts = 6;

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
            if (!_renewals.TryGetValue((lease, caller), out Renewal? latest) || !IsFresh(latest))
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

    private bool IsFresh(Renewal renewal)
    {
        if (!renewal.Answer.IsCompleted)
            return true;
        return renewal.Answer.IsCompletedSuccessfully && clock.GetElapsedTime(renewal.Since) < TimeSpan.FromSeconds(renewal.Answer.Result.TTL) / Parts;
    }

    private void Sweep()
    {
        foreach (((long Lease, Caller Caller) key, Renewal renewal) in _renewals.ToList())
        {
            if (!IsFresh(renewal))
                _renewals.Remove(key);
        }

        _sweepAt = Math.Max(SweepMin, 2 * _renewals.Count);
    }

    private async Task<LeaseKeepAliveResponse> AskAsync(long lease, Caller caller)
    {
        // Not under the lock of the first caller.
        await Task.Yield();
        await using RenewalStream stream = new(upstream, caller, stopping);
        return await stream.RenewAsync(lease, isLast: true);
    }

    private sealed record Renewal(Task<LeaseKeepAliveResponse> Answer, long Since);
}
