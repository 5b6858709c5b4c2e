namespace Tenet.Archive;

/// <summary>A moment in the history of a cluster.</summary>
/// <param name="Index">The last entry that was applied then.</param>
/// <param name="Revision">The revision of the keys.</param>
/// <param name="Time">The time.</param>
internal readonly record struct ArchivePoint(ulong Index, long Revision, DateTimeOffset Time);
