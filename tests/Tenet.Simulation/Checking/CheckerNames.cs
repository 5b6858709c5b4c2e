namespace Tenet.Simulation.Checking;

/// <summary>The checkers by name, as violations and the planted-bug tests give them.</summary>
internal static class CheckerNames
{
    public const string ElectionSafety = "election safety";
    public const string LeaderAppendOnly = "leader append-only";
    public const string LogMatching = "log matching";
    public const string LeaderCompleteness = "leader completeness";
    public const string StateMachineSafety = "state machine safety";
    public const string KeptPromises = "kept promises";
    public const string EqualState = "equal state";
    public const string Disk = "disk after crash";
    public const string Linearizability = "linearizability";
    public const string AppliedOnce = "applied once";
    public const string KnownOutcomes = "known outcomes";
    public const string Watch = "watch";
    public const string Leases = "leases";
    public const string Archive = "archive";
    public const string Healing = "healing";
    public const string Recovery = "recovery";
    public const string OneCluster = "one cluster";
    public const string Permissions = "permissions";
    public const string Locks = "locks";
    public const string Accounts = "accounts";
    public const string Encoding = "encoding";
    public const string Features = "features";
    public const string Limits = "limits";
    public const string Probes = "probes";
    public const string SoundMajority = "sound majority";
    public const string OptionalActions = "optional actions";

    /// <summary>No member ends or refuses to start unless its disk failed or it was removed.</summary>
    public const string Running = "members run";
}
