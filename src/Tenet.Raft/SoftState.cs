namespace Tenet.Raft;

/// <summary>The state that need not be stored: the leader and this member's role.</summary>
/// <param name="Lead">The leader's id, 0 if unknown.</param>
/// <param name="Role">This member's role.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct SoftState(ulong Lead, RaftRole Role);
