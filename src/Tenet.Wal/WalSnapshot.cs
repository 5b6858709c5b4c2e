using Tenet.Raft;

namespace Tenet.Wal;

/// <summary>A snapshot record: from here on the log can be read without earlier entries (docs/spec/storage.md, 2.4).</summary>
/// <param name="Index">The last index that the snapshot contains; 0 in the first record of each log.</param>
/// <param name="Term">The term of the entry at that index.</param>
/// <param name="ConfState">The configuration at that index; null at index 0 and in records of etcd 3.4 and older.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record WalSnapshot(ulong Index, ulong Term, ConfState? ConfState)
{
    /// <summary>The start of each log.</summary>
    public static WalSnapshot Beginning { get; } = new(0, 0, null);

    /// <summary>The record of a snapshot.</summary>
    public static WalSnapshot Of(Snapshot snapshot) => new(snapshot.Index, snapshot.Term, snapshot.ConfState);
}
