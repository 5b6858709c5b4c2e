using Tenet.Client.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Client.Routing;

/// <summary>
/// Finds out in the background which endpoints can take calls, so that no call of the application has to. It connects, asks quiet
/// endpoints for a sign of life, asks failed ones for a linearizable read, and closes frozen ones. An endpoint has one probe at a time.
/// </summary>
internal sealed class EndpointProbes(ServiceCheck service, TimeProvider time)
{
    /// <summary>Watches are quiet for hours, and a cluster may have thousands of clients. So they are checked less often than calls.</summary>
    private const long QuietStreamMillisecondsMax = 5000;

    private static readonly TimeSpan s_tick = TimeSpan.FromMilliseconds(500);

    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _isStopped;
    private int _isMonitoring;

    /// <summary>Completes when the next probe has ended.</summary>
    public Task Changed => Volatile.Read(ref _changed).Task;

    /// <inheritdoc cref="ServiceCheck.Limit"/>
    public TimeSpan Limit => service.Limit;

    public void WakeCallers() => Interlocked.Exchange(ref _changed, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();

    public void Stop()
    {
        _isStopped = true;
        WakeCallers();
    }

    public void StartIfDue(RoutedEndpoint endpoint, EndpointPool pool)
    {
        if (endpoint.RestsUntil <= time.Milliseconds())
            Start(endpoint, pool);
    }

    public void Start(RoutedEndpoint endpoint, EndpointPool pool)
    {
        bool connects = !endpoint.Channel.IsConnected;
        if (_isStopped || !endpoint.TryBeginProbe(connects))
            return;

        // Without the caller's execution context: a probe is no part of its trace.
        ThreadPool.UnsafeQueueUserWorkItem(static probe => _ = probe.Owner.RunAsync(probe.endpoint, probe.pool, probe.connects), (Owner: this, endpoint, pool, connects), preferLocal: false);
    }

    private async Task RunAsync(RoutedEndpoint endpoint, EndpointPool pool, bool connects)
    {
        if (pool.Count > 1 && Interlocked.Exchange(ref _isMonitoring, 1) == 0)
            _ = MonitorAsync(new WeakReference<EndpointPool>(pool));
        try
        {
            if (connects)
                await endpoint.Channel.ConnectAsync().ConfigureAwait(false);
            else
                await RequireAliveAsync(endpoint, pool).ConfigureAwait(false);
            if (NeedsAdmission(endpoint, pool, connects))
                await service.AdmitAsync(endpoint).ConfigureAwait(false);
            if (NeedsServiceCheck(endpoint, pool, connects))
                await RequireServiceAsync(endpoint, pool).ConfigureAwait(false);
        }
        catch (CallException failure)
        {
            if (!_isStopped)
                pool.Failed(endpoint, failure);
        }
        finally
        {
            endpoint.EndProbe(service.Patience);
            WakeCallers();
        }
    }

    /// <summary>A new connection may lead to another cluster, or to a restored one.</summary>
    private bool NeedsAdmission(RoutedEndpoint endpoint, EndpointPool pool, bool hasConnected)
    {
        if (pool.History is not { } history)
            return false;
        if (service.HasSimpleToken && (hasConnected || endpoint.IsFailing))
            return true;
        return pool.Count > 1 && (hasConnected ? history.Current.ClusterId != 0 : pool.IsUnidentified(endpoint));
    }

    private bool NeedsServiceCheck(RoutedEndpoint endpoint, EndpointPool pool, bool hasConnected)
    {
        if (pool.IsForeign(endpoint) || (pool.IsOrdered && hasConnected))
            return true;
        if (pool.Count == 1)
            return false;
        return endpoint.IsFailing && (hasConnected || endpoint.RestsUntil <= time.Milliseconds());
    }

    private async Task RequireAliveAsync(RoutedEndpoint endpoint, EndpointPool pool)
    {
        long lastHeard = endpoint.Channel.LastHeard;
        if (await endpoint.Channel.IsAliveAsync(service.SilenceLimit).ConfigureAwait(false))
            return;
        endpoint.RecordSilence(lastHeard);

        // Closing makes the outcome of open writes unknown, so it must help: another endpoint has to answer while this one still does not.
        // That also rules out that this process was the one that stood still.
        if (await IsAnotherAliveAsync(endpoint, pool).ConfigureAwait(false) && endpoint.IsSilent)
            endpoint.Channel.Abort();
        throw new CallException(StatusCode.Unavailable, $"{endpoint.Channel.Endpoint} has stopped answering") { NeverSent = true };
    }

    private async Task<bool> IsAnotherAliveAsync(RoutedEndpoint endpoint, EndpointPool pool)
    {
        List<Task<bool>> asked = [.. pool.InUse.Where(other => other != endpoint).Select(other => other.Channel.IsAliveAsync(service.Limit))];
        while (asked.Count > 0)
        {
            Task<bool> first = await Task.WhenAny(asked).ConfigureAwait(false);
            if (await first.ConfigureAwait(false))
                return true;
            asked.Remove(first);
        }

        return false;
    }

    private async Task RequireServiceAsync(RoutedEndpoint endpoint, EndpointPool pool)
    {
        ResponseHeader? header = await service.TryReadAsync(endpoint).ConfigureAwait(false);
        if (header is { ClusterId: not 0 })
            endpoint.ClusterId = header.ClusterId;
        if (pool.IsForeign(endpoint))
            await pool.History!.ExamineAsync(endpoint).ConfigureAwait(false);
        endpoint.Succeeded();
    }

    /// <summary>Holds the pool weakly, so that a client that was never disposed can be collected.</summary>
    private async Task MonitorAsync(WeakReference<EndpointPool> pool)
    {
        do
            await Task.Delay(s_tick, time).ConfigureAwait(false);
        while (TryTick(pool));
    }

    private bool TryTick(WeakReference<EndpointPool> reference)
    {
        if (_isStopped || !reference.TryGetTarget(out EndpointPool? pool))
            return false;
        foreach (RoutedEndpoint endpoint in pool.All.Where(one => IsOverdue(one.Channel)))
            Start(endpoint, pool);
        foreach (RoutedEndpoint endpoint in pool.InUse.Where(static one => one.IsFailing))
            StartIfDue(endpoint, pool);
        return true;
    }

    private bool IsOverdue(Channel channel)
    {
        if (!channel.IsConnected)
            return false;
        long quiet = time.Milliseconds() - channel.LastHeard;
        return (channel.HasOpenCalls && quiet > EndpointPool.QuietMillisecondsMax) || (channel.HasOpenStreams && quiet > QuietStreamMillisecondsMax);
    }
}
