using Tenet.Foundation;

namespace Tenet.Raft;

/// <summary>
/// A message between members, or from storage to its own member. The set of kinds is closed, and each kind has exactly the fields that it puts on the
/// wire (docs/spec/consensus.md, 1.1.1).
/// </summary>
/// <param name="To">The receiver.</param>
/// <param name="From">The sender.</param>
/// <param name="Term">The sender's term; 0 for kinds that carry none.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract record Message(ulong To, ulong From, ulong Term)
{
    /// <summary>The wire number.</summary>
    public abstract MessageType Type { get; }
}

/// <summary>Entries that are to be appended to the log.</summary>
/// <param name="To">The leader.</param>
/// <param name="From">The sender.</param>
/// <param name="Entries">The proposals, without term and index.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Proposal(ulong To, ulong From, IReadOnlyList<Entry> Entries) : Message(To, From, 0)
{
    /// <summary>etcd and earlier releases ignore a message of this type. So whoever handles one also keeps its rules.</summary>
    internal const MessageType BoundType = (MessageType)96;

    /// <inheritdoc/>
    public override MessageType Type => Number == 0 ? MessageType.MsgProp : BoundType;

    /// <summary>0 for a plain proposal. A bound one has a term, and a higher number than its sender's earlier ones (docs/spec/writes.md).</summary>
    internal ulong Number { get; init; }

    /// <summary>The index up to which the sender has looked for the write IDs of the entries; 0 if they have none.</summary>
    internal ulong CheckedIndex { get; init; }
}

/// <summary>A leader's promise: no bound proposal of the receiver, of this term and up to this number, gets into the log after this index.</summary>
internal sealed record ProposalReceipt(ulong To, ulong From, ulong Term, ulong Number, ulong Index) : Message(To, From, Term)
{
    public const MessageType WireType = (MessageType)97;

    public override MessageType Type => WireType;
}

/// <summary>The leader's log after one index, as much of it as fits, and its commit index.</summary>
/// <param name="To">The follower.</param>
/// <param name="From">The leader.</param>
/// <param name="Term">The leader's term.</param>
/// <param name="LogTerm">The term of the entry at <paramref name="Index"/>.</param>
/// <param name="Index">The index just before the entries.</param>
/// <param name="Entries">The entries that follow it; may be none.</param>
/// <param name="Commit">The leader's commit index.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record AppendEntries(
    ulong To, ulong From, ulong Term, ulong LogTerm, ulong Index, IReadOnlyList<Entry> Entries, ulong Commit) : Message(To, From, Term)
{
    /// <summary>The entry just before the entries.</summary>
    internal EntryId Previous => new(LogTerm, Index);

    /// <inheritdoc/>
    public override MessageType Type => MessageType.MsgApp;
}

/// <summary>The answer to an append: the last index that matches the leader's log, or a hint where the logs may match.</summary>
/// <param name="To">The leader.</param>
/// <param name="From">The follower.</param>
/// <param name="Term">The follower's term.</param>
/// <param name="Index">Accepted: the last index now shared. Rejected: the index that was offered.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record AppendResponse(ulong To, ulong From, ulong Term, ulong Index) : Message(To, From, Term)
{
    /// <summary>Whether the offered index did not match.</summary>
    public bool Reject { get; init; }

    /// <summary>Rejected: the index at which the logs may match.</summary>
    public ulong RejectHint { get; init; }

    /// <summary>Rejected: the follower's term at the hint, 0 if unknown.</summary>
    public ulong LogTerm { get; init; }

    /// <summary>True if the response carries only the term, because the sender of the append has an older one.</summary>
    public bool OnlyTerm { get; init; }

    /// <summary>Rejected: the entry at which the logs may match.</summary>
    internal EntryId Hint => new(LogTerm, RejectHint);

    /// <inheritdoc/>
    public override MessageType Type => MessageType.MsgAppResp;
}

