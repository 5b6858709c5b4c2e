namespace Tenet.Server.Peers;

/// <summary>The revisions that a database holds. Only hashes of the same range can be compared.</summary>
/// <param name="CompactRevision">The compact revision; −1 if it was never compacted.</param>
/// <param name="Revision">The last revision.</param>
internal sealed record HistoryRange(long CompactRevision, long Revision);
