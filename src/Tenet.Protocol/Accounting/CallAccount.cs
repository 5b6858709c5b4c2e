using Tenet.Protocol.Errors;

namespace Tenet.Protocol.Accounting;

/// <summary>
/// What one call holds and has used. Any thread. <see cref="End"/> gives back all memory, and later charges are ignored, so nothing can leak on a
/// path of failure. A call that is answered at once holds nothing and takes no lock here.
/// </summary>
internal sealed class CallAccount(ConnectionAccount connection, ICallOwner owner, CallerAccount caller, long startedAt)
{
    private long _held;
    private long _forRequest;
    private long _received;
    private long _sent;
    private long _work;
    private long _stalledSince;
    private EtcdError? _shed;
    private bool _isLinked;
    private bool _hasEnded;
    private bool _isWithdrawn;

    /// <summary>What was booked while the call was open; null if nothing was.</summary>
    private Booked? _booked;

    public ConnectionAccount Connection => connection;

    public CallerAccount Caller { get; private set; } = caller;

    public MemoryBudget Budget => connection.Ledger.Budget;

    /// <summary>A timestamp of <see cref="UsageLedger.Clock"/>.</summary>
    public long StartedAt => startedAt;

    /// <summary>The path of a known method; null for a page, and for the connection itself.</summary>
    public string? Method { get; set; }

    /// <summary>True if the call may last for any time, so that it never counts as slow.</summary>
    public bool IsEndless { get; set; }

    /// <summary>True if it does no harm to send the call again after it has run.</summary>
    public bool IsRepeatable { get; set; }

    /// <summary>The first key of the request; null if it has none.</summary>
    public Google.Protobuf.ByteString? Key { get; set; }

    public IWatchUsage? Watches { get; set; }

    /// <summary>The user whom the member has identified; null for none.</summary>
    public string? User { get; private set; }

    /// <summary>An auth revision at which the caller's token was valid; null if a certificate names the user.</summary>
    public ulong? TokenRevision { get; private set; }

    /// <summary>True if the member ends the call when its user loses the right to it. Its token is then verified only once.</summary>
    public bool KeepsUser { get; set; }

    /// <summary>The auth revision in the token of such a call; null until the token was found valid.</summary>
    public ulong? KeptLogin { get; set; }

    /// <summary>The revision that the call has read or written; 0 if it is not known.</summary>
    public long Revision { get; set; }

    /// <summary>The response of the call's last write of keys that was applied; null for none.</summary>
    public Google.Protobuf.IMessage? Written { get; private set; }

    /// <summary>The same for its first write. A lock that is given up has written twice.</summary>
    public Google.Protobuf.IMessage? FirstWritten { get; private set; }

    /// <summary>What the caller must be told if the call fails from now on (<see cref="LostAnswers"/>).</summary>
    public CallEffect Effect { get; set; }

    /// <summary>The error that the call ends with.</summary>
    public EtcdError? Failure { get; set; }

    /// <summary>Why the member has ended the call; null if it has not.</summary>
    public EtcdError? ShedReason => Volatile.Read(ref _shed);

    public long Held => Volatile.Read(ref _held);

    public long Received => Volatile.Read(ref _received);

    /// <summary>The memory that is reserved for its request.</summary>
    public long RequestMemory => Volatile.Read(ref _forRequest);

    public bool HasRequestMemory => RequestMemory > 0;

    public long Work => Volatile.Read(ref _work);

    public long Sent => Volatile.Read(ref _sent);

    /// <summary>The neighbours among the connection's calls.</summary>
    public CallAccount? Previous { get; set; }

    public CallAccount? Next { get; set; }

    // One reader and one writer at a time change these, so they need no atomic operation.
    public void AddReceived(long bytes) => _received += bytes;

    public void AddSent(long bytes) => _sent += bytes;

    /// <summary>Notes that a write of keys was applied.</summary>
    public void AddWritten(Google.Protobuf.IMessage response) => (Written, FirstWritten) = (response, FirstWritten ?? response);

    /// <summary>Adds time on a thread, in ticks of <see cref="UsageLedger.Clock"/>.</summary>
    public void AddWork(long ticks) => Interlocked.Add(ref _work, ticks);

    /// <summary>Records that the member waits for the caller from now on: to read its answer, or to send the rest of its request.</summary>
    public void Stall() => Volatile.Write(ref _stalledSince, Math.Max(1, connection.Ledger.Clock.GetTimestamp()));

    /// <summary>Same as <see cref="Stall"/>, unless the member waits already.</summary>
    public void StallOnce()
    {
        if (Volatile.Read(ref _stalledSince) == 0)
            Stall();
    }

    public void Resume() => Volatile.Write(ref _stalledSince, 0);

    /// <summary>True if the member has waited for the caller for this long. A socket that is not read stalls all its calls.</summary>
    public bool IsStalledFor(TimeSpan time) => HasWaited(time) || connection.Own.HasWaited(time);

