using System.Threading.Channels;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Proxy.Calls;

namespace Tenet.Proxy.Watching;

/// <summary>
/// A watch on the servers with the watchers that share it. After a lost connection it continues at the first revision that has not arrived,
/// so that no watcher misses an event or gets one twice.
/// </summary>
internal sealed class SharedWatch
{
    private static readonly TimeSpan PauseMin = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(1);

    /// <summary>The interval for checking whether a slow watcher has read more.</summary>
    private static readonly TimeSpan CrowdedPoll = TimeSpan.FromMilliseconds(10);

    private readonly Upstream _upstream;
    private readonly WatchGroup _group;
    private readonly KeyPrefix _prefix;
    private readonly ProxyMetrics _metrics;
    private readonly ILog _log;
    private readonly int _responseBytesMax;
    private readonly CancellationTokenSource _stop;
    private readonly List<Watcher> _watchers = [];

    /// <summary>Requests for the progress of the server.</summary>
    private readonly Channel<bool> _questions =
        System.Threading.Channels.Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite, SingleReader = true });
    private ResponseHeader _latest = new();

    /// <param name="upstream">The etcd servers.</param>
    /// <param name="group">The group of the watch.</param>
    /// <param name="first">The first watcher.</param>
    /// <param name="prefix">The namespace.</param>
    /// <param name="metrics">The metrics.</param>
    /// <param name="stop">Ends the watch. It belongs to this object and has no timer, so it need not be disposed.</param>
    /// <param name="log">Receives failures.</param>
    public SharedWatch(Upstream upstream, WatchGroup group, Watcher first, KeyPrefix prefix, ProxyMetrics metrics, CancellationTokenSource stop, ILog log)
    {
        _stop = stop;
        _upstream = upstream;
        _group = group;
        _prefix = prefix;
        _metrics = metrics;
        _log = log;
        _responseBytesMax = first.Stream.ResponseBytesMax;
        Start = Next = first.Start;
        Add(first);
    }

    /// <summary>The start revision of the first watcher.</summary>
    public long Start { get; }

    /// <summary>The first revision whose events have not arrived; 0 if it is unknown.</summary>
    public long Next { get; private set; }

    /// <summary>True if a server has created the watch.</summary>
    public bool IsOpen { get; private set; }

    /// <summary>True if events are known to arrive as they happen: the watch neither reads the history nor waits for a future revision.</summary>
    public bool IsLive { get; private set; }

    /// <summary>True if no more events will arrive.</summary>
    public bool IsEnded { get; private set; }

    public int WatcherCount => _watchers.Count;

    /// <summary>The header of the last response.</summary>
    public ResponseHeader Latest => _latest;

    public void Add(Watcher watcher)
    {
        watcher.Source = this;
        _watchers.Add(watcher);
    }

    public void Remove(Watcher watcher)
    {
        watcher.Source = null;
        _watchers.Remove(watcher);
    }

    /// <summary>Takes over the watchers of another watch and ends that watch.</summary>
    public void Absorb(SharedWatch other)
    {
        foreach (Watcher watcher in other._watchers)
            Add(watcher);
        other._watchers.Clear();
        IsLive |= other.IsLive;
        other.Stop();
    }

    /// <summary>Ends the call to the server.</summary>
    public void Stop()
    {
        IsEnded = true;
        // Continuations must not run here, because the caller holds locks.
        _ = _stop.CancelAsync();
    }

    /// <summary>
    /// Asks the server for its progress. It answers only after it has sent all events. Several simultaneous requests are combined.
    /// </summary>
    public void AskProgress() => _questions.Writer.TryWrite(true);

    /// <summary>Watches until there are no watchers left.</summary>
    public async Task RunAsync()
    {
        CancellationToken stop = _stop.Token;
        TimeSpan pause = PauseMin;
        try
        {
            while (true)
            {
                if (await WatchOnceAsync(stop))
                    return;
                await Task.Delay(pause, stop);
                pause = pause * 2 < PauseMax ? pause * 2 : PauseMax;
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // There are no watchers left.
        }
        catch (Exception failure)
        {
            _log.Error("a watch failed", new LogField("error", failure));
            FailAll(failure);
        }

        async Task<bool> WatchOnceAsync(CancellationToken cancellation)
        {
            try
            {
                await using IDuplexCall<WatchRequest, WatchResponse> call = _upstream.Open(WatchMethods.Watch, _group.Range.Caller, _responseBytesMax, cancellation);
                await call.WriteAsync(new WatchRequest { CreateRequest = Creation() }, cancellation);
                using CancellationTokenSource over = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
                Task asking = AskAsync(call, over.Token);
                try
                {
                    while (await call.ReadAsync(cancellation) is { } response)
                    {
                        pause = PauseMin;
                        if (_group.Range.Caller.WantsLeader && MayBeRestored(response))
                        {
                            FailAll(ProxyErrors.MayBeRestored.ToException());
                            return true;
                        }

                        if (!Handle(response))
                            return true;
                        await LetSoleWatcherReadAsync(cancellation);
                    }

                    return false;
                }
                finally
                {
                    await over.CancelAsync();
                    await asking;
                }
            }
            catch (CallException failure)
            {
                cancellation.ThrowIfCancellationRequested();
                // The first failure may mean that a server is stopping. A caller that requires a leader is told after the second one.
                bool leaderless = _group.Range.Caller.WantsLeader && (failure.Message == EtcdErrors.NoLeader.Message || pause > PauseMin);
                if (!leaderless && IsPassing(failure.Code))
                {
                    _log.Debug("reopening a watch", new("error", failure.Message), new("next-revision", Next));
                    return false;
                }

                FailAll(failure.IsTooLarge
                    ? ProxyErrors.WatchResponseTooLarge(failure.Message).ToException()
                    : leaderless ? EtcdErrors.NoLeader.ToException() : Upstream.Refusal(failure, cancellation));
                return true;
            }
        }
    }

    /// <summary>True if the watch was reopened in another cluster or at a lower revision. Only its callers can tell a restore from a member that lags.</summary>
    private bool MayBeRestored(WatchResponse response) =>
        response is { Created: true, Canceled: false, Header: { } header } && _latest.ClusterId != 0
        && (header.ClusterId != _latest.ClusterId || header.Revision < WatchHeader.Revision(Next, _latest.Revision));

    private async Task AskAsync(IDuplexCall<WatchRequest, WatchResponse> call, CancellationToken over)
    {
        try
        {
            while (await _questions.Reader.ReadAsync(over))
                await call.WriteAsync(new WatchRequest { ProgressRequest = new WatchProgressRequest() }, over);
        }
        catch (Exception ended) when (ended is OperationCanceledException or CallException)
        {
            // The reader gets the failure too, and opens another call.
        }
    }

    private static bool IsPassing(StatusCode code) =>
        code is StatusCode.Unavailable or StatusCode.Internal or StatusCode.Cancelled or StatusCode.Unknown or StatusCode.Aborted or StatusCode.DeadlineExceeded;

    private WatchCreateRequest Creation() => new()
    {
        Key = _group.Range.Key,
        RangeEnd = _group.Range.End,
        StartRevision = Next,
        PrevKv = _group.Range.PrevKv,
        ProgressNotify = true,
    };

    /// <summary>Processes a response; false if it is the last one.</summary>
    private bool Handle(WatchResponse response)
    {
        _prefix.Strip(response);
        response.Header ??= new ResponseHeader();
        int bytes = response.Events.Count > 0 ? response.CalculateSize() : 0;
        lock (_group.Lock)
        {
            if (response.Header.Revision > 0)
                _latest = response.Header;
            if (response.Canceled)
            {
                End(response);
                return false;
            }

            if (response.Created)
            {
                Open(response.Header);
                return true;
            }

            if (response.Events.Count > 0)
            {
                long last = response.Events[^1].Kv.ModRevision;
                foreach (Watcher watcher in _watchers)
                    watcher.Send(response, bytes);
                if (_watchers.Count > 1)
                    _metrics.EventsCoalesced.Add(_watchers.Count - 1);
                Next = Math.Max(Next, last + 1);
            }
            else
            {
                Next = Math.Max(Next, response.Header.Revision + 1);
                IsLive = true;
                foreach (Watcher watcher in _watchers)
                    watcher.Progress(response.Header, asked: response.WatchId < 0);
            }

            _group.Merge(this);
            return true;
        }
    }

    /// <summary>
    /// Waits until a single watcher has read its events, which slows down the server and affects no other client. If several watchers share the
    /// watch, it does not wait for the slowest; that one's stream is ended if too much is queued.
    /// </summary>
    private async ValueTask LetSoleWatcherReadAsync(CancellationToken cancellation)
    {
        while (SoleWatcherIsBehind())
            await Task.Delay(CrowdedPoll, cancellation);
    }

    private bool SoleWatcherIsBehind()
    {
        lock (_group.Lock)
            return _watchers.Count == 1 && _watchers[0].Stream.IsCrowded;
    }

    private void Open(ResponseHeader header)
    {
        if (IsOpen)
            return;
        IsOpen = true;
        IsLive = Next == 0;
        // Another proxy may not know the revision; then that of the first event is used.
        if (Next == 0 && header.Revision > 0)
            Next = header.Revision + 1;
        foreach (Watcher watcher in _watchers)
            watcher.Open(header);
    }

    private void End(WatchResponse last)
    {
        IsEnded = true;
        foreach (Watcher watcher in _watchers)
        {
            watcher.Source = null;
            if (watcher.Opened.IsCompleted)
                watcher.Cancel(last);
            else
                watcher.Refuse(last);
        }

        _watchers.Clear();
    }

    private void FailAll(Exception failure)
    {
        lock (_group.Lock)
        {
            IsEnded = true;
            foreach (Watcher watcher in _watchers)
            {
                watcher.Source = null;
                watcher.Fail(failure);
            }

            _watchers.Clear();
        }
    }
}
