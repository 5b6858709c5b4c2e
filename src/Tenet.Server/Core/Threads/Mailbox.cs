namespace Tenet.Server.Threads;

/// <summary>
/// Messages of any thread to one loop, in order. Posting takes a short lock and allocates nothing once the lists have grown. The loop takes
/// all messages at once, so one turn handles many.
/// </summary>
internal sealed class Mailbox<T>(WakeSignal owner, int capacity = int.MaxValue)
{
    private readonly Lock _lock = new();
    private List<T> _filling = [];
    private List<T> _empty = [];
    private volatile int _count;

    /// <summary>Messages waiting.</summary>
    public int Count => _count;

    /// <summary>Adds a message and wakes the loop.</summary>
    /// <returns>False if the mailbox is full; the message was not taken.</returns>
    public bool TryPost(T message)
    {
        if (!TryAdd(message))
            return false;
        owner.Set();
        return true;
    }

    /// <summary>Adds a message that can wait for the loop's next turn. Only for a mailbox without a capacity.</summary>
    public void PostQuietly(T message) => TryAdd(message);

    /// <summary>
    /// All messages waiting. The list belongs to the loop until its next call, which empties it. Empty if there are none. One caller.
    /// </summary>
    public List<T> TakeAll()
    {
        _empty.Clear();
        if (_count == 0)
            return _empty;
        lock (_lock)
        {
            (_filling, _empty) = (_empty, _filling);
            _count = 0;
        }

        return _empty;
    }

    private bool TryAdd(T message)
    {
        lock (_lock)
        {
            if (_filling.Count >= capacity)
                return false;
            _filling.Add(message);
            _count = _filling.Count;
            return true;
        }
    }
}
