using Tenet.Foundation;
using Tenet.Raft;
using Tenet.State.Backends;
using Tenet.State.Members;
using Tenet.Wal;

namespace Tenet.Server.Startup;

/// <summary>What a member begins with: its identity, its log open for appending, its backend, and what of the log Raft has to know.</summary>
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

    /// <summary>The founding members of a new cluster by ascending id; empty after a restart.</summary>
    public required IReadOnlyList<(ulong Id, ReadOnlyMemory<byte> Context)> Founders { get; init; }

    /// <summary>The members of a cluster that is being joined for the first time; empty otherwise.</summary>
    public required IReadOnlyList<ClusterMember> Remotes { get; init; }
}

/// <summary>How a member without a log starts.</summary>
/// <param name="MemberId">Who it is.</param>
/// <param name="ClusterId">In which cluster.</param>
/// <param name="Founders">By ascending id, the order in which their entries must be on every member: whoever founds the cluster. Empty for
/// one that joins.</param>
/// <param name="Remotes">For one that joins: whom it may answer before it has applied the membership.</param>
internal sealed record ClusterStart(
    MemberId MemberId, ulong ClusterId, IReadOnlyList<ClusterMember> Founders, IReadOnlyList<ClusterMember> Remotes);
