using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Raft;
using Tenet.Server.Messages;

namespace Tenet.Server.Consensus;

/// <summary>
/// Notices that the thread pool does not run the member's work. Calls and renewals need the pool, but heartbeats and expiry do not, so such a leader
/// would stay and revoke the leases of healthy clients. While a probe through the pool is late, leases do not run down. A leader whose pool has
/// stalled hands over to a follower that does much better. If there is none, it stays (docs/adr/0020).
/// </summary>
/// <remarks>Belongs to the consensus loop. The probe's wait is counted in ticks, so a pause of the whole process is no stall.</remarks>
internal sealed class StalledPool(LocalMember member, EngineState state, RaftNode node, Action<IThreadPoolWorkItem>? pool) : IThreadPoolWorkItem
{
    public const string Problem = "the thread pool of this process is starved, so calls and lease renewals wait";

    /// <summary>The election timeouts for which a follower must have been fit. Pools that stall in turns would pass leadership around.</summary>
    private const int FitTimeouts = 3;

    /// <summary>The election timeouts after which followers that did not take over are asked again. Each attempt holds writes for one.</summary>
    private const int RetryTimeouts = 10;

    /// <summary>The runtime needs this long to add threads to a pool that is only too small.</summary>
    private static readonly TimeSpan StallMin = TimeSpan.FromSeconds(1);

    private readonly int _stallTicks = Math.Max(member.Options.ElectionTicks, (int)(StallMin / member.Options.HeartbeatInterval));
    private readonly long _timeout = member.Clock.TimestampsOf(member.Options.ElectionTimeout);
    private readonly LeaderHandOver _handOver = new(member, node, "the thread pool is starved; handing over leadership");
    private readonly Dictionary<ulong, (long HeardAt, long FitFrom)> _followers = [];
    private volatile bool _isProbing;
    private int _ticksSinceProbe;
    private int _lateTicks;

    /// <summary>True from a late probe until prompt ones have made up for it.</summary>
    public bool IsSlow => _lateTicks > 0;

    private int ProbeTicks => Math.Max(2, _stallTicks / LeaderHandOver.BetterFactor);

    /// <summary>Once for each tick.</summary>
    public void OnTick(long now)
    {
        if (pool is null)
            return;
        bool isLate = Probe(pool);

        // Waits add up, because a renewal passes the pool several times. So a pool that is late most of the time is stalled too.
        _lateTicks = Math.Clamp(_lateTicks + (isLate ? 1 : -1), 0, _stallTicks);
        bool isStalled = state.IsPoolStalled ? IsSlow : ProbeTicks + _lateTicks > _stallTicks;
        if (isStalled != state.IsPoolStalled)
            Tell(isStalled);
        state.IsPoolStalled = isStalled;
        state.LeaseTime.SetPaused(isLate || isStalled, member.Clock);
        if (node.Role != RaftRole.Leader)
            _followers.Clear();
        state.UnfitFollowers = _followers.Count == 0 ? [] : UnfitAt(now);
        if (node.Role != RaftRole.Leader || !isStalled)
            _handOver.Reset();
        else if (isLate)
            HandOver(now);
    }

    /// <summary>Members of etcd and of older releases never say that they are unfit.</summary>
    public void OnHeartbeatResponse(HeartbeatResponse response, long now)
    {
        long fitFrom = _followers.TryGetValue(response.From, out (long, long FitFrom) known) ? known.FitFrom : now;
        if (pool is not null)
            _followers[response.From] = (now, response.IsUnfit ? now + FitTimeouts * _timeout : fitFrom);
    }

    void IThreadPoolWorkItem.Execute() => _isProbing = false;

    /// <returns>True if the last probe is overdue.</returns>
    private bool Probe(Action<IThreadPoolWorkItem> post)
    {
        _ticksSinceProbe = Math.Min(_ticksSinceProbe + 1, ProbeTicks);
        if (_ticksSinceProbe < ProbeTicks)
            return false;
        if (_isProbing)
            return true;
        (_isProbing, _ticksSinceProbe) = (true, 0);
        post(this);
        return false;
    }

    private void HandOver(long now)
    {
        if (_handOver.HasRested(now, RetryTimeouts))
            _handOver.Reset();
        if (_handOver.HasRested(now, timeouts: 1))
            _handOver.TryNext(now, follower => IsFit(follower, now));
    }

    private ulong[] UnfitAt(long now) => [.. _followers.Where(follower => now < follower.Value.FitFrom).Select(static follower => follower.Key)];

    private bool IsFit(PeerStatus follower, long now)
    {
        if (follower.State != ProgressState.Replicate || !_followers.TryGetValue(follower.Id, out (long HeardAt, long FitFrom) known))
            return false;
        return now >= known.FitFrom && now - known.HeardAt < _timeout / 2;
    }

    private void Tell(bool isStalled)
    {
        if (isStalled)
            member.Log.Warn(Problem, member.IdField, new LogField("advice", "look for code that blocks threads of the pool, or for a lack of CPU"));
        else
            member.Log.Info("the thread pool runs calls again", member.IdField);
    }
}
