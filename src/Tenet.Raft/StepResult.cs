namespace Tenet.Raft;

/// <summary>The result of stepping a message or a proposal.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum StepResult
{
    /// <summary>It was accepted. That does not guarantee that a proposal will be committed.</summary>
    Accepted,

    /// <summary>
    /// The proposal was dropped: no leader, a transfer in progress, too much uncommitted, or this member is not in the cluster.
    /// </summary>
    Dropped,

    /// <summary>The message was ignored: its kind is unknown or local, or its sender or term is impossible for that kind.</summary>
    NotFromHere,

    /// <summary>A response of a member that is not in the configuration was ignored.</summary>
    UnknownPeer,
}
