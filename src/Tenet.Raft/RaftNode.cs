using Tenet.Foundation;
using Tenet.Foundation.Randomness;
using Tenet.Raft.Roles;
using Tenet.Raft.Tracking;
using Tenet.Raft.Wire;

namespace Tenet.Raft;

/// <summary>
/// The Raft state machine of one member: ticks and messages in, <see cref="Ready"/> out. Not thread-safe; everything runs on the calling thread.
/// Storage is asynchronous: the driver reports finished work by stepping the responses that came with the Ready.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RaftNode
{
    private readonly RaftCore _core;
    private readonly IRaftStorage _storage;
    private readonly ReadyCollector _ready;

    /// <summary>Starts from what the storage holds. Throws <see cref="ArgumentException"/> if an option makes no sense.</summary>
    public RaftNode(RaftOptions options, IRaftStorage storage, SeededRandom random, IRaftLog log)
    {
        _core = new RaftCore(options, storage, random, log);
        _storage = storage;
        _ready = new ReadyCollector(_core, applyUnstable: false);
    }

    /// <summary>This member.</summary>
    public ulong Id => _core.Id;

    /// <summary>The present term.</summary>
    public ulong Term => _core.Term;

    /// <summary>The leader's id, 0 if unknown.</summary>
    public ulong Lead => _core.Lead;

    /// <summary>This member's role.</summary>
    public RaftRole Role => _core.Role.Kind;

    /// <summary>The highest index known to be committed.</summary>
    public ulong Commit => _core.Log.Committed;

    /// <summary>The last index whose <see cref="StorageApply"/> was answered.</summary>
    public ulong Applied => _core.Log.Applied;

    /// <summary>The newest index of the log, stored or not.</summary>
    public ulong LastIndex => _core.Log.LastIndex;

    /// <summary>The full status of this member. Allocates, so do not call it for every request.</summary>
    public RaftStatus Status => StatusOf(_core);

    /// <summary>Whether <see cref="TakeReady"/> has anything to give.</summary>
    public bool HasReady => _ready.HasWork;

    /// <summary>
    /// Begins a new cluster: the log opens with one configuration change per peer, committed in term 1. The storage must be empty and there
    /// must be a peer, or it throws <see cref="InvalidOperationException"/>.
    /// </summary>
    public void Bootstrap(IReadOnlyList<(ulong Id, ReadOnlyMemory<byte> Context)> peers)
    {
        if (peers.Count == 0)
            throw new InvalidOperationException("must provide at least one peer to Bootstrap");
        if (_storage.LastIndex != 0)
            throw new InvalidOperationException("can't bootstrap a nonempty Storage");
        _ready.Restart();
        List<Entry> entries = [];
        List<ConfChangeV2> changes = [];
        foreach ((ulong id, ReadOnlyMemory<byte> context) in peers)
        {
            ConfChange change = new(null, ConfChangeType.AddNode, id, context);
            changes.Add(change.ToV2());
            entries.Add(new Entry(1, (ulong)changes.Count, EntryType.ConfChange, RaftCodec.ToBytes(change)));
        }

        _core.Bootstrap(entries, changes);
    }

    /// <summary>One tick of the clock.</summary>
    public void Tick() => _core.Role.Tick();

    /// <summary>
    /// Processes a message from a peer, or the response of a finished <see cref="StorageAppend"/> or <see cref="StorageApply"/>. Throws
    /// <see cref="InvariantException"/> if a message proves that this or another member has lost state that it had acknowledged.
    /// </summary>
    public StepResult Step(Message message) => Step(_core, message);

    /// <summary>Proposes a command. The bytes must not change afterwards.</summary>
    public StepResult Propose(ReadOnlyMemory<byte> data)
    {
        Entry entry = new(0, 0, EntryType.Normal, data);
        return _core.Role.Propose(new ReadOnlySpan<Entry>(in entry), _core.Id);
    }

    /// <summary>
    /// Proposes commands, all of them or none, in one append to the log and one round of messages: cheaper than one by one. The bytes must
    /// not change afterwards.
    /// </summary>
    public StepResult Propose(ReadOnlySpan<ReadOnlyMemory<byte>> batch)
    {
        var entries = new Entry[batch.Length];
        for (int i = 0; i < entries.Length; i++)
            entries[i] = new Entry(0, 0, EntryType.Normal, batch[i]);
        return _core.Role.Propose(entries, _core.Id);
    }

    /// <summary>Proposes a configuration change. A leader that cannot accept it now appends an empty entry instead, without reporting that.</summary>
    public StepResult Propose(ConfChange change)
    {
        Entry entry = new(0, 0, EntryType.ConfChange, RaftCodec.ToBytes(change));
        return _core.Role.Propose(new ReadOnlySpan<Entry>(in entry), _core.Id);
    }

    /// <summary>
    /// Proposes a configuration change. A leader that cannot accept it now appends an empty entry instead, without reporting that. etcd stops when it
    /// applies a ConfChangeV2 entry, so do not use this in a cluster with etcd members.
    /// </summary>
    public StepResult Propose(ConfChangeV2 change)
    {
        Entry entry = new(0, 0, EntryType.ConfChangeV2, RaftCodec.ToBytes(change));
        return _core.Role.Propose(new ReadOnlySpan<Entry>(in entry), _core.Id);
    }

    /// <summary>
    /// Requests a read index. The answer is a <see cref="ReadState"/> with this context; it may never come, so the caller must retry. The bytes must
    /// not change afterwards.
    /// </summary>
    public void ReadIndex(ReadOnlyMemory<byte> context) =>
        _core.Role.OnReadIndex(new ReadIndexRequest(0, 0, [new Entry(0, 0, EntryType.Normal, context)]));

    /// <summary>Campaigns now, if this member may.</summary>
    public void Campaign() => _core.Campaign();

    /// <summary>Asks the current leader to transfer leadership to the given member.</summary>
    public void TransferLeader(ulong to) => _core.Role.OnTransferLeader(new TransferLeader(0, to, 0));

    /// <summary>Forgets the current leader, so that this member may vote at once. Has an effect only on a follower, and not with lease-based reads.</summary>
    public void ForgetLeader() => _core.Role.ForgetLeader();

    /// <summary>Reports that a message to the given member could not be delivered.</summary>
    public void ReportUnreachable(ulong id) => _core.Role.OnUnreachable(id);

    /// <summary>Reports whether a snapshot was delivered to the given member. Every snapshot handed out must be reported.</summary>
    public void ReportSnapshot(ulong id, bool delivered) => _core.Role.OnSnapshotStatus(id, delivered);

    /// <summary>
    /// Applies a committed configuration change; call it when its entry is applied. The result belongs in the next snapshot. Pass a rejected change
    /// with node id 0. If the entry's index is given, a change that a snapshot from the leader already contains is skipped: such a snapshot may
    /// overtake entries that are on their way to the state machine.
    /// </summary>
    public ConfState ApplyConfChange(ConfChangeV2 change, ulong index = ulong.MaxValue) => _core.ApplyConfChange(change, index);

    /// <summary>Returns all pending work; empty if there is none. Work is returned only once.</summary>
    public Ready TakeReady()
    {
        ReadyContents contents = _ready.Collect();
        return new Ready
        {
            SoftState = contents.SoftState,
            HardState = contents.HardState,
            Messages = contents.Messages,
            ReadStates = contents.ReadStates,
            Append = AppendOf(contents),
            Apply = contents.Applied is { } applied ? new StorageApply { Entries = contents.Committed, Response = applied } : null,
        };
    }

    internal RaftCore Core => _core;

    /// <summary>True while this leader hands over.</summary>
    internal bool IsTransferring => _core.Role is Leader { Transferee: not 0 };

    /// <summary>A part of <see cref="Status"/> that is cheap enough for each tick.</summary>
    internal (ulong Match, ProgressState State) ReplicationOf(ulong id) => _core.Members.TryGet(id, out Progress? progress) ? (progress.Match, progress.State) : default;

    /// <summary>True while the member is known to lack entries that it may have confirmed.</summary>
    internal bool HasForgotten => _core.UnreachedFloor is not null;

    /// <summary>Replaces the floor; null ends it.</summary>
    internal void TakeFloor(Floor? floor) => _core.TakeFloor(floor);

    /// <summary>The entry at an index up to the last one; null if it was compacted.</summary>
    internal Entry? EntryAt(ulong index) => _core.Log.Entries(index, 0, out Entry[] entries) == LogRead.Found && entries is [var first, ..] ? first : null;

    /// <summary>The entries after an index that is applied, or a later one.</summary>
    internal Entry[] EntriesAfter(ulong index)
    {
        LogRead read = _core.Log.Entries(index + 1, ulong.MaxValue, out Entry[] entries);
        Invariant.That(read == LogRead.Found, $"the entries after {index} are not in memory");
        return entries;
    }

    /// <summary>True for voters and learners.</summary>
    internal bool HasMember(ulong id) => _core.Members.TryGet(id, out _);

    /// <summary>Has a message of the driver go out with the next <see cref="Ready"/>.</summary>
    internal void Send(Message message) => _core.Send(message);

    internal EntryId IdOf(ulong index) => new(_core.Log.TermOrZero(index), index);

    private static RaftStatus StatusOf(RaftCore core)
    {
        List<PeerStatus> peers = [];
        var leader = core.Role as Leader;
        for (int i = 0; leader is not null && i < core.Members.Count; i++)
        {
            (ulong id, Progress progress) = core.Members.At(i);
            peers.Add(new PeerStatus(
                id,
                progress.Match,
                progress.Next,
                progress.State,
                progress.IsLearner,
                progress.RecentActive,
                progress.PendingSnapshot,
                progress.ToString()));
        }

        return new RaftStatus
        {
            Id = core.Id,
            HardState = core.HardState,
            SoftState = core.SoftState,
            Applied = core.Log.Applied,
            ConfState = core.Config.ToConfState(),
            LeadTransferee = leader?.Transferee ?? 0,
            Progress = peers,
        };
    }

    private static StepResult Step(RaftCore core, Message message)
    {
        switch (message)
        {
            case ForeignMessage:
                return StepResult.NotFromHere;
            case StorageAppendResponse or StorageApplyResponse:
                return core.Step(message);
            // These messages must come from another member and carry a term.
            case AppendEntries or Heartbeat or InstallSnapshot or TimeoutNow when message.From == core.Id || message.Term == 0:
            case VoteRequest when message.From == core.Id || message.Term == 0:
                return StepResult.NotFromHere;
            case AppendResponse or HeartbeatResponse or VoteResponse or ReadIndexResponse when !core.Members.TryGet(message.From, out _):
                return StepResult.UnknownPeer;
            default:
                return core.Step(message);
        }
    }

    private static StorageAppend? AppendOf(ReadyContents contents)
    {
        if (contents.Entries.Length == 0 && contents.HardState is null && contents.Snapshot is null && contents.AfterAppend.Count == 0)
            return null;
        return new StorageAppend
        {
            Entries = contents.Entries,
            HardState = contents.HardState,
            Snapshot = contents.Snapshot,
            MustSync = contents.MustSync,
            // "Stored" goes last: this member's own acknowledgement, which precedes it, looks up entries, and that is cheaper while they are still unstable.
            Responses = contents.Stored is { } stored ? [.. contents.AfterAppend, stored] : contents.AfterAppend,
        };
    }
}
