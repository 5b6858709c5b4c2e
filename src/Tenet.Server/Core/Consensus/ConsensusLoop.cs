using System.Runtime.ExceptionServices;
using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Threads;
using Tenet.Protocol.Accounting;
using Tenet.Raft;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.Server.Requests;
using Tenet.Server.Telemetry;
using Tenet.Server.Threads;
using Tenet.State.Apply;
using Tenet.State.Members;

namespace Tenet.Server.Consensus;

/// <summary>
/// Drives Raft: ticks, proposals, reads and messages in; appends to the log loop, committed entries to the apply loop, messages to peers
/// out. It never waits for a disk, so no timer ever waits behind a sync. One Ready covers everything that arrived since the last.
/// </summary>
internal sealed class ConsensusLoop : ISharedTurn
{
    /// <summary>How long a removed member continues, so that the others learn from it that it was removed.</summary>
    private static readonly TimeSpan TimeToLeave = TimeSpan.FromSeconds(1);

    private readonly TimeProvider _clock;
    private readonly ILog _lines;
    private readonly TimeSpan _electionTimeout;
    private readonly EngineState _state;
    private readonly RaftNode _node;
    private readonly MemoryStorage _storage;
    private readonly ConsensusInbox _inbox;
    private readonly LogOutbox _log;
    private readonly ApplyInbox _apply;
    private readonly LinearizableReads _reads;
    private readonly MemberMetrics _metrics;
    private readonly Action<ReadOnlyMemory<byte>> _askReadIndex;
    private readonly long _tickInterval;
    private readonly ProposalQueue _proposals;
    private readonly BoundProposals _bound;
    private readonly WriteOutcomes _outcomes;
    private readonly RequestDeadlines _deadlines;
    private readonly OrphanedProposals _orphans;
    private readonly LeaderChanges _leaderChanges;
    private readonly RecentEvents _recentEvents;
    private readonly PeerOutbox _outbox;
    private readonly SnapshotsUnderWay _snapshots;
    private readonly PostedAppends _appends;
    private readonly FitnessMeter _meter;
    private readonly Followers _followers;
    private readonly MajorityDisks _disks;
    private readonly LeaderTransfers _transfers;
    private readonly LeaderPriority _priority;
    private readonly LeaderHandOver _handOver;
    private readonly LeaderLoss _loss;
    private readonly FormerLeaders _formerLeaders;
    private readonly ElectionCauses _elections;
    private readonly FirstElection _firstElection;
    private readonly AwaitingDisk _awaitingDisk;
    private readonly LogTail _tail;
    private readonly MemoryBudget _budget;
    private readonly MemoryPlan _memory;
    private readonly IHealing _healing;
    private readonly LossDetection _lossDetection;
    private readonly FloorKeeper _floor;
    private readonly bool _heals;
    private readonly List<(PendingRequest Waiter, ApplyOutcome Outcome)> _changes = [];

    private ConfState _confState;
    private ulong _committedTerm;
    private ulong? _sharedUntil;
    private long _heapBytes;
    private long _nextTickAt;
    private long _leaveAt = long.MaxValue;
    private bool _withOthers;

