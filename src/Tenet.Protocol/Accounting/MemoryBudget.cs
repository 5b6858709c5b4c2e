using Tenet.Foundation.Guests;

namespace Tenet.Protocol.Accounting;

/// <summary>
/// The memory that all clients of a member may hold together. It does nothing while there is enough. When it is short, reservations wait, and the
/// caller that holds least goes first; <see cref="Shedding"/> takes memory back from the caller that holds most.
/// </summary>
/// <remarks>
/// Charges are atomic additions. All waiting and shedding is decided in <see cref="Review"/>, in the background, so a charge may be made under any
/// lock. <c>_lock</c> guards the waiters, and is taken before <see cref="ConnectionAccount.Sync"/>.
/// </remarks>
internal sealed class MemoryBudget : IThreadPoolWorkItem
{
    /// <summary>A connection that holds less is never refused a call.</summary>
    private const long ConnectionAllowance = 128 << 10;

    /// <summary>Connections leave enough for one request of the largest default size.</summary>
    private const long CapacityMin = 8 << 20;

    private static readonly TimeSpan ReviewInterval = TimeSpan.FromMilliseconds(100);

    private readonly Lock _lock = new();
    private readonly Dictionary<ConnectionAccount, LinkedList<Waiter>> _waiters = [];
    private readonly UsageLedger _ledger;
    private readonly Shedding _shedding;
    private long _share;
    private long _held;
    private long _forRequests;
    private long _lastGrantAt;
    private long _wanted;
    private int _waiting;
    private int _reviewIsDue;
    private int _isWatched;

    public MemoryBudget(UsageLedger ledger, long capacity)
    {
        _ledger = ledger;
        _share = capacity;
        _shedding = new Shedding(ledger, this);
    }

    /// <summary>The capacity while there is no connection.</summary>
    public long Share
    {
        get => Volatile.Read(ref _share);
        set
        {
            Volatile.Write(ref _share, value);
            if (_ledger.Admission.IsOverfull)
                ReviewSoon();
        }
    }

    /// <summary>Above this, memory is short. It falls evenly to a quarter of <see cref="Share"/> as connections take their slots.</summary>
    public long Capacity
    {
        get
        {
            long share = Share;
            long least = Math.Max(share / 4, Math.Min(share, CapacityMin));
            return Math.Max(least, share - _ledger.Admission.Bytes * 3 / 10);
        }
    }

    /// <summary>The space above <see cref="Capacity"/> is for small calls and modest callers. Above this, the member is in danger.</summary>
    public long Ceiling => Capacity + Capacity / 4;

    /// <summary>The largest reservation that does not need the budget for itself.</summary>
    public long ReservationMax => Capacity / 2;

    public long Held => Volatile.Read(ref _held);

    public bool IsShort => Held > Capacity;

    /// <summary>The number of calls that wait for memory.</summary>
    public int Waiting => Volatile.Read(ref _waiting);

    /// <summary>False if a new call is refused: the member is in danger, and this caller and connection hold much. It acts sooner than shedding can.</summary>
    public bool Admits(CallAccount call)
    {
        long held = Held;
        return held <= Ceiling || call.Connection.Held < ConnectionAllowance || call.Caller.Held < held / (2 * Math.Max(1, _ledger.ConnectedCallers));
    }

    public bool HasSpare(CallerAccount caller, long bytes) => Held + bytes <= Capacity / 2 && caller.Held + bytes <= Capacity / 4;

    /// <summary>True if the bytes fit into the budget, or for a modest caller into the space above it.</summary>
    public bool HasFree(CallerAccount caller, long bytes) => Held + bytes <= (caller.Held + bytes <= Capacity / 16 ? Ceiling : Capacity);

    public void Add(long bytes, long forRequest)
    {
        if (bytes == 0 && forRequest == 0)
            return;
        long held = Interlocked.Add(ref _held, bytes);
        if (forRequest != 0)
            Interlocked.Add(ref _forRequests, forRequest);
        bool needsReview = bytes < 0 || forRequest < 0 ? Waiting > 0 : held > Capacity && (held > Ceiling || Volatile.Read(ref _isWatched) == 0);
        if (needsReview)
            ReviewSoon();
    }

    public ValueTask ReserveAsync(CallAccount call, long bytes, bool forRequest, CancellationToken cancellation)
    {
        lock (_lock)
        {
            if (_waiting > 0 || Held + bytes > Capacity)
                return new ValueTask(WaitNeedsLock(new Waiter(call, bytes, forRequest), cancellation));
            call.Grant(bytes, forRequest);
            return default;
        }
    }

    void IThreadPoolWorkItem.Execute()
    {
        Volatile.Write(ref _reviewIsDue, 0);
        try
        {
            Review();
        }
        catch (Exception failure) when (Guard.Catches(failure))
        {
            _ledger.Scheduler.Fail(failure);
        }
    }

