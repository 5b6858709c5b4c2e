using Tenet.Archive;

namespace Tenet.Server.Features.Archive;

/// <summary>
/// Reads the objects of a way ahead of its replay. An object's digest and an entry's mark come after the entry, and both are needed before its changes
/// can be sent.
/// </summary>
internal sealed class PastMarks(ArchiveObjects archive, RestoreWay way, Pace pace, CancellationToken cancellation)
{
    /// <summary>A mark is made at the end of the turn that applied its last entry.</summary>
    private static readonly TimeSpan Turn = TimeSpan.FromMilliseconds(100);

    private readonly Queue<ObjectName> _unread = new(way.Entries);
    private readonly Queue<(ArchivePoint Before, ArchivePoint End)> _timed = new();
    private ArchivePoint _last;

    /// <summary>Verifies the objects that have an entry, and gets a time shortly before it was applied. Indexes must rise from call to call.</summary>
    /// <returns>Null if no time is known.</returns>
    /// <exception cref="IOException">An object is damaged or cannot be read.</exception>
    public DateTimeOffset? TimeOf(ulong index)
    {
        while (_unread.TryPeek(out ObjectName? name) && name.First <= index)
        {
            if (name.Last.Index >= index)
                Read(name);
            _unread.Dequeue();
        }

        while (_timed.Count > 0 && _timed.Peek().End.Index < index)
            _timed.Dequeue();
        if (!_timed.TryPeek(out (ArchivePoint Before, ArchivePoint End) span) || span.Before.Index >= index)
            return null;
        DateTimeOffset earliest = span.End.Time - Turn - (index == span.End.Index ? TimeSpan.Zero : TimeSearch.Skew);
        return span.Before.Time > earliest && span.Before.Time < span.End.Time ? span.Before.Time : earliest;
    }

    private void Read(ObjectName name)
    {
        ArchivePoint before = _last.Index == name.First - 1 ? _last : new ArchivePoint(name.First - 1, 0, default);
        using ArchiveObject content = archive.Open(name, cancellation);
        foreach (ArchivedItem item in EntriesObject.Read(content, name, cancellation))
        {
            pace.Rest();
            if (!item.IsMark)
                continue;
            if (item.Mark.IsTimed && item.Mark.Point.Index > _last.Index)
                _timed.Enqueue((before, _last = item.Mark.Point));
            before = item.Mark.Point;
        }
    }
}
