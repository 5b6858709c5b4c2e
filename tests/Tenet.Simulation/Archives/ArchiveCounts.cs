using System.Globalization;

namespace Tenet.Simulation.Archives;

/// <summary>What has befallen the archives of some runs, and how many restores they have given and refused.</summary>
internal sealed class ArchiveCounts
{
    public const string Runs = "runs with an archive";
    public const string Proofs = "proofs";
    public const string Rivals = "rivals that wrote";
    public const string Timelines = "restored clusters";

    /// <summary>The kind of the restores to a time from an archive that has had no fault.</summary>
    public const string SoundTime = "time without archive faults";

    /// <summary>Below this number, chance decides how many times are refused.</summary>
    private const int TimesMin = 500;

    private readonly SortedDictionary<string, int> _events = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, (int Given, int Refused)> _restores = new(StringComparer.Ordinal);

    /// <summary>True if sound archives refuse more than one time in five. Only the times around elections and restarts are in doubt there.</summary>
    public bool RefuseTooMuch => Restores(SoundTime) is var (given, refused) && given + refused >= TimesMin && 4 * refused > given;

    public int this[string what] => _events.GetValueOrDefault(what);

    public (int Given, int Refused) Restores(string kind) => _restores.GetValueOrDefault(kind);

    public void Add(string what, int count = 1) => _events[what] = this[what] + count;

    public void AddRestores(string kind, int given, int refused) => _restores[kind] = (Restores(kind).Given + given, Restores(kind).Refused + refused);

    public void Add(ArchiveCounts other)
    {
        foreach ((string what, int count) in other._events)
            Add(what, count);
        foreach ((string kind, (int given, int refused)) in other._restores)
            AddRestores(kind, given, refused);
    }

    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"{string.Join(", ", _events.Select(static each => $"{each.Value} {each.Key}"))}\n"
        + $"restores given/refused: {string.Join(", ", _restores.Select(static each => $"{each.Key} {each.Value.Given}/{each.Value.Refused}"))}");
}
