using Tenet.Foundation;

namespace Tenet.Archive;

/// <summary>
/// Finds the state that was current at a time (docs/spec/archive.md, 8). Clocks jump, so marks are taken in the order of their entries. The time may then lie
/// between several pairs of them, or between none that can be trusted. There is an answer only if exactly one pair can.
/// </summary>
internal sealed class TimeSearch
{
    /// <summary>The clocks of members may differ by this much without casting doubt on each other.</summary>
    public static readonly TimeSpan Skew = TimeSpan.FromSeconds(1);

    private const int ObjectsMax = 256;
    private const int FollowingMax = 8;
    private const int NamedMax = 3;

    /// <summary>A mark that is further ahead of the reader's clock was made by a wrong one.</summary>
    private static readonly TimeSpan AheadMax = TimeSpan.FromMinutes(5);

    private readonly ArchiveCatalog _catalog;
    private readonly DateTimeOffset _time;
    private readonly SortedDictionary<ulong, Span> _spans = [];
    private readonly HashSet<ObjectName> _opened = [];
    private readonly List<Span> _read = [];

    private TimeSearch(ArchiveCatalog catalog, DateTimeOffset time)
    {
        _catalog = catalog;
        _time = time;
        foreach (ObjectName each in catalog.Entries)
            _spans.TryAdd(each.Last.Index, new Span(each.Last, null));

        // A copy has the time at which it was made, not that of its last entry. It counts only if nothing else tells when its state was current.
        foreach (ObjectName each in catalog.Bases.Where(copy => catalog.Covering(copy.Last.Index, copy.Last.Index).Count == 0))
            _spans.TryAdd(each.Last.Index, new Span(each.Last, null));
    }

    /// <summary>Gets the index of the last entry that had been applied at a time.</summary>
    /// <param name="archive">The archive.</param>
    /// <param name="catalog">The cluster's objects.</param>
    /// <param name="time">The time.</param>
    /// <param name="now">The reader's clock.</param>
    /// <param name="cancellation">Ends the search.</param>
    /// <exception cref="ArchiveException">The archive does not know.</exception>
    public static ulong Find(ArchiveObjects archive, ArchiveCatalog catalog, DateTimeOffset time, DateTimeOffset now, CancellationToken cancellation) =>
        FindPoint(archive, catalog, time, now, cancellation).Index;

    /// <summary>As <see cref="Find"/>, with the revision and the time of the entry's mark.</summary>
    public static ArchivePoint FindPoint(ArchiveObjects archive, ArchiveCatalog catalog, DateTimeOffset time, DateTimeOffset now, CancellationToken cancellation)
    {
        TimeSearch search = new(catalog, time);
        search.ReadMarks(archive, search.Enclosing(), cancellation);
        search.ReadMarks(archive, search.Following(), cancellation);
        return search.Choose(now);
    }

    /// <summary>The places where the times in the names go back.</summary>
    public static IEnumerable<(ArchivePoint Before, ArchivePoint After)> Setbacks(IEnumerable<ObjectName> objects)
    {
        ArchivePoint[] points = [.. objects.Select(static each => each.Last).OrderBy(static point => point.Index).ThenBy(static point => point.Time)];
        return points.Zip(points.Skip(1)).Where(static pair => pair.First.Time - pair.Second.Time > Skew);
    }

    /// <summary>The objects in which the time may lie. Names have only the last mark of each object.</summary>
    private ObjectName[] Enclosing()
    {
        ArchivePoint[] points = [default, .. _spans.Values.Select(static span => span.End)];
        return [.. points.Zip(points.Skip(1)).Where(pair => MayHoldTime(pair.First, pair.Second)).SelectMany(pair => _catalog.Covering(pair.First.Index + 1, pair.Second.Index))];
    }

    /// <summary>The next objects after untimed marks, which may tell when the keys changed.</summary>
    private ObjectName[] Following() =>
    [
        .. Pairs().SelectMany(pair => UntimedChangeAfter(pair.From) is { } change ? _catalog.Covering(pair.From.Index + 1, change.Index).Take(FollowingMax) : []),
    ];

    private void ReadMarks(ArchiveObjects archive, ObjectName[] wanted, CancellationToken cancellation)
    {
        ObjectName[] objects = [.. wanted.Where(_opened.Add)];
        if (objects.Length > ObjectsMax)
            throw new ArchiveException($"the times in the archive are too disordered to find {ArchivePoint.Text(_time)}; choose the state by its revision");
        _read.AddRange(objects.SelectMany(name => SpansOf(archive, name, cancellation)));
        List<Span> timed = _read.FindAll(static span => span.TimedAfter is not null);

        // One writer may have applied late what another has timed.
        foreach (Span span in _read.Where(static span => span.TimedAfter is null))
        {
            if (timed.Exists(other => other.TimedAfter < span.End.Index && other.End.Index >= span.End.Index))
                _spans.Remove(span.End.Index);
            else
                _spans[span.End.Index] = span;
        }

        foreach (Span span in timed.OrderByDescending(static span => span.End.Time))
            _spans[span.End.Index] = span;
    }

