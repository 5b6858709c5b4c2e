using Tenet.App.Setup;
using static Tenet.App.Setup.SetupOrder;

namespace Tenet.App.Tests.Setup;

public sealed class SetupDecisionTests
{
    private static readonly bool[] Both = [false, true];

    /// <summary>The table of docs/spec/setup.md. The first row that fits counts.</summary>
    private static readonly (Type Step, Func<SetupFacts, bool> When)[] Table =
    [
        (typeof(Refusal.AddressOfAnother), static f => f.Address == AddressChange.OfAnother),
        (typeof(Refusal.DataNotMoved), static f => f.LeftBehind is not null),
        (typeof(Refusal.NameAndAddress), static f => HasLog(f) && f.Address != AddressChange.None && f.Name != NameChange.None),
        (typeof(Refusal.NameTaken), static f => HasLog(f) && f.Name == NameChange.Taken),
        (typeof(Refusal.DataInTheWay), static f => !f.IsConfigured && HasOldData(f)),
        (typeof(Refusal.NotConfirmed), static f => f.Order == Join && HasLog(f) && (!f.IsConfigured || f.IsConfirmed == false)),
        (typeof(SetupStep.AskCluster), static f => f.Order == Join && HasLog(f) && f.IsConfirmed is null),
        (typeof(Refusal.RestoreInterrupted), static f => f.Order == Init && HasLog(f) && !f.IsConfigured),
        (typeof(Refusal.StillRuns), static f => Keeps(f) && f.Runs && f.Changes),
        (typeof(SetupStep.Move), static f => Keeps(f) && f.Address == AddressChange.New),
        (typeof(SetupStep.Update), Keeps),
        (typeof(Refusal.MustBeAdmitted), static f => f.Order == Init && f.IsConfigured && !f.IsFounding),
        (typeof(Refusal.FoundedBefore), static f => f.Order == Init && f.FormerCluster is not null),
        (typeof(Refusal.NeedsArchive), static f => f.Order == Restore && !f.HasArchive),
        (typeof(Refusal.NeedsKeys), static f => f.Order is Restore or RestoreFrom && !f.IsConfigured && f.Keys == GivenKeys.None),
        (typeof(Refusal.HasData), static f => BringsData(f) && HasOldData(f) && HasLog(f)),
        (typeof(Refusal.DataInTheWay), static f => BringsData(f) && HasOldData(f)),
        (typeof(Refusal.SplitData), static f => BringsData(f) && f.IsSplit),
        (typeof(Refusal.StillRuns), static f => f.Runs),
        (typeof(SetupStep.Join), static f => f.Order == Join),
        (typeof(Refusal.OtherKeys), static f => f.Order != Copy && f.Keys == GivenKeys.Conflicting),
        (typeof(SetupStep.ReadArchive), static f => f.HasArchive && f.Archive is null),
        (typeof(Refusal.EmptyArchive), static f => f.Order == Restore && f.Archive!.Cluster is null),
        (typeof(Refusal.ArchiveHasHistory), static f => f.Order == Init && f.Archive?.Cluster is not null),
        (typeof(Refusal.NeedsEmptyArchive), static f => f.Order != Restore && f.Archive?.Cluster is not null),
        (typeof(Refusal.ArchiveUnusable), static f => f.Archive?.WriteFailure is not null),
        (typeof(Refusal.CannotWatch), static f => f.Order == Restore && !f.Archive!.AllowsDeletions && !f.AssumesStopped),
        (typeof(SetupStep.Found), static f => f.Order == Init),
        (typeof(SetupStep.Copy), static f => f.Order == Copy),
        (typeof(SetupStep.Restore), static _ => true),
    ];

    [Fact]
    public void Every_combination_of_the_facts_has_the_step_of_the_table_and_none_puts_data_at_risk()
    {
        HashSet<int> used = [];
        foreach ((SetupFacts facts, SetupStep step) in Machines().SelectMany(Decisions))
        {
            int row = Array.FindIndex(Table, row => row.When(facts));
            used.Add(row);
            if (step.GetType() != Table[row].Step || !IsSafe(facts, step))
                Assert.Fail($"{facts} gives {step}, and the table has {Table[row].Step.Name}");
        }

        Assert.Equal(Table.Length, used.Count);
    }

