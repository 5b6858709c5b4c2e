using System.Globalization;

namespace Tenet.Simulation.Archives;

/// <summary>What is counted about an archive.</summary>
internal enum ArchiveEvent
{
    Runs,
    RivalsThatWrote,
    RestoredClusters,
    ClockSteps,
    LostObjects,
    DamagedObjects,
    StalledWriters,
    LateUploads,
    MergedObjects,
    Proofs,
    CleanStops,
    LostMajorities,
}

/// <summary>What a restore asks for.</summary>
internal enum RestoreKind
{
    Latest,
    Revision,
    Index,

    /// <summary>A time within a window of an archive without faults.</summary>
    SoundTime,

    OtherTime,
}

/// <summary>What has befallen the archives of some runs, and how many restores they have given and refused.</summary>
internal sealed class ArchiveCounts
{
    /// <summary>Below this number, chance decides how many times are refused.</summary>
    private const int TimesMin = 500;

    private readonly SortedDictionary<ArchiveEvent, int> _events = [];
    private readonly SortedDictionary<RestoreKind, (int Given, int Refused)> _restores = [];

    public int this[ArchiveEvent what] => _events.GetValueOrDefault(what);

    public (int Given, int Refused) this[RestoreKind kind] => _restores.GetValueOrDefault(kind);

    /// <summary>True if sound archives refuse too many times. Those around elections and restarts are in doubt, and whole worlds have far more of both than stories.</summary>
    public bool RefuseTooMuch(bool areStories) =>
        this[RestoreKind.SoundTime] is var (given, refused) && given + refused >= TimesMin && refused > (areStories ? 0.1 : 0.4) * (given + refused);

    public void Add(ArchiveEvent what, int count = 1) => _events[what] = this[what] + count;

    public void Add(RestoreKind kind, int given, int refused) => _restores[kind] = (this[kind].Given + given, this[kind].Refused + refused);

    public void Add(ArchiveCounts other)
    {
        foreach ((ArchiveEvent what, int count) in other._events)
            Add(what, count);
        foreach ((RestoreKind kind, (int given, int refused)) in other._restores)
            Add(kind, given, refused);
    }

    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"archives: {string.Join(", ", _events.Select(static each => $"{each.Key} {each.Value}"))}\n"
        + $"restores given/refused: {string.Join(", ", _restores.Select(static each => $"{each.Key} {each.Value.Given}/{each.Value.Refused}"))}");
}