    public ConsensusLoop(
        LocalMember member,
        EngineState state,
        IHealing healing,
        MemoryBudget budget,
        MemoryPlan memory,
        RecentEvents recentEvents,
        LeaderChanges leaderChanges,
        LostLeaders lostLeaders,
        IPeerTransport peers,
        RaftNode node,
        MemoryStorage storage,
        Inboxes inboxes,
        LinearizableReads reads,
        PendingRequests pending,
        WriteOutcomes outcomes,
        MemberStore members,
        Action<IThreadPoolWorkItem>? pool)
    {
        MemberOptions options = member.Options;
        _clock = member.Clock;
        _lines = member.Log;
        _state = state;
        _node = node;
        _storage = storage;
        _inbox = inboxes.Consensus;
        _log = new LogOutbox(inboxes.Log);
        _apply = inboxes.Apply;
        _reads = reads;
        _metrics = member.Metrics;
        _askReadIndex = node.ReadIndex;
        _outcomes = outcomes;
        _bound = new BoundProposals(member, state, node, pending, new ProposalIntake(node, outcomes));
        _proposals = new ProposalQueue(member, state, peers, node, _inbox, pending, outcomes, _bound);
        _deadlines = new RequestDeadlines(member, state, peers, pending);
        _orphans = new OrphanedProposals(member, state, node, pending);
        _leaderChanges = leaderChanges;
        _recentEvents = recentEvents;
        _snapshots = new SnapshotsUnderWay(member.Clock);
        _followers = new Followers(options.ElectionTicks, peers, node);
        _disks = new MajorityDisks(member, state, node, _followers);
        _meter = new FitnessMeter(member, state, healing, peers, node, pool);
        _elections = new ElectionCauses(lostLeaders, _meter);
        _outbox = new PeerOutbox(member, peers, node, members, _apply, _snapshots, _disks, _elections);
        _awaitingDisk = new AwaitingDisk(state, node, _apply, _outbox);
        _appends = new PostedAppends(member, node);
        _transfers = new LeaderTransfers(member.Options, member.Clock, peers, node);
        _priority = new LeaderPriority(member, state, node);
        _handOver = new LeaderHandOver(member, node, _meter, _priority);
        _tickInterval = member.Clock.TimestampsOf(options.HeartbeatInterval);
        _loss = new LeaderLoss(node, options.PreVote && options.FastFailover, _tickInterval);
        _formerLeaders = new FormerLeaders(state, peers, node);
        _nextTickAt = member.Clock.GetTimestamp();
        _firstElection = new FirstElection(member, peers, node);
        _healing = healing;
        _lossDetection = new LossDetection(member.Options, state, healing, node);
        _heals = options.SelfHeal;
        _confState = storage.InitialState.ConfState;
        _budget = budget;
        _memory = memory;
        _heapBytes = memory.FirstHeapBytes;
        _electionTimeout = options.ElectionTimeout;
        _tail = new LogTail(options.SnapshotCatchUpEntries, memory.CatchUpBytes);
        Entry[] recovered = [];
        if (storage.Count > 0 && storage.Entries(storage.FirstIndex, storage.LastIndex + 1, ulong.MaxValue, out recovered) == LogRead.Found)
            _tail.Appended(recovered);
        _floor = new FloorKeeper(state, healing, node, storage);
        _floor.Publish(recovered, null);
        state.Term = node.Term;
        state.CommittedIndex = node.Commit;
        state.LastTickAt = member.Clock.GetTimestamp();
    }

    /// <summary>Called when this member is not, or no longer, the leader.</summary>
    public required Action LeadershipLost { get; init; }

    /// <summary>Called when another leader is known.</summary>
    public required Action LeaderKnown { get; init; }

    /// <summary>Called once, when the cluster has more than one member.</summary>
    public required Action OthersJoined { get; init; }

    /// <summary>Called when the memory limit has changed.</summary>
    public Action? MemoryResized { get; init; }

    public string Name => "consensus";

    public long WakeAt => Math.Min(Math.Min(_nextTickAt, _leaveAt), Math.Min(Math.Min(_reads.WakeAt, _loss.WakeAt), _proposals.WakeAt));

    public ErrandKinds Kind => ErrandKinds.Consensus;

    public bool IsBrief() => true;

    public bool RunTurn()
    {
        FollowMemoryLimit();
        long now = _clock.GetTimestamp();
        if (now >= _leaveAt)
            End();
        if (_state.BackgroundFailure is { } failure)
            ExceptionDispatchInfo.Throw(failure);
        bool worked = StepPersisted(now);
        worked |= Tick(now);
        worked |= StepApplied(now);
        if (worked)
            UpdateCrowding();
        // Read before the messages and stepped after them: the transport posts all messages of a member before it reports that the member has ended.
        List<PeerReport> reports = _inbox.Reports.TakeAll();
        worked |= StepMessages(now);
        worked |= StepReports(reports, now);
        worked |= _loss.Run(now);
        worked |= _proposals.Run(now);
        worked |= TakeTransfers(now);
        worked |= TellStatus();
        worked |= _reads.Run(now, _askReadIndex);
        if (_node.HasReady)
        {
            Dispatch(_node.TakeReady(), now);
            worked = true;
        }

        return worked;
    }

