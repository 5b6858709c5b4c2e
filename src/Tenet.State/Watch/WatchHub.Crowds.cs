using Tenet.State.Mvcc;

namespace Tenet.State.Watch;

/// <content>
/// Ranges with many watchers. A response costs more than a small event, so their events can be held for a moment. Each watcher then gets several
/// revisions in one response, as it would after falling behind. Whatever else tells a watcher about the current revision sends the held events first.
/// </content>
public sealed partial class WatchHub
{
    /// <summary>The memory of the held events. With it, a response stays a small one, and far below any client's limit.</summary>
    private const int HeldBytesMax = 16 * 1024;

    private readonly List<WatchedRange> _held = [];
    private long _heldBytes;
    private volatile int _heldWatchers;

    /// <summary>The watchers of a range from which its events are held. An owner that sets it must call <see cref="DistributeHeld"/> soon after each write.</summary>
    internal int CrowdMin { get; set; } = int.MaxValue;

    /// <summary>About the number of watchers whose events are held; 0 if there are none.</summary>
    internal int HeldWatchers => _heldWatchers;

    internal void DistributeHeld()
    {
        lock (_lock)
            DistributeHeldNeedsLock();
        ContinueWaiters();
    }

    private void TakeWriteNeedsLock(long revision, IReadOnlyList<MvccEvent> events)
    {
        long bytes = 0;
        for (int i = 0; i < events.Count; i++)
            bytes += events[i].Length + WatchStream.EventOverheadBytes;
        if (_heldBytes + bytes > HeldBytesMax)
            DistributeHeldNeedsLock();
        _revision = revision;
        for (int i = 0; i < events.Count; i++)
            MatchNeedsLock(events[i]);

        // A range that is held already is not among them.
        foreach (WatchedRange range in _touched)
        {
            if (range.Synced.Count >= CrowdMin && bytes <= HeldBytesMax)
                HoldNeedsLock(range);
            else
                DistributeWrittenNeedsLock(range);
        }

        _touched.Clear();
        if (_held.Count > 0)
            _heldBytes += bytes;
    }

    private void HoldNeedsLock(WatchedRange range)
    {
        _held.Add(range);
        _heldWatchers += range.Synced.Count;
    }

    private void DistributeHeldNeedsLock()
    {
        foreach (WatchedRange range in _held)
            DistributeWrittenNeedsLock(range);
        _held.Clear();
        (_heldBytes, _heldWatchers) = (0, 0);
    }

    /// <summary>A watcher that has become synced meanwhile has a next revision after the events that it must not get.</summary>
    private void DistributeWrittenNeedsLock(WatchedRange range)
    {
        DistributeNeedsLock(range, range.Written.FirstRevision, isLarge: false);
        range.Written.Clear();
    }
}
