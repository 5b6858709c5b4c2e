using Tenet.State.Mvcc;
using Tenet.State.Mvcc.Index;

namespace Tenet.State.Watch;

/// <summary>The events of a response that are not in memory. They are read from the history when the response is sent.</summary>
/// <param name="Watcher">Has the range and the filters.</param>
/// <param name="First">The position of the first event.</param>
/// <param name="Last">The position of the last event.</param>
/// <param name="Count">About their number.</param>
/// <param name="View">Keeps them and their previous values readable. Whoever takes the response disposes it.</param>
internal sealed record StoredEvents(Watcher Watcher, Revision First, Revision Last, int Count, PinnedView View)
{
    /// <summary>Reads the watcher's events in one slice of the history.</summary>
    /// <returns>False if no slice follows.</returns>
    public bool ReadSlice(MvccStore store, ref Revision from, int recordsMax, long bytesMax, List<WatchEvent> events)
    {
        List<MvccEvent> found = [];
        bool hasMore = store.ReadEvents(View, KeyRange.Of(Watcher.Range.Key, Watcher.Range.RangeEnd), ref from, Last, recordsMax, bytesMax, found);
        foreach (MvccEvent change in found)
        {
            if (!(change.IsDelete ? Watcher.DropsDeletes : Watcher.DropsPuts))
                events.Add(new WatchEvent(change));
        }

        return hasMore;
    }
}