/// <summary>A request for a vote or a pre-vote.</summary>
/// <param name="To">The voter.</param>
/// <param name="From">The candidate.</param>
/// <param name="Term">The term the candidate campaigns in.</param>
/// <param name="PreVote">True for a pre-vote, which changes neither term nor vote.</param>
/// <param name="LogTerm">The term of the candidate's last entry.</param>
/// <param name="Index">The index of the candidate's last entry.</param>
/// <param name="Transfer">True if the leader asked for this election; voters then ignore its lease.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record VoteRequest(ulong To, ulong From, ulong Term, bool PreVote, ulong LogTerm, ulong Index, bool Transfer)
    : Message(To, From, Term)
{
    /// <summary>The candidate's last entry.</summary>
    internal EntryId Last => new(LogTerm, Index);

    /// <inheritdoc/>
    public override MessageType Type => PreVote ? MessageType.MsgPreVote : MessageType.MsgVote;

    /// <summary>What the sender knows of earlier elections.</summary>
    internal IReadOnlyList<LostLeader> LostLeaders { get; init; } = [];
}

/// <summary>The answer to a <see cref="VoteRequest"/>.</summary>
/// <param name="To">The candidate.</param>
/// <param name="From">The voter.</param>
/// <param name="Term">Granted: the term of the request. Rejected: the voter's own.</param>
/// <param name="PreVote">The form of the request.</param>
/// <param name="Reject">Whether the vote was refused.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record VoteResponse(ulong To, ulong From, ulong Term, bool PreVote, bool Reject) : Message(To, From, Term)
{
    /// <inheritdoc/>
    public override MessageType Type => PreVote ? MessageType.MsgPreVoteResp : MessageType.MsgVoteResp;

    /// <summary>What the sender knows of earlier elections.</summary>
    internal IReadOnlyList<LostLeader> LostLeaders { get; init; } = [];
}

/// <summary>A snapshot for a follower whose next entries the leader no longer has.</summary>
/// <param name="To">The follower.</param>
/// <param name="From">The leader.</param>
/// <param name="Term">The leader's term.</param>
/// <param name="Snapshot">The snapshot.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record InstallSnapshot(ulong To, ulong From, ulong Term, Snapshot Snapshot) : Message(To, From, Term)
{
    /// <inheritdoc/>
    public override MessageType Type => MessageType.MsgSnap;
}

/// <summary>A heartbeat of the leader, with the commit index for this follower.</summary>
/// <param name="To">The follower.</param>
/// <param name="From">The leader.</param>
/// <param name="Term">The leader's term.</param>
/// <param name="Commit">A commit index the follower is known to hold.</param>
/// <param name="Context">To be echoed; empty if no read waits for it.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Heartbeat(ulong To, ulong From, ulong Term, ulong Commit, ReadOnlyMemory<byte> Context) : Message(To, From, Term)
{
    /// <inheritdoc/>
    public override MessageType Type => MessageType.MsgHeartbeat;

    /// <summary>What the disks of a majority can still take, if that is little (docs/spec/fitness.md). Raft ignores it, here and in etcd.</summary>
    internal ulong? SpareBytes { get; init; }

    /// <summary>True while a new leader cannot tell that yet.</summary>
    internal bool IsSpareUnknown { get; init; }
}

/// <summary>The answer to a <see cref="Heartbeat"/>.</summary>
/// <param name="To">The leader.</param>
/// <param name="From">The follower.</param>
/// <param name="Term">The follower's term.</param>
/// <param name="Context">The bytes of the heartbeat.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record HeartbeatResponse(ulong To, ulong From, ulong Term, ReadOnlyMemory<byte> Context) : Message(To, From, Term)
{
    /// <inheritdoc/>
    public override MessageType Type => MessageType.MsgHeartbeatResp;

    /// <summary>True if the follower would be a bad leader now. Raft ignores it, here and in etcd.</summary>
    internal bool IsUnfit { get; init; }

    /// <summary>The follower's priority, if it would lead well now; otherwise 0. Raft ignores it too.</summary>
    internal ulong Priority { get; init; }

    /// <summary>How unfit it is (docs/spec/fitness.md).</summary>
    internal ulong Delay { get; init; }

    /// <summary>The members to which it is not connected both ways.</summary>
    internal IReadOnlyList<ulong> Unconnected { get; init; } = [];

    /// <summary>What its disk can still take, if that is little.</summary>
    internal ulong? SpareBytes { get; init; }
}

