using Tenet.Foundation;

namespace Tenet.Archive;

/// <summary>The history of one cluster.</summary>
/// <param name="Catalog">Its objects.</param>
/// <param name="Origin">Where it was restored from; null if it was not, or if that is not known.</param>
internal sealed record Timeline(ArchiveCatalog Catalog, TimelineOrigin? Origin)
{
    public string Cluster => Catalog.Cluster;

    /// <summary>The first cluster from which it descends, or itself.</summary>
    public string Root => Origin?.Root ?? Cluster;

    /// <summary>The highest revision that it is known to have had, even if only its origin is archived.</summary>
    public long HighestRevision => Math.Max(Catalog.End.Revision, FirstRevision);

    private long FirstRevision => Origin is null ? 1 : Origin.Fork.Revision + (long)Origin.RevisionBump;

    /// <summary>True if it made a revision itself, by a write or by its bump.</summary>
    public bool HasWritten(long revision) => revision >= FirstRevision && revision <= HighestRevision && revision != Origin?.Fork.Revision;
}

/// <summary>The clusters at one address, and which was restored from which (docs/spec/archive.md, 7).</summary>
internal sealed class Timelines
{
    private const int OriginBytesMax = 64 * 1024;

    /// <summary>A timeline has ended if another has gone on for this long without it.</summary>
    private static readonly TimeSpan EndedAfter = TimeSpan.FromMinutes(10);

    private readonly List<Timeline> _all;
    private readonly string _place;

    private Timelines(IEnumerable<Timeline> all, string place, IReadOnlyList<string> damage)
    {
        _all = [.. all.OrderBy(static each => each.Origin?.RestoredAt ?? default)];
        _place = place;
        Damage = damage;
    }

    /// <summary>The timelines, oldest first.</summary>
    public IReadOnlyList<Timeline> All => _all;

    /// <summary>The origins that are damaged. Their timelines count as having none.</summary>
    public IReadOnlyList<string> Damage { get; }

    /// <summary>True if there are timelines, and all come from the same first cluster.</summary>
    public bool IsOneFamily => _all.Count > 0 && _all.TrueForAll(each => each.Root == _all[0].Root);

    /// <summary>Lists the whole archive once, and reads the origins.</summary>
    /// <exception cref="IOException">The store does not answer.</exception>
    public static Timelines Read(ArchiveObjects archive, CancellationToken cancellation)
    {
        IReadOnlyList<string> names = archive.Store.List("", cancellation);
        ILookup<string, ObjectName> objects = names.Select(ObjectName.Parse).OfType<ObjectName>().ToLookup(static name => name.Cluster);
        ObjectName[] aside = [.. ArchiveObjects.AsideIn(names)];
        HashSet<string> restored = [.. names.Where(static name => name == TimelineOrigin.NameOf(ClusterOf(name))).Select(ClusterOf)];
        List<string> damage = [];
        Timeline[] all =
        [
            .. objects.Select(static each => each.Key).Union(restored)
                .Select(cluster => new Timeline(CatalogOf(cluster, objects[cluster], aside), restored.Contains(cluster) ? ReadOrigin(archive, cluster, damage, cancellation) : null)),
        ];
        return new Timelines(all, archive.Store.Place, damage);
    }

    /// <summary>Null if the archive does not have this cluster.</summary>
    public Timeline? Find(string? cluster) => _all.Find(each => each.Cluster.Equals(cluster, StringComparison.OrdinalIgnoreCase));

    /// <summary>The same without a cluster.</summary>
    public Timelines Without(string cluster) => new(_all.Where(each => each.Cluster != cluster), _place, Damage);

    /// <summary>The other timelines that come from the same first cluster.</summary>
    public IEnumerable<Timeline> Relatives(Timeline timeline) => _all.Where(each => each != timeline && each.Root == timeline.Root);

    /// <summary>The timeline and those from which it was restored, as far as the archive has them, newest first.</summary>
    public IEnumerable<Timeline> Ancestry(Timeline timeline)
    {
        Timeline? next = timeline;
        for (int left = _all.Count; next is not null && left > 0; left--)
        {
            yield return next;
            next = Find(next.Origin?.Parent);
        }
    }

    /// <summary>Gets a cluster's timeline, or the newest one if the name is empty.</summary>
    /// <exception cref="ArchiveException">There is none, or it is not certain which one is the newest.</exception>
    public Timeline Choose(string cluster)
    {
        if (_all.Count == 0)
            throw new ArchiveException($"there is no archive at {_place}");
        if (cluster.Length > 0)
            return Find(cluster) ?? throw new ArchiveException($"the archive does not have the cluster {cluster}, but {string.Join(", ", _all.Select(static each => each.Cluster))}");
        return Newest() ?? throw new ArchiveException($"the archive has several clusters; choose one with --cluster: {Describe(Living())}");
    }

