using Google.Protobuf;
using Tenet.Client.Calls.Methods;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Proxy.Calls;

namespace Tenet.Proxy.Watching;

/// <summary>
/// The Watch service. Watchers of the same range with the same credentials share a watch on the servers as soon as they need the same
/// events.
/// </summary>
internal sealed class WatchProxy(Upstream upstream, KeyPrefix prefix, ProxyMetrics metrics, ILog log)
{
    private static readonly ByteString FirstKey = ByteString.CopyFrom(0);

    /// <summary>Protects the groups. Taken before the lock of a group.</summary>
    private readonly Lock _lock = new();
    private readonly Dictionary<WatchedRange, WatchGroup> _groups = [];

    public IReadOnlyList<Method> Rows => [MethodRows.Duplex(WatchMethods.Watch, ServeAsync)];

    /// <summary>The number of watches on the servers.</summary>
    public int WatchCount => Sum(static watch => 1);

    /// <summary>The number of watchers that do not need their own watch.</summary>
    public int CoalescedCount => Sum(static watch => Math.Max(0, watch.WatcherCount - 1));

    /// <summary>Starts a watcher, or tells it that it has no permission.</summary>
    public async Task OpenAsync(Watcher watcher, WatchCreateRequest request, Caller caller, CancellationToken cancellation)
    {
        WatchedRange range = new(
            prefix.IsEmpty && request.Key.IsEmpty ? FirstKey : prefix.Add(request.Key), prefix.AddToEnd(request.RangeEnd), request.PrevKv, caller);
        if (await JoinAsync(range, watcher, cancellation))
            return;
        lock (_lock)
        {
            if (!_groups.TryGetValue(range, out WatchGroup? group))
                _groups[range] = group = new WatchGroup(range);
            lock (group.Lock)
            {
                watcher.Group = group;
                if (group.FindOpening(watcher) is { } opening)
                {
                    opening.Add(watcher);
                }
                else
                {
                    SharedWatch watch = new(upstream, group, watcher, prefix, metrics, new CancellationTokenSource(), log);
                    group.Watches.Add(watch);
                    // Not on this thread, which holds locks.
                    _ = Task.Run(() => RunAsync(group, watch), CancellationToken.None);
                }
            }
        }

        await watcher.Opened.WaitAsync(cancellation);
    }

    /// <summary>Removes a watcher. Returns the header of the last response of its watch.</summary>
    public ResponseHeader Remove(Watcher watcher)
    {
        if (watcher.Group is not { } group)
            return new ResponseHeader();
        lock (_lock)
        {
            lock (group.Lock)
            {
                // The server has ended the watch already.
                if (watcher.Source is not { } source)
                    return watcher.Latest;
                source.Remove(watcher);
                if (source.WatcherCount == 0)
                {
                    source.Stop();
                    Forget(group, source);
                }

                return source.Latest;
            }
        }
    }

    private Task ServeAsync(IRequestReader<WatchRequest> requests, IResponseWriter<WatchResponse> output, CallContext context) =>
        new WatchStream(this, Caller.Of(context), new CancellationTokenSource(), context.Account).RunAsync(requests, output, context.Cancellation);

    /// <summary>
    /// Lets a watcher join an existing watch. The server is asked whether the caller may read the range, as it would be for a new watch,
    /// and for the current revision, so that a watcher of new events does not get old ones.
    /// </summary>
    private async Task<bool> JoinAsync(WatchedRange range, Watcher watcher, CancellationToken cancellation)
    {
        if (FindFor(range, watcher) is null)
            return false;
        ResponseHeader header;
        try
        {
            header = await AskRightAsync(range, cancellation);
        }
        catch (RefusalException refusal)
        {
            // If the servers cannot answer now, or take this token only for a stream, the watcher gets its own watch, which checks the permission.
            if (refusal.Error.Code is StatusCode.Unavailable or StatusCode.DeadlineExceeded or StatusCode.Cancelled || refusal.Error.Message == EtcdErrors.AuthOldRevision.Message)
                return false;
            watcher.Refuse(new WatchResponse
            {
                Header = new ResponseHeader(),
                WatchId = -1,
                Created = true,
                Canceled = true,
                CancelReason = $"rpc error: code = {refusal.Error.Code} desc = {refusal.Error.Message}",
            });
            return true;
        }

        lock (_lock)
        {
            if (!_groups.TryGetValue(range, out WatchGroup? group))
                return false;
            lock (group.Lock)
            {
                if (group.Find(watcher) is not { } watch)
                    return false;
                watcher.Group = group;
                watch.Add(watcher);
                if (watch.IsLive)
                    header.Revision = Math.Max(header.Revision, watch.Next - 1);
                watcher.Open(header);
                return true;
            }
        }
    }

    private SharedWatch? FindFor(WatchedRange range, Watcher watcher)
    {
        lock (_lock)
        {
            if (!_groups.TryGetValue(range, out WatchGroup? group))
                return null;
            lock (group.Lock)
                return group.Find(watcher);
        }
    }

    /// <summary>
    /// Checks the read permission with a transaction whose condition is always false: the server checks the permissions, but reads nothing.
    /// </summary>
    private async Task<ResponseHeader> AskRightAsync(WatchedRange range, CancellationToken cancellation)
    {
        TxnRequest question = new()
        {
            Compare = { new Compare { Key = range.Key, Target = Compare.Types.CompareTarget.Version, Result = Compare.Types.CompareResult.Less, Version = 0 } },
            Success = { new RequestOp { RequestRange = new RangeRequest { Key = range.Key, RangeEnd = range.End, KeysOnly = true, Limit = 1 } } },
        };
        return (await upstream.CallAsync(KvMethods.Txn, question, range.Caller, cancellation)).Header ?? new ResponseHeader();
    }

    private async Task RunAsync(WatchGroup group, SharedWatch watch)
    {
        await watch.RunAsync();
        lock (_lock)
        {
            lock (group.Lock)
                Forget(group, watch);
        }
    }

    private void Forget(WatchGroup group, SharedWatch watch)
    {
        group.Watches.Remove(watch);
        if (group.Watches.Count == 0 && _groups.TryGetValue(group.Range, out WatchGroup? present) && present == group)
            _groups.Remove(group.Range);
    }

    private int Sum(Func<SharedWatch, int> of)
    {
        int sum = 0;
        lock (_lock)
        {
            foreach (WatchGroup group in _groups.Values)
            {
                lock (group.Lock)
                {
                    foreach (SharedWatch watch in group.Watches)
                        sum += of(watch);
                }
            }
        }

        return sum;
    }
}
