using Tenet.Raft;

namespace Tenet.Archive;

/// <summary>An entry or a mark.</summary>
/// <param name="Bytes">The entry in Raft's encoding; null for a mark.</param>
/// <param name="Entry">The entry.</param>
/// <param name="Mark">The mark.</param>
internal readonly record struct ArchivedItem(byte[]? Bytes, Entry Entry, ArchiveMark Mark)
{
    public bool IsMark => Bytes is null;
}
