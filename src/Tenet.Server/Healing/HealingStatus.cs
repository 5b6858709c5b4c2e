using Tenet.Foundation.Logging;
using Tenet.Protocol.Errors;
using Tenet.Raft;
using Tenet.Server.Errors;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.Server.Startup;
using Tenet.Server.Threads;

namespace Tenet.Server.Healing;

/// <summary>What the loops have reported to the healing, and what follows for them. Any thread.</summary>
internal sealed class HealingStatus : IHealing
{
    public const string LacksEntries = "this member has run with more of a log than it has now";

    /// <summary>A member with a damaged database keeps this many times the catch-up bytes of its log, which it has to read again at its next start.</summary>
    private const int UnsavedFactor = 4;

    private const int OffersMax = 8;

    private readonly MemberOptions _options;
    private readonly MemoryPlan _memory;
    private readonly MemberEnvironment _environment;
    private readonly Lock _files = new();
    private volatile Lineage _lineage = Lineage.Unknown;
    private volatile string? _damage;
    private volatile bool _hasUnhealedDamage;
    private volatile LossEvidence? _loss;
    private volatile LossNote? _note;
    private volatile Floor? _floor;
    private volatile Floor? _reached;
    private volatile HealingStep _step = new(HealingState.Healthy, "");
    private volatile bool _isUnconfirmed;
    private volatile bool _isFirstElection;
    private volatile bool _serves = true;
    private volatile bool _isStarting = true;
    private volatile bool _isRemoved;
    private volatile bool _awaitsDatabase;
    private volatile bool _owesDatabase;
    private long _unsavedBytes;
    private ulong _snapshotIndex;
    private bool _isClosed;

    public HealingStatus(MemberOptions options, MemberEnvironment environment)
    {
        _options = options;
        _memory = MemoryPlan.Of(options);
        _environment = environment;
        Offers = new Mailbox<OfferedDatabase>(Signal, OffersMax);
        Leaves = new Leaves(environment.Clock);
        Peers = new HealingPeers(environment.Clock);
    }

    public WakeSignal Signal { get; } = new();

    public HealingStep Step { get => _step; set => _step = value; }

    public bool HasDatabase { get; private set; } = true;

    public ulong BlankIndex { get; private set; }

    public bool IsMute => _isUnconfirmed || _isRemoved || _loss is not null;

    public bool Serves { get => _serves && _loss is null; set => _serves = value; }

    public EtcdError Refusal => _serves ? MemberErrors.RolledBack : MemberErrors.Damaged;

    /// <summary>True until the member has compared its data with its peers'. It answers their questions meanwhile, and may still refuse to start.</summary>
    public bool IsStarting { get => _isStarting; set => _isStarting = value; }

    public bool AwaitsDatabase { get => _awaitsDatabase; set => _awaitsDatabase = value; }

    /// <summary>True if a follower needs this leader's database, which is damaged. Every failed attempt to send it sets this again.</summary>
    public bool OwesDatabase { get => _owesDatabase; set => _owesDatabase = value; }

    /// <summary>The index of the last Raft snapshot on disk. Written by the apply loop.</summary>
    public ulong SnapshotIndex => Volatile.Read(ref _snapshotIndex);

    /// <summary>The bytes of the entries after that snapshot. Written by the apply loop.</summary>
    public long UnsavedBytes => Volatile.Read(ref _unsavedBytes);

    public bool MayCompact => _damage is null && !_hasUnhealedDamage;

    public bool KeepsLog => _damage is not null && !IsLogFull;

    public bool HoldsSnapshots => !HasDatabase || AwaitsDatabase || KeepsLog || _isUnconfirmed;

    public bool RefusesEntries => !HasDatabase && !AwaitsDatabase && IsLogFull;

    /// <summary>True if the entries that no Raft snapshot covers are more than a member with a damaged database keeps.</summary>
    public bool IsLogFull => UnsavedBytes > UnsavedFactor * _memory.CatchUpBytes;

    public string? Damage => _damage;

    /// <summary>What shows that the log has lost entries; null if nothing does.</summary>
    public LossEvidence? Loss => _loss;

    /// <summary>Null unless the member has forgotten something, and has not caught up yet.</summary>
    public LossNote? Note => _note;

    public bool HasCaughtUp => _reached is { } reached && ReferenceEquals(reached, _floor);

    /// <summary>True if the member has started on a restored directory that no leader has written to.</summary>
    public bool IsRestored { get; private set; }

    /// <summary>True if the member has started on a log whose first entry adds it.</summary>
    public bool IsFirstFounder { get; private set; }

    public Floor? Floor => _floor;

    /// <summary>See <see cref="VoteRule.StatusLine"/>.</summary>
    public Func<string?> WithheldVote { get; set; } = static () => null;

    /// <summary>True once the cluster has removed this ID.</summary>
    public bool IsRemoved => _isRemoved;

    public Lineage Lineage => _lineage;

    /// <summary>Databases of peers that have arrived and wait to be examined.</summary>
    public Mailbox<OfferedDatabase> Offers { get; }

    public Leaves Leaves { get; }

    public HealingPeers Peers { get; }

