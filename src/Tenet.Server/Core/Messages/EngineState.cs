using Tenet.Foundation;
using Tenet.Server.Peers;
using Tenet.Server.Telemetry;

namespace Tenet.Server.Messages;

/// <summary>What the loops publish. One loop writes each field. Readers see recent values, but not all of the same moment.</summary>
internal sealed class EngineState : IEngineView
{
    private readonly Lock _positionLock = new();
    private LogPosition _position;
    private long _lead;
    private ulong _sealedBatches;
    private ulong _committedBatches;
    private long _term;
    private long _committedIndex;
    private long _appliedIndex;
    private long _lastTickAt;
    private long _spareBytes = DiskFitness.AmpleBytes;
    private long _leaderSince = long.MinValue;
    private long _leaderKnownSince;
    private long _leaderConfirmedAt = long.MinValue;
    private volatile bool _formerLeaderMayRenew;
    private volatile bool _isProposingCheckpoints;
    private volatile bool _isLeader;
    private volatile bool _leadsAlone;
    private volatile bool _isLogCrowded;
    private volatile bool _stopping;
    private volatile bool _isLeaving;
    private volatile Fitness _fitness = Fitness.Unmeasured;
    private volatile Exception? _backgroundFailure;
    private volatile History _history = History.Unknown;
    private volatile Forks _forks = Forks.None;
    private volatile HistoryRange? _sent;

    /// <summary>For the spans of requests.</summary>
    public EntryTimes Times { get; } = new();

    /// <summary>The time that the lessor gets in every call.</summary>
    public LeaseTime LeaseTime { get; } = new();

    public LeaseExpiry LeaseExpiry { get; } = new();

    /// <summary>The leader, 0 if unknown. Written by the consensus loop, as are all but the applied index.</summary>
    public MemberId Lead
    {
        get => new((ulong)Volatile.Read(ref _lead));
        set => Volatile.Write(ref _lead, (long)value.Value);
    }

    public ulong Term
    {
        get => (ulong)Volatile.Read(ref _term);
        set => Volatile.Write(ref _term, (long)value);
    }

    public ulong CommittedIndex
    {
        get => (ulong)Volatile.Read(ref _committedIndex);
        set => Volatile.Write(ref _committedIndex, (long)value);
    }

    public LogPosition Position
    {
        get
        {
            lock (_positionLock)
                return _position;
        }

        set
        {
            lock (_positionLock)
                _position = value;
        }
    }

    /// <summary>The last applied entry; its effects are visible to whoever reads this. Written by the apply loop.</summary>
    public ulong AppliedIndex
    {
        get => (ulong)Volatile.Read(ref _appliedIndex);
        set => Volatile.Write(ref _appliedIndex, (long)value);
    }

    /// <summary>The member's own <see cref="DiskFitness">spare bytes</see>. Written by the thread that measures the disk.</summary>
    public long SpareBytes
    {
        get => Volatile.Read(ref _spareBytes);
        set => Volatile.Write(ref _spareBytes, value);
    }

    /// <summary>Timestamp of the last Raft tick.</summary>
    public long LastTickAt
    {
        get => Volatile.Read(ref _lastTickAt);
        set => Volatile.Write(ref _lastTickAt, value);
    }

    /// <summary>Timestamp of the moment when this member last became leader; <see cref="long.MinValue"/> if it never did.</summary>
    public long LeaderSince
    {
        get => Volatile.Read(ref _leaderSince);
        set => Volatile.Write(ref _leaderSince, value);
    }

    /// <summary>Timestamp of the moment since which this member has known its leader without a break.</summary>
    public long LeaderKnownSince
    {
        get => Volatile.Read(ref _leaderKnownSince);
        set => Volatile.Write(ref _leaderKnownSince, value);
    }

    /// <summary>Timestamp of the start of the last read index round that was answered. No later leader had been elected then.</summary>
    public long LeaderConfirmedAt
    {
        get => Volatile.Read(ref _leaderConfirmedAt);
        set => Volatile.Write(ref _leaderConfirmedAt, value);
    }

