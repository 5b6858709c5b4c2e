namespace Tenet.Protocol.Accounting;

/// <summary>The few connections of one <see cref="ClientClass"/> that a full server still takes. Their rate bounds the cost of handshakes. Not thread-safe.</summary>
internal sealed class ConnectionReserve(TimeProvider clock, int perSecond)
{
    public const int Size = 16;

    /// <summary>After this time, a connection without an open call gives way to a new one.</summary>
    public static readonly TimeSpan IdleStay = TimeSpan.FromSeconds(5);

    /// <summary>After this time any connection does. It is enough for a snapshot or a defragmentation.</summary>
    private static readonly TimeSpan BusyStay = TimeSpan.FromMinutes(10);

    private readonly LinkedList<ConnectionSlot> _slots = new();
    private double _tokens = Size;
    private long _filledAt = clock.GetTimestamp();

    /// <param name="slot">The new connection.</param>
    /// <param name="displaced">A connection that the caller must close; null for none.</param>
    public bool TryAdd(ConnectionSlot slot, out ConnectionSlot? displaced)
    {
        displaced = null;
        _tokens = Math.Min(Size, _tokens + perSecond * clock.GetElapsedTime(_filledAt, slot.TakenAt).TotalSeconds);
        _filledAt = slot.TakenAt;
        if (_tokens < 1)
            return false;
        if (_slots.Count == Size)
        {
            displaced = _slots.FirstOrDefault(GivesWay);
            if (displaced is null)
                return false;
            _slots.Remove(displaced.Place);
        }

        _tokens--;
        _slots.AddLast(slot.Place);
        return true;
    }

    private bool GivesWay(ConnectionSlot slot) => clock.GetElapsedTime(slot.TakenAt) >= (slot.Account is { HasCalls: true } ? BusyStay : IdleStay);
}
