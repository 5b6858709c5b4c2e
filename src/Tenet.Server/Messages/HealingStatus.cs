using Tenet.Foundation.Logging;
using Tenet.Server.Threads;

namespace Tenet.Server.Messages;

/// <summary>
/// What the loops share with the healing (<c>Healing/README.md</c>): they report what they find, and read what they may do. Only the healing decides.
/// Any thread.
/// </summary>
internal sealed class HealingStatus
{
    /// <summary>A member with a damaged database keeps this many times the catch-up bytes of its log, which it has to read again at its next start.</summary>
    private const int UnsavedFactor = 4;

    private const int OffersMax = 8;

    private readonly MemberOptions _options;
    private readonly MemberEnvironment _environment;
    private readonly Lock _files = new();
    private volatile Lineage _lineage = Lineage.Unknown;
    private volatile string? _damage;
    private volatile LossEvidence? _loss;
    private volatile HealingStep _step = new(HealingState.Healthy, "");
    private volatile bool _isUnconfirmed;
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
        _environment = environment;
        Offers = new Mailbox<OfferedDatabase>(Signal, OffersMax);
        Leaves = new Leaves(environment.Clock);
        Peers = new HealingPeers(environment.Clock);
    }

    /// <summary>Wakes the thread of the healing.</summary>
    public WakeSignal Signal { get; } = new();

    /// <summary>The state, and what it waits for.</summary>
    public HealingStep Step { get => _step; set => _step = value; }

    /// <summary>False if the member runs on its log alone, with a stand-in that holds only the membership.</summary>
    public bool HasDatabase { get; private set; } = true;

    /// <summary>The last index of a log that shows no sign that this ID has ever run; otherwise 0.</summary>
    public ulong BlankIndex { get; private set; }

    /// <summary>True while the member takes no part in Raft, because its ID may have promised what it does not remember.</summary>
    public bool IsMute => _isUnconfirmed || _isRemoved || _loss is not null;

    /// <summary>False if the member's state may be wrong. It votes, but answers no client and no question about keys or leases.</summary>
    public bool Serves { get => _serves; set => _serves = value; }

    /// <summary>True until the member has compared its data with its peers'. It answers their questions meanwhile, and may still refuse to start.</summary>
    public bool IsStarting { get => _isStarting; set => _isStarting = value; }

    /// <summary>True while a database is on its way. No Raft snapshot is written then, because the database must not be older than the last one.</summary>
    public bool AwaitsDatabase { get => _awaitsDatabase; set => _awaitsDatabase = value; }

    /// <summary>True if a follower needs this leader's database, which is damaged. Every failed attempt to send it sets this again.</summary>
    public bool OwesDatabase { get => _owesDatabase; set => _owesDatabase = value; }

    /// <summary>The index of the last Raft snapshot on disk. Written by the apply loop.</summary>
    public ulong SnapshotIndex { get => Volatile.Read(ref _snapshotIndex); set => Volatile.Write(ref _snapshotIndex, value); }

    /// <summary>The bytes of the entries after that snapshot. Written by the apply loop.</summary>
    public long UnsavedBytes { get => Volatile.Read(ref _unsavedBytes); set => Volatile.Write(ref _unsavedBytes, value); }

    /// <summary>
    /// True if the log stays whole, in memory and on disk. A damaged database cannot be sent in its place, and the peer that has the only sound one
    /// may lag.
    /// </summary>
    public bool KeepsLog => _damage is not null && !IsLogFull;

    /// <summary>True if no Raft snapshot may be written. With one, a member that has not confirmed its ID would not look empty at its next start.</summary>
    public bool HoldsSnapshots => !HasDatabase || AwaitsDatabase || KeepsLog || _isUnconfirmed;

    /// <summary>True if the log has grown as far as it may without a database. The member still votes.</summary>
    public bool RefusesEntries => !HasDatabase && !AwaitsDatabase && IsLogFull;

    /// <summary>True if the entries that no Raft snapshot covers are more than a member with a damaged database keeps.</summary>
    public bool IsLogFull => UnsavedBytes > UnsavedFactor * _options.SnapshotCatchUpBytes;

    /// <summary>What is wrong with the database; null if nothing is known.</summary>
    public string? Damage => _damage;

    /// <summary>What shows that the log has lost entries; null if nothing does.</summary>
    public LossEvidence? Loss => _loss;

    /// <summary>True once the cluster has removed this ID.</summary>
    public bool IsRemoved => _isRemoved;

    public Lineage Lineage => _lineage;

    /// <summary>Databases of peers that have arrived and wait to be examined.</summary>
    public Mailbox<OfferedDatabase> Offers { get; }

    public Leaves Leaves { get; }

    public HealingPeers Peers { get; }

    /// <summary>Sets what the start has found. Called before any loop exists.</summary>
    /// <param name="blankIndex">See <see cref="BlankIndex"/>.</param>
    /// <param name="needsConfirmation">True if the ID may have run on another disk.</param>
    /// <param name="damage">Why the member runs without its database; null if it has one.</param>
    public void Begin(ulong blankIndex, bool needsConfirmation, string? damage)
    {
        BlankIndex = blankIndex;
        _isUnconfirmed = needsConfirmation && _options.SelfHeal;
        _damage = damage;
        _serves = HasDatabase = damage is null;
        _lineage = Lineage.Read(_environment.Files, _options.MemberDirectory);
    }

    /// <summary>Something has happened that the healing may want to act on.</summary>
    public void Wake() => Signal.Set();

    /// <summary>Enough peers have said that this ID never ran.</summary>
    public void ConfirmId() => _isUnconfirmed = false;

    /// <summary>The database is damaged. The member goes on, and serves what it can read.</summary>
    public void ReportDamage(string damage)
    {
        if (!_options.SelfHeal || _damage is not null)
            return;
        _damage = damage;
        Wake();
    }

    /// <summary>A peer knows of entries that this ID has confirmed and its log lacks. The member falls silent at once.</summary>
    public void ReportLoss(LossEvidence loss)
    {
        _serves = false;
        _loss ??= loss;
        Wake();
    }

    public void ReportRemoved()
    {
        _isRemoved = true;
        Wake();
    }

    /// <summary>A leader's database has taken the place of this member's, and of its damage.</summary>
    public void ReportInstalled()
    {
        _damage = _serves ? null : _damage;
        Wake();
    }

    /// <summary>Records durably that the database is a copy from this index on. Must be called before the copy is put in place.</summary>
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

    private void DeleteLineage()
    {
        string path = Path.Combine(_options.MemberDirectory, Lineage.FileName);
        if (!_environment.Files.FileExists(path))
            return;
        _environment.Files.DeleteFile(path);
        _environment.Files.SyncDirectory(_options.MemberDirectory);
    }
}

/// <summary>A state of the healing.</summary>
/// <param name="State">The state.</param>
/// <param name="Next">What it waits for, or what the operator has to do.</param>
internal sealed record HealingStep(HealingState State, string Next);

/// <summary>Proof that an ID has run with more of a log than it has now.</summary>
/// <param name="Text">The proof, for the operator.</param>
/// <param name="ShortUpTo">A log that ends at or before this index lacks entries.</param>
/// <param name="IsFoundedAgain">True if the member has founded a cluster of one with the IDs of a cluster that still runs.</param>
internal sealed record LossEvidence(string Text, ulong ShortUpTo, bool IsFoundedAgain = false)
{
    /// <summary>True if the member's own list has at most two voters. The lost entries may have added more.</summary>
    public bool MayBeOneOfTwo { get; init; }
}

/// <summary>A peer's database in a file beside this member's.</summary>
/// <param name="Path">The file.</param>
/// <param name="From">The peer.</param>
internal sealed record OfferedDatabase(string Path, ulong From);
