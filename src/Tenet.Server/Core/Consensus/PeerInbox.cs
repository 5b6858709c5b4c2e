using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Errors;
using Tenet.Raft;
using Tenet.Server.Errors;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.State.Members;
using Tenet.Wal;

namespace Tenet.Server.Consensus;

/// <summary>Messages from other members, and reports of the transport (docs/spec/consensus.md, 4.5, 4.6 and 4.10). Any thread.</summary>
internal sealed class PeerInbox(
    LocalMember member, EngineState state, IHealing healing, Action<ulong> markCopied, MemberStore members, ConsensusInbox consensus, SnapshotFiles snapshots)
{
    /// <summary>The number of databases that may arrive at once. A leader sends one at a time; others come from former leaders.</summary>
    private const int ReceivingMax = 4;

    /// <summary>The number of reports of unreachable members that may wait. One for each member would be enough.</summary>
    private const int UnreachableMax = 1_024;

    private int _receiving;

    /// <summary>True while a database arrives.</summary>
    public bool IsReceiving => Volatile.Read(ref _receiving) > 0;

    /// <summary>Posts a message to the consensus loop.</summary>
    /// <returns>Null, or the reason why it was dropped.</returns>
    public string? Receive(Message message)
    {
        if (Refusal(message) is { } refusal)
            return refusal.Message;
        if (message is InstallSnapshot)
            return PeerErrors.SnapshotWithoutDatabase.Message;
        return consensus.TryPost(message) ? null : PeerErrors.InboxFull.Message;
    }

    /// <summary>Begins to receive a snapshot.</summary>
    /// <exception cref="RefusalException">It is not for this member, it has keys of API version 2, or too many arrive.</exception>
    /// <exception cref="IOException">Writing to the disk failed.</exception>
    public IncomingSnapshot Receive(InstallSnapshot message)
    {
        if (Refusal(message) is { } refusal)
            throw refusal.ToException();
        if (message.Snapshot.IsEmpty)
            throw PeerErrors.EmptySnapshot.ToException();
        if (IsRequested(message) && !healing.Database.IsAwaited)
            throw PeerErrors.DatabaseNotRequested.ToException();
        if (V2StoreDocument.HasKeys(message.Snapshot.Data))
            RefuseV2Keys();
        if (Interlocked.Increment(ref _receiving) > ReceivingMax)
        {
            Interlocked.Decrement(ref _receiving);
            throw PeerErrors.TooManySnapshots.ToException();
        }

        try
        {
            ulong index = message.Snapshot.Index;
            ReceivedDatabase database = IsRequested(message) ? snapshots.ReceiveRequestedDatabase(index) : snapshots.ReceiveDatabase(index);
            return new Arrival(this, message, database, CopySpace.Beside(database.Files, database.Path));
        }
        catch
        {
            Interlocked.Decrement(ref _receiving);
            throw;
        }
    }

    /// <summary>A message to a member was dropped.</summary>
    public void ReportUnreachable(MemberId id)
    {
        if (consensus.Reports.Count < UnreachableMax)
            consensus.Reports.TryPost(new PeerReport.Unreachable(id));
    }

    /// <summary>The process of a member has ended.</summary>
    public void ReportGone(MemberId id) => consensus.Reports.TryPost(new PeerReport.Ended(id));

    /// <summary>A snapshot's transfer has ended.</summary>
    public void ReportSnapshot(MemberId id, bool delivered) => consensus.Reports.TryPost(new PeerReport.SnapshotEnded(id, delivered));

    /// <summary>A peer says that this member was removed.</summary>
    public void ReportRemoved() => consensus.Reports.TryPost(new PeerReport.SelfRemoved());

    /// <summary>A database that the healing has asked for has no term: it may come from any member, and Raft does not see it.</summary>
    private static bool IsRequested(InstallSnapshot message) => message.Term == 0;

    /// <summary>
    /// This member's next Raft snapshot would drop the keys, and so would each etcd that gets it. Neither Raft nor the disk has seen the leader's snapshot
    /// yet, so the member stops like one that is down, and the leader sends it again after the next start.
    /// </summary>
    private void RefuseV2Keys()
    {
        if (member.Options.DropsV2Keys)
        {
            member.Log.Warn("the leader has keys of API version 2, which this member drops because of --v2-deprecation");
            return;
        }

        state.BackgroundFailure = new MemberStartException(
            "the leader has keys of etcd's API version 2, which Tenet would drop. Follow \"v2 data\" in docs/migration.md, and start Tenet again. "
            + "If nobody needs them, start it with --v2-deprecation=write-only-drop-data");
        throw PeerErrors.SnapshotHasV2Keys.ToException();
    }

    private void Post(InstallSnapshot message, ReceivedDatabase database)
    {
        member.Log.Info(
            "received and saved database snapshot",
            new LogField("from", new MemberId(message.From)),
            new LogField("snapshot-index", message.Snapshot.Index),
            new LogField("bytes", database.Length));

        // The transfer may have taken long.
        if (state.Forks.Contains(message.From))
            throw PeerErrors.SenderForked.ToException();

        // Once Raft has recorded the snapshot, any later start may put this database in place.
        if (!IsRequested(message))
            markCopied(message.Snapshot.Index);
        bool isPosted = IsRequested(message) ? healing.Database.Offers.TryPost(new OfferedDatabase(database.Path, message.From)) : consensus.TryPost(message);
        if (!isPosted)
            throw new IOException(PeerErrors.InboxFull.Message);
    }

    private long Now => member.Clock.GetTimestamp();

    private void Measure(long startedAt, long receivedAt)
    {
        member.Metrics.ReceivedFsync.Observe(member.Clock.GetElapsedTime(receivedAt).TotalSeconds);
        member.Metrics.ReceivedSave.Observe(member.Clock.GetElapsedTime(startedAt).TotalSeconds);
    }

    private EtcdError? Refusal(Message message)
    {
        if (state.Forks.Contains(message.From))
            return PeerErrors.SenderForked;
        if (members.Current.WasRemoved(message.From))
        {
            member.Log.Warn(
                "rejected Raft message from removed member",
                member.IdField,
                new LogField("removed-member-id", new MemberId(message.From)));
            return PeerErrors.SenderRemoved;
        }

        if (message.To != member.MemberId)
        {
            member.Log.Warn(
                "rejected Raft message to mismatch member",
                member.IdField,
                new LogField("mismatch-member-id", new MemberId(message.To)));
            return PeerErrors.WrongReceiver;
        }

        return state.Stopping ? EtcdErrors.Stopped : null;
    }

    private sealed class Arrival(PeerInbox inbox, InstallSnapshot message, ReceivedDatabase database, CopySpace space) : IncomingSnapshot
    {
        private readonly long _startedAt = inbox.Now;
        private bool _disposed;

        public override void Write(ReadOnlySpan<byte> bytes)
        {
            if (database.Length == 0)
                space.Require(State.Backends.ReceivedImage.LengthOf(bytes));
            space.Take(bytes.Length);
            database.Write(bytes);
        }

        public override void Complete()
        {
            long receivedAt = inbox.Now;
            State.Backends.ReceivedImage.Protect(database.File);
            database.Complete();
            inbox.Measure(_startedAt, receivedAt);
            inbox.Post(message, database);
        }

        public override void Dispose()
        {
            if (_disposed)
                return;
            _disposed = true;
            database.Dispose();
            Interlocked.Decrement(ref inbox._receiving);
        }
    }
}
