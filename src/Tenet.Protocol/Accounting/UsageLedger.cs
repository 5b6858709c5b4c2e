using System.Net;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Protocol.Accounting;

/// <summary>Who uses a server: its callers and connections, their totals, and the memory budget that they share. It is local to the server.</summary>
internal sealed class UsageLedger
{
    /// <summary>The memory of an idle connection: buffers, and with TLS the session.</summary>
    private const long ConnectionBytes = 8 << 10;

    private const long TlsConnectionBytes = 30 << 10;

    private const int NameLengthMax = 256;

    private readonly Lock _lock = new();
    private readonly Dictionary<string, CallerAccount> _callers = new(StringComparer.Ordinal);
    private readonly HashSet<ConnectionAccount> _connections = [];
    private readonly UsageTotals _totals = new();
    private readonly RecentCalls _recent;
    private readonly long _startedAt;
    private readonly long _slowTicks;
    private volatile int _connectedCallers;

    /// <param name="capacity">The memory that clients may hold together.</param>
    /// <param name="slow">A unary call that takes longer is remembered.</param>
    /// <param name="log">Is told of shedding.</param>
    /// <param name="server">What the server is called in the status of a shed call.</param>
    /// <param name="scheduler">The server's clock and threads; null for those of the system.</param>
    public UsageLedger(long capacity, TimeSpan slow, ILog log, string server = "member", Scheduler? scheduler = null)
    {
        Scheduler = scheduler ?? Scheduler.Default;
        Clock = Scheduler.Clock;
        _recent = new RecentCalls(Clock);
        _startedAt = Clock.GetTimestamp();
        ShedReason = LimitErrors.Shed(server);
        _slowTicks = (long)(slow.TotalSeconds * Clock.TimestampFrequency);
        Log = log;
        Budget = new MemoryBudget(this, capacity);
        Admission = new ConnectionAdmission(this);
        FullReason = LimitErrors.NoConnections(server);
        NoDescriptorsReason = LimitErrors.NoDescriptors(server);
    }

    public MemoryBudget Budget { get; }

    public ConnectionAdmission Admission { get; }

    /// <summary>What clients hold, in the budget and in the slots of their connections.</summary>
    public long Held => Budget.Held + Admission.Covered;

    /// <summary>Memory is short when <see cref="Held"/> is above this.</summary>
    public long Capacity => Budget.Capacity + Admission.Covered;

    public Scheduler Scheduler { get; }

    /// <summary>The source of all times in the accounts. The HTTP/2 server passes its own timestamps, so it needs the system's clock here.</summary>
    public TimeProvider Clock { get; }

    public ILog Log { get; }

    public EtcdError ShedReason { get; }

    public EtcdError FullReason { get; }

    public EtcdError NoDescriptorsReason { get; }

    public int ConnectedCallers => _connectedCallers;

    /// <summary>Opens an account on a ledger of its own, whose budget is never short. It need not be ended.</summary>
    public static CallAccount OpenUnlimited()
    {
        UsageLedger ledger = new(long.MaxValue / 2, TimeSpan.Zero, NoLog.Instance);
        ConnectionAccount connection = ledger.Connect(remote: null, commonName: null, isTls: false, close: static () => { });
        return connection.Open(connection, token: null, ledger.Clock.GetTimestamp());
    }

    /// <summary>Opens the account of a connection.</summary>
    /// <param name="remote">Its address; one that is not an IP address counts as <c>local</c>.</param>
    /// <param name="commonName">The name in its verified certificate; null or empty if there is none.</param>
    /// <param name="isTls">True if it uses TLS.</param>
    /// <param name="close">Closes it at once. Any thread.</param>
    /// <param name="slot">What it was admitted with; null to charge all its memory to the budget.</param>
    public ConnectionAccount Connect(EndPoint? remote, string? commonName, bool isTls, Action close, ConnectionSlot? slot = null)
    {
        IPAddress? host = (remote as IPEndPoint)?.Address;
        string address = CallerAccount.OfAddress(host?.ToString() ?? "local");
        CallerAccount caller = Join(string.IsNullOrEmpty(commonName) ? address : CallerAccount.OfCertificate(commonName));
        ConnectionAccount connection = new(this, caller, address, host is null ? "@" : remote!.ToString()!, close)
        {
            CertificateName = commonName,
            IdleBytes = isTls ? TlsConnectionBytes : ConnectionBytes,
            Slot = slot,
        };
        slot?.Account = connection;
        lock (_lock)
            _connections.Add(connection);
        connection.Own.Charge(connection.IdleBytes);
        return connection;
    }

    /// <summary>Gets a caller's account for one more connection.</summary>
    public CallerAccount Join(string name)
    {
        name = name[..Math.Min(name.Length, NameLengthMax)];
        lock (_lock)
        {
            if (!_callers.TryGetValue(name, out CallerAccount? caller))
                _callers[name] = caller = new CallerAccount(name);
            caller.Connections++;
            _connectedCallers = _callers.Count;
            return caller;
        }
    }

    /// <summary>Undoes <see cref="Join"/>. The caller's totals stay.</summary>
    public void Leave(CallerAccount caller)
    {
        lock (_lock)
        {
            if (--caller.Connections == 0)
                _callers.Remove(caller.Name);
            _connectedCallers = _callers.Count;
        }
    }

    public void Remove(ConnectionAccount connection, CallerAccount[] callers)
    {
        lock (_lock)
            _connections.Remove(connection);
        foreach (CallerAccount caller in callers)
            Leave(caller);
    }

    public void Ended(CallAccount call, in Tally tally)
    {
        _totals.Book(call, tally);
        long ticks = Clock.GetTimestamp() - call.StartedAt;
        if (tally.Failed > 0 || (ticks > _slowTicks && !call.IsEndless))
            _recent.Add(call, ticks, call.ShedReason ?? call.Failure);
    }

    /// <summary>All calls that hold memory, with the connections' own accounts.</summary>
    public List<CallAccount> OpenCalls()
    {
        List<CallAccount> calls = [];
        foreach (ConnectionAccount connection in Connections())
            connection.CollectCalls(calls);
        return calls;
    }

    /// <summary>Closes the connections of a caller, and returns their number.</summary>
    public int Disconnect(string caller, ConnectionAccount? except)
    {
        ConnectionAccount[] found = [.. Connections().Where(connection => connection != except && connection.Serves(caller))];
        foreach (ConnectionAccount connection in found)
            connection.Disconnect();
        return found.Length;
    }

    /// <summary>Reports the totals and what is open now. It visits every call and watcher.</summary>
    public TopResponse Report()
    {
        List<CallAccount> calls = OpenCalls();
        foreach (CallAccount call in calls.Where(static call => call.Method is not null))
            _totals.Book(call, call.TakeUnbooked());
        UsageReport report = new(Clock);
        _totals.AddTo(report);
        calls.ForEach(report.AddOpen);
        lock (_lock)
        {
            foreach (CallerAccount caller in _callers.Values)
                report.AddConnections(caller);
        }

        TopResponse response = report.ToResponse();
        response.UptimeNanos = UsageReport.Nanoseconds(Clock, Clock.GetTimestamp() - _startedAt);
        (response.MemoryBudgetBytes, response.MemoryHeldBytes, response.WaitingForMemory) = (Capacity, Held, Budget.Waiting);
        response.Recent.AddRange(_recent.NewestFirst());
        return response;
    }

    private ConnectionAccount[] Connections()
    {
        lock (_lock)
            return [.. _connections];
    }
}
