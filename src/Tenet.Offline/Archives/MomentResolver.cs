using Tenet.Archive;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Offline.Output;

namespace Tenet.Offline.Archives;

/// <summary>
/// Resolves a moment to its timeline, entry, revision and time, for every command (docs/spec/archive.md, 8). Only a replay tells which entry made a revision,
/// so it makes the database on the way.
/// </summary>
/// <param name="archive">The archive.</param>
/// <param name="path">The new file. Other states are tried out beside it.</param>
/// <param name="progress">Shows the replay.</param>
internal sealed class MomentResolver(ArchiveReader archive, string path, IProgressLine progress)
{
    /// <summary>A point's time is by another member's clock than the marks, and may be the start of its second.</summary>
    private static readonly TimeSpan PointTolerance = TimeSearch.Skew + TimeSpan.FromSeconds(1);

    /// <exception cref="IOException">The moment is ambiguous, or the archive does not have its state, is damaged, or cannot be read.</exception>
    public ArchivedState Build(ArchiveTarget target) => Build(Choose(archive.Timelines, target), target);

    /// <exception cref="ArchiveException">No timeline is meant, or several may be.</exception>
    public Timeline Choose(Timelines among, ArchiveTarget target) => new TimelineChoice(among, archive.NamedCluster, Candidates).Of(target);

    /// <inheritdoc cref="Build(ArchiveTarget)"/>
    public ArchivedState Build(Timeline timeline, ArchiveTarget target)
    {
        if (archive.Timelines.All.Count > 1)
            archive.Log.Info($"reading the timeline of the cluster {timeline.Cluster}");
        try
        {
            return target switch
            {
                { Revision: { } revision, Index: { } index } => AtEntry(timeline, revision, index),
                { Revision: { } revision, Time: { } time } => AtTimedRevision(timeline, revision, time),
                { Revision: { } revision } => AtRevision(timeline, revision),
                { Time: not null } => WarnOfLaterAccess(Replay(timeline, target)),
                _ => Replay(timeline, target),
            };
        }
        catch (ArchiveException doubt) when (doubt.Candidates.Count > 0)
        {
            throw ArchiveMoment.Ambiguous(doubt.Message, doubt.Candidates.Select(state => ArchiveMoment.PointOf(timeline.Cluster, state)));
        }
    }

    /// <summary>Makes the database of another state, reads something from its file, and deletes it.</summary>
    public T Inspect<T>(Timeline timeline, ArchiveTarget target, Func<ArchivePoint, string, T> read)
    {
        string trial = path + ".trial";
        IFileSystem files = archive.Files;
        files.DeleteFile(trial);
        try
        {
            return read(new ArchivedDatabase(files, NoLog.Instance, progress).Build(archive.Objects, timeline.Catalog, target, trial, archive.Cancellation), trial);
        }
        finally
        {
            files.DeleteFile(trial);
        }
    }

    private ArchivedState AtEntry(Timeline timeline, long revision, ulong index)
    {
        ArchivedState built = Replay(timeline, new ArchiveTarget(null, null, index));
        return built.State.Revision == revision ? WarnOfLaterAccess(built) : throw Foreign($"its entry is {built.Point}");
    }

    private ArchivedState AtTimedRevision(Timeline timeline, long revision, DateTimeOffset time)
    {
        ArchivePoint? mark = MarkAt(timeline, time);
        if (mark?.Revision == revision)
            return WarnOfLaterAccess(Replay(timeline, new ArchiveTarget(null, time)));
        if (mark is { } other && IsFarFrom(timeline, revision, time))
            throw Foreign($"its time gives {ArchiveMoment.PointOf(timeline.Cluster, other)}");

        // The revision was written after the last mark, so just before the time.
        if (mark?.Revision < revision)
            return AtRevision(timeline, revision);

        // The time does not tell the entry. That matters only if the revision had several sets of users.
        ArchivedState built = Replay(timeline, new ArchiveTarget(revision, null));
        if (WithLaterAccess(built) is not { } later)
            return built;
        throw new ArchiveException(
            $"the archive cannot tell which users and roles revision {revision} had at {ArchivePoint.Text(time)}. Give {built.Point} for the first, or {later.Point} for the last");
    }

    private bool IsFarFrom(Timeline timeline, long revision, DateTimeOffset time) =>
        MarkAt(timeline, time + PointTolerance)?.Revision < revision || MarkAt(timeline, time - PointTolerance)?.Revision > revision;

    private ArchivedState AtRevision(Timeline timeline, long revision) => WarnOfLaterAccess(Replay(timeline, new ArchiveTarget(revision, null)));

    /// <summary>A point may have been made from a revision, and a time's mark may be a little early. So they get the warning too.</summary>
    private ArchivedState WarnOfLaterAccess(ArchivedState built)
    {
        try
        {
            if (WithLaterAccess(built) is { } later)
                archive.Log.Warn($"this state lacks the changes of users, roles or authentication that were requested before the next revision. The point that has them is {later.Point}");
        }
        catch (IOException failure)
        {
            archive.Log.Warn("cannot tell whether users, roles or authentication were changed before the next revision", new LogField("error", failure.Message));
        }

        return built;
    }

    private ArchivedState? WithLaterAccess(ArchivedState built)
    {
        ArchivePoint? later = LaterAccessChanges.Find(archive.Objects, built.Timeline.Catalog, built.State, EntryOf, archive.Cancellation);
        return later is { } state ? built with { State = state } : null;

        ulong EntryOf(long revision) => Inspect(built.Timeline, new ArchiveTarget(revision, null), static (made, _) => made.Index);
    }

    private ArchivedState Replay(Timeline timeline, ArchiveTarget target) =>
        new(timeline, new ArchivedDatabase(archive.Files, archive.Log, progress).Build(archive.Objects, timeline.Catalog, target, path, archive.Cancellation));

    /// <returns>Null if the archive does not know.</returns>
    public ArchivePoint? MarkAt(Timeline timeline, DateTimeOffset time)
    {
        try
        {
            return FindMark(timeline, time);
        }
        catch (ArchiveException)
        {
            return null;
        }
    }

    private ArchivePoint FindMark(Timeline timeline, DateTimeOffset time) => TimeSearch.FindPoint(archive.Objects, timeline.Catalog, time, DateTimeOffset.UtcNow, archive.Cancellation);

    private IEnumerable<ArchivePoint> Candidates(Timeline timeline, ArchiveTarget target)
    {
        try
        {
            return target switch
            {
                { Time: { } time } => [FindMark(timeline, time)],
                { Revision: { } revision } => timeline.HasWritten(revision) ? [new ArchivePoint(0, revision, default)] : [],
                { Index: not null } => [Inspect(timeline, target, static (state, _) => state)],
                _ => timeline.Catalog.IsEmpty ? [] : [timeline.Catalog.End],
            };
        }
        catch (IOException failure)
        {
            // The refusal still names this timeline.
            return (failure as ArchiveException)?.Candidates ?? [];
        }
    }

    private static ArchiveException Foreign(string found) =>
        new($"the point's revision does not agree with the archive, where {found}. The point is mistyped, not archived yet, or of another history with this cluster ID");
}
