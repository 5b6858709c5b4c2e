namespace Tenet.Bolt;

/// <summary>The duration of each part of a commit.</summary>
/// <param name="Rebalance">Merging nodes that lost entries.</param>
/// <param name="Spill">Splitting nodes and assigning pages, including the list of free pages.</param>
/// <param name="Write">Writing pages and the meta page, including syncs.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct BoltCommitTimes(TimeSpan Rebalance, TimeSpan Spill, TimeSpan Write);
