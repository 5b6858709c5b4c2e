namespace Tenet.State.Watch;

/// <summary>
/// A key or range with all watchers of exactly this range. They share the matching, the history and the events of their responses.
/// </summary>
internal sealed class WatchedRange(byte[] key, byte[]? end)
{
    private readonly List<Watcher> _synced = [];

    public byte[] Key { get; } = key;

    /// <summary>Null for a single key, empty for no upper limit.</summary>
    public byte[]? End { get; } = end;

    /// <summary>The end as a request names it.</summary>
    public byte[] RangeEnd => End switch { null => [], [] => [0], _ => End };

    /// <summary>The number of watchers, synced or not.</summary>
    public int Watchers { get; set; }

    /// <summary>The watchers that get writes immediately.</summary>
    public IReadOnlyList<Watcher> Synced => _synced;

    /// <summary>The events in this range that are not distributed yet.</summary>
    public EventBatch Written { get; } = new();

    /// <summary>The events of the current catch-up pass in this range; null if no watcher of it takes part.</summary>
    public EventBatch? Found { get; set; }

    /// <summary>Stands for <see cref="Written"/> in a large write.</summary>
    public EventSpan WrittenSpan;

    /// <summary>Stands for <see cref="Found"/> if the pass is about a large revision.</summary>
    public EventSpan FoundSpan;

    public void AddSynced(Watcher watcher)
    {
        watcher.State = WatcherState.Synced;
        watcher.Slot = _synced.Count;
        _synced.Add(watcher);
    }

    public void RemoveSynced(Watcher watcher)
    {
        Watcher last = _synced[^1];
        _synced[watcher.Slot] = last;
        last.Slot = watcher.Slot;
        _synced.RemoveAt(_synced.Count - 1);
    }
}
