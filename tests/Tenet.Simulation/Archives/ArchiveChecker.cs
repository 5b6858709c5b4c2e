using System.Diagnostics.CodeAnalysis;
using Tenet.Archive;
using Tenet.Foundation.Randomness;
using Tenet.Offline.Archives;
using Tenet.Offline.Output;
using Tenet.Simulation.Checking;
using Tenet.Simulation.Faults;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Archives;

/// <summary>Chooses what to restore from the archive of a world's cluster, and says which refusals are allowed. <see cref="RestoreChecker"/> judges what is given.</summary>
internal sealed class ArchiveChecker(World world, SeededRandom random)
{
    private readonly SimArchive _archive = world.Archive!;
    private readonly ArchiveModel _model = world.Model!;

    /// <summary>A clock that jumps by minutes and stays wrong cannot be told from a right one.</summary>
    private readonly bool _asksTimes = !world.Plan.Faults.Contains(FaultKind.ClockJump);

    private bool IsIntact => _archive.Harmed.Count == 0 && !_archive.IsContested(_model.Cluster);

    /// <summary>Restores the latest state, and so many revisions, indexes and times.</summary>
    public void Probe(int count)
    {
        RestoreChecker restores = Look();
        ArchiveCatalog catalog = ArchiveCatalog.Read(_archive.Objects, _model.Cluster, default);
        if (catalog.IsEmpty)
            return;
        Restore(restores, default);
        for (int i = 0; i < count; i++)
        {
            Restore(restores, new ArchiveTarget(_model.RevisionAt(SomeIndex(catalog)), null));
            Restore(restores, new ArchiveTarget(null, null, SomeIndex(catalog)));
            for (int times = 0; times < 2 && SomeTime(catalog) is { } time; times++)
                Restore(restores, new ArchiveTarget(null, time));
            if (_model.Origin is { } origin)
                Restore(restores, new ArchiveTarget(Math.Max(1, origin.Revision + random.Next(-100, 20)), null));
        }
    }

    /// <summary>True if the latest state is given, and has a revision.</summary>
    public bool Gives(long revision) => Look().Restore(_model.Cluster, default)?.Revision >= revision;

    /// <summary>The latest state must be given, and have a revision.</summary>
    public void Require(long revision, string when)
    {
        RestoreChecker restores = Look();
        RestoredState? latest = restores.Restore(_model.Cluster, default);
        if (!(latest?.Revision >= revision))
            Fail($"{when} it must have revision {revision}, but {(latest is null ? $"is refused: {restores.Refusal}" : $"ends with {latest}")}");
    }

    /// <summary>A user who names no cluster must get this one.</summary>
    /// <param name="mayAsk">True if another cluster lives on beside it, so that the user may be asked to choose.</param>
    public void RequireNewest(bool mayAsk)
    {
        string? newest = Look().Timelines.Newest()?.Cluster;
        if (newest != _model.Cluster && !(mayAsk && newest is null))
            Fail($"the newest timeline is that of {_model.Cluster}, and the archive says {newest ?? "nothing"}");
    }

    /// <summary>An archive at rest that nobody has harmed has no gap and no other problem.</summary>
    public void RequireWhole()
    {
        // An upload that lands after its neighbours have expired stands alone until the next expiry.
        if (!IsIntact || _archive.LacksEntries || (_archive.HasLandedLate && _archive.Plan.Retention > TimeSpan.Zero))
            return;
        if (Problems(Look()) is [{ } problem, ..])
            Fail($"nobody has harmed it, but {problem}");
    }

    /// <summary>Where nothing at all has gone wrong, every time since the first copy is given.</summary>
    public void RequireAllTimes(int count)
    {
        RestoreChecker restores = Look();
        long first = SimClock.TimeOf(restores.Timelines.Choose(_model.Cluster).Catalog.Bases[0].Last.Time) + TimeSpan.TicksPerSecond;
        for (int i = 0; i < count; i++)
        {
            ArchiveTarget target = new(null, SimClock.DateOf(Between(first, world.Now)));
            if (Restore(restores, target) is null)
                Fail($"nothing has gone wrong, but {RestoreChecker.Text(target)} is refused: {restores.Refusal}");
        }
    }

    private RestoreChecker Look()
    {
        _archive.Advance(world.Now);
        return new RestoreChecker(_archive, world.Plant()?.ShowToReaders(_archive.Objects) ?? _archive.Objects, world.Now);
    }

