using System.Threading.Channels;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Proxy.Calls;

namespace Tenet.Proxy.Watching;

/// <summary>A watch stream of a client: its watchers, and the queue of their responses.</summary>
/// <param name="proxy">Opens watchers.</param>
/// <param name="caller">The caller's credentials.</param>
/// <param name="ended">Cancelled at the end of the stream. It belongs to this object and has no timer, so it need not be disposed.</param>
/// <param name="account">Is charged for the queue.</param>
internal sealed class WatchStream(WatchProxy proxy, Caller caller, CancellationTokenSource ended, CallAccount? account = null)
{
    private const int ResponsesMax = 1024;
    private const long BytesMax = 64 << 20;

    private readonly Channel<(WatchResponse Response, int Bytes, int Share)> _outgoing =
        Channel.CreateBounded<(WatchResponse Response, int Bytes, int Share)>(new BoundedChannelOptions(ResponsesMax) { SingleReader = true });

    private readonly Dictionary<long, Watcher> _watchers = [];
    private readonly QueuedEvents _queued = new(account);
    private readonly Lock _progress = new();
    private readonly HashSet<Watcher> _awaited = [];
    private volatile ResponseHeader? _latest;
    private volatile bool _hadWatcher;
    private ResponseHeader? _reached;
    private Exception? _failure;
    private long _nextId;

    /// <summary>True if the queue is more than half full or needs too much of the memory, which means that the client reads too slowly.</summary>
    public bool IsCrowded => _outgoing.Reader.Count > ResponsesMax / 2 || _queued.Bytes > BytesMax / 2 || _queued.StrainsMemory;

    /// <summary>The size of the largest response of a server that the proxy can decode and encode again.</summary>
    public int ResponseBytesMax => (int)Math.Min(int.MaxValue, account?.Budget.ReservationMax / 2 ?? int.MaxValue);

    /// <summary>Serves the stream until it ends. A client that has closed its stream of requests still gets responses.</summary>
    public async Task RunAsync(IRequestReader<WatchRequest> requests, IResponseWriter<WatchResponse> output, CancellationToken cancellation)
    {
        using CancellationTokenRegistration leaving = cancellation.Register(static source => ((CancellationTokenSource)source!).Cancel(), ended);
        Task reading = ReadAsync(requests, ended.Token);
        try
        {
            await foreach ((WatchResponse response, int bytes, int share) in _outgoing.Reader.ReadAllAsync(ended.Token))
            {
                await output.WriteAsync(response, ended.Token, moreFollows: _outgoing.Reader.Count > 0);
                _queued.Add(-bytes, -share);
            }
        }
        catch (OperationCanceledException) when (Volatile.Read(ref _failure) is { } failure)
        {
            throw failure;
        }
        finally
        {
            await ended.CancelAsync();
            await reading;
            foreach (Watcher watcher in _watchers.Values)
                proxy.Remove(watcher);
        }
    }

    /// <summary>
    /// Queues a response without waiting. If a client reads too slowly while others share its watch, its stream is ended; it can reconnect
    /// for the rest.
    /// </summary>
    /// <param name="response">The response. Its header may be shared, and a server's may be ahead of its events.</param>
    /// <param name="bytes">The size of its events.</param>
    /// <param name="next">See <see cref="WatchHeader"/>.</param>
    /// <param name="sharers">The number of watchers that get these events.</param>
    public void Post(WatchResponse response, int bytes, long next, int sharers = 1)
    {
        // Each shared watch shows the token to a server anew. Only the client can replace an expired one, and it does when its stream ends.
        if (response.Canceled && _hadWatcher && RefusesToken(response))
        {
            Fail(ProxyErrors.Forwarded(StatusCode.Unavailable, EtcdErrors.InvalidAuthToken.Message).ToException());
            return;
        }

        if (response is { Created: true, Canceled: false })
            _hadWatcher = true;
        // Responses of the proxy itself use the header of the server's last response.
        if (response.Header is { MemberId: not 0 } header)
            _latest = header;
        else if (_latest is { } latest)
            response.Header = latest;
        if (response.Header is { } given && WatchHeader.Revision(next, given.Revision) is long revision && revision != given.Revision)
            response.Header = new ResponseHeader(given) { Revision = revision };
        int share = bytes / Math.Max(1, sharers);
        long queued = _queued.Add(bytes, share);
        if ((queued > BytesMax && queued > bytes) || !_outgoing.Writer.TryWrite((response, bytes, share)))
            Fail(ProxyErrors.WatchNotRead.ToException());
    }

