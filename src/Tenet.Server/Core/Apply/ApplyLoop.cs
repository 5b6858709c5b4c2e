using Tenet.Foundation;
using Tenet.Foundation.Guests;
using Tenet.Foundation.Threads;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Raft;
using Tenet.Raft.Wire;
using Tenet.Server.Messages;
using Tenet.Server.Telemetry;
using Tenet.Server.Threads;
using Tenet.State.Apply;
using Tenet.State.Auth;
using Tenet.State.Backends;
using Tenet.State.Members;
using Tenet.State.Mvcc;
using Tenet.Wal;

namespace Tenet.Server.Apply;

/// <summary>
/// Applies committed entries in order, answers the callers that wait for them, and decides when the backend commits and when Raft's log may
/// be shortened. It is the only loop that writes to the state. It never waits for the disk, except that it applies nothing more while a
/// full batch waits behind one that is still being committed, or while full memory waits for a compaction (<see cref="ApplyWaits"/>).
/// In a cluster it has its own thread, so that long work, such as installing a snapshot, delays no timers.
/// </summary>
internal sealed partial class ApplyLoop : ISharedTurn
{
    /// <summary>More entries than this are worth a thread that applies them while the next ones are synced.</summary>
    private const int BriefEntriesMax = 32;

    private readonly MemberEnvironment _environment;
    private readonly EngineState _state;
    private readonly DatabaseHealth _health;
    private readonly Backend _backend;
    private readonly Applier _applier;
    private readonly MemberStore _members;
    private readonly PendingRequests _pending;
    private readonly AppliedIndexWaits _waits;
    private readonly MvccStore _store;
    private readonly WriteOutcomes _outcomes;
    private readonly HeldEvents _heldEvents;
    private readonly StateMemory _memory;
    private readonly ApplyInbox _inbox;
    private readonly ApplyWaits _ownWaits;
    private readonly ConsensusInbox _consensus;
    private readonly Mailbox<CommitJob> _commits;
    private readonly ApplyEvents _events;
    private readonly EntryNotes _notes;
    private readonly LogRetention _retention;
    private readonly SnapshotInstaller _installer;
    private readonly StorageVersions _storageVersion;
    private readonly MemberId _memberId;
    private readonly CommitSchedule _schedule;

    private readonly AnswerChain _answers = new();
    private readonly Queue<ApplyWork> _work = new();
    private readonly List<TaskCompletionSource> _commitWaiters = [];
    private int _position;
    private ConfState _confState;
    private ulong _appliedTerm;

    /// <summary>The last entry in memory that would crash some etcd that may join; 0 if there is none.</summary>
    private ulong _lastUnreadable;

    public ApplyLoop(
        LocalMember member,
        MemberEnvironment environment,
        EngineState state,
        IHealing healing,
        MemberData data,
        PendingRequests pending,
        AppliedIndexWaits waits,
        Inboxes inboxes,
        ApplyEvents events,
        EntryNotes notes,
        SnapshotFiles snapshotFiles,
        Snapshot snapshot)
    {
        _environment = environment;
        _state = state;
        _health = healing.Database;
        _backend = data.Backend;
        _applier = data.Applier;
        _store = data.Store;
        _outcomes = data.Outcomes;
        _outcomes.StartAfter(snapshot.Index);
        _heldEvents = new HeldEvents(data.Watches, member.Clock);
        _memory = data.Memory;
        _members = data.Members;
        _pending = pending;
        _waits = waits;
        _inbox = inboxes.Apply;
        _ownWaits = inboxes.ApplyWaits;
        _consensus = inboxes.Consensus;
        _commits = inboxes.Commits;
        _events = events;
        _notes = notes;
        _retention = new LogRetention(member.Options, environment.EntriesPerCut, data.Memory, healing, snapshot.Index);
        _installer = new SnapshotInstaller(member.Metrics, environment.Parallel ?? SequentialRunner.Instance, data, _health, snapshotFiles, notes);
        _storageVersion = data.StorageVersion;
        _memberId = member.MemberId;
        _schedule = new CommitSchedule(member.Options, member.Clock, _backend);
        _confState = snapshot.ConfState;
        _appliedTerm = snapshot.Term;
        _state.AppliedIndex = snapshot.Index;
    }

    public string Name => "apply";

    public long WakeAt => Math.Min(SealAt, _heldEvents.WakeAt);

    private bool IsCommitUnderWay => _state.SealedBatches != _state.CommittedBatches;

    private long SealAt => IsCommitUnderWay ? long.MaxValue : _schedule.DueAt;

    public ErrandKinds Kind => ErrandKinds.Apply;

    public bool IsBrief()
    {
        TakeWork();
        int entries = 0;
        foreach (ApplyWork work in _work)
        {
            if (work is not ApplyWork.Entries { Apply.Entries.Count: int count })
                return false;
            entries += count;
            if (entries > BriefEntriesMax)
                return false;
        }

        return true;
    }

