using Tenet.Foundation.Randomness;
using Tenet.Simulation.Calls;
using Tenet.Simulation.Faults;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.BadDays;

/// <summary>A runbook, or a fault that strikes several members at once.</summary>
internal enum Incident
{
    RestoreAtOnce,
    RestoreOneByOne,
    RestoreTwice,
    RestoreWithOlderFile,
    RestoreBesideOldDisk,
    ForceCluster,
    ForceFromLearner,
    Grow,
    Shrink,
    Replace,
    AllDisksSlow,
    AllDisksFull,
    PowerLossOfAll,
    LeaderCutOff,
    FollowersRolledBack,
    VolumesRolledBack,
    VolumesWiped,
    OneOfTwoWiped,
    RolledBackAcrossChange,
    StruckWhileGrowing,
}

/// <summary>What a seed decides about a <see cref="BadDay"/>. Both runs of a comparison follow it.</summary>
internal sealed class DayPlan
{
    private static readonly double[] ElectionSeconds = [0.5, 1, 1, 1, 2, 3, 5];
    private static readonly int[] Sizes = [1, 2, 3, 3, 3, 3, 3, 4, 5, 5];

    private readonly WorldPlan _world;

    public DayPlan(ulong seed)
    {
        SeededRandom random = new(seed ^ 0x62_6164_6461_79);
        Incident[] all = Enum.GetValues<Incident>();

        // Consecutive seeds begin with different incidents, so that a short range has them all.
        List<Incident> incidents = [all[seed % (ulong)all.Length]];
        while (incidents.Count < 3 && random.Chance(0.3))
            incidents.Add(all[random.Next(all.Length)]);
        Incidents = incidents;

        // A world has two spare machines, and a fourth voter needs one.
        int size = Math.Max(Sizes[random.Next(Sizes.Length)], incidents.Contains(Incident.StruckWhileGrowing) ? 2 : 1);
        _world = WorldPlan.Draw(seed) with
        {
            Members = VotersFor(incidents[0], size),
            Settings = new MemberSettings(random.Fork(), TimeSpan.FromSeconds(ElectionSeconds[random.Next(ElectionSeconds.Length)])),
            MountTimeout = TimeSpan.FromSeconds(random.Next(1, 6)),

            // The incidents do both. The world's own faults and clients never begin.
            Faults = [FaultKind.Damage, FaultKind.MembershipChange],
            Calls = CallPlan.Plain,
            Archive = null,
            WithChecks = false,
        };
    }

    /// <summary>Each begins when the cluster has recovered from the one before.</summary>
    public IReadOnlyList<Incident> Incidents { get; }

    /// <summary>The size that an incident needs, as near as possible to the present one.</summary>
    public static int VotersFor(Incident incident, int voters) => incident switch
    {
        Incident.OneOfTwoWiped => 2,
        Incident.RestoreWithOlderFile or Incident.RestoreBesideOldDisk or Incident.LeaderCutOff or Incident.VolumesWiped => Math.Max(voters, 3),
        Incident.RestoreOneByOne or Incident.ForceCluster or Incident.Shrink or Incident.Replace or Incident.FollowersRolledBack => Math.Max(voters, 2),
        Incident.StruckWhileGrowing => 3,
        Incident.Grow => Math.Min(voters, 4),
        _ => voters,
    };

    public WorldPlan WorldOf(bool isShipped) =>
        _world with { Settings = _world.Settings.With(_world.Settings.Options with { SelfHeal = isShipped, FastFailover = isShipped }) };

    public override string ToString() => $"day {_world.Seed}: {_world.Members} members, {string.Join(", ", Incidents)}; {_world.Settings}";
}