    /// <summary>True if this member was elected without an answer from a member that would renew leases without asking a majority.</summary>
    public bool FormerLeaderMayRenew
    {
        get => _formerLeaderMayRenew;
        set => _formerLeaderMayRenew = value;
    }

    /// <summary>True from when checkpoints of leases are computed until they are queued as a proposal. Written by the loop that expires leases.</summary>
    public bool IsProposingCheckpoints
    {
        get => _isProposingCheckpoints;
        set => _isProposingCheckpoints = value;
    }

    public bool IsLeader
    {
        get => _isLeader;
        set => _isLeader = value;
    }

    /// <summary>
    /// True while this member is the leader and the only voter, and has applied an entry of its own term and everything that was committed while there
    /// were other members. No other member can commit then: a new leader would need this member's vote, and the consensus loop clears the flag before
    /// it can vote. Every acknowledged write has been applied here, so a local read is linearizable without a read index.
    /// </summary>
    public bool LeadsAlone
    {
        get => _leadsAlone;
        set => _leadsAlone = value;
    }

    /// <summary>True while the entries that wait to be applied take more memory than they may. Large ones are refused then.</summary>
    public bool IsLogCrowded
    {
        get => _isLogCrowded;
        set => _isLogCrowded = value;
    }

    public Fitness Fitness
    {
        get => _fitness;
        set => _fitness = value;
    }

    /// <summary>How many batches the apply loop has given to the commit loop.</summary>
    public ulong SealedBatches
    {
        get => Volatile.Read(ref _sealedBatches);
        set => Volatile.Write(ref _sealedBatches, value);
    }

    /// <summary>How many of those are done. Written by the apply loop too.</summary>
    public ulong CommittedBatches
    {
        get => Volatile.Read(ref _committedBatches);
        set => Volatile.Write(ref _committedBatches, value);
    }

    /// <summary>True once the member is told to stop. Its calls may still finish.</summary>
    public bool IsLeaving
    {
        get => _isLeaving || _stopping;
        set => _isLeaving = value;
    }

    /// <summary>What work outside the loops has thrown. The consensus loop stops the member with it. Written by any thread.</summary>
    public Exception? BackgroundFailure
    {
        get => _backgroundFailure;
        set => _backgroundFailure = value;
    }

    /// <summary>This member's history, up to the applied index at least. Written by <see cref="PeerHistories"/>.</summary>
    public History History
    {
        get
        {
            // Read first: a new term is recorded before the applied index enters it, so this index is of no later term than the history's last.
            ulong applied = AppliedIndex;
            History history = _history;
            return history.Last.Term == 0 || applied <= history.Last.Index ? history : history with { Last = history.Last with { Index = applied } };
        }

        set => _history = value;
    }

    /// <summary>Written by <see cref="PeerHistories"/>.</summary>
    public Forks Forks
    {
        get => _forks;
        set => _forks = value;
    }

    /// <summary>See <see cref="PeerStanding.Sent"/>. Written by the apply loop.</summary>
    public HistoryRange? Sent
    {
        get => _sent;
        set => _sent = value;
    }

    /// <summary>New requests are refused.</summary>
    public bool Stopping
    {
        get => _stopping;
        set => _stopping = value;
    }
}

/// <summary>What tasks, findings and features may read of the <see cref="EngineState"/>. They write none of it.</summary>
internal interface IEngineView
{
    MemberId Lead { get; }

    ulong Term { get; }

    bool IsLeader { get; }

    bool LeadsAlone { get; }

    ulong CommittedIndex { get; }

    ulong AppliedIndex { get; }

    LogPosition Position { get; }

    long LastTickAt { get; }

    long LeaderSince { get; }

    long LeaderKnownSince { get; }

    Fitness Fitness { get; }

    History History { get; }

    Forks Forks { get; }

    bool Stopping { get; }
}
