using System.Buffers.Binary;

namespace Tenet.Raft.Wire;

/// <summary>The wire form of a message: one shape for all kinds, where null means that the field is absent.</summary>
internal ref struct MessageFields
{
    private static readonly byte[] CampaignTransfer = "CampaignTransfer"u8.ToArray();

    public int Type;
    public ulong To;
    public ulong From;
    public ulong? Term;
    public ulong? LogTerm;
    public ulong? Index;
    public IReadOnlyList<Entry> Entries;
    public ulong? Commit;
    public Snapshot? Snapshot;
    public bool? Reject;
    public ulong? RejectHint;
    public ReadOnlyMemory<byte> Context;

    /// <summary>In heartbeats and their responses. The field has one byte more, because etcd 3.5 writes 0 for nothing.</summary>
    private readonly ulong? SpareBytes => LogTerm > 0 ? LogTerm - 1 : null;

    /// <summary>The fields that this message assigns (docs/spec/consensus.md, 1.1.1).</summary>
    public static MessageFields Of(Message message)
    {
        MessageFields fields = new()
        {
            Type = (int)message.Type,
            To = message.To,
            From = message.From,
            Term = message.Term,
            Entries = [],
        };
        switch (message)
        {
            case Proposal { Number: 0 } plain:
                fields.Term = null;
                fields.Entries = plain.Entries;
                break;
            case Proposal bound:
                fields.Commit = bound.Number;
                fields.Index = bound.CheckedIndex > 0 ? bound.CheckedIndex : null;
                fields.Entries = bound.Entries;
                break;
            case ProposalReceipt receipt:
                (fields.Commit, fields.Index) = (receipt.Number, receipt.Index);
                break;
            case AppendEntries append:
                (fields.LogTerm, fields.Index, fields.Commit) = (append.LogTerm, append.Index, append.Commit);
                fields.Entries = append.Entries;
                break;
            case AppendResponse { Reject: true } rejected:
                (fields.LogTerm, fields.Index) = (rejected.LogTerm, rejected.Index);
                (fields.Reject, fields.RejectHint) = (true, rejected.RejectHint);
                break;
            case AppendResponse { OnlyTerm: false } accepted:
                fields.Index = accepted.Index;
                break;
            case VoteRequest request:
                (fields.LogTerm, fields.Index) = (request.LogTerm, request.Index);
                fields.Context = request.Transfer ? CampaignTransfer : default(ReadOnlyMemory<byte>);
                fields.Entries = AsEntries(request.LostLeaders);
                break;
            case VoteResponse response:
                fields.Reject = response.Reject ? true : null;
                fields.Entries = AsEntries(response.LostLeaders);
                break;
            case InstallSnapshot install:
                fields.Snapshot = install.Snapshot;
                break;
            case Heartbeat heartbeat:
                fields.Commit = heartbeat.Commit;
                fields.Context = heartbeat.Context;
                fields.LogTerm = heartbeat.SpareBytes + 1;
                fields.Reject = heartbeat.IsSpareUnknown ? true : null;
                break;
            case HeartbeatResponse response:
                fields.Context = response.Context;
                fields.Reject = response.IsUnfit ? true : null;
                fields.RejectHint = response.Priority > 0 ? response.Priority : null;
                fields.Index = response.Delay > 0 ? response.Delay : null;
                fields.LogTerm = response.SpareBytes + 1;
                fields.Entries = response.Unconnected.Count == 0 ? [] : response.Unconnected.Select(static id => new Entry { Index = id }).ToArray();
                break;
            case TimeoutNow order:
                fields.Reject = order.IsChoice ? true : null;
                fields.Entries = AsEntries(order.LostLeaders);
                break;
            case ReadIndexRequest request:
                fields.Term = null;
                fields.LogTerm = request.AskedInTerm > 0 ? request.AskedInTerm : null;
                fields.Entries = request.Entries;
                break;
            case ReadIndexResponse response:
                fields.Index = response.Index;
                fields.Entries = response.Entries;
                break;
        }

        return fields;
    }

    /// <summary>The message that these fields make, or a <see cref="ForeignMessage"/>.</summary>
    public readonly Message ToMessage()
    {
        ulong term = Term ?? 0;
        ulong index = Index ?? 0;
        ulong logTerm = LogTerm ?? 0;
        return (MessageType)Type switch
        {
            MessageType.MsgProp => new Proposal(To, From, Entries),
            Proposal.BoundType when Commit > 0 => new Proposal(To, From, Entries) { Term = term, Number = Commit.Value, CheckedIndex = index },
            ProposalReceipt.WireType => new ProposalReceipt(To, From, term, Commit ?? 0, index),
            MessageType.MsgApp => new AppendEntries(To, From, term, logTerm, index, Contiguous(index, Entries), Commit ?? 0),
            MessageType.MsgAppResp => new AppendResponse(To, From, term, index)
            {
                Reject = Reject ?? false,
                RejectHint = RejectHint ?? 0,
                LogTerm = logTerm,
                OnlyTerm = Index is null && Reject is not true,
            },
            MessageType.MsgVote or MessageType.MsgPreVote => new VoteRequest(
                To, From, term, (MessageType)Type == MessageType.MsgPreVote, logTerm, index, Context.Span.SequenceEqual(CampaignTransfer))
            {
                LostLeaders = LostLeadersIn(Entries),
            },
            MessageType.MsgVoteResp or MessageType.MsgPreVoteResp => new VoteResponse(
                To, From, term, (MessageType)Type == MessageType.MsgPreVoteResp, Reject ?? false)
            {
                LostLeaders = LostLeadersIn(Entries),
            },
            MessageType.MsgSnap => new InstallSnapshot(To, From, term, Snapshot ?? Raft.Snapshot.Empty),
            MessageType.MsgHeartbeat => new Heartbeat(To, From, term, Commit ?? 0, Context) { SpareBytes = SpareBytes, IsSpareUnknown = Reject ?? false },
            MessageType.MsgHeartbeatResp => new HeartbeatResponse(To, From, term, Context)
            {
                IsUnfit = Reject ?? false,
                Priority = RejectHint ?? 0,
                Delay = index,
                SpareBytes = SpareBytes,
                Unconnected = Entries.Count == 0 ? [] : Entries.Select(static entry => entry.Index).ToArray(),
            },
            MessageType.MsgTransferLeader => new TransferLeader(To, From, term),
            MessageType.MsgTimeoutNow => new TimeoutNow(To, From, term) { IsChoice = Reject ?? false, LostLeaders = LostLeadersIn(Entries) },
            MessageType.MsgReadIndex => new ReadIndexRequest(To, From, Entries) { AskedInTerm = logTerm },
            MessageType.MsgReadIndexResp => new ReadIndexResponse(To, From, term, index, Entries),
            _ => new ForeignMessage(To, From, term, Type),
        };
    }

    private static Entry[] AsEntries(IReadOnlyList<LostLeader> leaders) => [.. leaders.Select(AsEntry)];

    private static Entry AsEntry(LostLeader leader)
    {
        byte[] age = new byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32BigEndian(age, leader.AgeSeconds);
        return new Entry { Index = leader.Id, Term = leader.Term, Data = age };
    }

    private static LostLeader[] LostLeadersIn(IReadOnlyList<Entry> entries) => entries
        .Where(static entry => entry.Data.Length == sizeof(uint))
        .Select(static entry => new LostLeader(entry.Index, entry.Term, BinaryPrimitives.ReadUInt32BigEndian(entry.Data.Span)))
        .ToArray();

    private static IReadOnlyList<Entry> Contiguous(ulong previous, IReadOnlyList<Entry> entries)
    {
        for (int i = 0; i < entries.Count; i++)
        {
            if (entries[i].Index != unchecked(previous + 1 + (ulong)i))
                throw new RaftWireException($"entry {i} after index {previous} has the index {entries[i].Index}");
        }

        return entries;
    }
}
