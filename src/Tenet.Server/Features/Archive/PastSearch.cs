using Tenet.Archive;
using Tenet.Foundation.Text;
using Tenet.Server.Messages;

namespace Tenet.Server.Features.Archive;

/// <summary>The archive does not have a state, or it is not of this cluster's history. The message is fit for any user.</summary>
internal sealed class PastLackException(string message) : IOException(message);

/// <summary>Finds the way to a past state in the archive, and refuses one that this cluster has never been in.</summary>
/// <param name="archive">The archive.</param>
/// <param name="engine">What its loops publish.</param>
/// <param name="target">A revision or a time.</param>
/// <param name="liveRevision">The revision of the cluster when the state was asked for.</param>
/// <param name="cancellation">Ends the search.</param>
internal sealed class PastSearch(ArchiveContext archive, IEngineView engine, ArchiveTarget target, long liveRevision, CancellationToken cancellation)
{
    /// <summary>So many objects are searched for an entry that is not empty.</summary>
    private const int ComparedObjectsMax = 8;

    private ArchivePoint _end;

    /// <summary>The restore that continues the timeline of the state; null if the state is in this cluster's own timeline.</summary>
    private TimelineOrigin? _restore;

    /// <summary>Why the last object that was to be compared could not be read; null if all could.</summary>
    private IOException? _uncompared;

    /// <summary>The cluster whose revision is meant; null for this one.</summary>
    public string? Timeline { get; init; }

    /// <summary>The way must pass the changes after this revision; null if only its end matters.</summary>
    public long? ChangesAfter { get; init; }

    /// <summary>The ID of the cluster that wrote the state, once a way is found.</summary>
    public ulong Writer { get; private set; }

    /// <summary>The state, once a way is found. Only a replay tells the entry of a revision, so that is 0 here.</summary>
    public ArchivePoint Point { get; private set; } = new(0, target.Revision ?? 0, default);

    /// <exception cref="PastLackException">This cluster has no timeline.</exception>
    public static Timeline OwnOf(Timelines timelines, ArchiveContext archive) =>
        timelines.Find(archive.Cluster) ?? throw new PastLackException("the archive has nothing of this cluster yet");

    /// <summary>True if the state may be among the entries that have not been archived yet.</summary>
    public bool IsAheadOfArchive()
    {
        ArchivePoint end = archive.ReadCatalog(cancellation).End;
        return end.Revision < Math.Min(target.Revision ?? liveRevision, liveRevision) && !(target.Time < end.Time);
    }

    /// <param name="unreadable">Objects to do without.</param>
    /// <returns>Null if there is a way only with those objects.</returns>
    /// <exception cref="PastLackException">There is no way.</exception>
    /// <exception cref="IOException">The store does not answer.</exception>
    public RestoreWay? FindWay(IReadOnlyList<ObjectName> unreadable)
    {
        Timelines timelines = Timelines.Read(archive.Objects, cancellation);
        Timeline own = OwnOf(timelines, archive);
        Timeline holding = HoldingIn(timelines, own);
        Writer = HexId.TryParse(holding.Cluster, out ulong writer) ? writer : 0;
        _restore = timelines.Ancestry(own).TakeWhile(each => each != holding).LastOrDefault()?.Origin;
        _end = holding.Catalog.End;
        if (target.Revision is { } revision)
            RequireBeforeRestore(revision);
        Func<ArchiveCatalog, IEnumerable<RestoreWay>> ways = ChangesAfter is { } after ? WaysThrough(holding, after, target.Revision!.Value) : WaysIn(holding.Catalog);
        if (ways(unreadable.Aggregate(holding.Catalog, static (catalog, name) => catalog.Without(name))).FirstOrDefault() is not { } way)
            return null;
        RequireOwn(own.Catalog, holding == own ? way : null);
        return way;
    }

    /// <summary>Checks the state to which the way has led. For a time, its revision is not known before.</summary>
    /// <exception cref="PastLackException">It is not certainly the state that was asked for.</exception>
    public void Confirm(ArchivePoint state)
    {
        RequireBeforeRestore(target.Revision ?? state.Revision);
        bool mayLackWrites = target.Time is not null && _restore is null && state.Revision == _end.Revision && _end.Revision < liveRevision;
        if (mayLackWrites)
            throw new PastLackException($"the archive ends with {_end}, so it cannot tell what was written until {ArchivePoint.Text(target.Time!.Value)}");
    }