    public bool RunTurn()
    {
        bool worked = TakeCommits();
        TakeSpaceDemands();
        TakeWork();
        worked |= DoWork();
        Announce(_work.TryPeek(out ApplyWork? next) ? WaitBefore(next) : ApplyWait.None);
        worked |= _heldEvents.SendDue();
        worked |= TakeSnapshotDemands();
        worked |= _store.Prefixes.CountSome();
        _memory.Update();
        _schedule.Update();
        return Seal() || worked;
    }

    private void TakeWork()
    {
        foreach (ApplyWork work in _inbox.Work.TakeAll())
            _work.Enqueue(work);
    }

    private void TakeSpaceDemands()
    {
        if (_inbox.SpaceDemands.Count == 0)
            return;
        List<SpaceDemand> demands = _inbox.SpaceDemands.TakeAll();
        _retention.IsSnapshotForced |= demands.Contains(SpaceDemand.Snapshot);
        if (demands.Contains(SpaceDemand.Count))
            _notes.CountWhole();
    }

    private bool NeedsCommit => _backend.MustWait || _backend.IsBatchFull;

    /// <summary>Without a commit under way, a full batch is sealed in this turn.</summary>
    private ApplyWait WaitBefore(ApplyWork next)
    {
        bool installs = next is ApplyWork.Install;
        if (!installs && _memory.OutrunsCompaction())
            return ApplyWait.Compaction;
        return IsCommitUnderWay && (installs || NeedsCommit) ? ApplyWait.File : ApplyWait.None;
    }

    private void Announce(ApplyWait wait)
    {
        _ownWaits.Publish(wait);
        if (wait != ApplyWait.None)
            _backend.HurryCommit();
    }

    private bool TakeCommits()
    {
        bool worked = false;
        if (_inbox.TakeCommitDone())
        {
            _state.CommittedBatches++;
            worked = true;
        }

        foreach (string version in _inbox.StorageVersions.TakeAll())
        {
            _storageVersion.Store(version);
            worked = true;
        }

        List<TaskCompletionSource> demands = _inbox.CommitDemands.TakeAll();
        _commitWaiters.AddRange(demands);
        return worked || demands.Count > 0;
    }

    private bool DoWork()
    {
        int left = _environment.ApplyStepEntries;
        bool installed = false;
        while (left > 0 && _work.TryPeek(out ApplyWork? work))
        {
            if (work is ApplyWork.Install install)
            {
                if (!TryInstall(install.Snapshot))
                    break;
                installed = true;
            }
            else if (!ApplyEntries(((ApplyWork.Entries)work).Apply, ref left))
            {
                break;
            }

            _work.Dequeue();
        }

        if (left == _environment.ApplyStepEntries)
            return installed;
        _notes.AfterTurn(_state.AppliedIndex, _appliedTerm);
        _waits.Reached(_state.AppliedIndex);
        _retention.Publish();
        if (_retention.IsCutDue(_state.AppliedIndex))
            CutLog();
        return true;
    }

    /// <returns>False if some of them have to wait.</returns>
    private bool ApplyEntries(StorageApply apply, ref int left)
    {
        IReadOnlyList<Entry> entries = apply.Entries;
        try
        {
            while (left > 0 && _position < entries.Count && !NeedsCommit && !_memory.OutrunsCompaction())
            {
                Apply(entries[_position++]);
                left--;
            }
        }
        finally
        {
            _answers.Send();
        }

        if (_position < entries.Count)
            return false;
        _position = 0;
        _consensus.Applied.TryPost(new ApplyReport.Done(apply));
        HideUnreadable();
        return true;
    }

    private void Apply(in Entry entry)
    {
        ulong applied = _state.AppliedIndex;
        if (entry.Index <= applied)
            return;
        Invariant.That(entry.Index == applied + 1, $"unexpected committed entry index {entry.Index} after {applied}");
        _notes.BeforeEntry(entry, _applier.IsNew(entry.Index));
        _retention.OnEntry(entry.Data.Length);
        switch (entry.Type)
        {
            case EntryType.Normal when entry.Data.IsEmpty:
                _applier.Apply(IdOf(entry), null, hasWaiter: false, LeaseNow);
                Publish(entry);
                OnTermOpened(entry.Term);
                break;
            case EntryType.Normal:
                ApplyRequest(entry);
                break;
            case EntryType.ConfChange:
                ConfChange change = RaftCodec.ReadConfChange(entry.Data);
                ApplyConfiguration(entry, change.Type, new(change.NodeId), change.Context, change.Id ?? 0);
                break;
            case EntryType.ConfChangeV2:
                ConfChangeV2 general = RaftCodec.ReadConfChangeV2(entry.Data);
                ConfChangeSingle single = OnlyStep(general, entry.Index);
                ApplyConfiguration(entry, single.Type, new(single.NodeId), general.Context, requestId: 0);
                break;
            default:
                throw new UnsupportedEntryException(entry.Index, $"its type is {entry.Type}");
        }
    }

