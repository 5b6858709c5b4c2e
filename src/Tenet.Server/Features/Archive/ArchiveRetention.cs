using Tenet.Archive;
using Tenet.Foundation.Logging;
using Tenet.Server.Messages;

namespace Tenet.Server.Features.Archive;

/// <summary>Deletes the objects that no moment within the retention needs. It needs no write, so it also frees a store that is full.</summary>
internal sealed class ArchiveRetention(ArchiveContext archive)
{
    private readonly LocalMember _member = archive.Member;
    private ObjectName? _relativesCheckedFor;

    /// <summary>Deletes all objects before the last copy of the database that is older than the retention, and the timelines that ended before it.</summary>
    /// <returns>A step for each object.</returns>
    public IEnumerable<TimeSpan> Expire(ArchiveCatalog catalog)
    {
        if (archive.Status.IsContested || FirstKept(catalog) is not { } kept)
            yield break;

        // The copies of an idle cluster all have the same index. The oldest objects go first, so that an interruption leaves no gap.
        IEnumerable<ObjectName> entries = catalog.Entries.Where(each => each.Last.Index < kept.Last.Index);
        IEnumerable<ObjectName> proofs = catalog.Proofs.Where(each => each.Last.Index <= kept.Last.Index && each.Last.Time < kept.Last.Time);
        foreach (ObjectName name in catalog.Bases.TakeWhile(each => each != kept).Concat(entries).Concat(proofs).OrderBy(static each => each.Last.Index))
            yield return Delete(name.ToString());
        archive.Status.Update(facts => facts.Oldest?.Index <= kept.Last.Index ? facts with { Oldest = kept.Last } : facts);
        if (_relativesCheckedFor != kept)
        {
            foreach (TimeSpan pause in EndedBefore(kept.Last.Time).SelectMany(Delete))
                yield return pause;
        }

        _relativesCheckedFor = kept;
        archive.Status.Clear(ArchiveTrouble.Expiry);
    }

    private ObjectName? FirstKept(ArchiveCatalog catalog)
    {
        TimeSpan retention = _member.Options.ArchiveRetention;
        if (retention <= TimeSpan.Zero)
            return null;

        // A clock may be wrong now, or may have been. So a copy must be followed by those of as many other days as the retention has, and the copy before it
        // must be old too. Days without a copy do not count.
        TimeSpan day = _member.Options.ArchiveCopyInterval;
        DateTimeOffset now = _member.Clock.GetUtcNow();
        HashSet<long> laterDays = [];
        for (int i = catalog.Bases.Count - 1; i >= 0; i--)
        {
            laterDays.Add(catalog.Bases[i].Last.Time.UtcTicks / day.Ticks);
            if (laterDays.Count > Math.Ceiling(retention / day) && IsOld(catalog.Bases[i]) && (i == 0 || IsOld(catalog.Bases[i - 1])))
                return catalog.Bases[i];
        }

        return null;

        bool IsOld(ObjectName copy) => now - copy.Last.Time >= retention;
    }

    /// <summary>Clusters that have nothing to do with this one are left alone.</summary>
    private List<Timeline> EndedBefore(DateTimeOffset time)
    {
        Timelines timelines = Timelines.Read(archive.Objects, _member.StoppingToken);
        IEnumerable<Timeline> relatives = timelines.Find(archive.Cluster) is { } own ? timelines.Relatives(own) : [];
        return [.. relatives.Where(each => each.Catalog.LastWritten < time && !(each.Origin?.RestoredAt >= time))];
    }

    private IEnumerable<TimeSpan> Delete(Timeline timeline)
    {
        ArchiveCatalog catalog = timeline.Catalog;
        foreach (ObjectName name in catalog.Proofs.Concat(catalog.Bases).Concat(catalog.Entries).OrderBy(static each => each.Last.Index))
            yield return Delete(name.ToString());

        // The origin goes last. Without it, the rest would be taken for a stranger's.
        if (timeline.Origin is not null)
            yield return Delete(TimelineOrigin.NameOf(timeline.Cluster));
        _member.Log.Info("deleted an expired timeline from the archive", archive.Field, new LogField("timeline", timeline.Cluster));
    }

    private TimeSpan Delete(string name)
    {
        archive.Objects.Store.Delete(name, _member.StoppingToken);
        return TimeSpan.Zero;
    }
}
