using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Client.Routing;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Client;

/// <summary>Manages leases. Keys that are attached to a lease are deleted when it expires or is revoked.</summary>
public sealed class Leases
{
    private const int GrantsMax = 2;

    private readonly ClientInvoker _invoker;
    private readonly CallOptions _options;
    private readonly ClusterHistory _history;
    private readonly KeepAliveLoop _loop;

    internal Leases(ClientInvoker invoker, CallOptions options, ClusterHistory history, KeepAliveLoop loop) => (_invoker, _options, _history, _loop) = (invoker, options, history, loop);

    /// <summary>Grants a lease without keeping it alive.</summary>
    /// <param name="timeToLive">The time to live. It is rounded up to whole seconds and to the minimum of the cluster.</param>
    /// <param name="leaseId">The lease ID; 0 lets the server choose.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public Task<LeaseGrant> GrantAsync(TimeSpan timeToLive, long leaseId = 0, CancellationToken cancellation = default) => GrantAsync(timeToLive, leaseId, _options, cancellation);

    /// <summary>Grants a lease and keeps it alive until it is disposed or lost.</summary>
    public Task<KeptLease> HoldAsync(TimeSpan timeToLive, CancellationToken cancellation = default) => HoldAsync(timeToLive, _options, cancellation);

    /// <summary>Grants and keeps a lease with other call options: a client that waits for a lock also waits for its lease.</summary>
    internal async Task<KeptLease> HoldAsync(TimeSpan timeToLive, CallOptions options, CancellationToken cancellation)
    {
        for (int attempt = 1; ; attempt++)
        {
            Epoch epoch = _history.Current;
            long askedAt = _invoker.Time.Milliseconds();
            LeaseGrant grant = await GrantAsync(timeToLive, 0, options, cancellation).ConfigureAwait(false);

            // The lease may be of either history.
            if (epoch.HasEnded)
                continue;

            // After an outage the request was so long ago that the lease would count as lost. Then it is left to expire, and another one is used.
            if (attempt >= GrantsMax || _invoker.Time.Milliseconds() - askedAt < grant.TimeToLive.TotalMilliseconds / 2)
                return _loop.Keep(new LeaseOrigin(grant, askedAt, epoch, IsOwn: true), this);
        }
    }

    /// <summary>
    /// Keeps an existing lease alive until the returned object is disposed (which revokes the lease) or abandoned, or the lease is lost.
    /// </summary>
    /// <exception cref="CallException">NOT_FOUND: the lease does not exist.</exception>
    /// <exception cref="InvalidOperationException">This client already keeps the lease alive.</exception>
    public Task<KeptLease> KeepAliveAsync(long leaseId, CancellationToken cancellation = default) => KeepAliveAsync(leaseId, firstLimit: null, observer: null, cancellation);

    /// <summary>The same, with a limit for the first renewal, and an <see cref="LeaseOrigin.Observer"/> that gets its answer too.</summary>
    internal async Task<KeptLease> KeepAliveAsync(long leaseId, TimeSpan? firstLimit, Action<LeaseKeepAliveResponse>? observer, CancellationToken cancellation)
    {
        long askedAt = _invoker.Time.Milliseconds();
        LeaseKeepAliveResponse first = await RenewAsync(leaseId, firstLimit, cancellation).ConfigureAwait(false);
        observer?.Invoke(first);
        return _loop.Keep(new LeaseOrigin(new LeaseGrant(leaseId, TimeSpan.FromSeconds(first.TTL)), askedAt, _history.Current, IsOwn: false) { Observer = observer }, this);
    }

    /// <summary>Renews a lease once and returns its time to live.</summary>
    /// <exception cref="CallException">NOT_FOUND: the lease does not exist.</exception>
    public async Task<TimeSpan> KeepAliveOnceAsync(long leaseId, CancellationToken cancellation = default) =>
        TimeSpan.FromSeconds((await RenewAsync(leaseId, limit: null, cancellation).ConfigureAwait(false)).TTL);

