using Tenet.Foundation;
using Tenet.Raft.Log;
using Tenet.Raft.Quorum;
using Tenet.Raft.Tracking;

namespace Tenet.Raft.Roles;

/// <summary>Appends proposals to the log, replicates the log, and advances the commit index (docs/spec/consensus.md, 1.5.1).</summary>
internal sealed class Leader : Role
{
    private readonly Replicator _replicator;
    private readonly ConfChangeGuard _confChanges;
    private readonly ReadQueue _reads = new();
    private readonly List<ReadIndexRequest> _readsBeforeFirstCommit = [];
    private int _heartbeatElapsed;
    private ulong _uncommittedBytes;

    /// <summary>A leader that has yet to <see cref="Open"/> its term.</summary>
    public Leader(RaftCore core)
        : base(core)
    {
        _replicator = new Replicator(core);
        // The uncommitted entries may contain a configuration change, so no new one is accepted until they are applied.
        _confChanges = new ConfChangeGuard(core) { PendingIndex = core.Log.LastIndex };
    }

    /// <inheritdoc/>
    public override RaftRole Kind => RaftRole.Leader;

    /// <summary>The member that leadership is being handed to, 0 for none. While there is one, proposals are dropped.</summary>
    public ulong Transferee { get; private set; }

    private EntryLog Log => Core.Log;

    /// <summary>Appends the empty entry, with which everything before it can be committed.</summary>
    public void Open()
    {
        Entry empty = new(0, 0, EntryType.Normal, default);
        TryAppend(new ReadOnlySpan<Entry>(in empty));
    }

    /// <summary>Sends all members the entries and the commit index that they lack.</summary>
    public void Announce() => _replicator.Broadcast();

    /// <inheritdoc/>
    public override void Tick()
    {
        _heartbeatElapsed++;
        Core.ElectionElapsed++;
        if (Core.ElectionElapsed >= Core.Options.ElectionTicks)
        {
            Core.ElectionElapsed = 0;
            if (Core.Options.CheckQuorum && !CheckQuorum())
                return;
            // A leadership transfer that has not finished within an election timeout is aborted.
            Transferee = 0;
        }

        if (_heartbeatElapsed >= Core.Options.HeartbeatTicks)
        {
            _heartbeatElapsed = 0;
            _replicator.BroadcastHeartbeat(_reads.HeartbeatContext());
        }
    }

    /// <inheritdoc/>
    public override StepResult Propose(ReadOnlySpan<Entry> entries, ulong from)
    {
        // A leader that was removed from the cluster accepts no new proposals.
        if (entries.IsEmpty || !Core.Members.TryGet(Core.Id, out _))
            return StepResult.Dropped;
        if (Transferee != 0)
        {
            Core.Debug($"{Core.Id:x} [term {Core.Term}] transfer leadership to {Transferee:x} is in progress; dropping proposal");
            return StepResult.Dropped;
        }

        if (ConfChangeGuard.Concerns(entries))
        {
            Entry[] reviewed = entries.ToArray();
            if (!_confChanges.Review(reviewed))
                return StepResult.Dropped;
            entries = reviewed;
        }

        if (!TryAppend(entries))
            return StepResult.Dropped;
        _replicator.Broadcast();
        return StepResult.Accepted;
    }

    /// <summary>Entries have been applied here, so they count no longer as uncommitted.</summary>
    public void OnApplied(ReadOnlySpan<Entry> entries) =>
        _uncommittedBytes -= Math.Min(_uncommittedBytes, Replicator.PayloadBytes(entries));

    /// <summary>Leaves the joint configuration, if it is one to be left automatically and everything up to it has been applied.</summary>
    public void MaybeLeaveJoint()
    {
        if (!Core.Config.AutoLeave || Log.Applied < _confChanges.PendingIndex)
            return;
        // The entry has no data, so it is never refused for its size. It is dropped during a leadership transfer; the next applied entry, here or on
        // the new leader, then proposes it again.
        Entry leave = new(0, 0, EntryType.ConfChangeV2, default);
        if (Propose(new ReadOnlySpan<Entry>(in leave), Core.Id) == StepResult.Accepted)
            Core.Info($"initiating automatic transition out of joint configuration {Core.Config}");
        else
            Core.Debug($"not initiating automatic transition out of joint configuration {Core.Config}: raft proposal dropped");
    }