    private TimeSpan LeaseNow => _state.LeaseTime.Read(_environment.Clock);

    private static EntryId IdOf(in Entry entry) => new(entry.Term, entry.Index);

    private void Publish(in Entry entry) => Publish(entry, request: null, requestId: 0, _environment.Clock.GetTimestamp());

    /// <summary>Publishes the index, after the effects of the entry and its record.</summary>
    private void Publish(in Entry entry, InternalRaftRequest? request, ulong requestId, long now)
    {
        _notes.AfterEntry(entry, request, requestId, now);
        _appliedTerm = entry.Term;
        _state.AppliedIndex = entry.Index;
    }

    private void ApplyRequest(in Entry entry)
    {
        long startedAt = _environment.Clock.GetTimestamp();
        ulong requestId = RequestIdReader.Read(entry.Data.Span);
        PendingRequest? waiter = _pending.Remove(requestId);

        // The waiter's request is reused only if the entry holds the same buffer that the waiter proposed. Any other entry is parsed.
        bool isLocal = waiter?.Request is not null && waiter.Data.Equals(entry.Data);

        // Events keep a large value, and a caller in this process may reuse its own copy after the answer. So that value comes from the entry.
        bool isUsable = isLocal && (entry.Data.Length < MvccEvent.SharedValueBytesMin || ReceivedWrites.Has(waiter!.Request!));
        var request = isUsable ? waiter!.Request : EntryDecoder.DecodeInPlace(entry.Data, entry.Index);

        // etcd 3.7 panics at an entry of API version 2.
        if (!isLocal && EntryDecoder.IsVersion2(entry.Data.Span))
            MarkUnreadable(entry.Index);

        // An ID belongs to its user, and the attempts of one write have different users on the two sides of this entry.
        if (request is { AuthEnable: not null } or { AuthDisable: not null })
            _outcomes.StartAfter(entry.Index);
        if (!_health.IsOpen && !ConcernsMembers(request))
            request = null;
        bool isNew = _applier.IsNew(entry.Index);
        AuthView usersBefore = _events.Users;
        long revisionBefore = _store.CurrentRevision;
        ApplyOutcome outcome = _applier.ApplyWithoutReading(IdOf(entry), request, waiter is not null, LeaseNow);
        if (WriteNote.Read(entry.Data.Span) is { } write)
            _outcomes.Add(write.Key, entry.Index, WriteOutcome.Of(write, outcome, revisionBefore, _store.CurrentRevision));
        long endedAt = _environment.Clock.GetTimestamp();
        Publish(entry, request, requestId, endedAt);
        if (request is not null && isNew)
            _events.Applied(request, outcome, usersBefore, _environment.Clock.GetElapsedTime(startedAt, endedAt));

        // An etcd of the lower version stops at the earlier entry that set the higher one.
        if ((outcome.Effects & ApplyEffects.ClusterVersionLowered) != 0)
            MarkUnreadable(entry.Index);
        if (outcome.Effects != ApplyEffects.None)
            _events.OnEffects(outcome.Effects);
        if (waiter is null)
            return;

        waiter.ApplyStartedAt = startedAt;
        waiter.AppliedAt = endedAt;
        waiter.Account?.AddWork(endedAt - startedAt);
        if (waiter.Span is { } span)
            WriteSpans(waiter, span, entry.Index);
        if ((outcome.Effects & ApplyEffects.NoSpaceAlarmDue) != 0)
            _ = _events.AnswerOverQuotaAsync(waiter, outcome);
        else
            _answers.Complete(waiter, outcome);
    }

    /// <summary>What a member without a database applies. The other entries stay in its log, for the database that it gets.</summary>
    private static bool ConcernsMembers(InternalRaftRequest? request) =>
        request is { ClusterMemberAttrSet: not null } or { ClusterVersionSet: not null } or { DowngradeInfoSet: not null } or { Alarm: not null };

    /// <summary>Writes the spans on another thread, so that traced requests do not delay the others.</summary>
    private void WriteSpans(PendingRequest request, TraceSpan span, ulong index)
    {
        (long arrivedAt, long proposedAt, long startedAt, long endedAt) = (request.StartedAt, request.ProposedAt, request.ApplyStartedAt, request.AppliedAt);
        span.IfRecorded(parent => RequestSpans.Write(parent, _environment.Clock, index, _state.Times, arrivedAt, proposedAt, startedAt, endedAt));
    }