    /// <summary>Completes all requests that wait for this loop. Called after its last turn; <see cref="EngineState.Stopping"/> is set.</summary>
    public void Stop()
    {
        _reads.Stop();
        AnswerChanges();
        _deadlines.RefuseAll();
        foreach (LeaderTransferRequest request in _inbox.Transfers.TakeAll())
            request.TrySetResult(Protocol.Errors.EtcdErrors.Stopped);
        _transfers.Stop();
    }

    /// <summary>The member was removed. Only the healing can tell whether that was a part of its own replacement.</summary>
    private void End()
    {
        if (!_heals)
            throw new MemberRemovedException();
        _leaveAt = long.MaxValue;
        _healing.Log.ReportRemoved();
    }

    private bool Tick(long now)
    {
        if (now < _nextTickAt)
            return false;

        // Ticks that were missed are not repeated: they would only start elections.
        _nextTickAt = Math.Max(_nextTickAt + _tickInterval, now);
        _log.OnTick(_state.LeadsAlone);
        _floor.OnTick();
        TickFitness(now);
        if (!_floor.TakesPart())
            _firstElection.OnMuteTick();
        else
            TickRaft(now);

        // A member that was frozen has not heard from its leader meanwhile.
        if (_clock.GetElapsedTime(_state.LastTickAt, now) > _electionTimeout)
            _state.LeaderKnownSince = now;
        _state.LastTickAt = now;
        _deadlines.RefuseOverdue(now, _node, _confState);
        _orphans.OnTick(now);
        _bound.OnTick(now);
        _proposals.Release();
        _transfers.Check(now);
        return true;
    }

    private void TickFitness(long now)
    {
        Fitness measured = _meter.Measure(_appends, _storage.LastIndex, _confState, now);
        _followers.OnTick(isOwnLogSlow: Successor.Notable(_meter.LogDelay) > 0);
        _priority.OnTick(now);
        Publish(measured with { Disk = _disks.Measure(_confState) }, now);
        _handOver.OnTick(_state.Fitness.Successors, _state.Fitness.Disk.Standing, now);
        _outbox.Report = _meter.Report;
        _outbox.IsMute = _handOver.IsMute;
    }

    /// <summary>A leader that stops before its next tick must know its voters.</summary>
    private void UpdateFollowers(long now)
    {
        _followers.Update(_confState);
        Publish(_state.Fitness, now);
    }

    private void Publish(Fitness fitness, long now) =>
        _state.Fitness = fitness with { Successors = Successor.BestFirst(_followers.Voters(_confState, fitness.Connections).Select(voter => _priority.Review(voter, now))) };

    private void TickRaft(long now)
    {
        if (!_appends.HoldElectionTimer(now))
            _node.Tick();
        _firstElection.OnTick(now, _confState, IsOnlyVoter);
        CampaignIfAlone();
    }

    private bool StepPersisted(long now)
    {
        List<StorageAppend> appends = _inbox.Persisted.TakeAll();
        foreach (StorageAppend append in appends)
        {
            _appends.Stored(now);
            if (append.Snapshot is { } snapshot)
                Install(snapshot);
            if (append.HardState is { } hardState)
                _storage.SetHardState(hardState);
            if (append.Entries.Count > 0)
            {
                _storage.Append(append.Entries);
                _tail.Appended(append.Entries);
            }

            _awaitingDisk.OnStored(append, now);
        }

        _awaitingDisk.Send(now);
        return appends.Count > 0;
    }

    /// <summary>
    /// The log holds a leader's snapshot. The state machine gets it before Raft is told, so before any entry after it; entries before it may
    /// be under way there still.
    /// </summary>
    private void Install(Snapshot snapshot)
    {
        if (_storage.ApplySnapshot(snapshot))
            _tail.Clear();
        _confState = snapshot.ConfState;
        UpdateLeadsAlone();
        TellOthersJoined();

        // Both come before the applied index can reach the snapshot, and before this member can lead.
        _bound.OnSnapshot(snapshot.Term);
        _outcomes.StartAfter(snapshot.Index);
        _apply.Work.TryPost(new ApplyWork.Install(snapshot));
    }

