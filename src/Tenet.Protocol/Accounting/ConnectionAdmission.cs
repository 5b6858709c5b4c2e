using System.Net;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Calls;

namespace Tenet.Protocol.Accounting;

/// <summary>
/// Decides which connections fit into memory (docs/operations/overload.md). Each gets a slot, which covers the connection and its first calls.
/// Covered memory is outside the <see cref="MemoryBudget"/>, so <see cref="Shedding"/> does not take it back. A full server has only its reserves.
/// So has one that lacks file descriptors.
/// </summary>
/// <remarks>No other lock is taken under <c>_lock</c>.</remarks>
internal sealed class ConnectionAdmission(UsageLedger ledger)
{
    /// <summary>What a slot covers of calls: a stream of renewals, and a watch stream with a few watchers.</summary>
    public const long CoveredCallBytes = 16 << 10;

    /// <summary>
    /// With these calls a connection has about 25 KB in the heap and 19 KB in OpenSSL (<c>./dev bench fleet</c>). The rest is for its handshake,
    /// intermediate certificates and garbage.
    /// </summary>
    public const long TlsSlotBytes = 64 << 10;

    /// <summary>The same with .NET's own TLS, which has about 70 KB outside the heap.</summary>
    public const long SslStreamSlotBytes = 128 << 10;

    /// <summary>More than is measured, because all of it is in the heap, where the collector needs free space.</summary>
    public const long PlainSlotBytes = 40 << 10;

    /// <summary>What one connection can add to <see cref="_overflow"/>. So a few connections that hold much keep nobody out; they are shed.</summary>
    private const long OverflowBytesMax = 64 << 10;

    private const string HealthCheck = "/grpc.health.v1.Health/Check";

    private static readonly HashSet<string> Lasting = [.. Routes.Methods.Where(static route => route.KeepsConnection).Select(static route => route.Path)];

    /// <summary>A connection that never had a lease or a watch, and has made no call for so long, gives its slot to one that asks for them.</summary>
    private static readonly TimeSpan UnusedTime = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan LogInterval = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private readonly LinkedList<ConnectionSlot> _slots = new();
    private readonly Dictionary<ClientClass, ConnectionReserve> _reserves = [];
    private readonly KnownAddresses _addresses = new(ledger.Clock);
    private long _bytes;
    private long _covered;

    /// <summary>What connections hold beyond their slots.</summary>
    private long _overflow;
    private long _refused;
    private long? _loggedAt;
    private (long Count, int Limit) _shortages;

    /// <summary>The memory of all slots, without the reserves.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>Five eighths of the memory limit while the key index is small.</summary>
    public long BytesMax => Math.Min(ledger.Budget.Share, long.MaxValue / 8) / 2 * 5;

    /// <summary>What connections and their calls hold within their slots.</summary>
    public long Covered => Volatile.Read(ref _covered);

    /// <summary>The connections that were turned away, were refused a lasting call, or were closed for the key index.</summary>
    public long Refused => Volatile.Read(ref _refused);

    /// <summary>How many connections have found no regular file descriptor, and the limit of open files at the last of them.</summary>
    public (long Count, int Limit) DescriptorShortages
    {
        get
        {
            lock (_lock)
                return _shortages;
        }
    }

    /// <summary>True if the key index has grown so far into the memory of the slots that the server is in danger.</summary>
    public bool IsOverfull => Bytes > BytesMax + BytesMax / 8;

    /// <summary>True if clients need so much more than their slots that further ones would cause shedding.</summary>
    private bool IsStrained => Volatile.Read(ref _overflow) > ledger.Budget.Capacity / 2;

    /// <summary>Gets a slot for a new connection; null if it must be turned away.</summary>
    /// <param name="kind">What the connection itself shows of its client.</param>
    /// <param name="address">The client's address.</param>
    /// <param name="bytes">The size of its slot.</param>
    /// <param name="close">Closes it at once. Any thread.</param>
    /// <param name="isSpare">See <see cref="ConnectionSlot.IsSpare"/>.</param>
    public ConnectionSlot? TryAdmit(ClientClass kind, IPAddress address, long bytes, Action close, bool isSpare = false)
    {
        ConnectionSlot slot;
        ConnectionSlot? displaced = null;
        bool isAdmitted;
        lock (_lock)
        {
            kind = kind == ClientClass.Grpc ? _addresses.ClassOf(address) : kind;
            slot = new(this, kind, address, bytes, ledger.Clock.GetTimestamp(), close) { IsSpare = isSpare };
            isAdmitted = TryPlaceNeedsLock(slot) || ReserveNeedsLock(kind).TryAdd(slot, out displaced);
            if (isAdmitted)
                _addresses.OnAdmitted(address);
        }

        displaced?.Close();
        if (isAdmitted)
            return slot;
        NoteRefusal(slot);
        return null;
    }

