using Tenet.State.Apply;

namespace Tenet.Server.Features.Journal;

/// <summary>The state after an entry. A record that repeats an index says that nothing more was applied until its time.</summary>
/// <param name="Index">The index of the entry.</param>
/// <param name="Revision">The revision after it.</param>
/// <param name="Time">When the member began to apply it, in milliseconds since 1970.</param>
/// <param name="IsLate">True if clients may have seen it at any time before that.</param>
/// <param name="Author">Null unless the entry is known to have made the revision.</param>
internal readonly record struct EntryRecord(ulong Index, long Revision, long Time, bool IsLate, EntryAuthor? Author = null)
{
    /// <summary>True if the earlier record's state was current until this one's time.</summary>
    public bool Ends(in EntryRecord earlier) => !IsLate && Index <= earlier.Index + 1;
}