    /// <summary>Ends the stream with a failure.</summary>
    public void Fail(Exception failure)
    {
        Interlocked.CompareExchange(ref _failure, failure, null);
        _ = ended.CancelAsync();
    }

    /// <summary>Called when a watcher has been sent all events up to a revision, after a progress request.</summary>
    public void Reached(Watcher watcher, ResponseHeader header)
    {
        lock (_progress)
        {
            if (!_awaited.Remove(watcher))
                return;
            if (_reached is null || header.Revision < _reached.Revision)
                _reached = header;
            TellProgress();
        }
    }

    private static bool RefusesToken(WatchResponse response) =>
        response.CancelReason.EndsWith(EtcdErrors.InvalidAuthToken.Message, StringComparison.Ordinal) || response.CancelReason.EndsWith(EtcdErrors.AuthOldRevision.Message, StringComparison.Ordinal);

    private async Task ReadAsync(IRequestReader<WatchRequest> requests, CancellationToken cancellation)
    {
        try
        {
            // One after another: servers answer in the order of the requests, and some clients match responses to watchers by it.
            while (await requests.ReadAsync(cancellation) is { } request)
            {
                switch (request.RequestUnionCase)
                {
                    case WatchRequest.RequestUnionOneofCase.CreateRequest:
                        // The response to a progress request speaks for all watchers of the stream, and so must wait for the new one.
                        bool wasAsked = ForgetProgressRequest();
                        await CreateAsync(request.CreateRequest, cancellation);
                        if (wasAsked)
                            AskProgress();
                        break;
                    case WatchRequest.RequestUnionOneofCase.CancelRequest:
                        Cancel(request.CancelRequest.WatchId);
                        break;
                    case WatchRequest.RequestUnionOneofCase.ProgressRequest:
                        AskProgress();
                        break;
                }
            }
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            // The stream has ended and reports the reason itself.
        }
        catch (Exception failure)
        {
            Fail(failure);
        }
    }

    private async Task CreateAsync(WatchCreateRequest request, CancellationToken cancellation)
    {
        if (request.WatchId != 0 && _watchers.ContainsKey(request.WatchId))
        {
            Post(
                new WatchResponse { Header = new ResponseHeader(), WatchId = -1, Created = true, Canceled = true, CancelReason = EtcdErrors.WatcherDuplicateId.Message },
                bytes: 0,
                request.StartRevision);
            return;
        }

        while (request.WatchId == 0 && _watchers.ContainsKey(_nextId))
            _nextId++;
        Watcher watcher = new(this, request.WatchId != 0 ? request.WatchId : _nextId, request);
        try
        {
            await proxy.OpenAsync(watcher, request, caller, cancellation);
        }
        catch
        {
            proxy.Remove(watcher);
            throw;
        }

        if (!await watcher.Opened)
            return;
        _watchers.Add(watcher.Id, watcher);
        if (request.WatchId == 0)
            _nextId++;
    }

    private void Cancel(long id)
    {
        if (!_watchers.Remove(id, out Watcher? watcher))
            return;
        ResponseHeader latest = proxy.Remove(watcher);
        lock (_progress)
        {
            if (_awaited.Remove(watcher))
                TellProgress();
        }

        Post(new WatchResponse { Header = latest, WatchId = id, Canceled = true }, bytes: 0, watcher.Next);
    }

    /// <summary>
    /// Requests the progress of all watchers. The client gets one response with the lowest revision when all have answered. As with a
    /// server, there is no response while one of them is behind, and the client asks again.
    /// </summary>
    private void AskProgress()
    {
        HashSet<SharedWatch> sources = [];
        lock (_progress)
        {
            ForgetProgressRequest();
            foreach (Watcher watcher in _watchers.Values)
            {
                if (watcher.Source is { } source)
                {
                    _awaited.Add(watcher);
                    sources.Add(source);
                }
            }
        }

        foreach (SharedWatch source in sources)
            source.AskProgress();
    }

    /// <returns>False if none was open.</returns>
    private bool ForgetProgressRequest()
    {
        lock (_progress)
        {
            bool wasOpen = _awaited.Count > 0;
            _awaited.Clear();
            _reached = null;
            return wasOpen;
        }
    }

    private void TellProgress()
    {
        if (_awaited.Count == 0 && _reached is { } reached)
        {
            _reached = null;
            Post(new WatchResponse { Header = reached, WatchId = -1 }, bytes: 0, reached.Revision + 1);
        }
    }
}
