namespace Tenet.Raft;

/// <summary>The leader's view of one member.</summary>
/// <param name="Id">The member.</param>
/// <param name="Match">The last index it is known to hold.</param>
/// <param name="Next">The next index to send.</param>
/// <param name="State">The replication state.</param>
/// <param name="IsLearner">Whether it has no vote.</param>
/// <param name="RecentActive">True if it has sent a message recently; meaningful with check-quorum only.</param>
/// <param name="PendingSnapshot">The index of the snapshot that is on its way, 0 for none.</param>
/// <param name="Description">All of it as one line (docs/spec/consensus.md, 1.6).</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PeerStatus(
    ulong Id, ulong Match, ulong Next, ProgressState State, bool IsLearner, bool RecentActive, ulong PendingSnapshot, string Description);
