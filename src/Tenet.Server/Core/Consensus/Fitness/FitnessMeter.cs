using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Raft;
using Tenet.Server.Messages;
using Tenet.Server.Peers;

namespace Tenet.Server.Consensus;

/// <summary>
/// Measures this member's <see cref="Fitness"/>. Heartbeats wait for neither disk nor pool, so a member can answer them while it does nothing else.
/// </summary>
/// <remarks>
/// <para>
/// Raft replaces only a leader that is silent. One whose disk hangs would lead forever, and commit nothing. The fitness rule closes that gap in four
/// steps. All run on the consensus loop, once for each tick, and all count ticks: so a pause of the whole process is no wait.
/// </para>
/// <list type="number">
/// <item><b>Measure.</b> A write passes four queues: append to the log, commit by a majority, apply, and commit to the database file. For each, a
/// <see cref="WorkQueue"/> compares what was asked with what was done. Its <i>standstill</i> is the time in which work has waited and none was done.
/// Its <i>lag</i> is the time that a sample of the work has spent in the queue. A fifth counts the turns that end leases.
/// A probe measures the thread pool, and the transport says who has dialled whom.</item>
/// <item><b>Judge itself.</b> A member is stalled after a standstill of three periods. Lag would not do, because load makes queues long but keeps them
/// moving. Readiness, findings and the end of watches all read this one verdict.</item>
/// <item><b>Report.</b> A follower puts its worst recent lag, its priority and its missing connections into each answer to a heartbeat. The leader
/// also times the acknowledgements, which is all that it knows of etcd. <see cref="Successor.BestFirst"/> ranks the voters by that.</item>
/// <item><b>Hand over.</b> <see cref="LeaderHandOver"/> moves the leadership if the leader is beyond a limit, and a successor has at most a quarter
/// of its delay. That gap keeps two slow members from passing leadership back and forth. It also needs a majority that can store the votes. So if all
/// disks are slow, nothing happens, and the cluster keeps its reads and lease renewals.</item>
/// </list>
/// <para>Safety depends on none of this. A wrong verdict costs one election. docs/spec/fitness.md has the limits and the fields.</para>
/// </remarks>
internal sealed class FitnessMeter
{
    /// <summary>The periods of standstill after which the member is not ready.</summary>
    private const int StallPeriods = 3;

    /// <summary>No call waits for a commit of the database, and a large one takes seconds.</summary>
    private const int DatabasePeriods = 20;

    /// <summary>A new leader starts all TTLs anew, so a slow step of a compaction on the same thread must not cost an election.</summary>
    private const int ExpiryPeriods = 5;

    /// <summary>The periods for which slow applying is remembered. One large entry is slow on all members, and the leader may need longest.</summary>
    private const int ApplyMemoryPeriods = 10;

    /// <summary>A period is an election timeout, but at least this. The runtime needs as long to add threads to a pool that is only too small.</summary>
    private static readonly TimeSpan PeriodMin = TimeSpan.FromSeconds(1);

    private readonly LocalMember _member;
    private readonly EngineState _state;
    private readonly IHealing _healing;
    private readonly IPeerTransport _peers;
    private readonly RaftNode _node;
    private readonly int _period;
    private readonly WorkQueue _append = new();
    private readonly WorkQueue _commit = new();
    private readonly WorkQueue _apply = new();
    private readonly WorkQueue _database = new();
    private readonly WorkQueue _expiry = new();
    private readonly PoolProbe _pool;
    private readonly RecentPeak _appendPeak;
    private readonly RecentPeak _applyPeak;
    private readonly RecentPeak _poolPeak;
    private Dictionary<ulong, int> _lockedOutTicks = [];
    private Stall? _stall;

    public FitnessMeter(LocalMember member, EngineState state, IHealing healing, IPeerTransport peers, RaftNode node, Action<IThreadPoolWorkItem>? pool)
    {
        (_member, _state, _healing, _peers, _node) = (member, state, healing, peers, node);
        _period = Math.Max(ElectionTicks, (int)(PeriodMin / member.Options.HeartbeatInterval));
        _pool = new PoolProbe(pool, _period);
        _appendPeak = new RecentPeak(ElectionTicks);
        _applyPeak = new RecentPeak(ApplyMemoryPeriods * _period);
        _poolPeak = new RecentPeak(StallPeriods * _period);
    }

    /// <summary>The log's <see cref="Successor">delay</see>. It is judged by lag, because one sync takes all that waits: load builds no queue there.</summary>
    public int LogDelay => _member.Options.FastFailover ? Delay(_append.Lag, ElectionTicks) : 0;

    public bool IsLogStalled => LogDelay > Successor.StalledDelay;

    /// <summary>What this member tells its leader.</summary>
    public FollowerReport Report { get; private set; } = FollowerReport.None;

    private int ElectionTicks => _member.Options.ElectionTicks;

    private int StallTicks => StallPeriods * _period;

    private int DatabaseTicks => DatabasePeriods * _period;

    private int ExpiryTicks => ExpiryPeriods * _period;

    public static int Delay(int ticks, int limit) => Successor.StalledDelay * ticks / limit;

