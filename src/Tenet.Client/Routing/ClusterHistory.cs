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
    /// <summary>How often open votes are counted again. A silent endpoint has this long to show that it is back.</summary>
    private static readonly TimeSpan s_recount = TimeSpan.FromMilliseconds(100);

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
        return hasSeen && refusal.Reason == Reason.FutureRevision ? TryExamineAsync(endpoint) : Task.CompletedTask;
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

    /// <summary>Asks the other endpoints for their cluster. Until this ends, locks that a restore has ended still seem held, so it waits only for answers that matter.</summary>
    private async Task<bool> HasTakenOverAsync(RoutedEndpoint first, ulong clusterId, Epoch epoch)
    {
        long askedAt = _time.Milliseconds();
        Dictionary<RoutedEndpoint, Task<ulong?>> open = _pool.InUse.Where(other => other != first).ToDictionary(static other => other, ServedClusterAsync);
        Votes votes = new(Endpoints: open.Count + 1, ForNew: 1, ForOld: 0, Undecided: 0);
        while (true)
        {
            if (votes.ForOld >= votes.ForNew + open.Count)
            {
                first.StrayClusterId = clusterId;
                return false;
            }

            // Only an endpoint that has changed its cluster suggests a restore. Any other may be a stray that is the first to be reached after an outage.
            bool skipsSilent = first.FormerClusterId == epoch.ClusterId && _time.Milliseconds() - askedAt >= s_recount.TotalMilliseconds;
            int silent = skipsSilent ? open.Keys.Count(other => other.IgnoresProbes(_service.Patience)) : 0;
            Votes atWorst = votes with { ForOld = votes.ForOld + open.Count - silent, Undecided = votes.Undecided + silent };
            if (atWorst.ElectNew(isStray: first.StrayClusterId == clusterId))
                return true;
            if (open.Count == 0)
                return false;

            await ((Task)Task.WhenAny(open.Values).WaitAsync(s_recount, _time)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            foreach ((RoutedEndpoint other, Task<ulong?> answer) in open.Where(static one => one.Value.IsCompleted).ToArray())
            {
                open.Remove(other);
                votes = await answer.ConfigureAwait(false) switch
                {
                    null when other.Channel.IsConnected => votes with { Undecided = votes.Undecided + 1 },
                    { } id when id == clusterId => votes with { ForNew = votes.ForNew + 1 },
                    { } id when id == epoch.ClusterId => votes with { ForOld = votes.ForOld + 1 },
                    _ => votes,
                };
            }
        }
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

    /// <summary>How many endpoints serve the new cluster, the old one, or cannot tell.</summary>
    private readonly record struct Votes(int Endpoints, int ForNew, int ForOld, int Undecided)
    {
        /// <summary>
        /// True if more endpoints serve the new cluster than the old one. The undecided count for the old one, unless that makes a tie: an
        /// election must not hand the client to a stray member, and one member left over must not keep it from a restored cluster.
        /// </summary>
        public bool ElectNew(bool isStray)
        {
            // A cluster that has run beside the followed one is no restore of it. It does not win because the others are down.
            if (isStray)
                return 2 * ForNew > Endpoints;
            return ForNew > ForOld && ForNew >= ForOld + Undecided;
        }
    }
}