    private void ApplyConfiguration(in Entry entry, ConfChangeType type, MemberId nodeId, ReadOnlyMemory<byte> context, ulong requestId)
    {
        PendingRequest? waiter = requestId == 0 ? null : _pending.Remove(requestId);
        if (!_applier.IsNew(entry.Index))
        {
            // The configuration that Raft started with already includes this change.
            Publish(entry);
            waiter?.Complete(default);
            return;
        }

        State.Members.ClusterMember? before = _members.Current.Find(nodeId);
        var error = _applier.ApplyChange(IdOf(entry), new MemberChange((MemberChangeKind)type, nodeId, context));
        if (error is null)
        {
            // Raft's configuration is derived from the changes alone. The stored member records can differ from it (see MembershipRules).
            _confState = _confState.After(type, nodeId);
            _applier.RecordConfiguration(_confState.Voters, _confState.Learners, [], [], autoLeave: false);
            _events.Reconfigured(type, nodeId, before);
            _notes.AfterMembersChanged();

            // Before Raft is told, so that its first messages to a new member can be sent.
            _environment.Peers.Update(_members.Current);
        }

        Publish(entry);

        // For a refused change Raft gets one of member 0, which changes nothing.
        ConfChangeV2 known = new(null, [new ConfChangeSingle(type, error is null ? nodeId : 0)], context);
        bool removesSelf = error is null && type == ConfChangeType.RemoveNode && nodeId == _memberId;
        _consensus.Applied.TryPost(new ApplyReport.Configuration(known, entry.Index, waiter, error, removesSelf));
    }

    /// <summary>
    /// The only step of a change in the general form. Changes with several steps or an explicit joint configuration are not supported:
    /// members of etcd know only voters and learners, and stop at any entry of this form.
    /// </summary>
    private static ConfChangeSingle OnlyStep(ConfChangeV2 change, ulong index) =>
        change.Changes.Count == 1 && !change.EntersJoint(out _)
            ? change.Changes[0]
            : throw new UnsupportedEntryException(index, $"it changes {change.Changes.Count} members at once, or by way of a joint configuration");

    private void OnTermOpened(ulong term)
    {
        _events.OnTermOpened(term);
        _consensus.Applied.TryPost(new ApplyReport.FirstOfTerm(term));
    }

    /// <summary>
    /// Records that some etcd cannot read the log up to this entry. A Raft snapshot on disk hides it from an etcd that starts from this directory,
    /// and <see cref="HideUnreadable"/> from one that joins.
    /// </summary>
    private void MarkUnreadable(ulong index)
    {
        _retention.IsSnapshotForced = true;
        _lastUnreadable = index;
    }

    /// <summary>
    /// Drops such entries from memory once a new member is expected, so that it gets a snapshot. Not earlier: etcd 3.5 writes one at each start, just
    /// when it is behind, and would need the whole database each time. Raft must know by now that the entries are applied, or it keeps them.
    /// </summary>
    private void HideUnreadable()
    {
        if (_lastUnreadable == 0 || _members.Current.Members.All(static member => member.Name.Length > 0))
            return;
        CutLog(dropUpTo: _lastUnreadable);
        _lastUnreadable = 0;
    }

    private void CutLog(ulong dropUpTo = 0)
    {
        _retention.OnCut(_state.AppliedIndex);
        _consensus.Applied.TryPost(new ApplyReport.Snapshot(_state.AppliedIndex, _confState, dropUpTo));
    }

    /// <summary>Hands the batch to the commit loop when it is old or large enough, or somebody asked for it.</summary>
    private bool Seal()
    {
        bool snapshotDue = _retention.IsSnapshotDue(_state.AppliedIndex);
        bool forFollowers = CanSendSnapshots;
        bool demanded = snapshotDue || forFollowers || _commitWaiters.Count > 0;
        if (!demanded && !_schedule.IsDue)
            return false;
        if (IsCommitUnderWay)
        {
            _backend.HurryCommit();
            return false;
        }

        SealedBatch? batch = _schedule.Seal(demanded, isAwaited: forFollowers || _commitWaiters.Count > 0);
        if (batch is null && !demanded)
            return false;
        Snapshot? snapshot = snapshotDue ? TakeSnapshot() : null;
        _commits.TryPost(new CommitJob(batch, [.. _commitWaiters], snapshot, forFollowers ? TakeMessages() : []));
        _commitWaiters.Clear();
        _state.SealedBatches++;
        return true;
    }

    /// <summary>The batch just sealed ends with the last applied entry, so the snapshot describes the backend after that commit.</summary>
    private Snapshot TakeSnapshot()
    {
        _retention.OnSnapshot(_state.AppliedIndex);
        _notes.BeforeOwnSnapshot();
        CutLog();
        return AppliedState();
    }

    private Snapshot AppliedState() => new(_state.AppliedIndex, _appliedTerm, _confState, V2StoreDocument.Write(_members.Current));
}
