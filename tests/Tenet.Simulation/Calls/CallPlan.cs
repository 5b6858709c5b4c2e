using System.Globalization;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Accounting;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Calls;

/// <summary>What a seed decides about calls: the members' budget and thresholds, and the clients beside those with small keys.</summary>
internal sealed record CallPlan
{
    /// <summary>Leaves a little beside the connections of all clients at one member.</summary>
    private const int BudgetBytesMin = 192 << 10;

    /// <summary>A member's usual thresholds and an ample budget, with no users, locks, large values, write IDs or older members.</summary>
    public static CallPlan Plain { get; } = new();

    public ReadLimits Limits { get; init; } = ReadLimits.Default;

    public int BudgetBytes { get; init; } = 1 << 30;

    public int? FragmentBytes { get; init; }

    /// <summary>True if authentication is on.</summary>
    public bool HasUsers { get; init; }

    /// <summary>Clients that write large values and read them slowly.</summary>
    public int BulkClients { get; init; }

    /// <summary>Clients that compete for a lock.</summary>
    public int Lockers { get; init; }

    /// <summary>Clients that only read.</summary>
    public int Readers { get; init; }

    /// <summary>The share of the clients whose writes have an ID, 0 to 1.</summary>
    public double ShareWithIds { get; init; }

    /// <summary>The size of each member's table of outcomes; null for the usual one.</summary>
    public int? OutcomesMax { get; init; }

    /// <summary>One bit for each machine that neither sends nor takes bound proposals, as an earlier release.</summary>
    public int OlderMachines { get; init; }

    public static CallPlan Draw(ulong seed)
    {
        SeededRandom random = new(seed ^ 0x63_616c_6c73);
        int Size(int usual, int low, int high) => random.Chance(0.3) ? usual : random.Logarithmic(low, high);
        ReadLimits defaults = ReadLimits.Default;
        return new CallPlan
        {
            Limits = new ReadLimits
            {
                SmallBytes = Size(defaults.SmallBytes, 32, 8_192),
                KeptBytesMax = Size(defaults.KeptBytesMax, 64, 16_384),
                StepBytes = Size(defaults.StepBytes, 1_024, 16_384),
                PreviousBytesMax = Size(defaults.PreviousBytesMax, 16, 8_192),
                LongReadKeys = Size(defaults.LongReadKeys, 4, 64),
                LongReadBytes = Size(defaults.LongReadBytes, 256, 16_384),

                // No time passes within a turn, so it has one step or all of them.
                TurnTime = random.Chance(0.7) ? TimeSpan.Zero : defaults.TurnTime,
            },
            BudgetBytes = Size(Plain.BudgetBytes, BudgetBytesMin, 2 * BudgetBytesMin),
            FragmentBytes = random.Chance(0.3) ? null : random.Logarithmic(256, 16_384),
            HasUsers = random.Chance(0.5),
            BulkClients = random.Next(3),
            Lockers = random.Chance(0.5) ? 0 : random.Next(2, 4),
            ShareWithIds = random.Next(5) switch { 0 => 0, 1 => 1, _ => 0.5 },
            OutcomesMax = random.Chance(0.7) ? null : random.Logarithmic(2, 200),
            OlderMachines = random.Chance(0.8) ? 0 : random.Next(1, 256),
            Readers = random.Next(2),
        };
    }

    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"{(HasUsers ? "users" : "no users")}, {BulkClients} bulk clients, {Lockers} lockers, {Readers} readers, "
        + $"{ShareWithIds} with IDs, outcomes {OutcomesMax ?? 0}, older machines {OlderMachines:b8}, budget {BudgetBytes}, fragments {FragmentBytes ?? 0}, {Limits}");
}
