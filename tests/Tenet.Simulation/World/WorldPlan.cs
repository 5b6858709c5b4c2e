using System.Globalization;
using Tenet.Foundation.Randomness;
using Tenet.Server;
using Tenet.Simulation.Archives;
using Tenet.Simulation.Calls;
using Tenet.Simulation.Faults;
using Tenet.Simulation.Features;

namespace Tenet.Simulation.Worlds;

/// <summary>What a seed decides before anything happens: how large the cluster is, how it is set up, what befalls it, what clients do.</summary>
internal sealed record WorldPlan
{
    public required ulong Seed { get; init; }

    public required int Members { get; init; }

    public required int Clients { get; init; }

    /// <summary>How long clients work while faults happen, in virtual time.</summary>
    public required TimeSpan FaultPhase { get; init; }

    /// <summary>What befalls the cluster.</summary>
    public required IReadOnlyList<FaultKind> Faults { get; init; }

    /// <summary>1 is the usual frequency of faults.</summary>
    public required double Intensity { get; init; }

    public required LinkQuality Network { get; init; }

    /// <summary>A healthy disk's sync, shortest and longest, in ticks.</summary>
    public required (long Min, long Max) DiskTime { get; init; }

    /// <summary>How its members are set up.</summary>
    public required MemberSettings Settings { get; init; }

    /// <summary>When during the faults many small values are written at once, and how many.</summary>
    public required IReadOnlyList<(TimeSpan At, int Count)> Imports { get; init; }

    /// <summary>Longest pause of a client between two calls.</summary>
    public required TimeSpan ClientPause { get; init; }

    /// <summary>Keys that clients use.</summary>
    public required int Keys { get; init; }

    public required int Watchers { get; init; }

    public required CallPlan Calls { get; init; }

    /// <summary>Null if the cluster has no archive.</summary>
    public ArchivePlan? Archive { get; init; }

    /// <summary>Null in a world without features, gray faults and probes.</summary>
    public FeaturePlan? Features { get; init; }

    /// <summary>Decides the IDs of the cluster and its members.</summary>
    public required string ClusterToken { get; init; }

    /// <summary>The time at which the world begins, in ticks. It is later than 0 for one that joins others.</summary>
    public long StartsAt { get; init; }

    /// <summary>How long an empty directory may be a disk that is mounted late. Short, so that replacements begin and end among the faults.</summary>
    public TimeSpan MountTimeout { get; init; } = TimeSpan.FromMinutes(1);

    public bool HasDamage => Faults.Contains(FaultKind.Damage);

    public bool ChangesMembers => Faults.Contains(FaultKind.MembershipChange) || Has(Feature.Plan);

    /// <summary>Two voters cannot replace each other, so a cluster whose data is damaged keeps three.</summary>
    public int VotersMin => HasDamage ? 3 : 2;

    public int Thinning => Features?.Thinning ?? 1;

    public bool ClientsCompact => Features?.ClientsCompact ?? true;

    /// <summary>Its own faults, and those that come with its archive and its features.</summary>
    public IEnumerable<FaultKind> AllFaults => Faults.Concat(Archive?.Faults ?? []).Concat(Features?.Faults ?? []).Concat(PlanChanges.Except(Faults));

    public bool WithChecks { get; init; } = true;

    private FaultKind[] PlanChanges => Has(Feature.Plan) ? [FaultKind.MembershipChange] : [];

    /// <summary>The plan of an ordinary seed.</summary>
    public static WorldPlan DrawWithFeatures(ulong seed) => Draw(seed) with { Features = FeaturePlan.Draw(seed) };

