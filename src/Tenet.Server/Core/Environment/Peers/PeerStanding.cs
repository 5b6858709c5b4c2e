using Tenet.State.Members;

namespace Tenet.Server.Peers;

/// <summary>What a process at a peer URL says about its data (docs/spec/healing.md). Of etcd and older versions only the members are known.</summary>
internal sealed record PeerStanding
{
    public PeerKind Kind { get; init; }

    /// <summary>The member; 0 if none runs, or if the peer does not say.</summary>
    public ulong MemberId { get; init; }

    public ulong ClusterId { get; init; }

    /// <summary>The members, as far as the peer has applied its log; none while it applies its log again after a start.</summary>
    public IReadOnlyList<ClusterMember> Members { get; init; } = [];

    public IEnumerable<ClusterMember> Voters => Members.Where(static listed => !listed.IsLearner);

    /// <summary>Null if it does not say.</summary>
    public LogPosition? Position { get; init; }

    /// <summary>True if its log may lack something that its ID has promised.</summary>
    public bool HasForgotten { get; init; }

    /// <summary>True if it votes, and knows who the members are.</summary>
    public bool Remembers => Members.Count > 0 && !HasForgotten;

    /// <summary>The member that an unfinished replacement may add; null if there is none.</summary>
    public ClusterMember? Awaited { get; init; }

    /// <summary>A random number of a start that waits for its peers; 0 for a running member.</summary>
    public ulong Process { get; init; }

    /// <summary>True if it follows a plan, and waits for a leader to add it.</summary>
    public bool SeeksPlace { get; init; }

    /// <summary>True if it seeks a place, and has no data of any cluster.</summary>
    public bool IsEmpty { get; init; }

    /// <summary>The newest version of the cluster's record that it can keep; 0 for none.</summary>
    public uint RecordVersion { get; init; }

    /// <summary>The revision of the record that it has applied; 0 if it has none, or does not say.</summary>
    public ulong RecordRevision { get; init; }

    /// <summary>True while it defragments, or asks its peers whether it may.</summary>
    public bool IsDefragmenting { get; init; }

    /// <summary>True if it runs with self-healing.</summary>
    public bool Heals { get; init; }

    /// <summary>True if it has no database, or knows that its own is damaged.</summary>
    public bool IsDamaged { get; init; }

    /// <summary>True while it compares its data at its start. It may yet turn out to have another history.</summary>
    public bool IsStarting { get; init; }

    /// <summary>True while its work stands still, so that it is not ready.</summary>
    public bool IsStalled { get; init; }

    /// <summary>True while it verifies or sends its database.</summary>
    public bool IsSending { get; init; }

    /// <summary>The revisions in the last database that it has begun to send; null if there is none, or if it does not say.</summary>
    public HistoryRange? Sent { get; init; }

    public long DatabaseBytes { get; init; }

    /// <summary>The index that it has applied; null if it does not say.</summary>
    public ulong? AppliedIndex { get; init; }

    /// <summary>True if it must not be given a vote.</summary>
    public bool IsStandby { get; init; }

    /// <summary>Its history; unknown for etcd and older versions.</summary>
    public History Markers { get; init; } = Server.History.Unknown;

    /// <summary>See <see cref="Lineage.History"/>.</summary>
    public ulong History { get; init; }

    /// <summary>See <see cref="Lineage.IsIndependent"/>.</summary>
    public bool IsIndependent { get; init; }

    /// <summary>The standing of a peer that only lists its members.</summary>
    public static PeerStanding Of(PeerMembership cluster, PeerKind kind) => new() { Kind = kind, ClusterId = cluster.ClusterId, Members = cluster.Members };
}

/// <summary>What a peer can do for a member that heals.</summary>
internal enum PeerKind
{
    /// <summary>Nothing but compare hashes.</summary>
    Etcd,

    /// <summary>It can replace a member, but it sends its database only as Raft's leader.</summary>
    OlderTenet,

    /// <summary>It can also send its database to a member that asks.</summary>
    Tenet,
}

/// <summary>A member that heals tells its peers so whenever it asks them, because it may have no client port on which an operator could see it.</summary>
/// <param name="Name">Its name.</param>
/// <param name="State">What it does.</param>
internal sealed record HealingPeer(string Name, HealingState State);
