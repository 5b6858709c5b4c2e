using Tenet.Simulation.Archives;
using Tenet.Simulation.BadDays;
using Tenet.Simulation.Calls;
using Tenet.Simulation.Features;

namespace Tenet.Simulation;

/// <summary>How one seed's world ended.</summary>
/// <param name="Seed">The seed.</param>
/// <param name="Hash">The hash over all its events: the same in every run of the seed.</param>
/// <param name="Failure">What went wrong; null if nothing did.</param>
/// <param name="Report">The seed's fault mix, and after a failure the last events.</param>
/// <param name="Line">One line about it.</param>
/// <param name="Healings">The damage in it, and what came of it.</param>
/// <param name="Archive">The faults of its archive, and the restores from it.</param>
/// <param name="Calls">What its calls have met; null if they were plain.</param>
internal sealed record RunResult(ulong Seed, ulong Hash, Exception? Failure, string Report, string Line, HealingCounts Healings, ArchiveCounts Archive, CallCounts? Calls = null)
{
    /// <summary>Null unless the seed was run as a bad day.</summary>
    public Comparison? Comparison { get; init; }

    /// <summary>Null unless the seed has drawn features.</summary>
    public FeatureCounts? Features { get; init; }
}

/// <summary>Damage and healings in some runs.</summary>
/// <param name="Runs">The runs with damage.</param>
/// <param name="Strikes">The times that data was damaged. Many flipped bits are harmless.</param>
/// <param name="NewDatabases">Healings that kept the member's ID.</param>
/// <param name="Replacements">Healings that gave it a new one.</param>
/// <param name="AmongFaults">Healings of either kind that ended while the faults lasted.</param>
/// <param name="ByHand">The runs in which a person had to decide.</param>
/// <param name="Stranded">The runs after which only a restore could help.</param>
internal readonly record struct HealingCounts(int Runs, int Strikes, int NewDatabases, int Replacements, int AmongFaults, int ByHand, int Stranded)
{
    /// <summary>Below this number, chance decides how many healings there are.</summary>
    private const int RunsMin = 10;

    /// <summary>True if the runs prove little about healing: on average there is less than one among the faults of a run with damage.</summary>
    public bool AreTooFew => Runs >= RunsMin && AmongFaults < Runs;

    public HealingCounts Plus(HealingCounts other) => new(
        Runs + other.Runs, Strikes + other.Strikes, NewDatabases + other.NewDatabases, Replacements + other.Replacements, AmongFaults + other.AmongFaults,
        ByHand + other.ByHand, Stranded + other.Stranded);

    public override string ToString() =>
        $"{Runs} runs with damage, {Strikes} strikes, {NewDatabases} new databases, {Replacements} replacements, {AmongFaults} of both among the faults, "
        + $"{ByHand} decided by hand, {Stranded} in need of a restore";
}