    private bool StepApplied(long now)
    {
        List<ApplyReport> reports = _inbox.Applied.TakeAll();
        foreach (ApplyReport report in reports)
        {
            switch (report)
            {
                case ApplyReport.Done done:
                    _node.Step(done.Apply.Response);
                    _storage.MoveApplied(_node.Applied);
                    AnswerChanges();
                    break;
                case ApplyReport.Configuration configuration:
                    ApplyConfiguration(configuration, now);
                    break;
                case ApplyReport.FirstOfTerm first:
                    _committedTerm = first.Term;
                    _bound.OnTermApplied(first.Term);
                    _orphans.OnTermOpened(first.Term, now);
                    _reads.OnFirstCommitInTerm(now, _askReadIndex);
                    break;
                case ApplyReport.Snapshot snapshot:
                    Compact(snapshot, now);
                    break;
                case ApplyReport.Installed installed:
                    _bound.OnTermApplied(installed.Term);
                    break;
            }
        }

        if (reports.Count == 0)
            return false;

        // This also releases a read round whose index was applied just before the round was registered: every report is posted after its effects are visible.
        _reads.OnApplied(_state.AppliedIndex);
        UpdateLeadsAlone();
        CampaignIfAlone();
        return true;
    }

    /// <summary>
    /// The only voter campaigns without waiting for an election timeout: there can be no other leader. Raft refuses while a configuration
    /// change is not applied.
    /// </summary>
    private void CampaignIfAlone()
    {
        if (_node.Role == RaftRole.Follower && _node.Lead == 0 && IsOnlyVoter && _floor.TakesPart())
            _node.Campaign();
    }

    private bool IsOnlyVoter => _confState.Voters.Count == 1 && _confState.VotersOutgoing.Count == 0 && _confState.Voters[0] == _node.Id;

    private void ApplyConfiguration(ApplyReport.Configuration report, long now)
    {
        _confState = _node.ApplyConfChange(report.Change, report.Index);
        if (report.RemovesSelf)
            Leave(now + _clock.TimestampsOf(TimeToLeave));
        ForgetRemovedLeader(report.Change, now);
        UpdateFollowers(now);
        UpdateLeadsAlone();
        TellOthersJoined();
        if (report.Waiter is { } waiter)
            _changes.Add((waiter, new ApplyOutcome(Error: report.Refusal)));
    }

    /// <summary>
    /// Answers configuration changes once Raft knows that they, and the entries committed with them, are applied. If the caller were answered earlier,
    /// Raft could drop its next change.
    /// </summary>
    private void AnswerChanges()
    {
        foreach ((PendingRequest waiter, ApplyOutcome outcome) in _changes)
            waiter.Complete(outcome);
        _changes.Clear();
    }

    private void Leave(long at)
    {
        _proposals.IsRemoved = true;
        _leaveAt = Math.Min(_leaveAt, at);
    }

    /// <summary>
    /// If the leader was removed, starts an election without waiting for its timeout. Nothing that the leader sends is accepted any more,
    /// so proposals wait for its successor.
    /// </summary>
    private void ForgetRemovedLeader(ConfChangeV2 change, long now)
    {
        foreach (ConfChangeSingle step in change.Changes)
        {
            if (step.Type == ConfChangeType.RemoveNode && step.NodeId == _node.Lead)
                _loss.OnMemberEnded(step.NodeId, _confState.Voters, now);
        }
    }

    private void TellOthersJoined()
    {
        if (_withOthers || _confState.Voters.Count + _confState.Learners.Count <= 1)
            return;
        _withOthers = true;
        OthersJoined();
    }

    /// <summary>Removes entries from the log in memory that the applied state contains. Some are kept for slow followers.</summary>
    private void Compact(ApplyReport.Snapshot report, long now)
    {
        if (_storage.CreateSnapshot(report.Index, report.ConfState, default) is not null || report.DropUpTo != 0)
            DropEntries(report.Index, report.DropUpTo, now);
    }

    private void DropEntries(ulong snapshotIndex, ulong dropUpTo, long now)
    {
        // Raft reads its unapplied entries again before it campaigns, so they stay until Raft knows that they are applied. After a start the state
        // machine is ahead of Raft: the database already contains entries that Raft delivers again.
        ulong unneeded = Math.Max(_tail.CompactionIndex(snapshotIndex, _snapshots.NeededAfter(now), _followers.CommonIndex(_state.Fitness.Connections)), dropUpTo);
        ulong compacted = Math.Min(unneeded, _node.Applied);
        if (compacted > 0 && compacted >= _storage.FirstIndex && _storage.Compact(compacted))
        {
            _tail.Compacted(compacted);
            _lines.Info("compacted Raft logs", new LogField("compact-index", compacted));
        }
    }

