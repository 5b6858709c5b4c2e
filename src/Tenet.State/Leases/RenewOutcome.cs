namespace Tenet.State.Leases;

/// <summary>The status of a renewal.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum RenewStatus
{
    /// <summary>The lease was renewed.</summary>
    Renewed,

    /// <summary>The lease does not exist. The client gets a time to live of 0.</summary>
    NotFound,

    /// <summary>This member does not measure time; ask the leader.</summary>
    NotPrimary,

    /// <summary>The lease has expired and is about to be revoked. Wait for <see cref="RenewOutcome.Gone"/>, then try again.</summary>
    Expired,
}

/// <summary>The result of a renewal.</summary>
/// <param name="Status">The status.</param>
/// <param name="TtlSeconds">The granted time to live, if the lease was renewed.</param>
/// <param name="CheckpointMustBeCleared">
/// True if a checkpoint of this lease is stored. Propose a checkpoint with a remaining time of 0 then; otherwise the next leader would use
/// the old one.
/// </param>
/// <param name="Gone">
/// Completes when an expired lease is revoked or this member no longer measures time. Continuations run on the thread pool, unless <see
/// cref="LessorOptions.CompleteOnPool"/> is false.
/// </param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct RenewOutcome(RenewStatus Status, long TtlSeconds = 0, bool CheckpointMustBeCleared = false, Task? Gone = null);
