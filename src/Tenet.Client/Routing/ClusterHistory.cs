using Microsoft.Extensions.Logging;
using Tenet.Client.Calls;
using Tenet.Client.Observability;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Client.Routing;

/// <summary>
/// Decides whether the cluster was restored or replaced. An odd answer only raises the question: a member may lag, a proxy may cache, and
/// one endpoint may lead to a wrong cluster. Linearizable answers decide it, because a wrong "yes" costs the application all its locks.
/// </summary>
internal sealed class ClusterHistory : IDisposable
{
    private readonly EndpointPool _pool;
    private readonly ServiceCheck _service;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private readonly Lock _lock = new();
    private readonly Dictionary<RoutedEndpoint, Task> _examinations = [];
    private CancellationTokenSource _ending = new();
    private volatile Epoch _current;
    private long _nextDoubt = long.MinValue;
    private bool _isDisposed;

    public ClusterHistory(EndpointPool pool, ServiceCheck service, TimeProvider time, ILogger log) =>
        (_pool, _service, _time, _log, _current) = (pool, service, time, log, new Epoch(0, 0, _ending.Token));

    /// <summary>For the application. Each handler runs on a thread of the pool.</summary>
    public event Action<HistoryChange>? Changed;

    /// <summary>For the client's own parts. Handlers run on the thread that has ended the epoch, and must not block.</summary>
    public event Action? EpochEnded;

    public Epoch Current => _current;

    /// <summary>Checks the answer to a unary call. If it is of a new history, the epoch has ended before the caller sees it.</summary>
    /// <param name="endpoint">The endpoint that has answered.</param>
    /// <param name="request">The request.</param>
    /// <param name="response">The answer.</param>
    /// <param name="before">The epoch and its revision from before the request was sent.</param>
    /// <exception cref="CallException">The answer is from a cluster that the client does not follow.</exception>
    public Task CheckAsync(RoutedEndpoint endpoint, object? request, object? response, (Epoch Epoch, long Floor) before)
    {
        if (HeaderOf(response) is not { ClusterId: not 0 } header)
            return Task.CompletedTask;
        endpoint.ClusterId = header.ClusterId;

        // The revision of a serializable read means nothing: its member may lag, or be left over from before a restore.
        bool fits = !RequestKinds.IsLinearizable(request) || before.Epoch.TryRecord(header, before.Floor);
        if (Current.IsOther(header.ClusterId))
            return ExamineAsync(endpoint);
        if (fits || before.Epoch.HasEnded)
            return Task.CompletedTask;
        if (response is not PutResponse)
            return IsTimeToDoubtReads() ? TryExamineAsync(endpoint) : Task.CompletedTask;

        // No cache answers a put, so its revision is proof.
        End(before.Epoch, header);
        return Task.CompletedTask;
    }

    /// <summary>Checks a refused read. A refusal has no header, but a revision that the client has seen should not be in the future.</summary>
    public Task CheckRefusalAsync(RoutedEndpoint endpoint, object? request, CallException refusal)
    {
        bool hasSeen = request is RangeRequest read && read.Revision <= Current.Revision;
        return hasSeen && refusal.Message == EtcdErrors.FutureRevision.Message ? TryExamineAsync(endpoint) : Task.CompletedTask;
    }

    /// <summary>Completes if the endpoint serves the current history, which may be a new one by then. Concurrent callers share the work.</summary>
    /// <exception cref="CallException">The endpoint leads to another cluster, or cannot tell.</exception>
    public Task ExamineAsync(RoutedEndpoint endpoint)
    {
        lock (_lock)
        {
            if (_examinations.GetValueOrDefault(endpoint) is { IsCompleted: false } running)
                return running;
            return _examinations[endpoint] = Task.Run(() => DecideAsync(endpoint));
        }
    }