    private bool MayHoldTime(ArchivePoint before, ArchivePoint after) =>
        before.Time - after.Time > Skew ? before.Time <= _time || after.Time > _time : before.Time <= _time && after.Time > _time;

    private static List<Span> SpansOf(ArchiveObjects archive, ObjectName name, CancellationToken cancellation)
    {
        List<Span> spans = [];
        ulong previous = name.First - 1;
        try
        {
            using ArchiveObject content = archive.Open(name, cancellation);
            foreach ((ArchivePoint point, bool isTimed) in EntriesObject.Read(content, name, cancellation).Where(static item => item.IsMark).Select(static item => item.Mark))
            {
                spans.Add(new Span(point, isTimed ? previous : null));
                previous = point.Index;
            }

            return spans;
        }
        catch (IOException failure) when (failure is CorruptionException or UnreadableObjectException { InnerException: FileNotFoundException })
        {
            // Then its time is refused, unless another object has the marks.
            return [];
        }
    }

    /// <summary>The neighbours that enclose the time. The last mark has no next one.</summary>
    private List<(ArchivePoint From, Span? Next)> Pairs()
    {
        Span[] spans = [.. _spans.Values];
        List<(ArchivePoint From, Span? Next)> pairs = [];
        for (int i = 0; i < spans.Length; i++)
        {
            Span? next = i + 1 < spans.Length ? spans[i + 1] : null;
            if (spans[i].End.Time <= _time && !(next?.End.Time <= _time))
                pairs.Add((spans[i].End, next));
        }

        return pairs;
    }

    private ArchivePoint Choose(DateTimeOffset now)
    {
        List<(ArchivePoint From, Span? Next)> pairs = Pairs();

        // Only a clock that has jumped back can put a time before the first mark between two later ones.
        if (pairs.Count == 0 || _spans.Values.First().End.Time > _time + Skew)
            throw _catalog.Lack(static _ => true);
        if (pairs.FindAll(pair => IsTrusted(pair.From, pair.Next, now)) is not [var (from, after)])
        {
            IEnumerable<string> candidates = pairs.Take(NamedMax).Select(static pair => pair.Next is null ? $"{pair.From}" : $"between {pair.From} and {pair.Next.End}");
            throw new ArchiveException(
                $"the archive cannot tell which state was current at {ArchivePoint.Text(_time)}: a clock has jumped, or entries are missing or were applied late. "
                + $"It may be {string.Join(", or ", candidates)}. Choose the state by its revision")
            {
                Candidates = [.. pairs.Take(NamedMax).SelectMany(static pair => new[] { pair.From, pair.Next?.End ?? pair.From })],
            };
        }

        // The first copy may lie between the two marks.
        ObjectName? first = _catalog.Bases.Count > 0 ? _catalog.Bases[0] : null;
        return first?.Last.Index > from.Index && first.Last.Index <= after?.End.Index && first.Last.Time <= _time ? first.Last : from;
    }

    /// <summary>True if a state was current until the next mark, or for the last one, until the wanted time.</summary>
    private bool IsTrusted(ArchivePoint from, Span? next, DateTimeOffset now)
    {
        DateTimeOffset until = next?.End.Time ?? _time + Skew;

        // Another mark says that something else happened meanwhile.
        if (_spans.Values.Any(other => other.End.Time - from.Time > Skew && until - other.End.Time > Skew))
            return false;
        return next is null || (until <= now + AheadMax && UntimedChangeAfter(from) is null);
    }

    /// <summary>
    /// The next mark with other keys, unless it is known when they changed. An untimed mark with the same keys proves nothing: it may be stamped long after
    /// the entries that follow it became current.
    /// </summary>
    private ArchivePoint? UntimedChangeAfter(ArchivePoint from)
    {
        ulong unchanged = from.Index;
        foreach (Span span in _spans.Values.Where(span => span.End.Index > from.Index))
        {
            if (span.End.Revision != from.Revision)
                return span.TimedAfter <= unchanged ? null : span.End;
            if (span.TimedAfter is not null)
                return null;
            unchanged = span.End.Index;
        }

        return null;
    }

    /// <summary>A mark.</summary>
    /// <param name="End">Its state.</param>
    /// <param name="TimedAfter">The entries after this one became current just before its time; null if it is not known when they did.</param>
    private sealed record Span(ArchivePoint End, ulong? TimedAfter);
}
