namespace Tenet.State.Watch;

/// <summary>
/// The events of a range in order, and the filtered lists for watchers with filters. The lists are created once and shared by all
/// responses, so they must not change after they were returned; <see cref="Clear"/> starts new ones.
/// </summary>
internal sealed class EventBatch
{
    private const int DropPuts = 1;
    private const int DropDeletes = 2;

    private readonly List<WatchEvent> _events = [];
    private readonly Filtered?[] _filtered = new Filtered?[4];

    public bool IsEmpty => _events.Count == 0;

    /// <summary>The revision of the first event, which must exist.</summary>
    public long FirstRevision => _events[0].Revision;

    public void Add(WatchEvent change) => _events.Add(change);

    public void Clear()
    {
        _events.Clear();
        Array.Clear(_filtered);
    }

    /// <summary>Gets the events between two revisions (inclusive) that pass the watcher's filters.</summary>
    /// <param name="watcher">The watcher with its filters.</param>
    /// <param name="from">The first revision.</param>
    /// <param name="to">The last revision.</param>
    public EventRun For(Watcher watcher, long from, long to)
    {
        Filtered filtered = Filter((watcher.DropsPuts ? DropPuts : 0) | (watcher.DropsDeletes ? DropDeletes : 0));
        int start = FirstAfter(filtered.Events, from - 1);
        int end = FirstAfter(filtered.Events, to);
        ArraySegment<WatchEvent> events = new(filtered.Events, start, end - start);
        // A few events must not keep a whole page of history in memory.
        if (events.Count < filtered.Events.Length / 2)
            events = events.ToArray();
        return new EventRun(events, filtered.BytesBefore[end] - filtered.BytesBefore[start]);
    }

    private Filtered Filter(int filter)
    {
        if (_filtered[filter] is { } made)
            return made;

        WatchEvent[] kept = filter == 0
            ? [.. _events]
            : [.. _events.FindAll(change => (filter & (change.IsDelete ? DropDeletes : DropPuts)) == 0)];
        var bytesBefore = new long[kept.Length + 1];
        for (int i = 0; i < kept.Length; i++)
            bytesBefore[i + 1] = bytesBefore[i] + kept[i].SizeOf(withPrevious: false);
        return _filtered[filter] = new Filtered(kept, bytesBefore);
    }

    /// <summary>Gets the index of the first event after a revision.</summary>
    private static int FirstAfter(ReadOnlySpan<WatchEvent> events, long revision)
    {
        int low = 0;
        int high = events.Length;
        while (low < high)
        {
            int middle = (low + high) >>> 1;
            if (events[middle].Revision <= revision)
                low = middle + 1;
            else
                high = middle;
        }

        return low;
    }

    private sealed record Filtered(WatchEvent[] Events, long[] BytesBefore);
}

/// <summary>Events in a row.</summary>
/// <param name="Events">The events.</param>
/// <param name="Bytes">Their size without previous values.</param>
internal readonly record struct EventRun(ArraySegment<WatchEvent> Events, long Bytes)
{
    public bool IsEmpty => Events.Count == 0;
}