    /// <summary>Like <see cref="ExamineAsync"/>, but leaves an open question to the next odd answer.</summary>
    public async Task TryExamineAsync(RoutedEndpoint endpoint) => await ExamineAsync(endpoint).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    /// <summary>Ends an epoch, unless it has ended already, and begins one with this answer.</summary>
    public void End(Epoch epoch, ResponseHeader first)
    {
        HistoryChange change = new(epoch.ClusterId, epoch.Revision, first.ClusterId, first.Revision);
        lock (_lock)
        {
            if (epoch != _current || _isDisposed)
                return;
            epoch.End = change;
            CancellationTokenSource ended = _ending;
            _ending = new();
            _current = new Epoch(first.ClusterId, first.Revision, _ending.Token) { Start = change };
            _ = ended.CancelAsync();
        }

        EpochEnded?.Invoke();
        ClientTelemetry.HistoryChanged();
        _log.LogWarning("{Change}; watches start again, and leases and locks are lost", change);
        foreach (Delegate handler in Changed?.GetInvocationList() ?? [])
            _ = Task.Run(() => Notify((Action<HistoryChange>)handler, change));
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _isDisposed = true;
            _ending.Dispose();
        }
    }

    private static ResponseHeader? HeaderOf(object? response) => response switch
    {
        RangeResponse range => range.Header,
        PutResponse put => put.Header,
        TxnResponse txn => txn.Header,
        DeleteRangeResponse delete => delete.Header,
        LeaseGrantResponse grant => grant.Header,
        LeaseTimeToLiveResponse status => status.Header,
        LeaseLeasesResponse list => list.Header,
        _ => null,
    };

    /// <summary>A leasing proxy answers most reads with an old revision. A check for each would undo its cache.</summary>
    private bool IsTimeToDoubtReads()
    {
        long now = _time.Milliseconds();
        long due = Volatile.Read(ref _nextDoubt);
        return now >= due && Interlocked.CompareExchange(ref _nextDoubt, now + 1000, due) == due;
    }

    private void Notify(Action<HistoryChange> handler, HistoryChange change)
    {
        try
        {
            handler(change);
        }
        catch (Exception failure)
        {
            _log.LogError(failure, "a handler of HistoryChanged failed");
        }
    }

    private async Task DecideAsync(RoutedEndpoint endpoint)
    {
        Epoch epoch = Current;
        long floor = epoch.Revision;
        ResponseHeader header = await IdentifyAsync(endpoint).ConfigureAwait(false);
        if (epoch.TryRecord(header, floor))
            return;
        if (!epoch.IsOther(header.ClusterId) || await HasTakenOverAsync(endpoint, header.ClusterId, epoch).ConfigureAwait(false))
            End(epoch, header);
        if (Current.IsOther(header.ClusterId))
        {
            throw new CallException(
                StatusCode.Unavailable,
                $"{endpoint.Channel.Endpoint} belongs to cluster {header.ClusterId:x}, but other endpoints to {Current.ClusterId:x}; correct the endpoints, or stop the wrong members");
        }
    }

    /// <summary>
    /// True if more endpoints serve the new cluster than the old one. Members that speak but cannot serve count for the old one, unless that
    /// makes a tie: an election must not hand the client to a stray member, and one member left over must not keep it from a restored cluster.
    /// </summary>
    private async Task<bool> HasTakenOverAsync(RoutedEndpoint first, ulong clusterId, Epoch epoch)
    {
        RoutedEndpoint[] others = [.. _pool.InUse.Where(other => other != first)];
        ulong?[] served = await Task.WhenAll(others.Select(ServedClusterAsync)).ConfigureAwait(false);
        int forNew = 1 + served.Count(id => id == clusterId);
        int forOld = served.Count(id => id == epoch.ClusterId);
        int undecided = others.Where((other, i) => served[i] is null && other.Channel.IsConnected).Count();
        if (forOld >= forNew)
            first.StrayClusterId = clusterId;

        // A cluster that has run beside the followed one is no restore of it. It does not win because the others are down.
        if (first.StrayClusterId == clusterId)
            return 2 * forNew > others.Length + 1;
        return forNew > forOld && forNew >= forOld + undecided;
    }

    private async Task<ulong?> ServedClusterAsync(RoutedEndpoint endpoint)
    {
        try
        {
            return (await IdentifyAsync(endpoint).ConfigureAwait(false)).ClusterId;
        }
        catch (CallException)
        {
            return null;
        }
    }

    /// <inheritdoc cref="ServiceCheck.IdentifyAsync(RoutedEndpoint)"/>
    public async Task<ResponseHeader> IdentifyAsync(RoutedEndpoint endpoint)
    {
        try
        {
            ResponseHeader header = await _service.IdentifyAsync(endpoint).ConfigureAwait(false);
            endpoint.ClusterId = header.ClusterId;
            return header;
        }
        catch (CallException failure)
        {
            // Not the failure itself: it could make a caller repeat a write that was answered.
            throw new CallException(StatusCode.Unavailable, $"cannot tell which cluster answers at {endpoint.Channel.Endpoint}: {failure.Message}", failure);
        }
    }
}