    /// <summary>Handles a configuration change: fewer acknowledgements may now suffice to commit, and new members need entries.</summary>
    public void OnConfigChanged()
    {
        if (MaybeCommit())
            _replicator.Broadcast();
        else
            _replicator.BroadcastMissing();
        if (Transferee != 0 && !Core.Config.Voters.Contains(Transferee))
            Transferee = 0;
    }

    /// <inheritdoc/>
    public override void OnReadIndex(ReadIndexRequest request)
    {
        if (request.Entries.Count == 0 || (Core.Members.TryGet(request.From, out Progress? asker) && asker.IsForeign))
            return;
        // Before its first commit a leader does not know how much was committed before its term. That is also true of a sole voter, because the
        // commit index it restarted with may be stale.
        if (!HasCommittedInTerm())
            _readsBeforeFirstCommit.Add(request);
        else
            StartRead(request);
    }

    /// <inheritdoc/>
    public override void OnTransferLeader(TransferLeader transfer)
    {
        if (!TryGetMember(transfer.From, out Progress? progress))
            return;
        if (progress.IsLearner)
        {
            Core.Debug($"{Core.Id:x} is learner. Ignored transferring leadership");
            return;
        }

        ulong target = transfer.From;
        if (Transferee == target)
        {
            Core.Info(
                $"{Core.Id:x} [term {Core.Term}] transfer leadership to {target:x} is in progress, "
                + $"ignores request to same node {target:x}");
            return;
        }

        if (Transferee != 0)
        {
            Core.Info($"{Core.Id:x} [term {Core.Term}] abort previous transferring leadership to {Transferee:x}");
            Transferee = 0;
        }

        if (target == Core.Id)
        {
            Core.Debug($"{Core.Id:x} is already leader. Ignored transferring leadership to self");
            return;
        }

        Core.Info($"{Core.Id:x} [term {Core.Term}] starts to transfer leadership to {target:x}");
        Core.ElectionElapsed = 0;
        Transferee = target;
        if (progress.Match != Log.LastIndex)
        {
            _replicator.TrySend(target, progress, sendIfEmpty: true);
            return;
        }

        Core.Send(new TimeoutNow(target, Core.Id, Core.Term));
        Core.Info($"{Core.Id:x} sends MsgTimeoutNow to {target:x} immediately as {target:x} already has up-to-date log");
    }

    /// <inheritdoc/>
    public override void OnUnreachable(ulong id)
    {
        if (!TryGetMember(id, out Progress? progress))
            return;
        // The messages in flight are probably lost.
        if (progress.State == ProgressState.Replicate)
            progress.BecomeProbe();
        Core.Debug($"{Core.Id:x} failed to send message to {id:x} because it is unreachable [{progress}]");
    }

    /// <inheritdoc/>
    public override void OnSnapshotStatus(ulong id, bool delivered)
    {
        if (!TryGetMember(id, out Progress? progress) || progress.State != ProgressState.Snapshot)
            return;
        if (delivered)
            progress.BecomeProbe();
        else
            progress.AbortSnapshot();
        Core.Debug(
            $"{Core.Id:x} snapshot {(delivered ? "succeeded" : "failed")}, resumed sending replication messages to {id:x} [{progress}]");
        // Delivered: wait for the follower's response before the next append. Failed: wait for a heartbeat before the next try.
        progress.IsFlowPaused = true;
    }

    protected override void OnAppendResponse(AppendResponse response)
    {
        if (!TryGetMember(response.From, out Progress? progress) || !Counts(response, progress))
            return;
        progress.RecentActive = true;
        if (response.Reject)
            OnRejected(response, progress);
        else if (progress.MaybeUpdate(response.Index) || (progress.Match == response.Index && progress.State == ProgressState.Probe))
            OnAccepted(response, progress);
    }

