using Tenet.Foundation;
using Tenet.State.Mvcc;
using Tenet.State.Mvcc.Index;

namespace Tenet.State.Watch;

/// <content>
/// Revisions with more events than should be in memory together, such as the deletion of a large prefix. The hub notes only where the events of each
/// range lie, and the streams read them from the history.
/// </content>
public sealed partial class WatchHub : ILargeWriteObserver
{
    private bool _isInLargeWrite;

    void ILargeWriteObserver.WritingPart(IReadOnlyList<MvccEvent> events)
    {
        lock (_lock)
        {
            DistributeHeldNeedsLock();
            _isInLargeWrite = true;
            for (int i = 0; i < events.Count; i++)
            {
                _matched.Clear();
                _ranges.Match(events[i].Key.Span, _matched);
                // Also ranges without synced watchers: one may become synced before the write ends.
                foreach (WatchedRange range in _matched)
                {
                    if (range.WrittenSpan.IsEmpty)
                        _touched.Add(range);
                    range.WrittenSpan.Add(events[i]);
                }
            }
        }
    }

    void ILargeWriteObserver.WrittenInParts(long revision)
    {
        lock (_lock)
        {
            Invariant.That(revision == _revision + 1, $"watchers were told of revision {revision} after {_revision}");
            DistributeHeldNeedsLock();
            (_revision, _isInLargeWrite) = (revision, false);
            foreach (WatchedRange range in _touched)
            {
                DistributeNeedsLock(range, revision, isLarge: true);
                range.WrittenSpan = default;
            }

            _touched.Clear();
        }

        ContinueWaiters();
    }

    private bool TryDeliverNeedsLock(Watcher watcher, in EventSpan events, long last)
    {
        if (events.CountFor(watcher) == 0)
            return true;
        if (!watcher.Stream.TryQueue(EventReplyNeedsLock(watcher, last), watcher, events))
            return false;
        watcher.HadEvents = true;
        return true;
    }

    /// <summary>A range that gets its first watcher during a large write has missed the earlier parts, so its watchers read the whole revision.</summary>
    private void JoinLargeWriteNeedsLock(WatchedRange range)
    {
        if (!_isInLargeWrite || range.Watchers > 1)
            return;
        range.WrittenSpan = EventSpan.AllOf(_revision + 1);
        _touched.Add(range);
    }

    /// <summary>Finds where the events of each range lie in a large revision. Must not be called under the lock.</summary>
    /// <returns>False if the revision was compacted meanwhile.</returns>
    private bool MatchLargeRevision(RangeIndex<WatchedRange> ranges, long revision)
    {
        MvccStore store = History.Store!;
        using PinnedView view = store.Pin(revision);
        if (view.Revision > revision)
            return false;
        var all = EventSpan.AllOf(revision);
        List<MvccEvent> events = [];
        List<WatchedRange> matched = [];
        try
        {
            for (bool hasMore = true; hasMore; events.Clear())
            {
                hasMore = store.ReadEvents(view, KeyRange.All, ref all.First, all.Last, MvccStore.SliceKeys, RecordSink.StepBytes, events);
                foreach (MvccEvent change in events)
                {
                    matched.Clear();
                    ranges.Match(change.Key.Span, matched);
                    foreach (WatchedRange range in matched)
                        range.FoundSpan.Add(change);
                }
            }

            return true;
        }
        catch (ViewRevokedException)
        {
            return false;
        }
    }
}