    private static Func<ArchiveCatalog, IEnumerable<RestoreWay>> WaysThrough(Timeline timeline, long after, long last)
    {
        // A restored cluster takes writes before its first copy is made. That copy has them in its own history.
        ArchiveCatalog whole = timeline.Catalog;
        long start = timeline.Origin is not null && whole.Bases is [var first, ..] ? Math.Max(after, first.Last.Revision) : after;
        IEnumerable<RestoreWay> Ways(ArchiveCatalog catalog) => catalog.WaysTo(Math.Max(start, last)).Where(way => way.Base.Last.Revision <= start);
        return Ways(whole).Any() ? Ways : throw new PastLackException(whole.Lack(point => point.Revision > start).Message);
    }

    private Timeline HoldingIn(Timelines timelines, Timeline own)
    {
        Timeline? meant = Timeline is null ? own : timelines.Find(Timeline);
        Timeline? holding = meant is null ? null : timelines.Holding(meant, target);
        return holding is not null && timelines.Ancestry(own).Contains(holding)
            ? holding
            : throw new PastLackException(
                $"that state is of the cluster {Timeline}, and not in the history of this cluster, {archive.Cluster}. tenetutl backup get --cluster {Timeline} reads it from that cluster's archive");
    }

    private Func<ArchiveCatalog, IEnumerable<RestoreWay>> WaysIn(ArchiveCatalog whole)
    {
        if (target.Revision is { } revision)
            return whole.WaysTo(revision).Any() ? catalog => catalog.WaysTo(revision) : throw new PastLackException(whole.Lack(point => point.Revision > revision).Message);
        Point = PointAtTime(whole);
        ulong index = Point.Index;
        return whole.WaysTo(index).Any() ? catalog => catalog.WaysTo(index) : throw new PastLackException(whole.Lack(point => point.Index > index).Message);
    }

    private ArchivePoint PointAtTime(ArchiveCatalog catalog)
    {
        try
        {
            return TimeSearch.FindPoint(archive.Objects, catalog, target.Time!.Value, archive.Member.Clock.GetUtcNow(), cancellation);
        }
        catch (ArchiveException lack)
        {
            throw new PastLackException(lack.Message);
        }
    }

    /// <summary>What the parent wrote after the restored state has revisions of this cluster's past, but is no part of it.</summary>
    private void RequireBeforeRestore(long revision)
    {
        if (revision <= (_restore?.Fork.Revision ?? long.MaxValue))
            return;
        throw new PastLackException(
            $"that state is not in the history of this cluster, which was restored at {ArchivePoint.Text(_restore!.RestoredAt)} from {_restore.Fork} of cluster {_restore.Parent}. "
            + $"tenetutl backup get --cluster {_restore.Parent} reads what that cluster wrote later");
    }

    /// <summary>
    /// An ID proves nothing (<see cref="ArchiveClaim"/>), so entries are compared with this member's log: the last of the way, or else the
    /// newest of the archive.
    /// </summary>
    private void RequireOwn(ArchiveCatalog catalog, RestoreWay? way)
    {
        ulong applied = engine.AppliedIndex;
        IEnumerable<ObjectName> lastOfWay = way?.Entries.OrderByDescending(static each => each.Last.Index).Take(1) ?? [];
        IEnumerable<ObjectName> newest = catalog.Entries.Where(each => each.First <= applied).OrderByDescending(static each => each.Last.Index).Take(ComparedObjectsMax);
        _uncompared = null;
        Likeness likeness = lastOfWay.Union(newest).Select(Compare).FirstOrDefault(static each => each is Likeness.Same or Likeness.Different);
        if (likeness == Likeness.Different)
            throw new PastLackException($"the archive has the history of another cluster with the ID {archive.Cluster}. tenetctl backup status says more");
        if (likeness != Likeness.Same)
            throw _uncompared ?? new PastLackException("this member cannot tell whether the archive has its own history, because its log has none of the last entries there. Ask another member");
    }

    private Likeness Compare(ObjectName name)
    {
        try
        {
            return archive.OwnLog.Compare(archive.Objects, name, cancellation).Likeness;
        }
        catch (IOException failure) when (failure is not UnreadableObjectException { IsLasting: true } && UnreadableObjectException.Blames(failure, name))
        {
            // Another object may tell.
            _uncompared = failure;
            return Likeness.Unknown;
        }
    }
}
