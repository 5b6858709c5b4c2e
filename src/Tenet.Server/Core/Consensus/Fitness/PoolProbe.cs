using Tenet.Server.Messages;

namespace Tenet.Server.Consensus;

/// <summary>Measures how long work waits for the thread pool. Calls and renewals need the pool, but heartbeats and expiry do not (docs/adr/0020).</summary>
/// <param name="post">Null if the member has no pool.</param>
/// <param name="limit">The ticks after which the pool is stalled.</param>
internal sealed class PoolProbe(Action<IThreadPoolWorkItem>? post, int limit) : IThreadPoolWorkItem
{
    private readonly int _interval = Math.Max(2, limit / Successor.BetterFactor);
    private volatile bool _isPosted;
    private int _ticksSincePost;
    private int _lateTicks;

    /// <summary>True if the last probe is overdue.</summary>
    public bool IsLate { get; private set; }

    /// <summary>In ticks. Waits add up, because a renewal passes the pool several times. So a pool that is late most of the time is stalled too.</summary>
    public int Wait => _lateTicks == 0 ? 0 : _interval + _lateTicks;

    /// <summary>True from a wait above the limit until prompt probes have made up for it.</summary>
    public bool IsStalled { get; private set; }

    public void OnTick()
    {
        _ticksSincePost = Math.Min(_ticksSincePost + 1, _interval);
        bool isDue = _ticksSincePost == _interval;
        IsLate = isDue && _isPosted;
        if (isDue && !IsLate && post is not null)
        {
            (_isPosted, _ticksSincePost) = (true, 0);
            post(this);
        }

        _lateTicks = Math.Clamp(_lateTicks + (IsLate ? 1 : -1), 0, limit);
        IsStalled = Wait > (IsStalled ? 0 : limit);
    }

    void IThreadPoolWorkItem.Execute() => _isPosted = false;
}
