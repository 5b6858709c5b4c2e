namespace Tenet.Simulation.Features;

/// <summary>What shows that a feature or a gray fault has acted.</summary>
internal enum FeatureEvent
{
    EarlyCompactions,
    CompactionsForDisk,
    CompactionsForMemory,
    CompactionsByAge,
    Defragmentations,
    QuotaRefusals,
    MemoryRefusals,
    NoSpaceRefusals,
    DiskRefusals,
    DiskAlarms,
    RefusedDeletions,

    // In the order of Hoard.
    FillsByKeys,
    FillsByHistory,
    FillsByLeases,
    FillsByUsers,

    FillsWithUpkeep,
    FillsWithoutUpkeep,
    AdvisedCompactions,
    AdvisedDeletions,
    DeletionsInParts,
    AdvisedRevocations,
    AdvisedUserDeletions,
    EnlargedDisks,
    PriorityHandOvers,
    CurrentStandbys,
    AuditedPuts,
    JournalRecords,
    PlannedJoins,
    PlannedRemovals,
    FrozenLogDisks,
    HeldThreads,
    HeldPoolWork,
    FailedDials,
    SlowHandshakes,
    FailedReadiness,
    DiskHandOvers,

    /// <summary>Puts that a member has acknowledged while its own disk was full and a majority was sound.</summary>
    PutsAtFullMembers,

    /// <summary>Runs in which an optional action was taken beside a lasting defect.</summary>
    ActionsBesideDefects,
}

/// <summary>Which features some runs had together, and how often they acted.</summary>
internal sealed class FeatureCounts
{
    /// <summary>From so many runs on, each pair of features must be in <see cref="PairRunsMin"/> of them.</summary>
    public const int RunsForPairs = 2_000;

    public const int PairRunsMin = 20;

    /// <summary>Below this number, chance decides whether a rare event occurs.</summary>
    private const int RunsForEvents = 70;

    private const int RunsForRareEvents = 500;

    /// <summary>These need one kind of hoard beside certain features.</summary>
    private static readonly FeatureEvent[] RareEvents = [FeatureEvent.RefusedDeletions, FeatureEvent.DeletionsInParts, FeatureEvent.AdvisedRevocations, FeatureEvent.AdvisedUserDeletions];

    private static readonly FeatureEvent[] Events = Enum.GetValues<FeatureEvent>();
    private static readonly Feature[] All = Enum.GetValues<Feature>();

    private readonly long[] _events = new long[Events.Length];
    private readonly int[,] _pairs = new int[All.Length, All.Length];

    public int Runs { get; private set; }

    /// <summary>What has never happened, although there were enough runs.</summary>
    public IReadOnlyList<FeatureEvent> Missing => [.. Events.Where(what => this[what] == 0 && Runs >= (RareEvents.Contains(what) ? RunsForRareEvents : RunsForEvents))];

    public (Feature One, Feature Other, int Runs) RarestPair =>
        Pairs.Select(pair => (pair.One, pair.Other, Runs: _pairs[(int)pair.One, (int)pair.Other])).MinBy(static pair => pair.Runs);

    public bool LacksPair => Runs >= RunsForPairs && RarestPair.Runs < PairRunsMin;

    private static IEnumerable<(Feature One, Feature Other)> Pairs => All.SelectMany(static one => All.Where(other => other > one).Select(other => (one, other)));

    public long this[FeatureEvent what] => _events[(int)what];

    /// <summary>Begins the counts of one run.</summary>
    public static FeatureCounts OfRun(Func<Feature, bool> has)
    {
        FeatureCounts counts = new() { Runs = 1 };
        foreach ((Feature one, Feature other) in Pairs.Where(pair => has(pair.One) && has(pair.Other)))
            counts._pairs[(int)one, (int)other] = 1;
        return counts;
    }

    public void Add(FeatureEvent what, bool hasHappened = true) => _events[(int)what] += hasHappened ? 1 : 0;

    /// <summary>Adds the counts of one run; null for one without features, which does not count.</summary>
    public void AddRun(FeatureCounts? run)
    {
        if (run is null)
            return;
        Runs++;
        foreach (FeatureEvent what in Events)
            _events[(int)what] += run[what];
        foreach ((Feature one, Feature other) in Pairs)
            _pairs[(int)one, (int)other] += run._pairs[(int)one, (int)other];
    }

    public override string ToString() =>
        $"features: {string.Join(", ", Events.Select(what => $"{what} {this[what]}"))}{(Missing.Count > 0 ? $"; never happened: {string.Join(", ", Missing)}" : "")}\n"
        + $"the rarest pair of features, {RarestPair.One} with {RarestPair.Other}, is in {RarestPair.Runs} of {Runs} runs{(LacksPair ? ": too few" : "")}";
}
