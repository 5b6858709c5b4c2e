namespace Tenet.Server;

/// <summary>What a member does about its own data. <c>Healing/README.md</c> has the transitions.</summary>
internal enum HealingState
{
    /// <summary>Nothing is known to be wrong.</summary>
    Healthy,

    /// <summary>It began empty, and takes no part in Raft until enough peers have said that its ID never ran.</summary>
    ConfirmingId,

    /// <summary>A CORRUPT alarm names it, and it compares its history with that of the others.</summary>
    Comparing,

    /// <summary>Its log is intact and it votes. It waits for a peer's database, receives it, or compares it with the others.</summary>
    FetchingDatabase,

    /// <summary>It has a confirmed database, and waits until the cluster lets it restart.</summary>
    WaitingForLeave,

    /// <summary>Its directory is empty although its ID has run. The disk may still be mounted.</summary>
    WaitingForDisk,

    /// <summary>It has lost its log, or a part of it, and asks the others for a new ID.</summary>
    WaitingForReplacement,

    /// <summary>Its log lacks entries that it has confirmed. It keeps its ID, and gets them from a leader.</summary>
    CatchingUp,

    /// <summary>No automatic step is safe. The log says what to run.</summary>
    NeedsOperator,
}

/// <summary>The names of the states in metrics, files and requests.</summary>
internal static class HealingStates
{
    public static string Name(this HealingState state) => state switch
    {
        HealingState.Healthy => "healthy",
        HealingState.ConfirmingId => "confirming-id",
        HealingState.Comparing => "comparing",
        HealingState.FetchingDatabase => "fetching-database",
        HealingState.WaitingForLeave => "waiting-for-leave",
        HealingState.WaitingForDisk => "waiting-for-disk",
        HealingState.WaitingForReplacement => "waiting-for-replacement",
        HealingState.CatchingUp => "catching-up",
        _ => "needs-operator",
    };

    /// <summary>Null for a name that this version does not know.</summary>
    public static HealingState? Parse(string? name) => Enum.GetValues<HealingState>().Cast<HealingState?>().FirstOrDefault(state => state!.Value.Name() == name);

    /// <summary>True if the member has no log, and so does not run.</summary>
    public static bool IsLost(this HealingState state) => state is HealingState.WaitingForDisk or HealingState.WaitingForReplacement;
}
