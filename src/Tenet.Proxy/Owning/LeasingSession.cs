using Google.Protobuf;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Mvccpb;
using Tenet.Proxy.Calls;
using Tenet.Proxy.Leases;

namespace Tenet.Proxy.Owning;

/// <summary>
/// The lease under which this proxy owns keys, and the watch for requests to release them. If it ends for any reason, the proxy stops
/// answering from its cache before the servers can regard the keys as free.
/// </summary>
internal sealed class LeasingSession(Upstream upstream, LeasingKeys keys, OwnedKeys owned, LeasingStore store, LeaseRenewals renewals, TimeProvider clock, ILog log)
{
    /// <summary>How long keys stay owned after their proxy has failed, as with etcd's clients.</summary>
    private const int SecondsToLive = 60;

    /// <summary>The pause after a failure.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    /// <summary>The pause between two checks of the authentication status. With the check itself, it must stay below a second.</summary>
    private static readonly TimeSpan CheckPause = TimeSpan.FromMilliseconds(250);

    /// <summary>The time limit for a call.</summary>
    private static readonly TimeSpan AnswerMax = TimeSpan.FromSeconds(5);

    /// <summary>Keeps a session open whenever the servers allow it, until the proxy stops.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        try
        {
            while (true)
            {
                try
                {
                    await HoldAsync(stopping);
                }
                catch (Exception failure) when (failure is RefusalException or CallException or TimeoutException)
                {
                    log.Warn("leasing session ended", new LogField("error", failure.Message));
                }

                await Task.Delay(Pause, stopping);
            }
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // The proxy stops.
        }
    }

    /// <summary>Runs one session until it ends.</summary>
    private async Task HoldAsync(CancellationToken stopping)
    {
        await LookAsync(stopping);
        long since = clock.GetTimestamp();
        LeaseGrantResponse granted = await AskAsync(LeaseMethods.LeaseGrant, new LeaseGrantRequest { TTL = SecondsToLive }, stopping);
        using CancellationTokenSource over = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        List<Task> parts = [];
        try
        {
            // Keys may be acquired only when the watch for release requests is running.
            TaskCompletionSource listening = new(TaskCreationOptions.RunContinuationsAsynchronously);
            parts.Add(ListenAsync(granted.ID, listening, over.Token));
            await await Task.WhenAny(parts[0], listening.Task.WaitAsync(AnswerMax, over.Token));
            owned.Live(granted.ID, since, TimeSpan.FromSeconds(granted.TTL));
            log.Info("leasing session started", new LogField("lease-id", granted.ID.ToString("x16", null)), new LogField("lease-ttl", granted.TTL));
            parts.Add(RenewAsync(granted, over.Token));
            parts.Add(CheckAuthenticationAsync(over.Token));
            await await Task.WhenAny(parts);
        }
        finally
        {
            owned.End();
            await over.CancelAsync();
            foreach (Task part in parts)
                await part.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await RevokeAsync(granted.ID);
        }
    }

    private async Task RenewAsync(LeaseGrantResponse granted, CancellationToken over)
    {
        TimeSpan wait = TimeSpan.FromSeconds(granted.TTL) / 3;
        while (true)
        {
            await Task.Delay(wait, over);
            long since = clock.GetTimestamp();
            try
            {
                LeaseKeepAliveResponse response = await renewals.RenewOwnAsync(granted.ID).WaitAsync(over);
                if (response.TTL <= 0)
                    throw EtcdErrors.LeaseNotFound.ToException();
                owned.Live(granted.ID, since, TimeSpan.FromSeconds(response.TTL));
                wait = TimeSpan.FromSeconds(response.TTL) / 3;
            }
            catch (RefusalException refusal) when (MayPass(refusal.Error.Code) && owned.IsLive)
            {
                wait = Pause;
            }
        }
    }

    /// <summary>
    /// Checks periodically whether callers without credentials may still read: if authentication was enabled, the cache must no longer be
    /// used.
    /// </summary>
    private async Task CheckAuthenticationAsync(CancellationToken over)
    {
        while (true)
        {
            await Task.Delay(CheckPause, over);
            owned.Sweep();
            if (!owned.IsLive)
                throw EtcdErrors.LeaseNotFound.ToException();
            if (owned.IsEmpty)
                continue;
            try
            {
                await LookAsync(over);
            }
            catch (Exception failure) when (failure is TimeoutException || (failure is RefusalException refusal && MayPass(refusal.Error.Code)))
            {
                // Owned keys need no servers as long as the lease exists.
                log.Debug("failed to check the authentication status", new LogField("error", failure.Message));
            }
        }
    }

    private Task<RangeResponse> LookAsync(CancellationToken cancellation) =>
        AskAsync(KvMethods.Range, new RangeRequest { Key = keys.All.Key, RangeEnd = keys.All.End, Limit = 1, KeysOnly = true }, cancellation);

    /// <summary>Releases keys that others request, until the session ends.</summary>
    private async Task ListenAsync(long lease, TaskCompletionSource listening, CancellationToken over)
    {
        long next = 0;
        while (true)
        {
            try
            {
                await using IDuplexCall<WatchRequest, WatchResponse> call = upstream.Open(WatchMethods.Watch, new Caller(null, null, Caller.Leader), over);
                WatchCreateRequest creation = new() { Key = keys.All.Key, RangeEnd = keys.All.End, StartRevision = next, ProgressNotify = true };
                await call.WriteAsync(new WatchRequest { CreateRequest = creation }, over);
                while (await call.ReadAsync(over) is { } response)
                {
                    if (response.Canceled)
                        throw ProxyErrors.OwnershipWatchCanceled(response.CancelReason).ToException();
                    // A response without events means that no event is missing, except for the first response to a watch of old revisions.
                    if (response.Events.Count > 0)
                        next = response.Events[^1].Kv.ModRevision + 1;
                    else if (!response.Created || next == 0)
                        next = response.Header.Revision + 1;
                    if (response.Created)
                        listening.TrySetResult();
                    await TakeAsync(response.Events, lease, over);
                }
            }
            catch (CallException failure) when (MayPass(failure.Code) && !over.IsCancellationRequested)
            {
                log.Debug("the watch of leasing keys was interrupted", new LogField("error", failure.Message));
            }

            await Task.Delay(Pause, over);
        }
    }

    private async Task TakeAsync(IReadOnlyList<Event> events, long lease, CancellationToken over)
    {
        List<(ByteString, long)> wanted = [];
        foreach (Event change in events)
        {
            ByteString key = keys.KeyOf(change.Kv.Key);
            if (change.Type == Event.Types.EventType.Delete)
                owned.LostAt(key, change.Kv.ModRevision);
            else if (change.Kv.Lease != lease)
                owned.LostAt(key, change.Kv.CreateRevision);
            else if (change.Kv.Value == LeasingStore.Wanted)
            {
                owned.Release(key, change.Kv.CreateRevision);
                wanted.Add((change.Kv.Key, change.Kv.CreateRevision));
            }
        }

        while (wanted.Count > 0)
        {
            try
            {
                await store.DeleteAsync(wanted, default, over);
                return;
            }
            catch (RefusalException refusal) when (MayPass(refusal.Error.Code))
            {
                log.Debug("failed to release keys", new LogField("error", refusal.Message));
            }

            await Task.Delay(Pause, over);
        }
    }

    private async Task RevokeAsync(long lease)
    {
        try
        {
            await AskAsync(LeaseMethods.LeaseRevoke, new LeaseRevokeRequest { ID = lease }, CancellationToken.None);
        }
        catch (Exception failure) when (failure is RefusalException or TimeoutException)
        {
            // The keys become free when the lease expires.
            log.Debug("the lease of the leasing session was not revoked", new LogField("error", failure.Message));
        }
    }

    private async Task<TResponse> AskAsync<TRequest, TResponse>(ClientMethod<TRequest, TResponse> method, TRequest request, CancellationToken cancellation)
        where TRequest : class
        where TResponse : class
    {
        using CancellationTokenSource timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(AnswerMax);
        try
        {
            return await upstream.CallAsync(method, request, default, timeout.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new TimeoutException("no server answered in time");
        }
    }

    /// <summary>True if a failure means that the servers cannot be reached or have no leader, and not that they refuse the call.</summary>
    private static bool MayPass(StatusCode code) => code is StatusCode.Unavailable or StatusCode.DeadlineExceeded or StatusCode.Cancelled or StatusCode.Internal or StatusCode.Unknown;
}
