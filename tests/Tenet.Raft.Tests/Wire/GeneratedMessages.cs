using Google.Protobuf;
using Tenet.Foundation.Randomness;
using Proto = Tenet.Protocol.Raftpb;

namespace Tenet.Raft.Tests.Wire;

/// <summary>
/// raftpb messages of the generated code: random ones, and the same message with exactly the fields that etcd 3.7 assigns.
/// </summary>
internal static class GeneratedMessages
{
    public static readonly Proto.MessageType[] Kinds =
    [
        Proto.MessageType.MsgProp, Proto.MessageType.MsgApp, Proto.MessageType.MsgAppResp, Proto.MessageType.MsgVote, Proto.MessageType.MsgVoteResp,
        Proto.MessageType.MsgSnap, Proto.MessageType.MsgHeartbeat, Proto.MessageType.MsgHeartbeatResp, Proto.MessageType.MsgTransferLeader,
        Proto.MessageType.MsgTimeoutNow, Proto.MessageType.MsgReadIndex, Proto.MessageType.MsgReadIndexResp, Proto.MessageType.MsgPreVote,
        Proto.MessageType.MsgPreVoteResp,
    ];

    /// <summary>A message with every field that any kind has, as 3.5 sends it, or with each left out at random.</summary>
    public static Proto.Message Random(SeededRandom random, Proto.MessageType kind, bool everyField)
    {
        bool Has() => everyField || random.Chance(0.7);
        Proto.Message message = new() { Type = kind, To = Number(random), From = Number(random) };
        if (Has())
            message.Term = Number(random);
        if (Has())
            message.LogTerm = Number(random);
        if (Has())
            message.Index = Number(random);
        for (int i = random.Next(4); i > 0; i--)
            message.Entries.Add(Entry(random, everyField));
        if (Has())
            message.Commit = Number(random);
        if (Has())
            message.Snapshot = Snapshot(random, everyField);
        if (Has())
            message.Reject = random.Chance(0.5);
        if (Has())
            message.RejectHint = Number(random);
        if (Has())
            message.Context = random.Chance(0.3) ? ByteString.CopyFromUtf8("CampaignTransfer") : Bytes(random, 20);
        if (kind == Proto.MessageType.MsgApp)
        {
            for (int i = 0; i < message.Entries.Count; i++)
                message.Entries[i].Index = unchecked(message.Index + 1 + (ulong)i);
        }

        // Only entries with so much data tell of a lost leader.
        if (IsOfElection(kind) && message.Entries is [var first, ..])
            first.Data = ByteString.CopyFrom(BitConverter.GetBytes(random.Next(int.MaxValue)));
        return message;
    }

    public static Proto.Entry Entry(SeededRandom random, bool everyField)
    {
        bool Has() => everyField || random.Chance(0.7);
        Proto.Entry entry = new();
        if (Has())
            entry.Type = (Proto.EntryType)random.Next(3);
        if (Has())
            entry.Term = Number(random);
        if (Has())
            entry.Index = Number(random);
        if (Has())
            entry.Data = Bytes(random, 300);
        return entry;
    }

    public static Proto.ConfState ConfState(SeededRandom random, bool everyField)
    {
        Proto.ConfState state = new();
        foreach (var list in new[] { state.Voters, state.Learners, state.VotersOutgoing, state.LearnersNext })
        {
            for (int i = random.Next(4); i > 0; i--)
                list.Add(Number(random));
        }

        if (everyField || random.Chance(0.7))
            state.AutoLeave = random.Chance(0.5);
        return state;
    }

    public static Proto.Snapshot Snapshot(SeededRandom random, bool everyField)
    {
        Proto.Snapshot snapshot = new()
        {
            Metadata = new Proto.SnapshotMetadata { ConfState = ConfState(random, everyField), Index = Number(random), Term = Number(random) },
        };
        if (random.Chance(0.5))
            snapshot.Data = ByteString.CopyFrom(Bytes(random, 200).ToByteArray().Append((byte)1).ToArray());
        return snapshot;
    }

