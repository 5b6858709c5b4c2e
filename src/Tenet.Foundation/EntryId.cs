namespace Tenet.Foundation;

/// <summary>Names one entry of Raft's log: two logs that hold an entry of the same term and index are equal up to it.</summary>
/// <param name="Term">The term of the leader that appended it.</param>
/// <param name="Index">Its place in the log, counted from 1.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct EntryId(ulong Term, ulong Index);