    /// <summary>Decides again at a connection's first lasting call. A slot may be free by now, or a crowd may have turned out to need more than its slots.</summary>
    public bool Allows(ConnectionSlot slot, string method)
    {
        slot.CalledAt = ledger.Clock.GetTimestamp();
        if (method == HealthCheck)
        {
            lock (_lock)
                _addresses.OnHealthCheck(slot.Address);
        }

        if (!Lasting.Contains(method))
            return true;
        while (TakeUnusedFor(slot) is { } unused)
            unused.Close();
        lock (_lock)
        {
            _addresses.OnLastingCall(slot.Address);

            // The connection has closed before its call began. That is no lack of memory.
            if (slot.Place.List is null)
                return false;
            if (slot.Place.List == _slots)
                slot.IsResident |= !IsStrained;
            else
                slot.IsResident = TryPlaceNeedsLock(slot);
        }

        if (!slot.IsResident)
            NoteRefusal(slot);
        return slot.IsResident;
    }

    public void NoteDescriptorShortage(int limit)
    {
        lock (_lock)
            _shortages = (_shortages.Count + 1, limit);
    }

    /// <summary>Frees a slot. Further calls do nothing.</summary>
    public void Release(ConnectionSlot slot)
    {
        lock (_lock)
            RemoveNeedsLock(slot);
    }

    /// <summary>Records a change of what a connection holds. It takes no lock.</summary>
    /// <param name="before">What it held beyond its slot; negative if it held less.</param>
    /// <param name="after">The same now.</param>
    /// <returns>The part of the change that belongs to the budget.</returns>
    public long Cover(long before, long after)
    {
        long covered = Math.Min(after, 0) - Math.Min(before, 0);
        long overflow = Math.Clamp(after, 0, OverflowBytesMax) - Math.Clamp(before, 0, OverflowBytesMax);
        if (covered != 0)
            Interlocked.Add(ref _covered, covered);
        if (overflow != 0)
            Interlocked.Add(ref _overflow, overflow);
        return after - before - covered;
    }

    /// <summary>Closes the newest connections while the server <see cref="IsOverfull"/>. It cannot refuse the keys that other members accept.</summary>
    public void Trim()
    {
        while (IsOverfull && TakeNewest() is { } slot)
        {
            slot.Close();
            NoteRefusal(slot);
        }
    }

    /// <summary>Frees a slot if a connection in a reserve needs one. So a program that leaks connections does not keep others out.</summary>
    private ConnectionSlot? TakeUnusedFor(ConnectionSlot asking)
    {
        lock (_lock)
        {
            bool needsSlot = !asking.IsSpare && asking.Place.List is { } list && list != _slots && _bytes + asking.Bytes > BytesMax;
            if (!needsSlot || _slots.FirstOrDefault(IsUnused) is not { } unused)
                return null;
            RemoveNeedsLock(unused);
            return unused;
        }
    }

    private bool IsUnused(ConnectionSlot slot) =>
        slot is { IsResident: false, Account: not { HasCalls: true } } && ledger.Clock.GetElapsedTime(Math.Max(slot.TakenAt, slot.CalledAt)) >= UnusedTime;

    private ConnectionSlot? TakeNewest()
    {
        lock (_lock)
        {
            if (!IsOverfull || _slots.Last?.Value is not { } newest)
                return null;
            RemoveNeedsLock(newest);
            return newest;
        }
    }

    private bool TryPlaceNeedsLock(ConnectionSlot slot)
    {
        if (slot.IsSpare || _bytes + slot.Bytes > BytesMax || IsStrained)
            return false;
        RemoveNeedsLock(slot);
        _slots.AddLast(slot.Place);
        Volatile.Write(ref _bytes, _bytes + slot.Bytes);
        return true;
    }

    private void RemoveNeedsLock(ConnectionSlot slot)
    {
        if (slot.Place.List == _slots)
            Volatile.Write(ref _bytes, _bytes - slot.Bytes);
        slot.Place.List?.Remove(slot.Place);
    }

    private ConnectionReserve ReserveNeedsLock(ClientClass kind)
    {
        if (!_reserves.TryGetValue(kind, out ConnectionReserve? reserve))
            _reserves[kind] = reserve = new ConnectionReserve(ledger.Clock, perSecond: kind == ClientClass.Redialing ? 2 : 10);
        return reserve;
    }

    private void NoteRefusal(ConnectionSlot slot)
    {
        int connections;
        lock (_lock)
        {
            _addresses.OnRefused(slot.Address);

            // Memory is not what it lacks, and its port has said so.
            if (slot.IsSpare)
                return;
            Interlocked.Increment(ref _refused);
            if (_loggedAt is { } loggedAt && ledger.Clock.GetElapsedTime(loggedAt) < LogInterval)
                return;
            (_loggedAt, connections) = (ledger.Clock.GetTimestamp(), _slots.Count);
        }

        ledger.Log.Warn(
            "no memory for more connections; the newest are turned away",
            new LogField("connections", connections),
            new LogField("refused-total", Refused),
            new LogField("remote-addr", slot.Address.ToString()),
            new LogField("advice", "raise --memory-limit or the container's memory limit: 1 GiB holds about 10,000 TLS connections"));
    }
}