    protected override void OnHeartbeatResponse(HeartbeatResponse response)
    {
        if (!TryGetMember(response.From, out Progress? progress))
            return;
        if (progress.IsForeign)
        {
            // An append after index 0 is answered with the commit index, which shows when the member has got other data.
            Core.Send(new AppendEntries(response.From, Core.Id, Core.Term, 0, 0, [], 0));
            return;
        }

        progress.RecentActive = true;
        progress.IsFlowPaused = false;
        // A follower that lacks entries gets an append even if all were sent: they may be lost, and the response will show that. A follower that is
        // being probed gets one too: the response returns it to replication.
        if (progress.Match < Log.LastIndex || progress.State == ProgressState.Probe)
            _replicator.TrySend(response.From, progress, sendIfEmpty: true);
        if (Core.Options.ReadOnlyOption != ReadOnlyOption.Safe || response.Context.IsEmpty)
            return;
        _reads.Acknowledge(progress, response.Context.Span);
        while (_reads.TryTakeConfirmed(Core.Config.Voters, Core.Members, out (ReadIndexRequest Request, ulong Index) read))
            Answer(read.Request, read.Index);
    }

    private bool TryAppend(ReadOnlySpan<Entry> entries)
    {
        ulong payload = Replicator.PayloadBytes(entries);
        ulong limit = Core.Options.UncommittedBytesMax;
        // Always accept the first proposal, whatever its size, and any without payload. Otherwise progress might be impossible.
        if (limit != 0 && _uncommittedBytes > 0 && payload > 0 && _uncommittedBytes + payload > limit)
        {
            Core.Warn($"{Core.Id:x} appending new entries to log would exceed uncommitted entry size limit; dropping proposal");
            return false;
        }

        _uncommittedBytes += payload;
        ulong index = Log.LastIndex;
        foreach (ref readonly Entry entry in entries)
            Log.Append(entry with { Term = Core.Term, Index = ++index });
        // The leader's own acknowledgement counts once the entries are durable here.
        Core.SendAfterAppend(new AppendResponse(Core.Id, Core.Id, Core.Term, index));
        return true;
    }

    private bool CheckQuorum()
    {
        if (Core.Config.Voters.Vote(new RecentActivity(Core.Members)) != VoteResult.Won)
        {
            Core.Warn($"{Core.Id:x} stepped down to follower since quorum is not active");
            Core.BecomeFollower(Core.Term, 0);
            return false;
        }

        for (int i = 0; i < Core.Members.Count; i++)
        {
            (ulong id, Progress progress) = Core.Members.At(i);
            progress.RecentActive &= id == Core.Id;
        }

        return true;
    }

    /// <summary>A leader has every committed entry of its cluster, so an acknowledgement beyond its log comes from another history.</summary>
    private bool Counts(AppendResponse response, Progress progress)
    {
        bool acknowledges = response is { Reject: false, OnlyTerm: false };
        if (progress.IsForeign)
        {
            if (acknowledges && response.Index <= progress.ExceededIndex)
                progress.ExceededIndex = 0;
            return false;
        }

        if (!acknowledges || response.Index <= Log.LastIndex)
            return true;
        Core.Error(
            $"{Core.Id:x} does not count {response.From:x}, which has another history: it acknowledged index {response.Index}, but the log ends at "
            + $"{Log.LastIndex}. Restore that member from the same snapshot as the others, or replace it");
        progress.ExceededIndex = Log.LastIndex;
        progress.RecentActive = false;
        return false;
    }

    private void OnRejected(AppendResponse response, Progress progress)
    {
        ulong from = response.From;
        // A follower that has forgotten takes back its acknowledgements (see Follower.Retract).
        if (response.Index == 0 && response.RejectHint < progress.Match)
        {
            progress.Retract(response.RejectHint);
            _replicator.TrySend(from, progress, sendIfEmpty: true);
            return;
        }

        Core.Debug(
            $"{Core.Id:x} received MsgAppResp(rejected, hint: (index {response.RejectHint}, term {response.LogTerm})) from {from:x} "
            + $"for index {response.Index}");
        // The follower's terms up to its hint are at most the hint's term, so wherever this log has a higher one, they cannot agree.
        ulong next = response.LogTerm > 0
            ? Log.FindConflictByTerm(response.Hint).Index
            : response.RejectHint;
        if (!progress.MaybeDecrease(response.Index, next))
            return;
        Core.Debug($"{Core.Id:x} decreased progress of {from:x} to [{progress}]");
        if (progress.State == ProgressState.Replicate)
            progress.BecomeProbe();
        _replicator.TrySend(from, progress, sendIfEmpty: true);
    }

