using Tenet.Foundation;
using Tenet.State.Watch;

namespace Tenet.Server.Apply;

/// <summary>
/// Decides when the events of ranges with many watchers are sent. After a quiet time they go at once. Those that follow wait for a few times as long as
/// it takes to answer all these watchers, so that a burst of writes costs each watcher few responses.
/// </summary>
/// <remarks>Belongs to the apply loop.</remarks>
internal sealed class HeldEvents
{
    /// <summary>With fewer watchers of a range, each revision has its own response, as in etcd.</summary>
    private const int CrowdMin = 16;

    private static readonly TimeSpan WaitPerWatcher = TimeSpan.FromMicroseconds(5);
    private static readonly TimeSpan WaitMax = TimeSpan.FromMilliseconds(5);

    private readonly WatchHub _watches;
    private readonly TimeProvider _clock;
    private long _nextAt = long.MinValue;

    public HeldEvents(WatchHub watches, TimeProvider clock)
    {
        _watches = watches;
        _clock = clock;
        watches.CrowdMin = CrowdMin;
    }

    public long WakeAt => _watches.HeldWatchers > 0 ? _nextAt : long.MaxValue;

    /// <returns>True if events were sent.</returns>
    public bool SendDue()
    {
        int watchers = _watches.HeldWatchers;
        if (watchers == 0)
            return false;
        long now = _clock.GetTimestamp();
        if (now < _nextAt)
            return false;
        _watches.DistributeHeld();
        _nextAt = now + Math.Min(watchers * _clock.TimestampsOf(WaitPerWatcher), _clock.TimestampsOf(WaitMax));
        return true;
    }
}
