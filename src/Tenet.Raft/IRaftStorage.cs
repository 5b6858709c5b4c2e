namespace Tenet.Raft;

/// <summary>
/// The stable part of the log, as the core reads it. It is called on the thread that steps the core and must not block. The driver adds entries and
/// snapshots once they are durable.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IRaftStorage
{
    /// <summary>The index of the oldest available entry; the index after the snapshot if there is none.</summary>
    ulong FirstIndex { get; }

    /// <summary>The index of the newest entry; the snapshot's if there is none.</summary>
    ulong LastIndex { get; }

    /// <summary>The state with which the core starts.</summary>
    (HardState HardState, ConfState ConfState) InitialState { get; }

    /// <summary>The term of the entry at the index, which may also be the one just before <see cref="FirstIndex"/>.</summary>
    LogRead Term(ulong index, out ulong term);

    /// <summary>
    /// Entries from <paramref name="low"/> up to but not including <paramref name="high"/>: the longest prefix whose encoded size is at
    /// most
    /// <paramref name="bytesMax"/>, but at least one. The array is the caller's.
    /// </summary>
    LogRead Entries(ulong low, ulong high, ulong bytesMax, out Entry[] entries);

    /// <summary>The newest snapshot, or null if it is temporarily unavailable; the core then asks again later.</summary>
    Snapshot? Snapshot();
}
