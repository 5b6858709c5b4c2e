namespace Tenet.Archive;

/// <summary>Two objects belong to different histories.</summary>
internal sealed class ArchiveForkException(ObjectName one, ObjectName other, ulong common) : ArchiveException(
    $"the archive has two histories: {one} and {other} contradict each other. Two clusters with the same ID have written to this address, for example a copy of "
    + "a member's disk. Stop the wrong one, and move its objects out of the archive; tenetutl backup verify lists those of each side")
{
    /// <summary>The last point at which objects begin or end before the histories differ.</summary>
    public ulong Common => common;
}

/// <summary>Something that an object says about the history. Two claims of the same subject must have the same hash.</summary>
/// <param name="Subject">The range of entries, the point of a chain, or the object that it is about.</param>
/// <param name="Index">The last entry that it depends on.</param>
/// <param name="Hash">The hash.</param>
internal readonly record struct HistoryClaim(string Subject, ulong Index, string Hash);

/// <summary>
/// Checks that objects have one history (docs/spec/archive.md, 8). Where they overlap, their entries must be equal. Where they meet, their chains must be.
/// Objects may come in any order, and only one is open at a time: each leaves hashes at the points where others begin or end.
/// </summary>
internal sealed class HistoryCheck
{
    // The entries after which an object begins or ends, and those of them that end a stretch which several objects have.
    private readonly HashSet<ulong> _borders = [];
    private readonly HashSet<ulong> _sharedAfter = [];
    private readonly Dictionary<string, (string Hash, ObjectName Source)> _claims = [];
    private readonly ulong _last;

    /// <param name="objects">All objects that will be checked, copies of the database too.</param>
    /// <param name="last">Differences after this entry do not matter.</param>
    public HistoryCheck(IEnumerable<ObjectName> objects, ulong last = ulong.MaxValue)
    {
        _last = last;
        SortedDictionary<ulong, int> changes = new() { [last] = 0 };
        foreach (ObjectName each in objects)
        {
            int count = each.Kind == ObjectKind.Log ? 1 : 0;
            ulong before = each.First - (ulong)count;
            changes[before] = changes.GetValueOrDefault(before) + count;
            changes[each.Last.Index] = changes.GetValueOrDefault(each.Last.Index) - count;
        }

        int open = 0;
        foreach ((ulong border, int change) in changes)
        {
            _borders.Add(border);
            open += change;
            if (open > 1)
                _sharedAfter.Add(border);
        }
    }

    /// <summary>Gets the claims of each object that was read whole.</summary>
    public Action<ObjectName, IReadOnlyList<HistoryClaim>>? Claimed { get; init; }

    /// <summary>True if an object that was checked has the point of the chain at which this one begins.</summary>
    public bool Continues(ObjectName name, ChainHash chain) => _claims.ContainsKey(OfChain(chain, name.First - 1).Subject);

    /// <summary>Checks a copy of the database whose digest has been compared.</summary>
    /// <exception cref="ArchiveForkException">It contradicts another object.</exception>
    public void AddCopy(ObjectName name, ObjectHeader header) => Add(name, header.Chain is { } chain ? [OfChain(chain, name.Last.Index)] : []);

    /// <summary>Reads an object with entries. It is compared with the others after its last item, when its digest is known, so damage is never taken for a fork.</summary>
    /// <exception cref="ArchiveForkException">It contradicts another object.</exception>
    /// <exception cref="Foundation.CorruptionException">It has changed since it was written.</exception>
    public IEnumerable<ArchivedItem> Read(ObjectName name, ArchiveObject content, CancellationToken cancellation)
    {
        ObjectHeader header = content.Header;
        ulong border = name.First - 1;
        List<HistoryClaim> claims = header.Chain is null ? [] : [OfChain(header.Chain, border)];
        using EntryChain? chain = header.Chain is null ? null : new EntryChain(header.Chain);
        EntryChain? stretch = BeginStretch(border);
        try
        {
            foreach (ArchivedItem item in EntriesObject.Read(content, name, cancellation))
            {
                yield return item;
                if (item.IsMark)
                    continue;
                chain?.Add(item.Entry);
                stretch?.Add(item.Entry);
                if (!_borders.Contains(item.Entry.Index))
                    continue;
                border = item.Entry.Index;
                if (chain is not null)
                    claims.Add(OfChain(chain.Current, border));
                if (stretch is not null)
                    claims.Add(new HistoryClaim($"entries up to {border}", border, stretch.Current.Hash));
                stretch?.Dispose();
                stretch = BeginStretch(border);
            }
        }
        finally
        {
            stretch?.Dispose();
        }

        // Objects without a chain are linked by their digests.
        if (header.Previous is { } previous)
            claims.Add(new HistoryClaim(previous.Name, name.First - 1, previous.Digest));
        claims.Add(new HistoryClaim(name.ToString(), name.Last.Index, content.Digest!));
        Add(name, claims);
    }

    private static HistoryClaim OfChain(ChainHash chain, ulong index) => new($"chain from {chain.Origin} to {index}", index, chain.Hash);

    private EntryChain? BeginStretch(ulong after) => _sharedAfter.Contains(after) ? new EntryChain(ChainHash.Before(after + 1)) : null;

    private void Add(ObjectName name, List<HistoryClaim> claims)
    {
        Claimed?.Invoke(name, claims);
        (ObjectName Source, ulong Index)? contradicted = null;
        foreach (HistoryClaim claim in claims.Where(claim => claim.Index <= _last))
        {
            if (!_claims.TryAdd(claim.Subject, (claim.Hash, name)) && _claims[claim.Subject] is var (hash, source) && hash != claim.Hash)
                contradicted ??= (source, claim.Index);
        }

        if (contradicted is var (other, index))
            throw new ArchiveForkException(other, name, _borders.Where(border => border < index).DefaultIfEmpty().Max());
    }
}
