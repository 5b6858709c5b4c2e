using Tenet.Archive;
using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Server.Messages;

namespace Tenet.Server.Features.Archive;

/// <summary>
/// Who may write, among clusters: the one whose log has the archive's last entries. An ID proves nothing. A copy of a member's disk has the same one, and so
/// has any cluster with the same token and URLs.
/// </summary>
/// <remarks>
/// A cluster that finds another history at its start writes nothing. One that meets a rival later goes on with its own entries, so none is lost, and readers
/// see the fork and refuse it.
/// </remarks>
internal sealed class ArchiveClaim(ArchiveContext archive, IEngineView state, IFileSystem files)
{
    /// <summary>So many objects are searched for an entry that is not empty.</summary>
    private const int ComparedObjectsMax = 8;

    /// <summary>Two writers may begin an archive at the same moment, with different entries. So many glances cover all that follows a beginning.</summary>
    private const int WideGlances = 3;

    private const int ElectionsToCatchUp = 3;

    private readonly LocalMember _member = archive.Member;
    private readonly ListingPace _pace = new(archive.Member);

    // The objects that end at or after _watchedFrom and have been written or compared by this member.
    private readonly HashSet<ObjectName> _known = [];
    private ulong _watchedFrom;
    private int _wideGlancesLeft;
    private long? _aheadSince;
    private bool _isForeign;
    private (ArchivePoint End, ObjectName? First)? _foreignFrom;

    /// <summary>True if the archive is known to have this cluster's history, or none.</summary>
    public bool IsConfirmed { get; private set; }

    /// <summary>Where to go on; null if a new chain has to begin.</summary>
    public ArchiveTail? Tail { get; private set; }

    /// <summary>Finds where the archive ends, and compares that with this member's log.</summary>
    /// <returns>False if the archive is ahead of this member.</returns>
    /// <exception cref="IOException">The archive is another cluster's, or the store does not answer.</exception>
    public bool TryConfirm(CancellationToken cancellation)
    {
        Forget(keepsDoubt: true);
        ArchiveCatalog catalog = archive.ReadCatalog(cancellation);
        if (catalog.End.Index > state.AppliedIndex)
            return IsAheadForGood(catalog.End.Index) ? throw Foreign(catalog, cancellation) : false;
        _aheadSince = null;
        (Likeness likeness, ArchiveTail? tail) = CompareEnd(catalog, cancellation);
        if (tail is not null && WouldHideBump(tail.Last))
            likeness = Likeness.Different;

        // If the log does not reach back so far, the last result counts. Otherwise a cluster that was refused would only have to run long enough.
        if (likeness != Likeness.Unknown || tail is null)
            _isForeign = likeness == Likeness.Different;
        if (_isForeign)
            throw Foreign(catalog, cancellation);
        new OriginRecorder(archive, files).Record(cancellation);
        (IsConfirmed, Tail, _watchedFrom) = (true, tail, tail?.Object.First ?? 1);
        _known.UnionWith(catalog.Covering(_watchedFrom, ulong.MaxValue));
        return true;
    }

    /// <summary>This member has written an object.</summary>
    public void Advance(ArchiveTail tail)
    {
        if (tail.Chain.Origin == tail.Object.First)
            _wideGlancesLeft = WideGlances;
        Tail = tail;
        _known.Add(tail.Object);
    }

    /// <summary>Others may write from now on, so the end has to be found again.</summary>
    public void Forget(bool keepsDoubt = false)
    {
        (IsConfirmed, Tail) = (false, null);
        _known.Clear();
        if (!keepsDoubt)
            _aheadSince = null;
    }

    /// <summary>Lists the last few objects, and compares those that this member has not written with its log.</summary>
    /// <returns>True if another member of this cluster writes.</returns>
    /// <exception cref="IOException">The last object is gone, or the store does not answer.</exception>
    public bool Glance(CancellationToken cancellation)
    {
        if (Tail is not { } tail || _pace.IsResting)
            return false;
        string prefix = ObjectName.PrefixOfEntries(archive.Cluster, _watchedFrom, Math.Max(state.AppliedIndex, tail.Last.Index) + 1);
        List<ObjectName> listed = _pace.Run(() => archive.Objects.List(prefix, cancellation).Where(name => name.Last.Index >= _watchedFrom).ToList());
        if (!listed.Contains(tail.Object))
        {
            Forget();
            throw new IOException($"{archive.Objects.PathOf(tail.Object.ToString())} has disappeared: something else deletes objects of the archive");
        }

        bool hasCompany = false;
        foreach (ObjectName name in listed.Where(name => !_known.Contains(name)))
            hasCompany |= Judge(name, cancellation);
        if (!listed.TrueForAll(_known.Contains))
            return hasCompany;
        _aheadSince = null;
        _wideGlancesLeft = Math.Max(0, _wideGlancesLeft - 1);
        if (_wideGlancesLeft == 0)
            _watchedFrom = Tail.Object.First;
        _known.RemoveWhere(name => name.Last.Index < _watchedFrom);
        return hasCompany;
    }