    private bool StepReports(List<PeerReport> reports, long now)
    {
        foreach (PeerReport report in reports)
        {
            switch (report)
            {
                case PeerReport.Unreachable unreachable:
                    _node.ReportUnreachable(unreachable.Id);
                    break;
                case PeerReport.Ended processEnded:
                    _loss.OnMemberEnded(processEnded.Id, _confState.Voters, now);
                    break;
                case PeerReport.SnapshotEnded ended:
                    _snapshots.End(ended.Id, ended.Delivered, now);
                    _node.ReportSnapshot(ended.Id, ended.Delivered);
                    break;
                case PeerReport.EntriesRead read when _node.Role == RaftRole.Leader && _node.Term == read.Append.Term:
                    _outbox.Send([read.Append], now);
                    break;
                case PeerReport.SelfRemoved:
                    // The caller of the removal may be waiting here for it to be applied.
                    Leave(_node.Applied < _node.Commit ? now + _tickInterval : now);
                    break;
            }
        }

        return reports.Count > 0;
    }

    /// <summary>This loop notices a new memory limit for the others too, because only it has turns while the member is idle.</summary>
    private void FollowMemoryLimit()
    {
        if (_memory.HeapBytes == _heapBytes)
            return;
        _heapBytes = _memory.HeapBytes;
        _tail.BytesMax = _memory.CatchUpBytes;
        DropEntries(_storage.Snapshot()?.Index ?? 0, dropUpTo: 0, _clock.GetTimestamp());
        _inbox.MessageBytesMax = _memory.InboxBytes;
        _node.Core.LimitInflightBytes((ulong)_memory.InflightBytes);
        MemoryResized?.Invoke();
    }

    private void UpdateCrowding()
    {
        _tail.MemoryBytes = MemoryPlan.LogBytesBeside(_budget.Capacity);
        _state.IsLogCrowded = _tail.IsCrowded(_state.AppliedIndex);
    }

    private bool StepMessages(long now)
    {
        List<Message> messages = _inbox.TakeMessages();
        foreach (Message message in messages)
        {
            if (!_floor.Admits(message) || _lossDetection.Proves(message, _confState))
                continue;
            if (ElectionCauses.Concerns(message))
                _elections.OnReceived(message);
            switch (message)
            {
                case AppendEntries { Entries.Count: > 0 } when _healing.Database.RefusesEntries:
                    // To the leader this is a follower that lags.
                    break;
                case AppendEntries { Entries.Count: > 0 } when _state.IsLogCrowded && _state.AppliedIndex < _node.Commit:
                    // Only while there is something to apply, which makes space. Entries that are not committed may need further ones.
                    break;
                case Proposal proposal when _state.IsLogCrowded:
                    // To their senders, large entries are lost messages. They get no receipt meanwhile, so they do not send them again.
                    if (Admission.SmallEntriesOf(proposal) is { } small)
                        _proposals.Step(small, now);
                    break;
                case Proposal proposal:
                    _proposals.Step(proposal, now);
                    break;
                case ProposalReceipt receipt:
                    _bound.OnReceipt(receipt);
                    break;
                case VoteResponse vote:
                    _formerLeaders.OnVote(vote, _confState);
                    _node.Step(vote);
                    break;
                case Heartbeat heartbeat:
                    _node.Step(heartbeat);
                    _disks.OnHeartbeat(heartbeat);
                    break;
                case HeartbeatResponse response:
                    _followers.OnHeartbeatResponse(response);
                    _node.Step(response);
                    break;
                case TimeoutNow when _meter.IsLogStalled:
                    // The leader has to choose another member.
                    break;
                case TimeoutNow order:
                    _priority.OnTimeoutNow(order);
                    _node.Step(order);
                    break;
                default:
                    _node.Step(message);
                    break;
            }
        }

        return messages.Count > 0;
    }

