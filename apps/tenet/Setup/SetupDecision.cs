namespace Tenet.App.Setup;

/// <summary>What <c>tenet init</c> or <c>tenet join</c> does next. It is one of these, or a <see cref="Refusal"/>.</summary>
internal abstract record SetupStep
{
    public sealed record Found : SetupStep;

    /// <summary>It makes the replacement of a lost cluster, with that one's CA.</summary>
    public sealed record Restore : SetupStep;

    /// <summary>It makes a second cluster for a drill, with its own CA.</summary>
    public sealed record Copy : SetupStep;

    public sealed record Join : SetupStep;

    /// <summary>The machine keeps its data and its address, and gets the flags.</summary>
    public sealed record Update : SetupStep;

    /// <summary>The same with a new address.</summary>
    public sealed record Move : SetupStep;

    /// <summary>It reads the archive, and decides again.</summary>
    public sealed record ReadArchive : SetupStep;

    /// <summary>It asks the token's cluster, and decides again.</summary>
    public sealed record AskCluster : SetupStep;
}

/// <summary>Decides what a command does to a machine (docs/spec/setup.md). It is a pure function of the facts.</summary>
internal static class SetupDecision
{
    public static SetupStep Of(SetupFacts facts) => facts switch
    {
        { Address: AddressChange.OfAnother } => new Refusal.AddressOfAnother(),
        { LeftBehind: var (from, to) } => new Refusal.DataNotMoved(from, to),
        { Data: StoredData.Log, Address: AddressChange.New, Name: not NameChange.None } => new Refusal.NameAndAddress(),
        { Data: StoredData.Log, Name: NameChange.Taken } => new Refusal.NameTaken(),
        { IsConfigured: false, IsFounding: false, Data: not StoredData.None } => new Refusal.DataInTheWay(facts.MemberDirectory),
        { Order: SetupOrder.Join } => ForJoin(facts),
        { Order: SetupOrder.Init } => ForInit(facts),
        _ => ForRestore(facts),
    };

    private static SetupStep ForJoin(SetupFacts facts) => facts switch
    {
        { Data: not StoredData.Log } => facts.Runs ? new Refusal.StillRuns() : new SetupStep.Join(),
        { IsConfigured: false } or { IsConfirmed: false } => new Refusal.NotConfirmed(facts.MemberDirectory),
        { IsConfirmed: null } => new SetupStep.AskCluster(),
        _ => Keeping(facts),
    };

    /// <summary>A machine that has lost its data must get it from its peers. Only a cluster that has never served is founded again at a new address.</summary>
    private static SetupStep ForInit(SetupFacts facts) => facts switch
    {
        { IsConfigured: false, Data: StoredData.Log } => new Refusal.RestoreInterrupted(),
        { IsConfigured: true } and ({ Data: StoredData.Log } or { Address: AddressChange.None }) => Keeping(facts),
        { IsConfigured: true, IsFounding: false } => new Refusal.MustBeAdmitted(),
        { FormerCluster: { } cluster } => new Refusal.FoundedBefore(cluster, facts.Directory),
        _ => Making(facts, new SetupStep.Found()),
    };

    private static SetupStep ForRestore(SetupFacts facts) => facts switch
    {
        { Order: SetupOrder.Restore, HasArchive: false } => new Refusal.NeedsArchive(),
        { Order: SetupOrder.Restore or SetupOrder.RestoreFrom, IsConfigured: false, Keys: GivenKeys.None } => new Refusal.NeedsKeys(),
        { Data: StoredData.Log, IsFounding: false } => new Refusal.HasData(facts.MemberDirectory),
        { Data: StoredData.DatabaseOnly, IsFounding: false } => new Refusal.DataInTheWay(facts.MemberDirectory),
        { IsSplit: true } => new Refusal.SplitData(facts.MemberDirectory),
        _ => Making(facts, facts.Order == SetupOrder.Copy ? new SetupStep.Copy() : new SetupStep.Restore()),
    };

    private static SetupStep Keeping(SetupFacts facts) => facts switch
    {
        { Runs: true, Changes: true } => new Refusal.StillRuns(),
        { Address: AddressChange.New } => new SetupStep.Move(),
        _ => new SetupStep.Update(),
    };

    /// <summary>A new cluster needs an archive for itself. Only a restore that continues one may find a history there.</summary>
    private static SetupStep Making(SetupFacts facts, SetupStep making) => facts switch
    {
        { Runs: true } => new Refusal.StillRuns(),
        { Keys: GivenKeys.Conflicting, Order: not SetupOrder.Copy } => new Refusal.OtherKeys(facts.Directory),
        { HasArchive: false } => making,
        { Archive: null } => new SetupStep.ReadArchive(),
        { Order: SetupOrder.Restore, Archive.Cluster: null } => new Refusal.EmptyArchive(),
        { Order: SetupOrder.Init, Archive.Cluster: { } cluster } => new Refusal.ArchiveHasHistory(cluster),
        { Order: not SetupOrder.Restore, Archive.Cluster: { } cluster } => new Refusal.NeedsEmptyArchive(cluster),
        { Archive.WriteFailure: { } failure } => new Refusal.ArchiveUnusable(failure, IsRestored: facts.Order == SetupOrder.Restore),

        // The search for a writer moves objects, and a reservation could not be taken back there.
        { Order: SetupOrder.Restore, AssumesStopped: false, Archive.AllowsDeletions: false } => new Refusal.CannotWatch("it forbids deletions"),
        _ => making,
    };
}