    /// <summary>Null if there are clusters that have nothing to do with each other, or if two of them are still being written.</summary>
    public Timeline? Newest() => IsOneFamily && LastWritten() is [var only] ? only : null;

    /// <summary>The timelines that no other has seen end, oldest first.</summary>
    public IReadOnlyList<Timeline> Living() => _all.FindAll(each => !IsSuperseded(each));

    /// <summary>
    /// The timelines of a family whose clusters may have run at a time. Of those that had begun, these are the newest, and all that wrote afterwards. A time
    /// before them all gives the oldest.
    /// </summary>
    public IReadOnlyList<Timeline> WrittenAt(Timeline relative, DateTimeOffset time)
    {
        List<Timeline> family = _all.FindAll(each => each.Root == relative.Root);
        List<Timeline> begun = family.FindAll(each => !(time < each.Origin?.RestoredAt));
        if (begun.Count == 0)
            return [family[0]];
        List<Timeline> newest = new Timelines(begun, _place, Damage).LastWritten();
        return begun.FindAll(each => newest.Contains(each) || each.Catalog.EndWritten > time);
    }

    /// <summary>Gets the timeline that has a state: the given one, or for a time or a revision before it began, one from which it comes.</summary>
    public Timeline Holding(Timeline timeline, ArchiveTarget target)
    {
        List<Timeline> line = [.. Ancestry(timeline)];
        return line.Find(each => each.Origin is not { } origin || !IsBefore(target, origin, each.Catalog)) ?? line[^1];
    }

    /// <summary>Timelines as messages have them.</summary>
    public static string Describe(IEnumerable<Timeline> timelines) =>
        string.Join(", ", timelines.Select(static each =>
            $"{each.Cluster} ({(each.Origin is { } origin ? $"restored at {ArchivePoint.Text(origin.RestoredAt)}, " : "")}{(each.Catalog.IsEmpty ? "empty" : $"up to {each.Catalog.End}")})"));

    private static bool IsBefore(ArchiveTarget target, TimelineOrigin origin, ArchiveCatalog catalog)
    {
        long first = origin.Fork.Revision + (long)origin.RevisionBump;
        bool lacksFirst = catalog.Bases.Count == 0 || catalog.Bases[0].Last.Revision > first;
        return target.Time < origin.RestoredAt || target.Revision < first || (target.Revision == origin.Fork.Revision && lacksFirst);
    }

    /// <summary>An object that is set aside counts until a writer has gone past it. So what a killed restore leaves there never outlasts its neighbours.</summary>
    private static ArchiveCatalog CatalogOf(string cluster, IEnumerable<ObjectName> objects, ObjectName[] aside) =>
        new(cluster, objects.Concat(aside.Where(name => name.Cluster == cluster && !objects.Any(other => other.Kind == ObjectKind.Log && other.Last.Index >= name.Last.Index))));

    private static string ClusterOf(string name) => name.Split('/')[0];

    private static TimelineOrigin? ReadOrigin(ArchiveObjects archive, string cluster, List<string> damage, CancellationToken cancellation)
    {
        string name = TimelineOrigin.NameOf(cluster);
        try
        {
            using ArchiveObject content = archive.Open(name, () => archive.Store.Read(name, cancellation));
            byte[] text = new byte[OriginBytesMax];
            int length = content.Read(text);
            content.Finish();
            return TimelineOrigin.Parse(text.AsMemory(0, length), content.Path);
        }
        catch (CorruptionException damaged)
        {
            damage.Add(damaged.Message);
            return null;
        }
    }

    /// <summary>The living timeline that was written last, and those that it has not clearly outlived.</summary>
    private List<Timeline> LastWritten()
    {
        IReadOnlyList<Timeline> living = Living();
        DateTimeOffset last = living.Select(static each => each.Catalog.EndWritten).DefaultIfEmpty().Max();
        return [.. living.Where(each => last - each.Catalog.LastWritten <= EndedAfter)];
    }

    /// <summary>True if another timeline began after the last entry of this one. An idle cluster shows by its daily copy that it lives on.</summary>
    private bool IsSuperseded(Timeline timeline) => _all.Exists(other =>
        other.Origin is { } origin && origin.Seen.TryGetValue(timeline.Cluster, out ulong seen) && timeline.Catalog.End.Index <= seen
        && (other.Catalog.IsEmpty || timeline.Catalog.EndWritten <= origin.SeenTime || timeline.Catalog.EndWritten - other.Catalog.LastWritten < EndedAfter));
}