    private RestoredState? Restore(RestoreChecker restores, ArchiveTarget target)
    {
        RestoredState? state = restores.Restore(_model.Cluster, target);
        world.Trace.Add(world.Now, TraceKind.Client, "restore", (long)(state?.Index ?? 0), 0, $"{RestoreChecker.Text(target)}: {state?.ToString() ?? restores.Refusal}");
        Timeline timeline = restores.Timelines.Holding(restores.Timelines.Choose(_model.Cluster), target);
        bool isOffered = timeline.Catalog.Windows().Any(window => Offers(window, target, timeline.Catalog));
        _archive.Counts.Add(KindOf(target, isOffered), state is null ? 0 : 1, state is null ? 1 : 0);
        if (state is not null || !isOffered || target.Time is not null)
            return state;
        string refusal = $"{RestoreChecker.Text(target)} is in a window, but is refused: {restores.Refusal}";
        if (_archive.Harmed.Count == 0 && !_archive.IsContested(timeline.Cluster))
            Fail(refusal);
        if (timeline.Cluster == _model.Cluster && Problems(restores).Count == 0)
            Fail($"verify finds no problem, and {refusal}");
        return null;
    }

    private static bool Offers(RestoreWindow window, ArchiveTarget target, ArchiveCatalog catalog) => target switch
    {
        { Time: { } time } => window.From.Time <= time && time <= window.To.Time,
        { Revision: { } revision } => window.From.Revision <= revision && revision <= window.To.Revision,
        { Index: { } index } => window.From.Index <= index && index <= window.To.Index,
        _ => window.To.Index == catalog.End.Index,
    };

    private RestoreKind KindOf(ArchiveTarget target, bool isOffered) => target switch
    {
        { Time: not null } => isOffered && IsIntact && !_archive.Plan.HasFaults ? RestoreKind.SoundTime : RestoreKind.OtherTime,
        { Revision: not null } => RestoreKind.Revision,
        { Index: not null } => RestoreKind.Index,
        _ => RestoreKind.Latest,
    };

    private IReadOnlyList<string> Problems(RestoreChecker restores) =>
        ArchiveExamination.Verify(restores.Objects, restores.Timelines.Choose(_model.Cluster).Catalog, NoProgress.Instance, default, isParallel: false).Problems;

    /// <summary>Any entry of the cluster, often one of an object that was harmed.</summary>
    private ulong SomeIndex(ArchiveCatalog catalog)
    {
        ObjectName? harmed = _archive.Harmed.Count > 0 && random.Chance(0.4) ? ObjectName.Parse(_archive.Harmed[random.Next(_archive.Harmed.Count)]) : null;
        (ulong first, ulong last) = harmed?.Cluster == _model.Cluster ? (harmed.First, harmed.Last.Index) : (Math.Max(1, FirstIndex(catalog) - 1), catalog.End.Index + 2);
        return Math.Min(_model.Index, first + (ulong)random.Next((int)(last - first) + 1));
    }

    private static ulong FirstIndex(ArchiveCatalog catalog) => catalog.Entries.Concat(catalog.Bases).Min(static name => name.First);

    /// <summary>A time near an entry, or any time of the run; null if the archive can know none.</summary>
    private DateTimeOffset? SomeTime(ArchiveCatalog catalog)
    {
        long earliest = 0;

        // If the first surviving marks come from a wrong clock, nothing tells that they are not simply old. Only a right mark that is clearly earlier than a time does.
        if (_archive.HasWrongClock)
        {
            IEnumerable<long> right = catalog.Entries.Select(static name => SimClock.TimeOf(name.Last.Time)).Where(time => time >= 0 && time <= world.Now);
            earliest = right.FirstOrDefault(world.Now) + TimeSearch.Skew.Ticks;
        }

        if (!_asksTimes || earliest > world.Now)
            return null;
        long time = random.Chance(0.6) ? _model.TimeOf(SomeIndex(catalog)) + Between(-TimeSpan.TicksPerSecond / 4, TimeSpan.TicksPerSecond / 4) : Between(earliest, world.Now);
        return SimClock.DateOf(Math.Clamp(time, earliest, world.Now));
    }

    private long Between(long low, long high) => low + (long)(random.NextDouble() * (high - low));

    [DoesNotReturn]
    private static void Fail(string message) => throw new CheckFailedException(new Violation(CheckerNames.Archive, message));
}