    [Fact]
    public void Only_a_living_or_reserved_original_and_a_CA_that_cannot_sign_get_the_advice_to_copy()
    {
        Refusal Sample(Type type) =>
            (Refusal)Activator.CreateInstance(type, [.. type.GetConstructors()[0].GetParameters().Select(static each => each.ParameterType == typeof(bool) ? (object)true : "x")])!;
        Assert.Equal(
            [nameof(Refusal.CaCannotSign), nameof(Refusal.Reserved), nameof(Refusal.StillServes), nameof(Refusal.StillWrites)],
            typeof(Refusal).GetNestedTypes().Where(type => Sample(type).Advice.Contains("--copy", StringComparison.Ordinal)).Select(static type => type.Name).Order(StringComparer.Ordinal));
    }

    private static bool HasLog(SetupFacts facts) => facts.Data == StoredData.Log;

    private static bool HasOldData(SetupFacts facts) => facts.Data != StoredData.None && !facts.IsFounding;

    private static bool BringsData(SetupFacts facts) => facts.Order is not (Init or Join);

    private static bool Keeps(SetupFacts facts) => facts.Order == Join ? HasLog(facts) : facts.Order == Init && facts.IsConfigured && (HasLog(facts) || facts.Address == AddressChange.None);

    /// <summary>What must hold whatever the order of the rows is.</summary>
    private static bool IsSafe(SetupFacts facts, SetupStep step) => step switch
    {
        SetupStep.Found => !HasLog(facts) && !HasOldData(facts) && !facts.Runs && facts.FormerCluster is null && facts.Archive?.Cluster is null,
        SetupStep.Restore => !HasOldData(facts) && !facts.Runs && facts.Keys != GivenKeys.Conflicting && (facts.Archive?.Cluster is not null) == (facts.Order == Restore),
        SetupStep.Copy => !HasOldData(facts) && !facts.Runs && facts.Archive?.Cluster is null,
        SetupStep.Join => !HasLog(facts) && !facts.Runs,
        SetupStep.Update or SetupStep.Move => facts.IsConfigured && !BringsData(facts) && !(facts.Runs && facts.Changes) && facts.Archive is null,
        _ => true,
    };

    /// <summary>The decision, and those after each answer that it can get if it asks.</summary>
    private static IEnumerable<(SetupFacts, SetupStep)> Decisions(SetupFacts facts)
    {
        SetupStep step = SetupDecision.Of(facts);
        IEnumerable<SetupFacts> answered = step switch
        {
            SetupStep.AskCluster when facts.IsConfirmed is null => Both.Select(isConfirmed => facts with { IsConfirmed = isConfirmed }),
            SetupStep.ReadArchive when facts.Archive is null =>
                from cluster in (string?[])[null, "1"]
                from allowsDeletions in Both
                from failure in (string?[])[null, "denied"]
                select facts with { Archive = new(cluster, allowsDeletions, failure) },
            _ => [],
        };
        return answered.SelectMany(Decisions).Prepend((facts, step));
    }

    private static IEnumerable<SetupFacts> Machines()
    {
        IEnumerable<SetupFacts> all = Enum.GetValues<SetupOrder>().Select(static order => new SetupFacts(order, "etc", "member"));
        void Vary<T>(T[] values, Func<SetupFacts, T, SetupFacts> with) => all = all.SelectMany(_ => values, with);
        Vary(Both, static (facts, value) => facts with { IsConfigured = value });
        Vary(Enum.GetValues<StoredData>(), static (facts, value) => facts with { Data = value });
        Vary(Both, static (facts, value) => facts with { IsFounding = value });
        Vary(Both, static (facts, value) => facts with { FormerCluster = value ? "1" : null });
        Vary(Both, static (facts, value) => facts with { Runs = value });
        Vary(Both, static (facts, value) => facts with { Changes = value });
        Vary(Enum.GetValues<AddressChange>(), static (facts, value) => facts with { Address = value });
        Vary(Enum.GetValues<NameChange>(), static (facts, value) => facts with { Name = value });
        Vary(Both, static (facts, value) => facts with { LeftBehind = value ? ("a", "b") : null });
        Vary(Both, static (facts, value) => facts with { IsSplit = value });
        Vary(Enum.GetValues<GivenKeys>(), static (facts, value) => facts with { Keys = value });
        Vary(Both, static (facts, value) => facts with { AssumesStopped = value });
        Vary(Both, static (facts, value) => facts with { HasArchive = value });
        return all;
    }
}
