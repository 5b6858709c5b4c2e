using Tenet.Foundation.Randomness;
using Tenet.Server;
using Tenet.Simulation.Faults;
using Tenet.Simulation.Workload;
using Tenet.Simulation.Worlds;
using Tenet.State.Apply;

namespace Tenet.Simulation.Features;

/// <summary>What a cluster may have switched on, or be short of.</summary>
internal enum Feature
{
    Upkeep,
    Quotas,
    Priorities,
    Standby,
    AuditLog,
    Journal,
    LogDisk,
    Plan,
    TightMemory,
    TightDisks,
    TightQuota,

    // Other parts of the world's plan draw these.
    Archive,
    Users,
    Locks,
    LargeValues,
    Damage,
}

/// <summary>The features and gray faults of an ordinary seed. It has a generator of its own, so that a seed means the same in everything else.</summary>
internal sealed record FeaturePlan
{
    /// <summary>What a member keeps free on a small disk.</summary>
    public const int DiskReserve = 4 << 20;

    private const int MachinesMax = 8;

    public required IReadOnlyList<Feature> On { get; init; }

    public required IReadOnlyList<FaultKind> Faults { get; init; }

    /// <summary>True if a <see cref="LastingDefect"/> comes before the faults.</summary>
    public required bool HasDefect { get; init; }

    public required bool AuditsReads { get; init; }

    /// <summary>False to leave the history to the upkeep.</summary>
    public required bool ClientsCompact { get; init; }

    /// <summary>Clients with small keys do this many times less. Most runs are light, because a range needs many runs to combine features and faults.</summary>
    public required int Thinning { get; init; }

    /// <summary>What fills the cluster, if it has a tight limit.</summary>
    public required Hoard Hoard { get; init; }

    /// <summary>True if it is filled among the faults. Otherwise that comes after them, and all members restart while it is full.</summary>
    public required bool FillsAmongFaults { get; init; }

    public bool HasTightLimit => On.Any(static feature => feature is Feature.TightMemory or Feature.TightDisks or Feature.TightQuota);

    private ulong OptionsSeed { get; init; }

    private int[] Priorities { get; init; } = [];

    /// <summary>For each machine, what its disk has beyond the member's reserves; 0 for an ample disk.</summary>
    private int[] SpareBytes { get; init; } = [];

    public static FeaturePlan Draw(ulong seed)
    {
        SeededRandom random = new(seed ^ 0x6665_6174_7572_6573);
        double share = random.Next(5) switch { 0 => 0.1, 4 => 0.8, _ => 0.35 };
        double grayShare = random.Next(4) switch { 0 => 0, 3 => 0.6, _ => 0.25 };
        Feature[] on = [.. Enum.GetValues<Feature>().Where(feature => feature < Feature.Archive && random.Chance(share))];
        FeaturePlan plan = new()
        {
            On = on,
            Faults = [.. Enum.GetValues<FaultKind>().Where(kind => kind is >= FaultKind.BrokenLink and < FaultKind.OtherPrograms && random.Chance(grayShare))],
            HasDefect = random.Chance(0.6),
            AuditsReads = random.Chance(0.5),
            ClientsCompact = random.Chance(0.3) || !on.Contains(Feature.Upkeep),
            OptionsSeed = random.NextUInt64(),
            Priorities = [.. Enumerable.Range(0, MachinesMax).Select(_ => random.Next(4))],
            SpareBytes = [.. Enumerable.Range(0, MachinesMax).Select(machine => machine == 0 || random.Chance(0.5) ? random.Logarithmic(384 << 10, 1 << 20) : 0)],
            Thinning = random.Chance(0.6) ? 6 : 1,
            Hoard = (Hoard)random.Next(4),
            FillsAmongFaults = random.Chance(0.6),
        };

        // Drawn last, so that the seeds which tests name keep the rest of their plans.
        return random.Chance(0.3) ? plan with { Faults = [.. plan.Faults, FaultKind.OtherPrograms] } : plan;
    }

    /// <summary>Quota and memory are far below what the flags allow, so that the little data of a run reaches them.</summary>
    public MemberOptions Configure(MemberOptions options, int machine)
    {
        SeededRandom random = new(OptionsSeed);
        bool hasUpkeep = On.Contains(Feature.Upkeep);
        bool compactsByAge = random.Chance(0.2) || hasUpkeep;
        int usualQuota = hasUpkeep ? random.Logarithmic(512 << 10, 2 << 20) : 0;
        return options with
        {
            Upkeep = hasUpkeep,
            QuotaMode = random.Chance(0.2) || hasUpkeep ? QuotaMode.InUse : QuotaMode.File,
            QuotaBackendBytes = On.Contains(Feature.TightQuota) ? random.Logarithmic(384 << 10, 768 << 10) : usualQuota,
            AutoCompaction = compactsByAge ? AutoCompactionMode.Periodic : AutoCompactionMode.Off,
            AutoCompactionPeriod = TimeSpan.FromSeconds(compactsByAge ? random.Logarithmic(2, 30) : 0),
            MemoryLimit = On.Contains(Feature.TightMemory) ? random.Logarithmic(1_500_000, 3_000_000) : 0,
            LeaderPriority = On.Contains(Feature.Priorities) ? (ulong)Priorities[machine] : 0,
            WalDirectory = On.Contains(Feature.LogDisk) ? SimDisks.LogMount + (machine % 2 == 0 ? "" : "/wal") : null,
            MaxLearners = random.Next(1, 3) + (On.Contains(Feature.Standby) ? 1 : 0),
            InitialCorruptCheck = random.Chance(0.8),
            CompactHashCheck = random.Chance(0.8),
            BootstrapDefragThresholdMegabytes = random.Chance(0.2) ? 1 : 0,
            AuthTokenTtl = random.Chance(0.2) ? TimeSpan.FromSeconds(random.Next(2, 20)) : options.AuthTokenTtl,
            ArchiveCopyEntries = random.Chance(0.2) ? (ulong)random.Logarithmic(500, 5_000) : options.ArchiveCopyEntries,
            BootstrapTimeout = random.Chance(0.2) ? TimeSpan.FromMilliseconds(random.Logarithmic(300, 5_000)) : options.BootstrapTimeout,
        };
    }

    /// <summary>The size of the disk with a machine's database. A log on it gets the least that it needs: two segments.</summary>
    public long DiskBytes(int machine, long segmentBytes) => On.Contains(Feature.TightDisks) && SpareBytes[machine] > 0
        ? DiskReserve + (On.Contains(Feature.LogDisk) ? 0 : 2) * segmentBytes + SpareBytes[machine]
        : long.MaxValue;

    public override string ToString() => $"features: {string.Join(", ", On)}; gray faults: {string.Join(", ", Faults)}; load 1/{Thinning}{(HasTightLimit ? $"; filled by {Hoard}" : "")}";
}
