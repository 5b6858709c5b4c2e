using Tenet.Archive;
using Tenet.Client.Past.Moments;

namespace Tenet.Offline.Archives;

/// <summary>Decides which timeline a moment means (docs/spec/archive.md, 7). If several may be meant, it refuses with their points.</summary>
/// <param name="timelines">The timelines that may be meant.</param>
/// <param name="named">The cluster that the user has named; empty if none.</param>
/// <param name="statesOf">The states that a moment may mean within one timeline.</param>
internal sealed class TimelineChoice(Timelines timelines, string named, Func<Timeline, ArchiveTarget, IEnumerable<ArchivePoint>> statesOf)
{
    /// <exception cref="ArchiveException">There is none, or there are several.</exception>
    public Timeline Of(ArchiveTarget target) => target switch
    {
        { Cluster: { } cluster, Index: not null } => timelines.Choose(cluster),
        { Cluster: { } cluster, Revision: { } revision } => InAncestry(timelines.Choose(cluster), revision),
        _ when named.Length > 0 => OfNamed(timelines.Choose(named), target),
        _ when timelines.All.Count < 2 => timelines.Choose(""),
        _ when !timelines.IsOneFamily => throw Several(timelines.All, target),
        { Time: { } time } => OnlyOf(timelines.WrittenAt(timelines.All[0], time), target),
        { Revision: { } revision } => OfRevision(revision, target),
        { Index: { } index } => OfIndex(index, target),
        _ => Newest(target),
    };

    /// <summary>What a parent wrote after the restored state is no part of the cluster's past.</summary>
    private Timeline InAncestry(Timeline cluster, long revision)
    {
        Timeline holding = timelines.Holding(cluster, new ArchiveTarget(revision, null));
        TimelineOrigin? restore = timelines.Ancestry(cluster).TakeWhile(each => each != holding).LastOrDefault()?.Origin;
        if (revision > restore?.Fork.Revision)
            throw new ArchiveException($"the cluster {cluster.Cluster} never had revision {revision}: it comes from {ArchiveMoment.PointOf(restore.Parent, restore.Fork)}");
        return holding;
    }

    private Timeline OfNamed(Timeline cluster, ArchiveTarget target)
    {
        Timeline holding = timelines.Holding(cluster, target);
        if (holding == cluster || target.Time is not { } time)
            return holding;
        IReadOnlyList<Timeline> written = timelines.WrittenAt(cluster, time);
        if (written.Contains(holding))
            return holding;
        throw ArchiveMoment.Ambiguous($"neither {cluster.Cluster} nor a cluster from which it comes ran at {ArchivePoint.Text(time)}", Points(written, target));
    }

    private Timeline OfRevision(long revision, ArchiveTarget target)
    {
        List<Timeline> writers = [.. timelines.All.Where(each => each.HasWritten(revision))];
        if (writers.Count > 1)
            throw Several(writers, target);

        // A cluster that was restored without a bump has its parent's revision too, and may have the only copy of it.
        Timeline? heir = timelines.Newest() is { } newest ? timelines.Holding(newest, target) : null;
        if (heir is not null && heir.Catalog.WaysTo(revision).Any())
            return heir;
        return writers.FirstOrDefault() ?? heir ?? Newest(default);
    }

    /// <summary>Each timeline counts its entries anew. The last index of the newest one is how released command lines ask for the latest state.</summary>
    private Timeline OfIndex(ulong index, ArchiveTarget target)
    {
        Timeline newest = Newest(target);
        List<Timeline> holding = [.. timelines.All.Where(each => each.Catalog.WaysTo(index).Any())];
        if (newest.Catalog.End.Index == index || holding.TrueForAll(each => each == newest))
            return newest;
        throw ArchiveMoment.Ambiguous($"say with --cluster whose entry {index} is meant: {Timelines.Describe(timelines.All)}", Points(holding, target));
    }

    private Timeline Newest(ArchiveTarget target) => timelines.Newest() ?? throw Several(timelines.Living(), target);

    private Timeline OnlyOf(IReadOnlyList<Timeline> candidates, ArchiveTarget target) => candidates is [var only] ? only : throw Several(candidates, target);

    private ArchiveException Several(IReadOnlyList<Timeline> candidates, ArchiveTarget target)
    {
        string clusters = ArchiveMoment.Ambiguous(Timelines.Describe(candidates), Points(candidates, target)).Message;
        return new ArchiveException($"the archive has several clusters; choose one with --cluster: {clusters}") { Clusters = clusters };
    }

    private IEnumerable<PastPoint> Points(IEnumerable<Timeline> candidates, ArchiveTarget target) =>
        candidates.SelectMany(each => statesOf(each, target).Select(state => ArchiveMoment.PointOf(each.Cluster, state)));
}
