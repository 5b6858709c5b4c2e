using Tenet.Foundation;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.State.Mvcc;
using Tenet.State.Mvcc.Index;

namespace Tenet.State.Watch;

/// <summary>
/// All watchers of a member (docs/spec/api.md, 2.3). Each watcher gets every event of its range exactly once, ordered by revision, from its
/// start revision on. Events of one revision are in one response, unless the watcher allows fragments. Each header is a <see cref="WatchHeader"/>.
/// </summary>
/// <remarks>
/// <para>
/// A <em>synced</em> watcher is served from each write as it happens; writes find their watchers through a <see cref="RangeIndex{T}"/>, and
/// all watchers of one range share the events of a response. An <em>unsynced</em> one is served from history by <see cref="RunCatchUp"/>,
/// together with all others at nearby revisions. A watcher whose stream is full becomes a <em>victim</em>: it gets no events, keeps only its next
/// revision, and becomes unsynced when its client has read more. So a slow client costs only its bounded queue.
/// </para>
/// <para>
/// The hub has no thread and no clock. The apply thread calls <see cref="Written"/>; one loop of the Server calls <see cref="RunCatchUp"/>,
/// <see cref="RetryVictims"/> and <see cref="RunProgress"/>. History is read outside the lock, so the apply thread never waits for it. Lock
/// order: the hub's lock, then a stream's queue lock.
/// </para>
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed partial class WatchHub : IMvccObserver
{
    /// <summary>Watchers that are less than so many revisions ahead of another share its catch-up pass.</summary>
    private const int NearbyRevisions = 1000;

    /// <summary>The maximum number of watchers in one catch-up pass, which limits how long it holds the lock.</summary>
    private const int WatchersPerPassMax = 4096;

    /// <summary>The watch ID of responses that belong to no watcher.</summary>
    private const long NoWatcher = -1;

    private readonly Lock _lock = new();
    private readonly RangeIndex<WatchedRange> _ranges = new();
    private readonly HashSet<WatchStream> _streams = [];
    private readonly List<WatchStream> _streamsWithVictims = [];
    private readonly List<WatchedRange> _matched = [];
    private readonly List<WatchedRange> _touched = [];
    private readonly UnsyncedWatchers _unsynced = new();
    private readonly SeededRandom _random;

    // For single-threaded members: the waiters to continue after all locks are released.
    private readonly Queue<(WatchStream Stream, bool Result)> _waitersFound = new();
    private long _revision;
    private long _nextProgress = long.MaxValue;
    private int _watchers;
    private int _victims;
    private volatile bool _spaceArrived;

    /// <summary>Creates the hub of a store. All later writes must be passed to <see cref="Written"/>.</summary>
    public WatchHub(MvccStore store, WatchHubOptions options)
        : this(new StoreHistory(store), options)
    {
    }

    internal WatchHub(IWatchHistory history, WatchHubOptions options)
    {
        History = history;
        Options = options;
        _random = new SeededRandom(options.ProgressSeed);
        _revision = history.CurrentRevision;
    }

    /// <summary>True if <see cref="RunCatchUp"/> has work to do.</summary>
    public bool HasUnsynced
    {
        get
        {
            lock (_lock)
                return _unsynced.Count > 0;
        }
    }

    /// <summary>True if <see cref="RetryVictims"/> has work to do.</summary>
    public bool HasRetriableVictims => _spaceArrived;

    /// <summary>The current numbers for metrics.</summary>
    public WatchStatistics Statistics
    {
        get
        {
            lock (_lock)
            {
                long pending = 0;
                foreach (WatchStream stream in _streams)
                    pending += stream.EventsQueued;
                return new WatchStatistics(_streams.Count, _watchers, _unsynced.Count + _victims, pending);
            }
        }
    }

    /// <summary>The time at which <see cref="RunProgress"/> has work to do; the maximum value without watchers.</summary>
    public TimeSpan NextProgress
    {
        get => new(Interlocked.Read(ref _nextProgress));
        private set => Interlocked.Exchange(ref _nextProgress, value.Ticks);
    }

    internal IWatchHistory History { get; }

    internal WatchHubOptions Options { get; }

    /// <summary>Opens a stream. Dispose it at the end of the call.</summary>
    /// <param name="now">The member's monotonic time, at which the progress interval starts.</param>
    public WatchStream OpenStream(TimeSpan now)
    {
        WatchStream stream;
        bool isNext;
        lock (_lock)
        {
            stream = new WatchStream(this, Options.ProgressInterval * (1 + _random.NextDouble() / 10), now);
            _streams.Add(stream);
            isNext = stream.NextProgress < NextProgress;
            if (isNext)
                NextProgress = stream.NextProgress;
        }

        if (isNext)
            Options.ProgressIsNearer();
        return stream;
    }

    /// <inheritdoc/>
    public void Written(long revision, IReadOnlyList<MvccEvent> events)
    {
        lock (_lock)
        {
            Invariant.That(revision > _revision, $"watchers were told of revision {revision} after {_revision}");
            TakeWriteNeedsLock(revision, events);
        }

        ContinueWaiters();
    }

    /// <inheritdoc/>
    /// <remarks>
    /// The events between the two revisions were not seen here, so synced watchers read them from the new history. If it does not contain
    /// them any more, the catch-up pass cancels the watcher with the compact revision. Watchers with a start revision in the future keep
    /// waiting if it is still in the future.
    /// </remarks>
    public void Replaced(long revision)
    {
        bool anyUnsynced;
        lock (_lock)
        {
            Invariant.That(revision >= _revision, $"watchers were told of a history that ends at {revision}, before {_revision}");
            DistributeHeldNeedsLock();
            foreach (WatchStream stream in _streams)
            {
                foreach (Watcher watcher in stream.Watchers.Values)
                {
                    if (watcher.State != WatcherState.Synced)
                        continue;
                    watcher.NextRevision = Math.Max(watcher.NextRevision, _revision + 1);
                    if (watcher.NextRevision > revision)
                        continue;
                    watcher.Range.RemoveSynced(watcher);
                    _unsynced.Add(watcher);
                }
            }

            _revision = revision;
            anyUnsynced = _unsynced.Count > 0;
        }

        if (anyUnsynced)
            Options.WorkArrived();
    }

    /// <summary>
    /// Serves unsynced watchers with one read of the history: the one that has waited longest, and all others within the same range of
    /// revisions. A watcher that reaches the current revision becomes synced; the others wait for their next turn.
    /// </summary>
    /// <returns>True if unsynced watchers are left.</returns>
    public bool RunCatchUp()
    {
        List<Watcher> watchers;
        long from;
        long present;
        lock (_lock)
        {
            present = _revision;
            watchers = DequeuePassNeedsLock(out from);
        }

        if (watchers.Count == 0)
        {
            ContinueWaiters();
            return HasUnsynced;
        }

        long end = ReadOrBlame(watchers, from, present);
        bool anyLeft;
        lock (_lock)
        {
            foreach (Watcher watcher in watchers)
            {
                if (watcher.State == WatcherState.Reading)
                    ServeNeedsLock(watcher, end);
            }

            foreach (Watcher watcher in watchers)
                (watcher.Range.Found, watcher.Range.FoundSpan) = (null, default);
            anyLeft = _unsynced.Count > 0;
        }

        ContinueWaiters();
        return anyLeft;
    }

    /// <summary>Makes victims unsynced if their streams have space again.</summary>
    public void RetryVictims()
    {
        _spaceArrived = false;
        lock (_lock)
        {
            for (int i = _streamsWithVictims.Count - 1; i >= 0; i--)
            {
                WatchStream stream = _streamsWithVictims[i];
                if (!stream.HasSpace)
                    continue;
                _streamsWithVictims.RemoveAt(i);
                _victims -= stream.Victims.Count;
                foreach (Watcher watcher in stream.Victims)
                    _unsynced.Add(watcher);
                stream.Victims.Clear();
            }
        }
    }

    /// <summary>
    /// Sends progress notifications on each stream whose interval has passed, to watchers that requested them, are synced and had no events
    /// since the last time.
    /// </summary>
    public void RunProgress(TimeSpan now)
    {
        lock (_lock)
        {
            DistributeHeldNeedsLock();
            TimeSpan next = TimeSpan.MaxValue;
            foreach (WatchStream stream in _streams)
            {
                if (stream.NextProgress <= now)
                {
                    stream.NextProgress = now + stream.ProgressInterval;
                    NotifyProgressNeedsLock(stream);
                }

                next = stream.NextProgress < next ? stream.NextProgress : next;
            }

            NextProgress = next;
        }

        ContinueWaiters();
    }

    internal void Create(WatchStream stream, WatchCreateRequest request)
    {
        byte[] key = request.Key.IsEmpty ? [0] : request.Key.ToByteArray();
        byte[]? end = RangeEnd(request);
        bool unsynced;
        lock (_lock)
        {
            if (Refusal(stream, request, key, end) is { } reason)
            {
                RefuseNeedsLock(stream, request, reason);
                return;
            }

            Watcher watcher = RegisterNeedsLock(stream, request, key, end);
            stream.Answer(ReplyNeedsLock(watcher.Id, request.StartRevision) with { Created = true });
            unsynced = request.StartRevision != 0 && request.StartRevision <= _revision;
            watcher.NextRevision = request.StartRevision == 0 ? _revision + 1 : request.StartRevision;
            if (unsynced)
                _unsynced.Add(watcher);
            else
                watcher.Range.AddSynced(watcher);
        }

        if (unsynced)
            Options.WorkArrived();
    }

    internal void Refuse(WatchStream stream, WatchCreateRequest request, string reason)
    {
        lock (_lock)
            RefuseNeedsLock(stream, request, reason);
    }

    internal void Cancel(WatchStream stream, long id)
    {
        lock (_lock)
        {
            DistributeHeldNeedsLock();
            if (stream.Watchers.TryGetValue(id, out Watcher? watcher))
                CancelNeedsLock(watcher, reason: null);
        }
    }

    /// <summary>Cancels the watchers for whose key and range end <paramref name="reasonFor"/> gives a reason. It is called under the hub's lock.</summary>
    internal void Cancel(WatchStream stream, Func<byte[], byte[], string?> reasonFor)
    {
        lock (_lock)
        {
            DistributeHeldNeedsLock();
            foreach (Watcher watcher in stream.Watchers.Values.ToArray())
            {
                if (reasonFor(watcher.Range.Key, watcher.Range.RangeEnd) is { } reason)
                    CancelNeedsLock(watcher, reason);
            }
        }

        ContinueWaiters();
    }

    internal void RequestProgress(WatchStream stream)
    {
        lock (_lock)
        {
            DistributeHeldNeedsLock();
            foreach (Watcher watcher in stream.Watchers.Values)
            {
                if (!IsUpToDateNeedsLock(watcher))
                    return;
            }

            if (stream.Watchers.Count > 0)
                stream.Answer(ReplyNeedsLock(NoWatcher, _revision + 1));
        }
    }

    internal void Close(WatchStream stream)
    {
        lock (_lock)
        {
            if (stream.Victims.Count > 0)
                _streamsWithVictims.Remove(stream);
            // All at once, because each would be searched in the list.
            _victims -= stream.Victims.Count;
            stream.Victims.ForEach(static victim => victim.State = WatcherState.Gone);
            stream.Victims.Clear();
            foreach (Watcher watcher in stream.Watchers.Values)
                UnregisterNeedsLock(watcher);
            stream.Account?.Charge(-stream.Watchers.Values.Sum(static watcher => (long)watcher.Bytes));
            stream.Watchers.Clear();
            _streams.Remove(stream);
        }
    }

    /// <summary>Gets the key of each watcher of a stream, and the number of revisions that it is behind.</summary>
    internal List<(byte[] Key, long Lag)> LagsOf(WatchStream stream)
    {
        lock (_lock)
        {
            Dictionary<long, long> unsent = stream.OldestUnsent();
            List<(byte[] Key, long Lag)> lags = new(stream.Watchers.Count);
            foreach (Watcher watcher in stream.Watchers.Values.Where(static watcher => watcher.State != WatcherState.Compacted))
            {
                long next = unsent.GetValueOrDefault(watcher.Id, NextRevisionNeedsLock(watcher));
                lags.Add((watcher.Range.Key, _revision + 1 - next));
            }

            return lags;
        }
    }

    /// <summary>Records a waiter to continue on this thread after the current locks are released.</summary>
    internal void ContinueSoon(WatchStream stream, bool result) => _waitersFound.Enqueue((stream, result));

    /// <summary>Continues the recorded waiters. No lock may be held, because they may call this object again.</summary>
    internal void ContinueWaiters()
    {
        if (Options.CompleteOnPool)
            return;
        while (_waitersFound.TryDequeue(out (WatchStream Stream, bool Result) found))
            found.Stream.Continue(found.Result);
    }

    /// <summary>A stream has space again, so its victims can continue.</summary>
    internal void SpaceArrived()
    {
        _spaceArrived = true;
        Options.WorkArrived();
    }

    /// <summary>Fills in the header.</summary>
    internal WatchReply Stamp(in WatchReply reply) =>
        reply with { ClusterId = Options.ClusterId, MemberId = Options.MemberId, RaftTerm = Options.RaftTerm() };

    /// <summary>The end of the range; null for a single key, empty without an upper limit.</summary>
    private static byte[]? RangeEnd(WatchCreateRequest request)
    {
        KeyRange range = KeyRange.Of(request.Key.Span, request.RangeEnd.Span);
        return range.IsSingle ? null : range.End.ToArray();
    }

    private void CancelNeedsLock(Watcher watcher, string? reason)
    {
        WatchStream stream = watcher.Stream;
        long next = NextRevisionNeedsLock(watcher);
        stream.Watchers.Remove(watcher.Id);
        UnregisterNeedsLock(watcher);
        stream.Account?.Charge(-watcher.Bytes);
        if (stream.Victims.Count == 0)
            _streamsWithVictims.Remove(stream);
        stream.AllowWatchers(stream.Watchers.Count);
        stream.Answer(ReplyNeedsLock(watcher.Id, next) with { Canceled = true, CancelReason = reason });
    }

    private void RefuseNeedsLock(WatchStream stream, WatchCreateRequest request, string reason) =>
        stream.Answer(ReplyNeedsLock(NoWatcher, request.StartRevision) with { Created = true, Canceled = true, CancelReason = reason });

    /// <summary>The first revision whose events are not queued for a watcher, apart from held ones.</summary>
    private long NextRevisionNeedsLock(Watcher watcher) => watcher.State == WatcherState.Synced ? _revision + 1 : watcher.NextRevision;

    /// <summary>Begins a response after which the watcher lacks the events from <paramref name="next"/> on. A stream sends in the order of its queue.</summary>
    private WatchReply ReplyNeedsLock(long watchId, long next) => new() { WatchId = watchId, Revision = WatchHeader.Revision(next, _revision) };

    private static string? Refusal(WatchStream stream, WatchCreateRequest request, byte[] key, byte[]? end)
    {
        if (request.StartRevision < 0)
            return EtcdErrors.Compacted.Message;
        if (end is { Length: > 0 } && key.AsSpan().SequenceCompareTo(end) >= 0)
            return EtcdErrors.WatcherRangeEmpty.Message;
        if (request.WatchId != 0 && stream.Watchers.ContainsKey(request.WatchId))
            return EtcdErrors.WatcherDuplicateId.Message;
        return null;
    }

    private Watcher RegisterNeedsLock(WatchStream stream, WatchCreateRequest request, byte[] key, byte[]? end)
    {
        long id = request.WatchId;
        if (id == 0)
        {
            while (stream.Watchers.ContainsKey(stream.NextId))
                stream.NextId++;
            id = stream.NextId++;
        }

        if (!_ranges.TryGet(key, end, out WatchedRange? range))
        {
            range = new WatchedRange(key, end);
            _ranges.Add(key, end, range);
        }

        range.Watchers++;
        _watchers++;
        JoinLargeWriteNeedsLock(range);
        Watcher watcher = new(stream, id, range, request.StartRevision)
        {
            DropsPuts = request.Filters.Contains(WatchCreateRequest.Types.FilterType.Noput),
            DropsDeletes = request.Filters.Contains(WatchCreateRequest.Types.FilterType.Nodelete),
            WithPrevious = request.PrevKv,
            MayBeFragmented = request.Fragment,
            NotifiesProgress = request.ProgressNotify,
        };
        stream.Watchers.Add(id, watcher);
        stream.Account?.Charge(watcher.Bytes);
        stream.AllowWatchers(stream.Watchers.Count);
        return watcher;
    }

    private void UnregisterNeedsLock(Watcher watcher)
    {
        switch (watcher.State)
        {
            case WatcherState.Synced:
                watcher.Range.RemoveSynced(watcher);
                break;
            case WatcherState.Unsynced:
                _unsynced.Remove(watcher);
                break;
            case WatcherState.Victim:
                watcher.Stream.Victims.Remove(watcher);
                _victims--;
                break;
            default:
                break; // A pass that is reading for it sees the new state; a compacted one is in no list.
        }

        watcher.State = WatcherState.Gone;
        _watchers--;
        if (--watcher.Range.Watchers == 0)
            _ranges.Remove(watcher.Range.Key, watcher.Range.End);
    }

    private void MatchNeedsLock(MvccEvent change)
    {
        _matched.Clear();
        _ranges.Match(change.Key.Span, _matched);
        if (_matched.Count == 0)
            return;

        WatchEvent shared = new(change);
        foreach (WatchedRange range in _matched)
        {
            if (range.Synced.Count == 0)
                continue;
            if (range.Written.IsEmpty)
                _touched.Add(range);
            range.Written.Add(shared);
        }
    }

    /// <summary>Gives the synced watchers of a range the events from a revision up to the current one.</summary>
    private void DistributeNeedsLock(WatchedRange range, long first, bool isLarge)
    {
        // Backwards, because a watcher whose stream is full leaves the list, and the last one takes its position.
        for (int i = range.Synced.Count - 1; i >= 0; i--)
        {
            Watcher watcher = range.Synced[i];
            long from = Math.Max(first, watcher.NextRevision);
            if (from > _revision)
                continue;
            if (isLarge ? TryDeliverNeedsLock(watcher, range.WrittenSpan, _revision) : TryDeliverNeedsLock(watcher, range.Written.For(watcher, from, _revision), _revision))
                continue;
            range.RemoveSynced(watcher);
            watcher.NextRevision = from;
            AddVictimNeedsLock(watcher);
        }
    }

    private WatchReply EventReplyNeedsLock(Watcher watcher, long last) =>
        ReplyNeedsLock(watcher.Id, last + 1) with { WithPrevious = watcher.WithPrevious, MayBeFragmented = watcher.MayBeFragmented };

    /// <summary>Queues all events that the watcher lacks up to the revision <paramref name="last"/>.</summary>
    /// <returns>False if there are events and the stream has no space for them.</returns>
    private bool TryDeliverNeedsLock(Watcher watcher, EventRun events, long last)
    {
        if (events.IsEmpty)
            return true;
        if (!watcher.Stream.TryQueue(EventReplyNeedsLock(watcher, last) with { Events = events.Events, EventBytes = events.Bytes }, watcher))
            return false;
        watcher.HadEvents = true;
        return true;
    }

    private void AddVictimNeedsLock(Watcher watcher)
    {
        watcher.State = WatcherState.Victim;
        if (watcher.Stream.Victims.Count == 0)
            _streamsWithVictims.Add(watcher.Stream);
        watcher.Stream.Victims.Add(watcher);
        _victims++;
    }

    /// <summary>
    /// Removes the unsynced watcher that has waited longest, and those that are a little ahead of it.
    /// Cancels watchers whose history is compacted.
    /// </summary>
    private List<Watcher> DequeuePassNeedsLock(out long from)
    {
        long compacted = History.CompactRevision;
        while (_unsynced.Lowest is { } lowest && lowest.NextRevision < compacted)
        {
            _unsynced.Remove(lowest);
            CancelCompactedNeedsLock(lowest, compacted);
        }

        List<Watcher> taken = new();
        if (_unsynced.Longest is not { } first)
        {
            from = 0;
            return taken;
        }

        from = first.NextRevision;
        taken.Add(first);
        _unsynced.Remove(first);
        if (!first.ReadsAlone)
            _unsynced.RemoveBetween(from, from + NearbyRevisions - 1, WatchersPerPassMax, taken);
        foreach (Watcher watcher in taken)
            watcher.State = WatcherState.Reading;
        return taken;
    }

    /// <summary>
    /// <see cref="ReadHistory"/>, for which a damaged record ends only the streams that need it. The watchers of a failed pass each read alone from
    /// then on, which shows whose record it is.
    /// </summary>
    private long ReadOrBlame(List<Watcher> watchers, long from, long present)
    {
        try
        {
            return ReadHistory(watchers, from, present);
        }
        catch (CorruptionException damage)
        {
            watchers.ForEach(static watcher => watcher.ReadsAlone = true);
            if (watchers is [var only])
                only.Stream.End(damage);
            return from - 1;
        }
    }

    /// <summary>Reads a page of the history and assigns its events to the watched ranges. Must not be called under the lock.</summary>
    /// <returns>
    /// The last revision that was read completely; the one before <paramref name="from"/> if it was compacted in the meantime.
    /// </returns>
    private long ReadHistory(List<Watcher> watchers, long from, long present)
    {
        RangeIndex<WatchedRange> ranges = new();
        List<WantedKeys> watched = [];
        foreach (Watcher watcher in watchers)
        {
            if (watcher.Range.Found is not null)
                continue;
            watcher.Range.Found = new EventBatch();
            ranges.Add(watcher.Range.Key, watcher.Range.End, watcher.Range);
            watched.Add(new WantedKeys(watcher.Range.Key, watcher.Range.RangeEnd));
        }

        Outcome<HistoryPage> outcome = History.ReadHistory(from, Options.CatchUpBytes, watched);
        if (outcome.IsRefused)
            return from - 1;

        if (outcome.Response is { IsLarge: true, NextRevision: long next })
            return next - 1 > present ? present : MatchLargeRevision(ranges, next - 1) ? next - 1 : from - 1;

        List<WatchedRange> matched = new();
        foreach (MvccEvent change in outcome.Response.Events)
        {
            if (change.Revision.Main > present)
                break;
            matched.Clear();
            ranges.Match(change.Key.Span, matched);
            if (matched.Count == 0)
                continue;
            WatchEvent shared = new(change);
            foreach (WatchedRange range in matched)
                range.Found!.Add(shared);
        }

        return Math.Min(outcome.Response.NextRevision - 1, present);
    }

    /// <summary>Sends a watcher its events from a catch-up pass and updates its state.</summary>
    private void ServeNeedsLock(Watcher watcher, long end)
    {
        if (watcher.NextRevision <= end)
        {
            // A large revision has a page of its own.
            bool isDelivered = watcher.Range.FoundSpan is { IsEmpty: false } large
                ? TryDeliverNeedsLock(watcher, large, end)
                : TryDeliverNeedsLock(watcher, watcher.Range.Found!.For(watcher, watcher.NextRevision, end), end);
            if (!isDelivered)
            {
                AddVictimNeedsLock(watcher);
                return;
            }

            watcher.NextRevision = end + 1;
        }

        if (watcher.NextRevision > _revision)
            watcher.Range.AddSynced(watcher);
        else
            _unsynced.Add(watcher);
    }

    private static void CancelCompactedNeedsLock(Watcher watcher, long compacted)
    {
        watcher.State = WatcherState.Compacted;
        watcher.Stream.Answer(new WatchReply { WatchId = watcher.Id, Canceled = true, CompactRevision = compacted });
    }

    private void NotifyProgressNeedsLock(WatchStream stream)
    {
        foreach (Watcher watcher in stream.Watchers.Values)
        {
            if (!watcher.NotifiesProgress)
                continue;
            if (!watcher.HadEvents && IsUpToDateNeedsLock(watcher))
                stream.Notify(ReplyNeedsLock(watcher.Id, _revision + 1));
            watcher.HadEvents = false;
        }
    }

    /// <summary>True if the watcher has received all events up to the current revision.</summary>
    private bool IsUpToDateNeedsLock(Watcher watcher) => watcher.State == WatcherState.Synced && watcher.StartRevision <= _revision;
}