    /// <param name="leaseId">The lease ID.</param>
    /// <param name="limit">The time for all attempts together; null to give each the client's own limit.</param>
    /// <param name="cancellation">Cancels the call.</param>
    internal async Task<LeaseKeepAliveResponse> RenewAsync(long leaseId, TimeSpan? limit, CancellationToken cancellation)
    {
        long? deadline = _invoker.Time.Milliseconds() + (long?)limit?.TotalMilliseconds;
        for (int failures = 0; ; failures++)
        {
            CallOptions options = deadline is { } last ? _options with { Timeout = TimeSpan.FromMilliseconds(Math.Max(1, last - _invoker.Time.Milliseconds())) } : _options;
            RoutedDuplexCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> call = _invoker.Open(LeaseMethods.LeaseKeepAlive, options, cancellation);
            try
            {
                await call.TryWriteAsync(new LeaseKeepAliveRequest { ID = leaseId }, cancellation).ConfigureAwait(false);
                if (await call.ReadAsync(cancellation).ConfigureAwait(false) is not { } answer)
                    throw FailureKinds.Typed(CallStatus.UnexpectedEnd());
                if (!_history.Current.TryRecord(answer.Header, floor: 0))
                    await _history.ExamineAsync(call.Endpoint).WaitAsync(cancellation).ConfigureAwait(false);
                return answer.TTL > 0 ? answer : throw new CallException(EtcdErrors.LeaseNotFound.Code, EtcdErrors.LeaseNotFound.Message);
            }
            catch (CallException end) when (StreamEnds.MayReopen(end, _invoker) && failures < 100 && !(_invoker.Time.Milliseconds() >= deadline))
            {
                await StreamEnds.PauseAsync(failures, _invoker.Time, cancellation).ConfigureAwait(false);
            }
            finally
            {
                await call.DisposeAsync().ConfigureAwait(false);
            }
        }
    }

    /// <summary>Revokes a lease, which deletes its keys.</summary>
    /// <exception cref="CallException">NOT_FOUND: the lease does not exist.</exception>
    public Task RevokeAsync(long leaseId, CancellationToken cancellation = default) => RevokeAsync(leaseId, null, cancellation);

    internal Task RevokeAsync(long leaseId, CallOptions? options, CancellationToken cancellation) =>
        _invoker.UnaryAsync(LeaseMethods.LeaseRevoke, new LeaseRevokeRequest { ID = leaseId }, options ?? _options, cancellation);

    /// <summary>Gets the state of a lease; null if it does not exist.</summary>
    /// <param name="leaseId">The lease ID.</param>
    /// <param name="keys">True to include the keys of the lease.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public async Task<LeaseStatus?> StatusAsync(long leaseId, bool keys = false, CancellationToken cancellation = default)
    {
        LeaseTimeToLiveRequest request = new() { ID = leaseId, Keys = keys };
        LeaseTimeToLiveResponse response = await _invoker.UnaryAsync(LeaseMethods.LeaseTimeToLive, request, _options, cancellation).ConfigureAwait(false);
        return response.TTL < 0
            ? null
            : new LeaseStatus(leaseId, TimeSpan.FromSeconds(response.GrantedTTL), TimeSpan.FromSeconds(response.TTL), [.. response.Keys.Select(static key => key.Memory)]);
    }

    /// <summary>Gets the IDs of all leases, ordered by remaining time.</summary>
    public async Task<IReadOnlyList<long>> ListAsync(CancellationToken cancellation = default)
    {
        LeaseLeasesResponse response = await _invoker.UnaryAsync(LeaseMethods.LeaseLeases, new LeaseLeasesRequest(), _options, cancellation).ConfigureAwait(false);
        return [.. response.Leases.Select(static lease => lease.ID)];
    }

    private async Task<LeaseGrant> GrantAsync(TimeSpan timeToLive, long leaseId, CallOptions options, CancellationToken cancellation)
    {
        LeaseGrantRequest request = new() { ID = leaseId, TTL = (long)Math.Ceiling(timeToLive.TotalSeconds) };
        LeaseGrantResponse response = await _invoker.UnaryAsync(LeaseMethods.LeaseGrant, request, options, cancellation).ConfigureAwait(false);
        return new LeaseGrant(response.ID, TimeSpan.FromSeconds(response.TTL));
    }
}