    /// <summary>Sets what the start has found. Called before any loop exists.</summary>
    public void Begin(RecoveredMember recovered)
    {
        BlankIndex = recovered.IsBlank || recovered.IsRestored ? recovered.LastIndex : 0;
        IsRestored = recovered.IsRestored;
        IsFirstFounder = recovered.IsFirstFounder;
        _isUnconfirmed = recovered.NeedsConfirmation && _options.SelfHeal;
        _damage = recovered.Damage;
        _serves = HasDatabase = _damage is null;
        _note = LossNote.Read(_environment.Files, _options.MemberDirectory);
        _floor = recovered.Floor;
        _loss = _note is not null && _floor is null ? new LossEvidence(LacksEntries) { Leader = (_note.Leader, 0) } : null;
        _lineage = Lineage.Read(_environment.Files, _options.MemberDirectory);
    }

    public IEnumerable<string> StatusLines()
    {
        if (Step is { State: not (HealingState.Healthy or HealingState.ConfirmingId) } own)
            yield return $"healing: {own.State.Name()}{(own.Next.Length > 0 ? $": {own.Next}" : "")}";
        if (WithheldVote() is { } withheld)
            yield return withheld;
        foreach (HealingPeer peer in Peers.All)
            yield return $"member {peer.Name} heals: {peer.State.Name()}";
    }

    public void Wake() => Signal.Set();

    /// <summary>Enough peers have said that this ID never ran.</summary>
    /// <param name="isFirstElection">True if this member was restored, and no peer that has answered has had a leader yet.</param>
    public void ConfirmId(bool isFirstElection = false)
    {
        _isFirstElection = isFirstElection;
        _isUnconfirmed = false;
    }

    public bool ReportUsedCandidate()
    {
        if (!_isFirstElection)
            return false;
        _isUnconfirmed = true;
        Wake();
        return true;
    }

    public void ReportDamage(string damage)
    {
        _hasUnhealedDamage = !_options.SelfHeal;
        if (!_options.SelfHeal || _damage is not null)
            return;
        _damage = damage;
        Wake();
    }

    public void ReportLoss(LossEvidence loss)
    {
        _loss ??= loss;
        Wake();
    }

    public void ReportCaughtUp(Floor floor)
    {
        _reached = floor;
        Wake();
    }

    /// <summary>Makes a note durable, or deletes it. Either ends the floor.</summary>
    public void Store(LossNote? note) => ChangeFiles(() =>
    {
        if (note is null)
            WholeFile.Delete(_environment.Files, Path.Combine(_options.MemberDirectory, LossNote.FileName));
        else
            note.Write(_environment.Files, _options.MemberDirectory);
        _note = note;
        _floor = null;
    });

    /// <summary>The member takes part in Raft again. Its note must be durable.</summary>
    public void TakeFloor(Floor floor)
    {
        _floor = floor;
        _loss = null;
    }

    public void ReportRemoved()
    {
        _isRemoved = true;
        Wake();
    }

    public void ReportInstalled()
    {
        _hasUnhealedDamage = false;
        _damage = _serves ? null : _damage;
        Wake();
    }

    public bool ReportDatabaseOwed()
    {
        bool isNew = !_owesDatabase;
        _owesDatabase = true;
        Wake();
        return isNew;
    }

    public void ReportSnapshot(ulong index) => Volatile.Write(ref _snapshotIndex, index);

    public void ReportUnsaved(long bytes) => Volatile.Write(ref _unsavedBytes, bytes);

    public void ReportLeaveRequest(ulong place) => Leaves.OnRequested(place);

    public void ReportPublished(ulong place, string name)
    {
        Leaves.OnPublished(place);
        Peers.Remove(name);
        Wake();
    }

    public bool Offer(OfferedDatabase database) => Offers.TryPost(database);

    public void MarkCopied(ulong index) =>
        ChangeLineage(lineage => lineage with { CopiedAt = Math.Max(Math.Max(lineage.CopiedAt, index), lineage.ComparedAt + 1) });

    /// <summary>Changes the lineage durably. If it cannot be written, the file is deleted, which claims nothing.</summary>
    public void ChangeLineage(Func<Lineage, Lineage> change) => ChangeFiles(() =>
    {
        _lineage = change(_lineage);
        try
        {
            if (_lineage.History != 0)
                _lineage.Write(_environment.Files, _options.MemberDirectory);
            else
                DeleteLineage();
        }
        catch (IOException failure)
        {
            _environment.Log.Warn("failed to write the lineage of the database", new LogField("error", failure.Message));
            DeleteLineage();
        }
    });

    /// <summary>Changes files of the healing, unless the member has stopped: its next start may own them by now.</summary>
    /// <exception cref="OperationCanceledException">The member has stopped.</exception>
    public void ChangeFiles(Action change)
    {
        lock (_files)
        {
            if (_isClosed)
                throw new OperationCanceledException();
            change();
        }
    }

    /// <summary>Waits for a change of files that is under way, and allows no further one.</summary>
    public void Close()
    {
        lock (_files)
            _isClosed = true;
    }

    private void DeleteLineage() => WholeFile.Delete(_environment.Files, Path.Combine(_options.MemberDirectory, Lineage.FileName));
}