    /// <summary>Charges the call to a user from now on.</summary>
    public void Identify(string user, string? token, ulong revision = 0)
    {
        TokenRevision = token is null ? null : revision;
        User = user;
        CallerAccount account = connection.UserOf(user, token);
        if (account == Caller)
            return;
        lock (connection.Sync)
        {
            Caller.Add(-_held);
            account.Add(_held);
            Caller = account;
        }
    }

    /// <summary>Charges memory that is small or exists already (positive), or gives memory back (negative). It never waits.</summary>
    public void Charge(long bytes)
    {
        if (bytes != 0)
            Change(bytes, forRequest: 0);
    }

    /// <summary>Charges memory that only saves time, if the member has plenty. Give it back with <see cref="Charge"/>.</summary>
    public bool TryChargeSpare(long bytes)
    {
        if (!Budget.HasSpare(Caller, bytes))
            return false;
        Charge(bytes);
        return true;
    }

    /// <summary>Waits for the caller's turn if memory is short, and charges it. Give it back with <see cref="Charge"/>.</summary>
    /// <param name="bytes">At most <see cref="MemoryBudget.ReservationMax"/>, or the call may wait until it has the budget for itself.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public ValueTask ReserveAsync(long bytes, CancellationToken cancellation) => Budget.ReserveAsync(this, bytes, forRequest: false, cancellation);

    /// <summary>Reserves memory for a large request before it is received. Give it back with <see cref="ReleaseRequest"/>.</summary>
    public ValueTask ReserveRequestAsync(long bytes, CancellationToken cancellation) => Budget.ReserveAsync(this, bytes, forRequest: true, cancellation);

    public void ReleaseRequest()
    {
        long bytes = Volatile.Read(ref _forRequest);
        if (bytes > 0)
            Change(-bytes, -bytes);
    }

    /// <summary>Charges a reservation that the budget has granted.</summary>
    public void Grant(long bytes, bool forRequest) => Change(bytes, forRequest ? bytes : 0);

    /// <summary>Ends the call from outside. Only the first reason counts.</summary>
    public void Shed(EtcdError reason)
    {
        if (Interlocked.CompareExchange(ref _shed, reason, null) is null)
            owner.Cut(this, reason);
    }

    /// <summary>Ends the call because its caller has lost the right to it. This does not count as load shedding.</summary>
    public void Withdraw(EtcdError reason)
    {
        _isWithdrawn = true;
        Shed(reason);
    }

    /// <summary>Gets what the call has used since this was last asked.</summary>
    public Tally TakeUnbooked()
    {
        lock (connection.Sync)
        {
            if (_hasEnded)
                return default;
            Tally tally = Unbooked();
            _booked ??= new Booked();
            _booked.Tally.Add(tally);
            return tally;
        }
    }

    /// <summary>Gives back all memory and books the call. The transport calls this once, when the last byte has left or the caller has gone.</summary>
    public void End()
    {
        // A call that was never linked is not known to other threads.
        if (_isLinked)
            Unlink();
        _hasEnded = true;
        if (Method is null)
            return;
        Tally tally = Unbooked();
        tally.Failed = (ShedReason ?? Failure) is { } error && !(IsEndless && error.Code == StatusCode.Cancelled) ? 1 : 0;
        tally.Shed = ShedReason is null || _isWithdrawn ? 0 : 1;
        connection.Ledger.Ended(this, tally);
    }

    private void Unlink()
    {
        long held, forRequest, inBudget;
        lock (connection.Sync)
        {
            (held, forRequest, _held, _forRequest) = (_held, _forRequest, 0, 0);
            (_hasEnded, _isLinked) = (true, false);
            connection.UnlinkNeedsLock(this);
            inBudget = connection.AddNeedsLock(-held);
            Caller.Add(-held);
        }

        Budget.Add(inBudget, -forRequest);
    }

    private Tally Unbooked()
    {
        Tally booked = _booked?.Tally ?? default;
        return new Tally { Calls = 1 - booked.Calls, Received = _received - booked.Received, Sent = _sent - booked.Sent, Work = _work - booked.Work };
    }

    private bool HasWaited(TimeSpan time) => Volatile.Read(ref _stalledSince) is not 0 and var since && connection.Ledger.Clock.GetElapsedTime(since) >= time;

    private void Change(long bytes, long forRequest)
    {
        long inBudget;
        lock (connection.Sync)
        {
            if (_hasEnded)
                return;
            if (!_isLinked)
                connection.LinkNeedsLock(this);
            _isLinked = true;
            Volatile.Write(ref _held, _held + bytes);
            _forRequest += forRequest;
            inBudget = connection.AddNeedsLock(bytes);
            Caller.Add(bytes);
        }

        Budget.Add(inBudget, forRequest);
    }

    private sealed class Booked
    {
        public Tally Tally;
    }
}
