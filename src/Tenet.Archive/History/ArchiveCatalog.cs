namespace Tenet.Archive;

/// <summary>The objects of one cluster in an archive, as their names tell. Everything here is ordered by index, never by time.</summary>
internal sealed class ArchiveCatalog
{
    private readonly List<ObjectName> _bases;
    private readonly List<ObjectName> _entries;

    // The runs of entries without a gap.
    private readonly List<(ulong First, ArchivePoint Last)> _runs = [];

    public ArchiveCatalog(string cluster, IEnumerable<ObjectName> objects)
    {
        Cluster = cluster;
        ILookup<ObjectKind, ObjectName> byKind = objects.ToLookup(static name => name.Kind);
        _bases = [.. byKind[ObjectKind.Base].OrderBy(static name => name.Last.Index).ThenBy(static name => name.Last.Time)];
        _entries = [.. byKind[ObjectKind.Log].OrderBy(static name => name.First).ThenByDescending(static name => name.Last.Index)];
        Proofs = [.. byKind[ObjectKind.Proof]];
        foreach (ObjectName each in _entries)
        {
            if (_runs.Count == 0 || each.First > _runs[^1].Last.Index + 1)
                _runs.Add((each.First, each.Last));
            else if (each.Last.Index > _runs[^1].Last.Index)
                _runs[^1] = (_runs[^1].First, each.Last);
        }
    }

    public string Cluster { get; }

    /// <summary>The copies of the database, oldest first.</summary>
    public IReadOnlyList<ObjectName> Bases => _bases;

    /// <summary>The objects with entries, oldest first. Of two that begin together, the longer one comes first.</summary>
    public IReadOnlyList<ObjectName> Entries => _entries;

    /// <summary>The records of proofs.</summary>
    public IReadOnlyList<ObjectName> Proofs { get; }

    public bool IsEmpty => _bases.Count == 0 && _entries.Count == 0;

    /// <summary>The latest state in any object, even if it cannot be restored; index 0 if there is none.</summary>
    public ArchivePoint End => _entries.Concat(_bases).MaxBy(static each => each.Last.Index)?.Last ?? default;

    /// <summary>The latest time in any name. An idle cluster still writes a copy each day.</summary>
    public DateTimeOffset LastWritten => _entries.Concat(_bases).Select(static each => each.Last.Time).DefaultIfEmpty().Max();

    /// <summary>The same among the objects with the latest state. A clock that was ahead for a while, and has been corrected, has no part in it.</summary>
    public DateTimeOffset EndWritten => _entries.Concat(_bases).Select(static each => (each.Last.Index, each.Last.Time)).DefaultIfEmpty().Max().Time;

    /// <summary>The ranges of entries that are missing between two objects.</summary>
    public IEnumerable<(ulong First, ulong Last)> Holes => _runs.Zip(_runs.Skip(1), static (before, after) => (before.Last.Index + 1, after.First - 1));

    /// <summary>Reads the names of a cluster's objects.</summary>
    /// <exception cref="IOException">The store does not answer.</exception>
    public static ArchiveCatalog Read(ArchiveObjects archive, string cluster, CancellationToken cancellation) => new(cluster, archive.List(cluster + "/", cancellation));

    /// <summary>The same without an object that cannot be read.</summary>
    public ArchiveCatalog Without(ObjectName damaged) => new(Cluster, _bases.Concat(_entries).Concat(Proofs).Where(each => each != damaged));

    /// <summary>The objects that have one of the entries in a range.</summary>
    public List<ObjectName> Covering(ulong first, ulong last) => _entries.FindAll(each => each.Last.Index >= first && each.First <= last);

    /// <summary>The latest state to which entries lead from a copy of the database without a gap.</summary>
    public ArchivePoint Reach(ObjectName copy)
    {
        int run = _runs.FindIndex(each => each.First <= copy.Last.Index + 1 && each.Last.Index > copy.Last.Index);
        return run < 0 ? copy.Last : _runs[run].Last;
    }

    /// <summary>What can be restored, oldest first. There is more than one window if entries are missing in between.</summary>
    public IReadOnlyList<RestoreWindow> Windows()
    {
        List<RestoreWindow> windows = [];
        foreach (ObjectName copy in _bases)
        {
            if (windows.Count == 0 || copy.Last.Index > windows[^1].To.Index)
                windows.Add(new RestoreWindow(copy.Last, Reach(copy)));
        }

        return windows;
    }

    /// <summary>The ways to the state after an entry. Each begins with another copy, and the first one is the shortest.</summary>
    public IEnumerable<RestoreWay> WaysTo(ulong index) =>
        Enumerable.Reverse(_bases).Where(copy => copy.Last.Index <= index && Reach(copy).Index >= index).Select(copy => Way(copy, index, null));

    /// <summary>The ways to the state in which a revision was reached.</summary>
    public IEnumerable<RestoreWay> WaysTo(long revision)
    {
        foreach (ObjectName copy in Enumerable.Reverse(_bases).Where(copy => copy.Last.Revision < revision && Reach(copy).Revision >= revision))
            yield return Way(copy, _entries.Where(each => each.Last.Index > copy.Last.Index && each.Last.Revision >= revision).Min(static each => each.Last.Index), revision);

        // A copy of exactly this revision may have later changes of leases and users, so it is the last choice, and then the earliest.
        foreach (ObjectName copy in _bases.Where(copy => copy.Last.Revision == revision))
            yield return Way(copy, copy.Last.Index, revision);
    }

    /// <summary>Says why there is no way to a state.</summary>
    /// <param name="comesBefore">Returns true for the states after the wanted one.</param>
    public ArchiveException Lack(Func<ArchivePoint, bool> comesBefore)
    {
        if (_bases.Count == 0)
            return new ArchiveException("the archive has no copy of the database");
        return _bases.FindLast(copy => !comesBefore(copy.Last)) is { } start
            ? new ArchiveException($"the archive ends earlier, or lacks entries, after {Reach(start)}. Up to there everything can be restored by its revision")
            : new ArchiveException($"the archive begins later for the cluster {Cluster}, with {_bases[0].Last}");
    }

    private RestoreWay Way(ObjectName copy, ulong last, long? revision) => new(copy, Covering(copy.Last.Index, last), last, revision);
}