    /// <summary>The stall that another leader could end, with its delay. A stalled commit is none, because that leader would need the same majority.</summary>
    public (Stall Stall, int Delay)? OwnStall()
    {
        if (IsLogStalled)
            return (Stall.Append, LogDelay);
        if (_member.Options.FastFailover && _apply.Standstill > StallTicks)
            return (Stall.Apply, Delay(_apply.Standstill, StallTicks));
        if (_pool is { IsStalled: true, IsLate: true })
            return (Stall.Pool, Successor.StalledDelay);
        if (_member.Options.FastFailover && ReferenceEquals(_stall, Stall.Expiry))
            return (Stall.Expiry, Delay(_expiry.Standstill, ExpiryTicks));
        if (_member.Options.FastFailover && _database.Standstill > DatabaseTicks)
            return (Stall.Database, Delay(_database.Standstill, DatabaseTicks));
        return null;
    }

    /// <summary>Once for each tick.</summary>
    public Fitness Measure(PostedAppends appends, ulong storedIndex, ConfState members, long now)
    {
        _append.OnTick(appends.StoredCount, appends.PostedCount);
        _commit.OnTick(_node.Commit, _node.Lead == 0 ? 0 : _node.LastIndex);
        _apply.OnTick(_state.AppliedIndex, Math.Min(_node.Commit, storedIndex));
        _database.OnTick(_state.CommittedBatches, _state.SealedBatches);
        _expiry.OnTick(_state.LeaseExpiry.Turns, _state.LeaseExpiry.Turns + 1);
        _pool.OnTick();

        // A leader that cannot hear renewals would revoke the leases of healthy clients.
        _state.LeaseTime.SetPaused(_pool.IsLate || _pool.IsStalled, _member.Clock);
        Tell(FindStall());
        List<PeerConnection> connections = Connections(members);
        Report = NewReport(connections, members);
        long validUntil = now + _member.Clock.TimestampsOf(StallTicks * _member.Options.HeartbeatInterval);
        return new Fitness(_member.Clock) { ValidUntil = validUntil, Stall = _stall, Connections = connections };
    }

    /// <summary>Causes come before their effects.</summary>
    private Stall? FindStall()
    {
        if (_append.Standstill > StallTicks)
            return Stall.Append;
        if (_apply.Standstill > StallTicks)
            return Stall.Apply;
        if (_commit.Standstill > StallTicks)
            return Stall.Commit;
        if (_pool.IsStalled)
            return Stall.Pool;
        if (_expiry.Standstill > ExpiryTicks && _state.LeaseExpiry.IsOverdue())
            return Stall.Expiry;
        return _database.Standstill > DatabaseTicks ? Stall.Database : null;
    }

    private void Tell(Stall? stall)
    {
        if (ReferenceEquals(stall, _stall))
            return;
        if (stall is not null)
            _member.Log.Warn(stall.Reason, _member.IdField, new LogField("advice", stall.Advice));
        else
            _member.Log.Info("the stall has ended", _member.IdField, new LogField("stall", _stall!.Reason));
        _stall = stall;
    }

    private List<PeerConnection> Connections(ConfState members)
    {
        List<PeerConnection> connections = [];
        Dictionary<ulong, int> lockedOut = [];
        foreach (ulong id in members.Voters.Concat(members.Learners).Where(id => id != _node.Id))
        {
            Dialled ways = WaysTo(id);
            if (ways == Dialled.OneWay && !_peers.IsDialledBy(id))
                lockedOut[id] = Math.Min(_lockedOutTicks.GetValueOrDefault(id) + 1, StallTicks);
            connections.Add(new PeerConnection(id, ways, lockedOut.GetValueOrDefault(id) == StallTicks));
        }

        _lockedOutTicks = lockedOut;
        return connections;
    }

    private Dialled WaysTo(ulong id)
    {
        if (_peers.IsOneWay(id))
            return Dialled.OneWay;
        return _peers.ConnectedSince(id) is null ? Dialled.Neither : Dialled.BothWays;
    }

    private FollowerReport NewReport(List<PeerConnection> connections, ConfState members)
    {
        int append = Delay(_append.Lag, ElectionTicks);
        int apply = Math.Max(Delay(_apply.Lag, StallTicks), Delay(_database.Lag, DatabaseTicks));
        apply = Math.Max(apply, Delay(_expiry.Standstill, ExpiryTicks));
        int pool = Delay(_pool.Wait, _period);
        int unable = _healing.Serves && !_state.IsLeaving && _state.SpareBytes > 0 ? 0 : Successor.StalledDelay;
        int recent = Worst(_appendPeak.OnTick(append), _applyPeak.OnTick(apply), _poolPeak.OnTick(pool), unable);
        ulong[] unconnected = [.. connections.Where(static peer => peer.Ways != Dialled.BothWays).Select(static peer => peer.Id)];

        // An older leader reads only the priority, so that is withheld from it too.
        bool isSound = _healing is { Database.Damage: null, Step.State: HealingState.Healthy } && Worst(append, apply, pool, unable) == 0;
        bool reachesMajority = 2 * unconnected.Count(members.Voters.Contains) < members.Voters.Count;
        return new FollowerReport(recent, isSound && reachesMajority ? _member.Options.LeaderPriority : 0, unconnected, _state.SpareBytes);
    }

    private static int Worst(int append, int apply, int pool, int unable) => Successor.Notable(Math.Max(Math.Max(append, apply), Math.Max(pool, unable)));
}
