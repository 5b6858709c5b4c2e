using Tenet.Archive;
using Tenet.Foundation.Files.Simulation;
using Tenet.Simulation.Checking;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Archives;

/// <summary>Restores from an archive as it is at one moment. What is given must be the state that was asked for, and wholly that of one history.</summary>
/// <param name="archive">The archive.</param>
/// <param name="objects">What readers see of it.</param>
/// <param name="now">The world's time.</param>
internal sealed class RestoreChecker(SimArchive archive, ArchiveObjects objects, long now)
{
    private const string Path = "/db";

    public ArchiveObjects Objects => objects;

    public Timelines Timelines { get; } = Timelines.Read(objects, default);

    /// <summary>Why the last restore was refused.</summary>
    public string Refusal { get; private set; } = "";

    /// <param name="cluster">The cluster that the user names.</param>
    /// <param name="target">The wanted state.</param>
    /// <returns>Null if it is refused.</returns>
    /// <exception cref="CheckFailedException">Another state is given.</exception>
    public RestoredState? Restore(string cluster, ArchiveTarget target)
    {
        SimFileSystem disk = new();
        Restorer restorer = new(now);
        ArchiveCatalog catalog;
        ArchivePoint told;
        try
        {
            catalog = Timelines.Holding(Timelines.Choose(cluster), target).Catalog;
            told = restorer.Build(objects, catalog, target, disk, Path);
        }
        catch (IOException refusal)
        {
            Refusal = refusal.Message;
            return null;
        }

        RestoredState state = new(disk, Path);
        bool isEnd = restorer.HasWarnedOfEnd && state.Revision == catalog.End.Revision;
        string?[] differences = [.. archive.Models.Where(model => model.Cluster == catalog.Cluster).Select(model => state.DifferenceFrom(model) ?? Mistiming(model, state, target, isEnd))];
        string? problem = true switch
        {
            _ when !Owners(cluster, target).Contains(catalog.Cluster) => "that is the wrong timeline",
            _ when (told.Index, told.Revision) != (state.Index, state.Revision) => $"the user is told of entry {told.Index}, {told}",
            _ when (target.Revision ?? state.Revision) != state.Revision || (target.Index ?? state.Index) != state.Index => "that is another state",
            _ when target == default && state.Index != catalog.End.Index => $"the archive goes on to entry {catalog.End.Index}",
            _ => differences.Contains(null) ? null : string.Join("; in the other history, ", differences),
        };
        return problem is null ? state : throw new CheckFailedException(new Violation(CheckerNames.Archive, $"asked for {Text(target)}, {catalog.Cluster} gives {state}: {problem}"));
    }

    public static string Text(ArchiveTarget target) => target switch
    {
        { Time: { } time } => $"the time {ArchivePoint.Text(time)}",
        { Revision: { } revision } => $"revision {revision}",
        { Index: { } index } => $"entry {index}",
        _ => "the latest state",
    };

    /// <summary>The last state may stand for later times, if the user is told so.</summary>
    private static string? Mistiming(ArchiveModel model, RestoredState state, ArchiveTarget target, bool isEnd)
    {
        if (target.Time is not { } date)
            return null;
        if (model.IsLaterThan(state.Index, SimClock.TimeOf(date)))
            return $"that came later, at {ArchivePoint.Text(SimClock.DateOf(model.TimeOf(state.Index)))}";
        bool isOutdated = !isEnd && model.IsOutdatedAt(state.Index, SimClock.TimeOf(date));
        return isOutdated ? $"that was outdated, the next entry came at {ArchivePoint.Text(SimClock.DateOf(model.TimeOf(state.Index + 1)))}" : null;
    }

    /// <summary>The clusters that may answer. What lies before a restore belongs to the parent, and without a bump the revision of the fork belongs to both.</summary>
    private IEnumerable<string> Owners(string cluster, ArchiveTarget target)
    {
        while (archive.Models.Find(model => model.Cluster == cluster)!.Origin is { } origin)
        {
            if (!(target.Time < SimClock.DateOf(origin.At) || target.Revision < origin.Revision + origin.Bump))
            {
                if (target.Revision != origin.Revision)
                    break;
                yield return cluster;
            }

            cluster = origin.Parent;
        }

        yield return cluster;
    }
}