    private bool TellStatus()
    {
        List<TaskCompletionSource<RaftStatus>> demands = _inbox.StatusDemands.TakeAll();
        foreach (TaskCompletionSource<RaftStatus> demand in demands)
            demand.TrySetResult(_node.Status);
        return demands.Count > 0;
    }

    private bool TakeTransfers(long now)
    {
        List<LeaderTransferRequest> requests = _inbox.Transfers.TakeAll();
        foreach (LeaderTransferRequest request in requests)
            _transfers.Add(request, now);
        return requests.Count > 0;
    }

    private void Dispatch(Ready ready, long now)
    {
        _floor.Publish(ready.Append?.Entries ?? [], ready.Append?.Snapshot);
        if (ready.SoftState is { } softState)
            OnSoftState(softState, now);
        for (int i = 0; i < ready.ReadStates.Count; i++)
            _reads.OnReadState(ready.ReadStates[i].Index, ready.ReadStates[i].Context.Span);
        _state.Term = _node.Term;
        _elections.OnLeader(_node.Lead, _node.Term);
        if (RequestSpans.AreHeard && _node.Commit > _state.CommittedIndex)
            _state.Times.Committed(_node.Commit, _clock.GetTimestamp());

        // Before a follower learns of the commit. Its client may renew a new lease at once, and this index makes the renewal wait for the grant.
        _state.CommittedIndex = _node.Commit;
        _outbox.Chosen = _priority.IsInUse ? _transfers.Chosen : 0;
        _outbox.Send(_awaitingDisk.HoldMessages(ready), now);

        if (ready.Append is { } append)
        {
            _appends.Posted(now);
            _log.Post(append);
        }

        _awaitingDisk.Apply(ready);
    }

    private void OnSoftState(SoftState softState, long now)
    {
        _formerLeaders.OnSoftState(softState, _confState);
        MemberId previous = _state.Lead;
        MemberId lead = new(softState.Lead);
        bool isLeader = softState.Role == RaftRole.Leader;
        if (lead != previous)
        {
            LogLeader(previous, lead);
            _recentEvents.Add(new RecentEvent.Leader(previous, lead, _node.Term));
            if (lead != 0)
            {
                _state.LeaderKnownSince = now;
                _priority.OnLeader(lead, _confState.Voters, now);
                _metrics.LeaderChanges.Increment();
                _reads.OnLeaderChanged(now, _askReadIndex);
            }
        }

        if (isLeader && !_state.IsLeader)
            _state.LeaderSince = now;
        UpdateFollowers(now);

        // The term is set first: when the apply loop sees IsLeader, it assumes that Term is the term of this leadership.
        _state.Term = _node.Term;
        _state.Lead = lead;
        _state.IsLeader = isLeader;
        if (lead != 0 && lead != previous)
        {
            LeaderKnown();
            _leaderChanges.Announce();
        }

        UpdateLeadsAlone();
        _outbox.ForgetHeartbeats();
        if (!isLeader)
        {
            _snapshots.Clear();
            LeadershipLost();
        }

        _proposals.Release();
        _transfers.Check(now);
    }

    /// <summary>
    /// Updates the flag. It is cleared before Raft can do anything that makes it untrue, because both happen on this thread. Entries committed before
    /// this member was alone may have been acknowledged by another member, so they must be applied here first. Later entries are acknowledged only by
    /// this member.
    /// </summary>
    private void UpdateLeadsAlone()
    {
        if (_node.Role != RaftRole.Leader || !IsOnlyVoter || _confState.Learners.Count > 0)
            _sharedUntil = null;
        else
            _sharedUntil ??= _node.Commit;
        bool alone = _sharedUntil <= _state.AppliedIndex && _committedTerm == _node.Term;
        if (alone != _state.LeadsAlone)
            _state.LeadsAlone = alone;
    }

    private void LogLeader(MemberId previous, MemberId lead)
    {
        string line = (previous.Value, lead.Value) switch
        {
            (0, _) => $"raft.node: {_node.Id:x} elected leader {lead} at term {_node.Term}",
            (_, 0) => $"raft.node: {_node.Id:x} lost leader {previous} at term {_node.Term}",
            _ => $"raft.node: {_node.Id:x} changed leader from {previous} to {lead} at term {_node.Term}",
        };
        _lines.Write(LogLevel.Info, "raft", line, []);
    }
}
