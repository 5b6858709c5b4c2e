namespace Tenet.Archive;

/// <summary>An entry or a mark.</summary>
/// <param name="Entry">The entry in Raft's encoding; null for a mark.</param>
/// <param name="Mark">The state after the entries before it.</param>
internal readonly record struct ArchivedItem(byte[]? Entry, ArchivePoint Mark);
