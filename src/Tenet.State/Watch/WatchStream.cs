using System.Threading.Tasks.Sources;
using Tenet.Foundation;
using Tenet.Foundation.Threads;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.State.Watch;

/// <summary>
/// One client's watch stream: its watchers, and the queue of responses that the service drains.
/// </summary>
/// <remarks>
/// <para>
/// One reader handles requests: it calls <see cref="Handle"/> for each, and <see cref="WaitForRequestSpaceAsync"/> before the next, which slows down a
/// client that sends without reading. One writer sends responses: it calls <see cref="TryDequeue"/> and <see cref="Open"/> until the queue is
/// empty, then <see cref="WaitAsync"/>. The two may be on different threads.
/// </para>
/// <para>
/// All responses pass through one queue in the order of their creation: a watcher's "created" before its events, a progress notification after all
/// events up to its revision, nothing after "canceled". The queue is bounded (see <see cref="WatchHubOptions"/>); a watcher whose events do not fit
/// continues from history later. Waiters are completed on the thread pool, not on the thread that queued the response (but see
/// <see cref="WatchHubOptions.CompleteOnPool"/> and <see cref="OnlySends"/>).
/// </para>
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed partial class WatchStream : IDisposable, IValueTaskSource<bool>, IThreadPoolWorkItem, IErrand
{
    /// <summary>The maximum number of queued responses to requests before the next request is read.</summary>
    private const int AnswersQueuedMax = 16;

    private readonly WatchHub _hub;
    private readonly Lock _queueLock = new();
    private readonly Queue<WatchReply> _queue = new();
    private ManualResetValueTaskSourceCore<bool> _arrival;
    private TaskCompletionSource? _requestSpace;
    private bool _waiting;
    private bool _arrived;
    private bool _closed;
    private bool _tellsSpace;
    private int _answersQueued;
    private int _eventRepliesQueued;
    private int _eventsQueued;
    private long _bytesQueued;
    private int _eventRepliesMax;

    // The fragments that TryTake has yet to return. Used only by the writer.
    private Queue<WatchReply>? _rest;

    internal WatchStream(WatchHub hub, TimeSpan progressInterval, TimeSpan now)
    {
        _hub = hub;
        _arrival.RunContinuationsAsynchronously = hub.Options.CompleteOnPool;
        ProgressInterval = progressInterval;
        NextProgress = now + progressInterval;
        AllowWatchers(0);
    }

    /// <summary>What its watchers and queued events are charged to; null if they are not. Set it before the first request.</summary>
    internal CallAccount? Account { get; set; }

    /// <summary>True if the writer only sends, so that it may go on as an errand of the thread that queued a response. Needs <see cref="Account"/>.</summary>
    internal bool OnlySends { get; set; }

    /// <summary>The watchers by ID. Protected by the hub's lock.</summary>
    internal SortedDictionary<long, Watcher> Watchers { get; } = [];

    /// <summary>The watchers that wait for space in the queue. Protected by the hub's lock.</summary>
    internal List<Watcher> Victims { get; } = [];

    /// <summary>The next ID to try if the client lets the member choose. Protected by the hub's lock.</summary>
    internal long NextId { get; set; }

    internal TimeSpan ProgressInterval { get; }

    /// <summary>The time of the next progress notifications. Protected by the hub's lock.</summary>
    internal TimeSpan NextProgress { get; set; }

    /// <summary>The number of queued events.</summary>
    internal int EventsQueued
    {
        get
        {
            lock (_queueLock)
                return _eventsQueued;
        }
    }

    /// <summary>Executes a request of the client. The response, if there is one, is in the queue when this returns.</summary>
    public void Handle(WatchRequest request)
    {
        switch (request.RequestUnionCase)
        {
            case WatchRequest.RequestUnionOneofCase.CreateRequest:
                _hub.Create(this, request.CreateRequest);
                break;
            case WatchRequest.RequestUnionOneofCase.CancelRequest:
                _hub.Cancel(this, request.CancelRequest.WatchId);
                break;
            case WatchRequest.RequestUnionOneofCase.ProgressRequest:
                _hub.RequestProgress(this);
                break;
            default:
                break; // An empty request asks for nothing.
        }

        _hub.ContinueWaiters();
    }

    /// <summary>Responds to a create request that is refused before a watcher is created.</summary>
    internal void Refuse(WatchCreateRequest request, string reason)
    {
        _hub.Refuse(this, request, reason);
        _hub.ContinueWaiters();
    }

    /// <summary>
    /// Completes when the next request may be read, because few responses to requests are queued, or when the stream is closed.
    /// </summary>
    public ValueTask WaitForRequestSpaceAsync()
    {
        lock (_queueLock)
        {
            if (_closed || _answersQueued < AnswersQueuedMax)
                return ValueTask.CompletedTask;
            _requestSpace ??= new TaskCompletionSource(
                _hub.Options.CompleteOnPool ? TaskCreationOptions.RunContinuationsAsynchronously : TaskCreationOptions.None);
            return new ValueTask(_requestSpace.Task);
        }
    }

    /// <summary>
    /// Gets the next response, if there is one. Loads previous values on the thread of the writer, and splits a response that is too long.
    /// </summary>
    public bool TryTake(out WatchReply reply)
    {
        while (_rest is not { Count: > 0 })
        {
            if (!TryDequeue(out reply, out _))
                return false;

            // A member's fragments are larger than any small response. This caller may have chosen smaller ones.
            using EventMessages? messages = Open(reply, evenIfSmall: reply is { MayBeFragmented: true, EventCount: > 1 });
            if (messages is null)
                return true;
            _rest = messages.ReadAll();
        }

        reply = _rest.Dequeue();
        return true;
    }

    /// <summary>
    /// Completes with true when there is a response, and with false when the stream is closed. Only one wait at a time; dispose the stream
    /// to end it.
    /// </summary>
    public ValueTask<bool> WaitAsync()
    {
        lock (_queueLock)
        {
            Invariant.That(!_waiting, $"a watch stream has one writer");
            if (_closed)
                return new ValueTask<bool>(false);
            if (_queue.Count > 0 || _rest is { Count: > 0 })
                return new ValueTask<bool>(true);
            _arrival.Reset();
            _waiting = true;
            return new ValueTask<bool>(this, _arrival.Version);
        }
    }

    /// <summary>Cancels all watchers and ends all waits. Queued responses are dropped.</summary>
    public void Dispose()
    {
        _hub.Close(this);
        TaskCompletionSource? space;
        lock (_queueLock)
        {
            _closed = true;
            foreach (WatchReply reply in _queue)
                reply.Stored?.View.Dispose();
            _queue.Clear();
            _eventsQueued = 0;
            // The call may go on with other streams, as a lock or an election does.
            Account?.Charge(-_charged);
            _charged = 0;
            space = _requestSpace;
            SignalNeedsLock(false);
        }

        space?.TrySetResult();
        _hub.ContinueWaiters();
    }

    /// <summary>Continues the writer, in the turn of its connection.</summary>
    void IThreadPoolWorkItem.Execute() => ContinueHere();

    void IErrand.Run() => ContinueHere();

    void IErrand.HandOver() => Account!.Connection.Backlog.Add(this);

    bool IValueTaskSource<bool>.GetResult(short token) => _arrival.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource<bool>.GetStatus(short token) => _arrival.GetStatus(token);

    void IValueTaskSource<bool>.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _arrival.OnCompleted(continuation, state, token, flags);

    /// <inheritdoc cref="WatchHub.Cancel(WatchStream, Func{byte[], byte[], string})"/>
    internal void Cancel(Func<byte[], byte[], string?> reasonFor) => _hub.Cancel(this, reasonFor);

    /// <summary>Sets the limit of the queue for this number of watchers.</summary>
    internal void AllowWatchers(int count)
    {
        lock (_queueLock)
            _eventRepliesMax = Math.Max(_hub.Options.QueuedMax, count);
    }

    /// <summary>
    /// Queues a response to a request or a cancellation. It is always accepted, because their number is limited by the reader and by the
    /// number of watchers.
    /// </summary>
    internal void Answer(in WatchReply reply)
    {
        lock (_queueLock)
        {
            if (_closed)
                return;
            _answersQueued++;
            EnqueueNeedsLock(reply);
        }
    }

    /// <summary>Queues a progress notification, unless too much is queued already: it is useless for a client that does not read.</summary>
    internal void Notify(in WatchReply reply)
    {
        lock (_queueLock)
        {
            if (_closed || _answersQueued >= _eventRepliesMax)
                return;
            _answersQueued++;
            EnqueueNeedsLock(reply);
        }
    }

    /// <summary>
    /// Queues events. Returns false if there is no space; <see cref="WatchHub.SpaceArrived"/> is then called when there is. If memory is short, only
    /// their place in the history is queued.
    /// </summary>
    internal bool TryQueue(in WatchReply reply, Watcher watcher)
    {
        lock (_queueLock)
        {
            if (_closed)
                return true;
            if (_eventRepliesQueued > 0 && (_eventRepliesQueued >= _eventRepliesMax || _bytesQueued + reply.EventBytes > _hub.Options.QueuedBytesMax))
                return RefuseNeedsLock();
            if (!TryChargeNeedsLock(MemoryOf(reply)))
                return TryQueueStoredNeedsLock(reply with { Events = default }, watcher, reply.Events[0].Change.Revision, reply.Events[^1].Change.Revision, reply.EventCount);
            EnqueueEventsNeedsLock(reply);
            return true;
        }
    }

    /// <summary>Same as the other overload, for events that are not in memory.</summary>
    internal bool TryQueue(in WatchReply reply, Watcher watcher, in EventSpan events)
    {
        lock (_queueLock)
            return _closed || TryQueueStoredNeedsLock(reply, watcher, events.First, events.Last, events.CountFor(watcher));
    }

    /// <summary>True if the queue has enough space for victims to try again. If not, the hub is told when it has.</summary>
    internal bool HasSpace
    {
        get
        {
            lock (_queueLock)
            {
                // Other watchers may have filled the space that was reported. The victims then need another report.
                _tellsSpace |= !HasSpaceNeedsLock;
                return !_tellsSpace;
            }
        }
    }

    /// <summary>Ends the wait of the writer.</summary>
    internal void Continue(bool result) => _arrival.SetResult(result);

    private bool HasSpaceNeedsLock => _eventRepliesQueued <= _eventRepliesMax / 4 && _bytesQueued <= _hub.Options.QueuedBytesMax / 2;

    /// <summary>Takes the next response as it is queued. It is done with when this is called again.</summary>
    /// <param name="reply">The response. Previous values are not loaded.</param>
    /// <param name="moreFollows">True if another response is sure to follow at once.</param>
    internal bool TryDequeue(out WatchReply reply, out bool moreFollows)
    {
        bool spaceArrived = false;
        TaskCompletionSource? requestSpace = null;
        lock (_queueLock)
        {
            ReleaseTakenNeedsLock();
            moreFollows = false;
            if (!_queue.TryDequeue(out reply))
                return false;
            moreFollows = _queue.TryPeek(out WatchReply next) && next.Stored is null;
            if (reply.IsAnswer)
            {
                if (--_answersQueued < AnswersQueuedMax)
                    (requestSpace, _requestSpace) = (_requestSpace, null);
            }
            else
            {
                _eventRepliesQueued--;
                _eventsQueued -= reply.Stored?.Count ?? reply.EventCount;
                _taken = (reply.WatchId, reply.FirstRevision, MemoryOf(reply));
                reply.Stored?.Watcher.HasStoredEvents = false;
                _bytesQueued -= reply.EventBytes;
                if (_tellsSpace && HasSpaceNeedsLock)
                {
                    _tellsSpace = false;
                    spaceArrived = true;
                }
            }
        }

        requestSpace?.TrySetResult();
        if (spaceArrived)
            _hub.SpaceArrived();
        reply = _hub.Stamp(reply);
        return true;
    }

    private bool RefuseNeedsLock()
    {
        _tellsSpace = true;
        return false;
    }

    private void EnqueueEventsNeedsLock(in WatchReply reply)
    {
        _eventRepliesQueued++;
        _eventsQueued += reply.Stored?.Count ?? reply.EventCount;
        _bytesQueued += reply.EventBytes;
        EnqueueNeedsLock(reply);
    }

    private void EnqueueNeedsLock(in WatchReply reply)
    {
        _queue.Enqueue(reply);
        SignalNeedsLock(true);
    }

    private void SignalNeedsLock(bool result)
    {
        if (!_waiting)
            return;
        _waiting = false;
        _arrived = result;
        if (!_hub.Options.CompleteOnPool)
            _hub.ContinueSoon(this, result);
        else if (Account is not { } account)
            _arrival.SetResult(result);
        else if (!OnlySends || !Errands.TryAdd(this, ErrandKinds.Answers))
            account.Connection.Backlog.Add(this);
    }

    private void ContinueHere()
    {
        _arrival.RunContinuationsAsynchronously = false;
        _arrival.SetResult(_arrived);
    }
}
