using Tenet.Foundation.Randomness;
using Tenet.Simulation.Calls;
using Tenet.Simulation.Faults;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Archives;

/// <summary>What a seed decides about an <see cref="ArchiveStory"/>. Its clusters are small and have few calls, so that the time goes into restores.</summary>
internal sealed class StoryPlan
{
    private static readonly FaultKind[] MemberFaults =
        [FaultKind.Kill, FaultKind.PowerCut, FaultKind.PowerCutOfAll, FaultKind.GracefulStop, FaultKind.Pause, FaultKind.IsolateLeader, FaultKind.Partition, FaultKind.LeaderTransfer];

    private readonly ulong _seed;
    private readonly SeededRandom _random;
    private readonly FaultKind[] _memberFaults;

    public StoryPlan(ulong seed)
    {
        _seed = seed;
        _random = new SeededRandom(seed ^ 0x73_746f_7279);
        Archive = ArchivePlan.Draw(seed);
        double share = _random.Chance(0.4) ? 0 : 0.2;
        _memberFaults = [.. MemberFaults.Where(_ => _random.Chance(share))];
        Generations = _random.Next(10) switch { < 5 => 1, < 9 => 2, _ => 3 };
        HasRival = _random.Chance(0.4);
        HasTwin = HasRival && _random.Chance(0.2);
    }

    public ArchivePlan Archive { get; }

    /// <summary>The number of clusters, each restored from the one before.</summary>
    public int Generations { get; }

    /// <summary>True if the last of them meets another cluster with its ID.</summary>
    public bool HasRival { get; }

    /// <summary>True if that one is founded at the same moment, and not started from copies of the disks.</summary>
    public bool HasTwin { get; }

    /// <summary>True if nothing befalls the members or the archive.</summary>
    public bool IsCalm => !Archive.HasFaults && _memberFaults.Length == 0;

    public WorldPlan DrawCluster(int generation, long now)
    {
        WorldPlan plan = WorldPlan.Draw(_random.NextUInt64());
        return plan with
        {
            Members = _random.Chance(0.4) ? 1 : 3,
            Clients = 2,
            ClientPause = TimeSpan.FromMilliseconds(_random.Next(100, 600)),
            Watchers = 0,
            Calls = CallPlan.Plain,
            Imports = [],
            FaultPhase = TimeSpan.FromSeconds(_random.Next(15, 30)),
            Faults = _memberFaults,
            Archive = Archive,
            WithChecks = false,
            ClusterToken = $"story-{_seed}-{generation}",
            StartsAt = now,
        };
    }

    /// <summary>The same cluster once more, with other clients and no faults of its own.</summary>
    public WorldPlan DrawRival(WorldPlan original, long now) =>
        original with { Seed = _random.NextUInt64(), ClientPause = TimeSpan.FromMilliseconds(_random.Next(100, 600)), StartsAt = now };

    public override string ToString() =>
        $"story {_seed}: {Generations} generations{(HasTwin ? ", a twin" : HasRival ? ", a rival" : "")}, faults: {string.Join(", ", _memberFaults)}, with {Archive}";
}