    private async Task WaitNeedsLock(Waiter waiter, CancellationToken cancellation)
    {
        if (!_waiters.TryGetValue(waiter.Call.Connection, out LinkedList<Waiter>? queue))
            _waiters[waiter.Call.Connection] = queue = new LinkedList<Waiter>();
        LinkedListNode<Waiter> place = queue.AddLast(waiter);
        if (_waiting++ == 0)
            _lastGrantAt = _ledger.Clock.GetTimestamp();
        ReviewSoon();
        using CancellationTokenRegistration givingUp = cancellation.UnsafeRegister((_, token) => GiveUp(place, token), null);
        await waiter.Task.ConfigureAwait(!_ledger.Scheduler.HasThreads);
    }

    /// <summary>A reservation is granted or cancelled, never both. So a wait that fails has charged nothing.</summary>
    private void GiveUp(LinkedListNode<Waiter> place, CancellationToken cancellation)
    {
        lock (_lock)
        {
            RemoveNeedsLock(place);
            place.Value.TrySetCanceled(cancellation);
        }
    }

    private void RemoveNeedsLock(LinkedListNode<Waiter> place)
    {
        if (place.List is not { } queue)
            return;
        queue.Remove(place);
        _waiting--;
        if (queue.Count == 0)
            _waiters.Remove(place.Value.Call.Connection);
    }

    private void ReviewSoon()
    {
        if (Volatile.Read(ref _reviewIsDue) == 0 && Interlocked.Exchange(ref _reviewIsDue, 1) == 0)
            _ledger.Scheduler.Post(this);
    }

    private void Review()
    {
        _ledger.Admission.Trim();
        Waiter? next = GrantInTurn(out TimeSpan withoutGrant);
        long wanted = next?.Bytes ?? 0;
        if (wanted == 0 && Held <= Capacity)
            return;
        _shedding.Run(next?.Call, wanted, withoutGrant);
        if (Interlocked.Exchange(ref _isWatched, 1) == 0)
            _ = ReviewLaterAsync();
    }

    /// <summary>Callers become stalled by doing nothing, so a shortage needs a timer.</summary>
    private async Task ReviewLaterAsync()
    {
        await Task.Delay(ReviewInterval, _ledger.Clock).ConfigureAwait(!_ledger.Scheduler.HasThreads);
        Volatile.Write(ref _isWatched, 0);
        Review();
    }

    /// <returns>The next waiter; null if none is left.</returns>
    private Waiter? GrantInTurn(out TimeSpan withoutGrant)
    {
        lock (_lock)
        {
            LinkedListNode<Waiter>? next;
            while ((next = NextNeedsLock(onlyRequests: false)) is not null && Fits(next.Value))
                GrantNeedsLock(next);

            // Requests pass an answer that has to wait: the memory that it waits for may be the first bytes of these requests.
            while (next is { Value.ForRequest: false } && NextNeedsLock(onlyRequests: true) is { } request && FitsPartOfRequests(request.Value))
                GrantNeedsLock(request);
            _wanted = next?.Value.Bytes ?? 0;
            withoutGrant = next is null ? TimeSpan.Zero : _ledger.Clock.GetElapsedTime(_lastGrantAt);
            return next?.Value;
        }
    }

    private void GrantNeedsLock(LinkedListNode<Waiter> place)
    {
        RemoveNeedsLock(place);
        place.Value.Call.Grant(place.Value.Bytes, place.Value.ForRequest);
        place.Value.TrySetResult();

        // Small calls pass a large one for ever, so their grants do not show that the line moves.
        if (2 * place.Value.Bytes >= _wanted)
            _lastGrantAt = _ledger.Clock.GetTimestamp();
    }

    /// <summary>The first waiter of the caller that holds least. Its connections take turns in the same way, because many clients can share an address.</summary>
    private LinkedListNode<Waiter>? NextNeedsLock(bool onlyRequests)
    {
        LinkedListNode<Waiter>? next = null;
        (long, long) least = default;
        foreach (LinkedList<Waiter> queue in _waiters.Values)
        {
            LinkedListNode<Waiter>? place = queue.First;
            while (onlyRequests && place is { Value.ForRequest: false })
                place = place.Next;
            if (place?.Value is not { } first)
                continue;
            (long, long) held = (first.Call.Caller.Held, first.Call.Connection.Held + first.Bytes);
            if (next is null || held.CompareTo(least) < 0)
                (next, least) = (place, held);
        }

        return next;
    }

    private bool Fits(Waiter waiter)
    {
        if (HasFree(waiter.Call.Caller, waiter.Bytes))
            return true;
        if (waiter.ForRequest)
            return FitsPartOfRequests(waiter);

        // More than the whole budget would never fit.
        return waiter.Bytes > ReservationMax && Held <= ReservationMax;
    }

    /// <summary>The first bytes of many requests can fill the budget. Only completing some of them frees it, so requests always have a part of their own.</summary>
    private bool FitsPartOfRequests(Waiter waiter)
    {
        long forRequests = Volatile.Read(ref _forRequests);
        return forRequests == 0 || forRequests + waiter.Bytes <= Capacity / 8;
    }

    private sealed class Waiter(CallAccount call, long bytes, bool forRequest) : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public CallAccount Call => call;

        public long Bytes => bytes;

        public bool ForRequest => forRequest;
    }
}