/// <summary>A request to make <paramref name="From"/> the leader; any member may send it on that member's behalf.</summary>
/// <param name="To">The present leader.</param>
/// <param name="From">The member that is to lead.</param>
/// <param name="Term">The sender's term, 0 if it was asked for locally.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record TransferLeader(ulong To, ulong From, ulong Term) : Message(To, From, Term)
{
    /// <inheritdoc/>
    public override MessageType Type => MessageType.MsgTransferLeader;
}

/// <summary>The leader asks a follower to campaign at once.</summary>
/// <param name="To">The follower.</param>
/// <param name="From">The leader.</param>
/// <param name="Term">The leader's term.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record TimeoutNow(ulong To, ulong From, ulong Term) : Message(To, From, Term)
{
    /// <inheritdoc/>
    public override MessageType Type => MessageType.MsgTimeoutNow;

    /// <summary>True if an operator has chosen the receiver. Raft ignores it, here and in etcd.</summary>
    internal bool IsChoice { get; init; }

    /// <summary>What the sender knows of earlier elections.</summary>
    internal IReadOnlyList<LostLeader> LostLeaders { get; init; } = [];
}

/// <summary>A request for a read index: the index that must be applied before a read that starts now is answered.</summary>
/// <param name="To">The leader.</param>
/// <param name="From">The asking member; 0 if it was asked for locally.</param>
/// <param name="Entries">One entry whose data is the caller's context.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ReadIndexRequest(ulong To, ulong From, IReadOnlyList<Entry> Entries) : Message(To, From, 0)
{
    /// <inheritdoc/>
    public override MessageType Type => MessageType.MsgReadIndex;

    /// <summary>The term in which the asking voter was when it asked; 0 if it does not vouch for one. etcd ignores it.</summary>
    internal ulong AskedInTerm { get; init; }
}

/// <summary>The answer to a <see cref="ReadIndexRequest"/>.</summary>
/// <param name="To">The asking member.</param>
/// <param name="From">The leader.</param>
/// <param name="Term">The leader's term.</param>
/// <param name="Index">The read index.</param>
/// <param name="Entries">The entries of the request.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ReadIndexResponse(ulong To, ulong From, ulong Term, ulong Index, IReadOnlyList<Entry> Entries)
    : Message(To, From, Term)
{
    /// <inheritdoc/>
    public override MessageType Type => MessageType.MsgReadIndexResp;
}

/// <summary>Local: storage holds everything up to and including a <see cref="StorageAppend"/>.</summary>
/// <param name="To">The member itself.</param>
/// <param name="Term">The term in which the append was handed out; in a later term it acknowledges no entries.</param>
/// <param name="LogTerm">The term of the last entry at that time, 0 if no entries wait for storage.</param>
/// <param name="Index">The index of that entry.</param>
/// <param name="Snapshot">The snapshot that was part of the append.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record StorageAppendResponse(ulong To, ulong Term, ulong LogTerm, ulong Index, Snapshot? Snapshot)
    : Message(To, LocalThreads.Append, Term)
{
    /// <summary>The last entry that is stored.</summary>
    internal EntryId Last => new(LogTerm, Index);

    /// <inheritdoc/>
    public override MessageType Type => MessageType.MsgStorageAppendResp;
}

/// <summary>Local: the state machine has applied the entries of a <see cref="StorageApply"/>.</summary>
/// <param name="To">The member itself.</param>
/// <param name="Entries">The entries.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record StorageApplyResponse(ulong To, IReadOnlyList<Entry> Entries) : Message(To, LocalThreads.Apply, 0)
{
    /// <inheritdoc/>
    public override MessageType Type => MessageType.MsgStorageApplyResp;
}

/// <summary>A kind that this version does not know or that must not come from a peer. Stepping it changes nothing.</summary>
/// <param name="To">The receiver.</param>
/// <param name="From">The sender.</param>
/// <param name="Term">The sender's term.</param>
/// <param name="Number">The wire number.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ForeignMessage(ulong To, ulong From, ulong Term, int Number) : Message(To, From, Term)
{
    /// <inheritdoc/>
    public override MessageType Type => (MessageType)Number;
}