    public static WorldPlan Draw(ulong seed)
    {
        SeededRandom random = new(seed);
        int members = random.Next(10) switch { 0 or 1 => 1, <= 7 => 3, _ => 5 };
        TimeSpan faultPhase = TimeSpan.FromSeconds(random.Next(15, 35));
        double intensity = 0.5 + 1.5 * random.NextDouble();
        long unit = TimeSpan.TicksPerMillisecond / 10;
        bool wide = random.Chance(0.2);
        WorldPlan plan = new()
        {
            Seed = seed,
            Members = members,
            Clients = random.Next(2, 6),
            FaultPhase = faultPhase,
            Faults = DrawFaults(random),
            Intensity = intensity,
            Network = new LinkQuality(
                unit * random.Next(1, wide ? 200 : 20),
                unit * random.Next(20, wide ? 800 : 100),
                0,
                0,
                0),
            DiskTime = (unit * random.Next(1, 5), unit * random.Next(5, 60)),
            Settings = new MemberSettings(random.Fork()),
            Imports = DrawImports(random, faultPhase),
            ClientPause = TimeSpan.FromMilliseconds(random.Next(5, 200)),
            Keys = random.Next(2, 9),
            Watchers = random.Next(4),
            Calls = CallPlan.Draw(seed),
            Archive = random.Chance(0.3) ? ArchivePlan.Draw(seed) : null,
            ClusterToken = string.Create(CultureInfo.InvariantCulture, $"world-{seed}"),
        };

        // Drawn apart, so that a seed means the same in everything else.
        return members > 1 && new SeededRandom(~seed).Chance(0.4) ? plan.WithDamage() : plan;
    }

    public bool Has(Feature feature) => feature switch
    {
        Feature.Archive => Archive is not null,
        Feature.Users => Calls.HasUsers,
        Feature.Locks => Calls.Lockers > 0,
        Feature.LargeValues => Calls.BulkClients > 0,
        Feature.Damage => HasDamage,
        Feature.Priorities when Members == 1 && !ChangesMembers => false,
        _ => Features?.On.Contains(feature) == true,
    };

    /// <summary>The same plan without features, users, locks, large values or write IDs.</summary>
    public WorldPlan Plain() => this with { Calls = CallPlan.Plain, Features = null };

    /// <summary>The same plan with damage to data, and with waiting times that let healings end among the faults.</summary>
    public WorldPlan WithDamage()
    {
        if (HasDamage)
            return this;
        SeededRandom random = new(Seed ^ 0x6461_6d61_6765);
        MemberOptions options = Settings.Options with { CorruptCheckTime = TimeSpan.FromSeconds(random.Next(3, 15)) };

        // With a short log, members often get copies of each other's databases.
        if (random.Chance(0.3))
            options = options with { SnapshotCount = 50, SnapshotCatchUpEntries = 10 };
        return this with
        {
            Members = Math.Max(Members, 3),
            Faults = [.. Faults, FaultKind.Damage],
            FaultPhase = FaultPhase + TimeSpan.FromSeconds(30),
            MountTimeout = TimeSpan.FromSeconds(0.5 + 5 * random.NextDouble()),
            Settings = Settings.With(options),
        };
    }

    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"seed {Seed}: {Members} members, {Clients} clients on {Keys} keys, {FaultPhase.TotalSeconds:F0} s, intensity {Intensity:F2}, faults: {string.Join(", ", Faults)}{(Archive is null ? "" : $", with {Archive}")}; "
        + $"{Features?.ToString() ?? "no features"}; "
        + $"imports: {string.Join(", ", Imports.Select(static import => $"{import.Count} at {import.At.TotalSeconds:F1} s"))}; {Settings}; {Calls}; "
        + $"network {Network.DelayMin / 10_000.0:F1}-{Network.DelayMax / 10_000.0:F1} ms, disk {DiskTime.Min / 10_000.0:F1}-{DiskTime.Max / 10_000.0:F1} ms");

    /// <summary>
    /// Logs become long enough for the thresholds that count entries, of which a member at its defaults reaches the last after 10,000.
    /// </summary>
    private static List<(TimeSpan At, int Count)> DrawImports(SeededRandom random, TimeSpan within)
    {
        List<(TimeSpan At, int Count)> imports = new();
        int left = random.Chance(0.5) ? 0 : random.Logarithmic(100, 12_000);
        while (left > 0)
        {
            int count = random.Chance(0.5) ? left : random.Next(1, left + 1);
            imports.Add((random.NextDouble() * within, count));
            left -= count;
        }

        return imports;
    }

    /// <summary>Draws a few kinds, so that most pairs occur together in some runs and few runs have very many.</summary>
    private static List<FaultKind> DrawFaults(SeededRandom random)
    {
        double share = random.Next(5) switch { 0 => 0, 1 => 0.1, 2 or 3 => 0.3, _ => 0.6 };
        List<FaultKind> drawn = new();
        foreach (FaultKind kind in Enum.GetValues<FaultKind>())
        {
            if (kind < FaultKind.Damage && random.Chance(share))
                drawn.Add(kind);
        }

        return drawn;
    }
}