    /// <summary>The same message with the fields of docs/spec/consensus.md, 1.1.1, and no others.</summary>
    public static Proto.Message Assigned(Proto.Message full)
    {
        Proto.Message sparse = new() { Type = full.Type, To = full.To, From = full.From };
        bool carriesTerm = full.Type is not (Proto.MessageType.MsgProp or Proto.MessageType.MsgReadIndex);
        if (carriesTerm)
            sparse.Term = full.Term;
        switch (full.Type)
        {
            case Proto.MessageType.MsgProp:
                AddEntries(sparse, full);
                break;
            case Proto.MessageType.MsgReadIndex:
                // Only Tenet assigns logTerm here (docs/spec/writes.md).
                if (full.LogTerm > 0)
                    sparse.LogTerm = full.LogTerm;
                AddEntries(sparse, full);
                break;
            case Proto.MessageType.MsgApp:
                (sparse.Index, sparse.LogTerm, sparse.Commit) = (full.Index, full.LogTerm, full.Commit);
                AddEntries(sparse, full);
                break;
            case Proto.MessageType.MsgAppResp when full.Reject:
                (sparse.Index, sparse.LogTerm, sparse.Reject, sparse.RejectHint) = (full.Index, full.LogTerm, true, full.RejectHint);
                break;
            case Proto.MessageType.MsgAppResp when full.HasIndex:
                sparse.Index = full.Index;
                break;
            case Proto.MessageType.MsgVote:
            case Proto.MessageType.MsgPreVote:
                (sparse.Index, sparse.LogTerm) = (full.Index, full.LogTerm);
                if (full.Context.ToStringUtf8() == "CampaignTransfer")
                    sparse.Context = full.Context;
                break;
            case Proto.MessageType.MsgVoteResp when full.Reject:
            case Proto.MessageType.MsgPreVoteResp when full.Reject:
                sparse.Reject = true;
                break;
            case Proto.MessageType.MsgSnap:
                sparse.Snapshot = Assigned(full.Snapshot);
                break;
            case Proto.MessageType.MsgHeartbeat:
                // Only Tenet assigns reject and logTerm here (docs/spec/fitness.md).
                sparse.Commit = full.Commit;
                if (full.Reject)
                    sparse.Reject = true;
                if (full.LogTerm > 0)
                    sparse.LogTerm = full.LogTerm;
                AddContext(sparse, full);
                break;
            case Proto.MessageType.MsgHeartbeatResp:
                // Only Tenet assigns more than the context here, and reject in the next kind (docs/spec/fitness.md, docs/spec/sites.md).
                if (full.LogTerm > 0)
                    sparse.LogTerm = full.LogTerm;
                if (full.Reject)
                    sparse.Reject = true;
                if (full.RejectHint > 0)
                    sparse.RejectHint = full.RejectHint;
                if (full.Index > 0)
                    sparse.Index = full.Index;
                sparse.Entries.AddRange(full.Entries.Select(static entry => entry.Index == 0 ? new Proto.Entry() : new Proto.Entry { Index = entry.Index }));
                AddContext(sparse, full);
                break;
            case Proto.MessageType.MsgTimeoutNow when full.Reject:
                sparse.Reject = true;
                break;
            case Proto.MessageType.MsgReadIndexResp:
                sparse.Index = full.Index;
                AddEntries(sparse, full);
                break;
        }

        // Only Tenet assigns these (docs/spec/fitness.md).
        foreach (Proto.Entry lost in full.Entries.Where(entry => IsOfElection(full.Type) && entry.Data.Length == sizeof(uint)))
        {
            Proto.Entry entry = new() { Data = lost.Data };
            if (lost.Term > 0)
                entry.Term = lost.Term;
            if (lost.Index > 0)
                entry.Index = lost.Index;
            sparse.Entries.Add(entry);
        }

        return sparse;
    }

    public static Proto.Snapshot Assigned(Proto.Snapshot? full)
    {
        Proto.SnapshotMetadata? metadata = full?.Metadata;
        Proto.Snapshot snapshot = new()
        {
            Metadata = new Proto.SnapshotMetadata
            {
                ConfState = Assigned(metadata?.ConfState),
                Index = metadata?.Index ?? 0,
                Term = metadata?.Term ?? 0,
            },
        };
        if (full is { HasData: true, Data.Length: > 0 })
            snapshot.Data = full.Data;
        return snapshot;
    }

    public static Proto.ConfState Assigned(Proto.ConfState? full)
    {
        // A missing membership is written as an empty one, which has auto_leave.
        Proto.ConfState state = new();
        if (full is null)
        {
            state.AutoLeave = false;
            return state;
        }

        state.Voters.AddRange(full.Voters);
        state.Learners.AddRange(full.Learners);
        state.VotersOutgoing.AddRange(full.VotersOutgoing);
        state.LearnersNext.AddRange(full.LearnersNext);
        if (full.HasAutoLeave)
            state.AutoLeave = full.AutoLeave;
        return state;
    }

    public static Proto.Entry Assigned(Proto.Entry full)
    {
        Proto.Entry entry = new();
        if (full.HasType)
            entry.Type = full.Type;
        if (full.HasTerm)
            entry.Term = full.Term;
        if (full.HasIndex)
            entry.Index = full.Index;
        if (full.HasData)
            entry.Data = full.Data;
        return entry;
    }

    /// <summary>Numbers of every encoded length, zero and the largest one included.</summary>
    public static ulong Number(SeededRandom random) => random.Chance(0.2) ? 0 : random.NextUInt64() >> random.Next(64);

    private static bool IsOfElection(Proto.MessageType kind) =>
        kind is Proto.MessageType.MsgVote or Proto.MessageType.MsgVoteResp or Proto.MessageType.MsgPreVote or Proto.MessageType.MsgPreVoteResp or Proto.MessageType.MsgTimeoutNow;

    private static ByteString Bytes(SeededRandom random, int lengthMax)
    {
        byte[] bytes = new byte[random.Next(lengthMax)];
        random.Fill(bytes);
        return ByteString.CopyFrom(bytes);
    }

    private static void AddEntries(Proto.Message sparse, Proto.Message full)
    {
        foreach (Proto.Entry entry in full.Entries)
            sparse.Entries.Add(Assigned(entry));
    }

    private static void AddContext(Proto.Message sparse, Proto.Message full)
    {
        if (full.Context.Length > 0)
            sparse.Context = full.Context;
    }
}