    /// <returns>True if it may come from another member of this cluster.</returns>
    private bool Judge(ObjectName name, CancellationToken cancellation)
    {
        // A rival that lives on has a new object each time. One is enough to know of it.
        if (archive.Status.Has(ArchiveTrouble.Rival))
        {
            _known.Add(name);
            return false;
        }

        bool isAhead = name.Last.Index > state.AppliedIndex;
        (Likeness likeness, ArchiveTail? other) = CompareIfReadable(name, cancellation);
        if (likeness == Likeness.Different || (isAhead && IsAheadForGood(name.Last.Index)))
        {
            _known.Add(name);
            archive.Status.Update(facts => facts with { Rival = name });
            archive.Status.Report(
                ArchiveTrouble.Rival,
                $"{name} has entries that this cluster does not have. Stop the other cluster, and move its objects out of the archive; tenetutl backup verify lists them");
            return false;
        }

        if (isAhead)
            return true;
        _known.Add(name);
        if (likeness != Likeness.Unknown && other!.Last.Index > Tail!.Last.Index)
            Tail = other;
        return true;
    }

    /// <summary>A new leader may still have to apply what its predecessor archived, and a replaced one may not know yet that it is. Neither lasts.</summary>
    /// <remarks>Only time in which the member has led without a break counts. In any other it could not learn that it was replaced.</remarks>
    private bool IsAheadForGood(ulong index)
    {
        if (!state.IsLeader || index <= state.CommittedIndex)
            return false;
        long now = _member.Clock.GetTimestamp();
        bool wasFrozen = _member.Clock.GetElapsedTime(state.LastTickAt, now) > _member.Options.ElectionTimeout;
        if (_aheadSince is null || wasFrozen || _aheadSince < state.LeaderKnownSince)
            _aheadSince = now;
        return _member.Clock.GetElapsedTime(_aheadSince.Value, now) > ElectionsToCatchUp * _member.Options.ElectionTimeout;
    }

    /// <summary>
    /// True if the log seems to continue the archive, but the revisions do not: an entry makes one at most. The archive then ends with writes that a
    /// forcing has given up, at the very index at which the forced log begins.
    /// </summary>
    private bool WouldHideBump(ArchivePoint end) => archive.Marks.Latest.Point is var own
        && own.Index >= end.Index
        && own.Revision - end.Revision > (long)(own.Index - end.Index)
        && (own.Index == end.Index || archive.OwnLog.Find(end.Index + 1, own.Index) is not null);

    private (Likeness Likeness, ArchiveTail? Tail) CompareEnd(ArchiveCatalog catalog, CancellationToken cancellation)
    {
        (Likeness Likeness, ArchiveTail? Tail) end = (Likeness.Unknown, null);
        foreach (ObjectName name in catalog.Entries.OrderByDescending(static each => each.Last.Index).Take(ComparedObjectsMax))
        {
            // The entries of a damaged object are written again, after the last sound one.
            (Likeness likeness, ArchiveTail? tail) = CompareIfSound(name, cancellation);
            end = ((Likeness)Math.Max((int)end.Likeness, (int)likeness), end.Tail ?? tail);
            if (tail is not null && likeness != Likeness.Blank)
                break;
        }

        return end;
    }

    /// <summary>Another's object must not keep this member from writing its own. The upkeep reads it back, and reports why it cannot.</summary>
    private (Likeness Likeness, ArchiveTail? Tail) CompareIfReadable(ObjectName name, CancellationToken cancellation)
    {
        try
        {
            return CompareIfSound(name, cancellation);
        }
        catch (UnreadableObjectException)
        {
            archive.Status.RequestLook();
            return (Likeness.Unknown, null);
        }
    }

    private (Likeness Likeness, ArchiveTail? Tail) CompareIfSound(ObjectName name, CancellationToken cancellation)
    {
        try
        {
            return archive.OwnLog.Compare(archive.Objects, name, cancellation);
        }
        catch (CorruptionException damage) when (UnreadableObjectException.Blames(damage, name))
        {
            _member.Log.Error("one of the last objects of the archive is damaged", archive.Field, new LogField("error", damage.Message));
            return (Likeness.Unknown, null);
        }
    }

    private IOException Foreign(ArchiveCatalog catalog, CancellationToken cancellation)
    {
        // A copy of this member's disk has the same objects up to the moment at which it was taken.
        if (_foreignFrom?.End != catalog.End)
            _foreignFrom = (catalog.End, catalog.Entries.ElementAtOrDefault(CountOwn(catalog.Entries, cancellation)));
        string advice = _foreignFrom.Value.First is { } first && first != catalog.Entries[0]
            ? $". If a copy of this cluster has written there, stop it, and move {first} and all objects with later entries out of the archive. Otherwise"
            : ";";
        return new IOException($"it has the history of another cluster with the ID {archive.Cluster}, up to {catalog.End}{advice} give this cluster a --backup-url of its own");
    }

    /// <summary>Finds by bisection how many objects come before the first that contradicts this member's log.</summary>
    private int CountOwn(IReadOnlyList<ObjectName> entries, CancellationToken cancellation)
    {
        (int low, int high) = (0, entries.Count);
        while (low < high)
        {
            int middle = (low + high) / 2;
            bool isOther = entries[middle].Last.Index > state.AppliedIndex || CompareIfReadable(entries[middle], cancellation).Likeness == Likeness.Different;
            (low, high) = isOther ? (low, middle) : (middle + 1, high);
        }

        return low;
    }
}
