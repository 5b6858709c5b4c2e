namespace Tenet.Failures.Tests.Rig;

/// <summary>What happens to the application. <see cref="Scenario"/> brings it about.</summary>
public enum Failure
{
    SilentEndpoint,
    FrozenLeader,
    LostQuorum,
    Restore,
    CompactionInAnOutage,
    ChangedRoles,
    BlockedPool,
    Disposal,
}

/// <summary>How the operator restores a snapshot file.</summary>
public enum RestoreKind
{
    OtherClusterId,
    SameClusterId,
    BumpedRevision,
}