    private void OnAccepted(AppendResponse response, Progress progress)
    {
        ulong from = response.From;
        Advance(response, progress);
        if (MaybeCommit())
        {
            ReleaseReads();
            _replicator.Broadcast();
        }
        else if (from != Core.Id && progress.CanBumpCommit(Log.Committed))
        {
            _replicator.TrySend(from, progress, sendIfEmpty: true);
        }

        if (from != Core.Id)
        {
            // Several messages may fit into the window now.
            while (_replicator.TrySend(from, progress, sendIfEmpty: false))
            {
            }
        }

        if (from == Transferee && progress.Match == Log.LastIndex)
        {
            Core.Info($"{Core.Id:x} sent MsgTimeoutNow to {from:x} after received MsgAppResp");
            Core.Send(new TimeoutNow(from, Core.Id, Core.Term));
        }
    }

    private void Advance(AppendResponse response, Progress progress)
    {
        switch (progress.State)
        {
            case ProgressState.Probe:
                progress.BecomeReplicate();
                break;
            // It does not matter which snapshot has arrived: if our log continues from there, replication can resume.
            case ProgressState.Snapshot when progress.Match + 1 >= Log.FirstIndex:
                Core.Debug(
                    $"{Core.Id:x} recovered from needing snapshot, resumed sending replication messages to {response.From:x} [{progress}]");
                progress.BecomeProbe();
                progress.BecomeReplicate();
                break;
            case ProgressState.Replicate:
                progress.Release(response.Index);
                break;
        }
    }

    // Entries of earlier terms are committed with the first one of this term: counting copies of them alone is not enough.
    private bool MaybeCommit()
    {
        ulong index = Core.Config.Voters.CommittedIndex(new MatchIndexes(Core.Members));
        if (index <= Log.Committed || !Log.Contains(new EntryId(Core.Term, index)))
            return false;
        Log.CommitTo(index);
        return true;
    }

    private bool HasCommittedInTerm() => Log.TermOrZero(Log.Committed) == Core.Term;

    private void ReleaseReads()
    {
        foreach (ReadIndexRequest request in _readsBeforeFirstCommit)
            StartRead(request);
        _readsBeforeFirstCommit.Clear();
    }

    private void StartRead(ReadIndexRequest request)
    {
        if (NeedsOnlyItself || IsConfirmedBy(request) || Core.Options.ReadOnlyOption == ReadOnlyOption.LeaseBased)
        {
            Answer(request, Log.Committed);
            return;
        }

        _reads.Add(request, Log.Committed);
        if (Core.Members.TryGet(Core.Id, out Progress? self))
            _reads.Acknowledge(self);
        _replicator.BroadcastHeartbeat(_reads.HeartbeatContext());
    }

    // The only voter may be another member: the successor of a removed leader, which can elect itself.
    private bool NeedsOnlyItself => Core.Config.Voters is { IsJoint: false, Incoming.Count: 1 } voters && voters.Contains(Core.Id);

    /// <summary>
    /// A voter that asks in this term had voted in no later one when its read began, and neither had this leader. If the two are a majority, no later
    /// leader had been elected by then. That is all that a round of heartbeats would show, and no clock has a part in it.
    /// </summary>
    private bool IsConfirmedBy(ReadIndexRequest request)
    {
        if (request.AskedInTerm != Core.Term || request.From == Core.Id || Core.Floor is not null || _confChanges.PendingIndex > Log.Applied)
            return false;
        return Core.Config.Voters is { IsJoint: false, Incoming.Count: <= 3 } voters && voters.Contains(Core.Id) && voters.Contains(request.From);
    }

    private void Answer(ReadIndexRequest request, ulong index)
    {
        if (request.From == 0 || request.From == Core.Id)
            Core.Outbox.Add(new ReadState(index, request.Entries[0].Data));
        else
            Core.Send(new ReadIndexResponse(request.From, Core.Id, Core.Term, index, request.Entries));
    }

    private bool TryGetMember(ulong id, [System.Diagnostics.CodeAnalysis.NotNullWhen(true)] out Progress? progress)
    {
        if (Core.Members.TryGet(id, out progress))
            return true;
        Core.Debug($"{Core.Id:x} no progress available for {id:x}");
        return false;
    }
}
