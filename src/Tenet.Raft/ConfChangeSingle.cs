namespace Tenet.Raft;

/// <summary>One step of a configuration change.</summary>
/// <param name="Type">The kind of change.</param>
/// <param name="NodeId">The member that is changed; a step with 0 is skipped.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct ConfChangeSingle(ConfChangeType Type, ulong NodeId);
