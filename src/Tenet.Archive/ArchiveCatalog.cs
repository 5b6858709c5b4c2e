using System.Globalization;

namespace Tenet.Archive;

/// <summary>The objects of one cluster in an archive, as their names tell.</summary>
internal sealed class ArchiveCatalog
{
    private readonly List<ObjectName> _bases;
    private readonly List<ObjectName> _entries;

    private ArchiveCatalog(IEnumerable<ObjectName> objects)
    {
        ILookup<bool, ObjectName> byKind = objects.ToLookup(static name => name.IsBase);
        _bases = [.. byKind[true].OrderBy(static name => name.Last.Index).ThenBy(static name => name.Last.Time)];
        _entries = [.. byKind[false].OrderBy(static name => name.First).ThenBy(static name => name.Last.Index)];
    }

    /// <summary>The copies of the database, oldest first.</summary>
    public IReadOnlyList<ObjectName> Bases => _bases;

    /// <summary>The objects with entries, oldest first.</summary>
    public IReadOnlyList<ObjectName> Entries => _entries;

    /// <summary>The latest state in any object, even if it cannot be restored. There must be an object.</summary>
    public ArchivePoint End => _bases.Concat(_entries).MaxBy(static each => each.Last.Index)!.Last;

    /// <summary>
    /// The object that a writer continues: the one with the latest entry, and a copy of the database only if no other ends there. Null if there
    /// is no copy of the database yet.
    /// </summary>
    public ObjectName? Tail
    {
        get
        {
            ObjectName? last = _bases.Count == 0 ? null : Path(_bases[^1])[^1];
            return last is { IsBase: true } ? _entries.FindLast(each => each.Last.Index == last.Last.Index) ?? last : last;
        }
    }

    /// <summary>Reads the names of a cluster's objects.</summary>
    /// <exception cref="IOException">The store does not answer.</exception>
    public static ArchiveCatalog Read(IArchiveStore store, string cluster, CancellationToken cancellation) =>
        new(store.List(cluster + "/", cancellation).Select(ObjectName.Parse).OfType<ObjectName>());

    /// <summary>The clusters that have an archive here.</summary>
    /// <exception cref="IOException">The store does not answer.</exception>
    public static IReadOnlyList<string> Clusters(IArchiveStore store, CancellationToken cancellation) =>
        [.. store.List("", cancellation).Select(ObjectName.Parse).OfType<ObjectName>().Select(static name => name.Cluster).Distinct()];

    /// <summary>
    /// For each copy of the database, the objects that lead from it without a gap as far as possible: the copy first, then entries. Two
    /// writers may have written the same entries in different pieces; then the longer piece is used.
    /// </summary>
    public IEnumerable<IReadOnlyList<ObjectName>> Paths() => _bases.Select(Path);

    /// <summary>The same without an object that cannot be read.</summary>
    public ArchiveCatalog Without(ObjectName damaged) => new(_bases.Concat(_entries).Where(each => each != damaged));

    /// <summary>
    /// The objects to read for a target: the copy of the database first, then entries, of which the last object may reach beyond the target. Each
    /// way begins with another copy, and the first one is the shortest. All of them lead to the same state.
    /// </summary>
    /// <exception cref="ArchiveException">The archive does not have this state.</exception>
    public IReadOnlyList<IReadOnlyList<ObjectName>> WaysTo(ArchiveTarget target)
    {
        if (_bases.Count == 0)
            throw new ArchiveException("the archive has no copy of the database");
        List<ObjectName> starts = _bases.FindAll(each => !target.IsBefore(each.Last));
        if (starts.Count == 0)
            throw new ArchiveException($"the archive begins later, with {Text(_bases[0].Last)}");
        List<IReadOnlyList<ObjectName>> ways = [];
        ulong end = End.Index;

        // A copy of exactly the wanted revision may have later changes of leases and users, so it is the last choice, and then the earliest.
        foreach (ObjectName start in starts.Where(each => each.Last.Revision != target.Revision).Reverse().Concat(starts.Where(each => each.Last.Revision == target.Revision)))
        {
            List<ObjectName> path = Path(start);
            int last = path.FindIndex(each => target.IsReachedBy(each.Last));
            if (last >= 0)
                ways.Add(path[..(last + 1)]);
            else if (target.IsOpen && path[^1].Last.Index == end)
                ways.Add(path);
        }

        return ways.Count > 0
            ? ways
            : throw new ArchiveException(
                $"the archive ends earlier, or lacks entries, after {Text(Path(starts[^1])[^1].Last)}. Up to there everything can be restored by its revision");
    }

    /// <summary>As messages have it.</summary>
    public static string Text(ArchivePoint point) =>
        string.Create(CultureInfo.InvariantCulture, $"revision {point.Revision} of {point.Time.UtcDateTime:yyyy-MM-dd'T'HH:mm:ss.fff'Z'}");

    private List<ObjectName> Path(ObjectName start)
    {
        List<ObjectName> path = [start];
        ObjectName? furthest = null;
        foreach (ObjectName each in _entries)
        {
            if (each.First > path[^1].Last.Index + 1)
            {
                if (furthest is null || each.First > furthest.Last.Index + 1)
                    break;
                path.Add(furthest);
                furthest = null;
            }

            if (each.Last.Index > (furthest ?? path[^1]).Last.Index)
                furthest = each;
        }

        if (furthest is not null)
            path.Add(furthest);
        return path;
    }
}
