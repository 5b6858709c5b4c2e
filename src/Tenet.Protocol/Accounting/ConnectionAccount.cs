using Tenet.Protocol.Errors;

namespace Tenet.Protocol.Accounting;

/// <summary>One connection with the calls that hold memory on it. <see cref="Sync"/> guards it and these calls; no other lock is taken under it.</summary>
internal sealed class ConnectionAccount : ICallOwner
{
    private readonly Action _close;
    private readonly HashSet<CallerAccount> _users = [];
    private volatile Login? _login;
    private ConnectionBacklog? _backlog;
    private CallAccount? _first;
    private long _held;
    private bool _isClosed;

    public ConnectionAccount(UsageLedger ledger, CallerAccount caller, string address, string peer, Action close)
    {
        Ledger = ledger;
        Caller = caller;
        Address = address;
        Peer = peer;
        _close = close;
        Own = new CallAccount(this, this, caller, startedAt: 0);
    }

    public Lock Sync { get; } = new();

    public UsageLedger Ledger { get; }

    /// <summary>The certificate's name, else the address. Calls without a user are charged to it.</summary>
    public CallerAccount Caller { get; }

    /// <summary>The name in its verified certificate; null without one.</summary>
    public string? CertificateName { get; init; }

    /// <summary>The name that its caller would have without a certificate.</summary>
    public string Address { get; }

    /// <summary>Address and port, for people.</summary>
    public string Peer { get; }

    /// <summary>The memory of the connection itself. Shedding this account closes the connection.</summary>
    public CallAccount Own { get; }

    /// <summary>Created when it is first needed.</summary>
    public ConnectionBacklog Backlog => _backlog ?? Interlocked.CompareExchange(ref _backlog, new ConnectionBacklog(Ledger.Scheduler), null) ?? _backlog;

    /// <summary>The memory of the connection and its calls.</summary>
    public long Held => Volatile.Read(ref _held);

    /// <summary>What <see cref="Own"/> holds while nothing is sent or received.</summary>
    public long IdleBytes { get; init; }

    /// <summary>Null if the connection has not come through a client port.</summary>
    public ConnectionSlot? Slot { get; init; }

    /// <summary>Why its <see cref="Slot"/> allows no lease or watch.</summary>
    public EtcdError FullReason => Slot is { IsSpare: true } ? Ledger.NoDescriptorsReason : Ledger.FullReason;

    public bool HasCalls => Held > Own.Held;

    private long BeyondSlot => Held - IdleBytes - ConnectionAdmission.CoveredCallBytes;

    /// <summary>What the budget gets back if a call ends. The connection's idle memory does not count, so its calls are shed before it is.</summary>
    public long InBudget(CallAccount call) => Slot is null ? call.Held : Math.Max(0, Math.Min(BeyondSlot, call == Own ? call.Held - IdleBytes : call.Held));

    /// <summary>Opens the account of a call. A token that was valid on this connection charges it to its user at once; this grants no permission.</summary>
    public CallAccount Open(ICallOwner owner, string? token, long now) =>
        new(this, owner, _login is { } login && login.Token == token ? login.Account : Caller, now);

    /// <summary>Gets the account of a user whom the member has identified, and remembers the token.</summary>
    public CallerAccount UserOf(string user, string? token)
    {
        if (_login is { } known && known.User == user && known.Token == token)
            return known.Account;
        CallerAccount account = Ledger.Join(CallerAccount.OfUser(user));
        bool isNew;
        lock (Sync)
            isNew = !_isClosed && _users.Add(account);
        if (!isNew)
            Ledger.Leave(account);
        _login = new Login(user, token, account);
        return account;
    }

    /// <summary>True if the connection belongs to the caller with this name, or has carried its calls.</summary>
    public bool Serves(string name)
    {
        lock (Sync)
            return Caller.Name == name || Address == name || _users.Any(user => user.Name == name);
    }

    /// <summary>Closes the connection.</summary>
    public void Disconnect() => _close();

    void ICallOwner.Cut(CallAccount call, EtcdError reason) => _close();

    /// <summary>Called when the connection has ended. Its calls end by themselves.</summary>
    public void Closed()
    {
        lock (Sync)
        {
            if (_isClosed)
                return;
            _isClosed = true;
        }

        Own.End();
        Slot?.Dispose();
        Ledger.Remove(this, [Caller, .. _users]);
    }

    /// <summary>Adds the calls that hold memory or have held some, and <see cref="Own"/>.</summary>
    public void CollectCalls(List<CallAccount> calls)
    {
        lock (Sync)
        {
            for (CallAccount? call = _first; call is not null; call = call.Next)
                calls.Add(call);
        }
    }

    /// <returns>The part of the bytes that belongs to the budget.</returns>
    public long AddNeedsLock(long bytes)
    {
        Volatile.Write(ref _held, _held + bytes);
        return Slot is null ? bytes : Ledger.Admission.Cover(BeyondSlot - bytes, BeyondSlot);
    }

    public void LinkNeedsLock(CallAccount call)
    {
        call.Next = _first;
        _first?.Previous = call;
        _first = call;
    }

    public void UnlinkNeedsLock(CallAccount call)
    {
        call.Next?.Previous = call.Previous;
        if (call.Previous is { } previous)
            previous.Next = call.Next;
        else
            _first = call.Next;
        (call.Previous, call.Next) = (null, null);
    }

    private sealed record Login(string User, string? Token, CallerAccount Account);
}
