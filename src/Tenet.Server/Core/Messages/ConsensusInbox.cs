using Tenet.Foundation;
using Tenet.Protocol.Errors;
using Tenet.Raft;
using Tenet.Server.Threads;

namespace Tenet.Server.Messages;

/// <summary>The messages to the consensus loop. Other loops know this inbox, not the loop itself.</summary>
internal sealed class ConsensusInbox(WakeSignal signal)
{
    /// <summary>Proposals beyond this many in the mailbox are refused as too many requests.</summary>
    public const int ProposalsMax = 64 * 1024;

    /// <summary>Peer messages beyond this many are dropped; Raft repeats what matters.</summary>
    public const int MessagesMax = 16 * 1024;

    private long _messageBytes;

    /// <summary>Peer messages are dropped while those that wait carry more bytes of entries than this.</summary>
    public long MessageBytesMax { get; set; } = 256L << 20;

    /// <summary>Requests to replicate.</summary>
    public Mailbox<PendingRequest> Proposals { get; } = new(signal, ProposalsMax);

    /// <summary>Appends that are durable.</summary>
    public Mailbox<StorageAppend> Persisted { get; } = new(signal);

    /// <summary>What the apply loop has done.</summary>
    public Mailbox<ApplyReport> Applied { get; } = new(signal);

    /// <summary>Messages from other members; see <see cref="TryPost"/> and <see cref="TakeMessages"/>.</summary>
    private Mailbox<Message> Messages { get; } = new(signal, MessagesMax);

    /// <summary>Reports of the transport.</summary>
    public Mailbox<PeerReport> Reports { get; } = new(signal);

    /// <summary>Requests to transfer leadership.</summary>
    public Mailbox<LeaderTransferRequest> Transfers { get; } = new(signal);

    /// <summary>Posts a message of another member. Returns false, and drops it, if too many messages or bytes wait.</summary>
    public bool TryPost(Message message)
    {
        long bytes = BytesOf(message);
        if (bytes > 0 && Interlocked.Add(ref _messageBytes, bytes) > MessageBytesMax + bytes)
        {
            Interlocked.Add(ref _messageBytes, -bytes);
            return false;
        }

        if (Messages.TryPost(message))
            return true;
        Interlocked.Add(ref _messageBytes, -bytes);
        return false;
    }

    /// <summary>All messages waiting, for the loop.</summary>
    public List<Message> TakeMessages()
    {
        List<Message> messages = Messages.TakeAll();
        long bytes = 0;
        foreach (Message message in messages)
            bytes += BytesOf(message);
        if (bytes > 0)
            Interlocked.Add(ref _messageBytes, -bytes);
        return messages;
    }

    /// <summary>The size of the entries in a message.</summary>
    public static long BytesOf(Message message)
    {
        IReadOnlyList<Entry>? entries = message switch
        {
            AppendEntries append => append.Entries,
            Proposal proposal => proposal.Entries,
            _ => null,
        };
        long bytes = 0;
        for (int i = 0; entries is not null && i < entries.Count; i++)
            bytes += entries[i].Data.Length;
        return bytes;
    }

    /// <summary>Requests for Raft's status. They are not answered after the loop has stopped.</summary>
    public Mailbox<TaskCompletionSource<RaftStatus>> StatusDemands { get; } = new(signal);

    /// <summary>Wakes the loop: a read waits, or the member stops.</summary>
    public void Wake() => signal.Set();
}

/// <summary>What the apply loop reports to the consensus loop.</summary>
internal abstract record ApplyReport
{
    /// <summary>Entries have been handed to the state machine; their responses may be stepped.</summary>
    public sealed record Done(StorageApply Apply) : ApplyReport;

    /// <summary>
    /// A configuration change has been applied to the membership, or refused, in which case Raft only learns that it is dealt with.
    /// </summary>
    /// <param name="Change">What Raft is told.</param>
    /// <param name="Index">The entry.</param>
    /// <param name="Waiter">The request that waits for it on this member, if any.</param>
    /// <param name="Refusal">The reason if it was refused. The waiter is answered after Raft has been informed.</param>
    /// <param name="RemovesSelf">This member is not in the cluster any more.</param>
    public sealed record Configuration(ConfChangeV2 Change, ulong Index, PendingRequest? Waiter, EtcdError? Refusal, bool RemovesSelf = false) : ApplyReport;

    /// <summary>The empty entry that opens a leader's term has been applied: everything before that term is, too.</summary>
    public sealed record FirstOfTerm(ulong Term) : ApplyReport;

    /// <summary>The state machine contains everything up to this index, so older entries need not stay in memory.</summary>
    /// <param name="Index">The last applied entry.</param>
    /// <param name="ConfState">The configuration as of that entry.</param>
    /// <param name="DropUpTo">Entries up to this index are not kept for slow followers either; 0 for none.</param>
    public sealed record Snapshot(ulong Index, ConfState ConfState, ulong DropUpTo) : ApplyReport;

    /// <summary>A leader's snapshot has been installed: everything up to its index is applied.</summary>
    public sealed record Installed(ulong Term) : ApplyReport;
}

/// <summary>What the transport reports to the consensus loop.</summary>
internal abstract record PeerReport
{
    /// <summary>A message to a member was dropped, or its connection broke.</summary>
    public sealed record Unreachable(MemberId Id) : PeerReport;

    /// <summary>The process of a member has ended.</summary>
    public sealed record Ended(MemberId Id) : PeerReport;

    /// <summary>The transfer of a snapshot to a member has ended.</summary>
    public sealed record SnapshotEnded(MemberId Id, bool Delivered) : PeerReport;

    /// <summary>Entries for a follower have been read from the log files, and are to be sent.</summary>
    public sealed record EntriesRead(AppendEntries Append) : PeerReport;

    /// <summary>A peer says that this member was removed from the cluster.</summary>
    public sealed record SelfRemoved : PeerReport;
}

/// <summary>
/// A request to make another voter the leader. The result is null when this member has seen it lead, or the reason why it does not.
/// </summary>
internal sealed class LeaderTransferRequest(MemberId to, long deadline, TaskCreationOptions continuations, CancellationToken cancellation)
    : TaskCompletionSource<EtcdError?>(continuations)
{
    /// <summary>The member that is to become the leader.</summary>
    public MemberId To => to;

    /// <summary>The timestamp at which the request fails.</summary>
    public long Deadline => deadline;

    /// <summary>Fires when the caller no longer waits.</summary>
    public CancellationToken Cancellation => cancellation;

    /// <summary>True if the request fails as soon as this member has lost the connection to the other one.</summary>
    public bool NeedsConnection { get; init; }

    /// <summary>True if an operator asks. Priorities do not undo that at once.</summary>
    public bool IsChoice { get; init; }

    /// <summary>When Raft was asked last, as a timestamp.</summary>
    public long AskedAt { get; set; } = long.MinValue;
}
