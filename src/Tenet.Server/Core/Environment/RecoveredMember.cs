using Tenet.Foundation;
using Tenet.Raft;
using Tenet.Raft.Wire;
using Tenet.State.Backends;
using Tenet.State.Members;
using Tenet.Wal;

namespace Tenet.Server;

/// <summary>The result of recovery: the member's identity, its log open for appending, its backend, and the log state that Raft starts with.</summary>
internal sealed record RecoveredMember
{
    public required MemberId MemberId { get; init; }

    public required ulong ClusterId { get; init; }

    public required WriteAheadLog Log { get; init; }

    public required SnapshotFiles SnapshotFiles { get; init; }

    public required Backend Backend { get; init; }

    /// <summary>Where the log begins, without data.</summary>
    public required Snapshot Snapshot { get; init; }

    public required HardState HardState { get; init; }

    public required IReadOnlyList<Entry> Entries { get; init; }

    /// <summary>True if the log has the database's last entry, so that the later ones continue it.</summary>
    public bool HoldsLastApplied { get; init; }

    /// <summary>The founding members of a new cluster by ascending id; empty after a restart.</summary>
    public required IReadOnlyList<(ulong Id, ReadOnlyMemory<byte> Context)> Founders { get; init; }

    /// <summary>The members of a cluster that is being joined for the first time; empty otherwise.</summary>
    public required IReadOnlyList<ClusterMember> Remotes { get; init; }

    /// <summary>True if nothing in the log shows that this ID has ever voted or confirmed an entry. It may have, on a disk that is gone.</summary>
    public bool IsBlank { get; init; }

    /// <summary>True if the directory is as a restore has left it: there is a snapshot, but no election.</summary>
    public bool IsRestored { get; init; }

    /// <summary>Set if the member begins empty under an ID that has run.</summary>
    public Floor? Floor { get; init; }

    /// <summary>True if the log names no other member. The snapshot's configuration has the changes that the database has applied.</summary>
    public bool IsAlone => Snapshot.ConfState.Voters.Count + Snapshot.ConfState.Learners.Count
        + Entries.Count(entry => entry.Type != EntryType.Normal && entry.Index > Backend.ConsistentIndex) == 1;

    /// <summary>True if the first entry of the cluster adds this member.</summary>
    public bool IsFirstFounder => Entries is [{ Index: 1, Type: EntryType.ConfChange } first, ..] && RaftCodec.ReadConfChange(first.Data).NodeId == MemberId;

    /// <summary>True if the database has the record of any key.</summary>
    public bool HasKeys
    {
        get
        {
            using BackendRead read = Backend.OpenRead();
            return read.Scan(Bucket.Key, []).MoveNext();
        }
    }

    /// <summary>True if a blank or restored member has to ask the others whether its ID has run.</summary>
    public bool NeedsConfirmation { get; init; }

    /// <summary>Why <see cref="Backend"/> is a stand-in in memory that holds only the membership; null if it is the member's database.</summary>
    public string? Damage { get; init; }

    /// <summary>The index at which the log ends, the founding entries included.</summary>
    public ulong LastIndex => Entries.Count > 0 ? Entries[^1].Index : Snapshot.Index + (ulong)Founders.Count;

    /// <summary>Closes the files of a member that does not start after all.</summary>
    public void Close()
    {
        Log.Dispose();
        Backend.Dispose();
    }
}

/// <summary>The identity and cluster of a member that starts without a log.</summary>
/// <param name="MemberId">The member's id.</param>
/// <param name="ClusterId">The cluster's id.</param>
/// <param name="Founders">The founding members by ascending id, the order that their entries must have on every member. Empty when joining.</param>
/// <param name="Remotes">When joining: the peers that the member may answer before it has applied the membership.</param>
internal sealed record ClusterStart(
    MemberId MemberId, ulong ClusterId, IReadOnlyList<ClusterMember> Founders, IReadOnlyList<ClusterMember> Remotes)
{
    public static ClusterStart Joining(ulong id, ulong clusterId, IEnumerable<ClusterMember> members) =>
        new(new MemberId(id), clusterId, [], [.. members.Where(member => member.Id != id)]);

    /// <summary>True if a linearizable answer has said that this ID never ran, or if it has a floor.</summary>
    public bool IsConfirmed { get; init; }

    /// <summary>The <see cref="Lineage.History"/> of the member that gave it its ID; 0 if unknown.</summary>
    public ulong History { get; init; }
}
