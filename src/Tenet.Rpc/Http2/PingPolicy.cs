using System.Diagnostics;

namespace Tenet.Rpc.Http2;

/// <summary>
/// Limits how often a caller may ping (docs/spec/api.md, 3.3), as grpc-go does: two early pings are tolerated, and any response in between resets the
/// count. So the pings with which clients measure a connection under load never count.
/// </summary>
/// <param name="minTime">The minimum time between pings while a call is open; zero means grpc-go's default.</param>
internal sealed class PingPolicy(TimeSpan minTime)
{
    private const int StrikesMax = 2;

    private static readonly TimeSpan DefaultMinTime = TimeSpan.FromMinutes(5);

    /// <summary>The minimum time between pings while no call is open, when there is nothing to keep alive.</summary>
    private static readonly TimeSpan IdleMinTime = TimeSpan.FromHours(2);

    private readonly TimeSpan _minTime = minTime > TimeSpan.Zero ? minTime : DefaultMinTime;
    private bool _hasLast;
    private long _last;
    private int _strikes;
    private int _answered;

    /// <summary>Records that headers or a message were sent to the caller. Called from any thread.</summary>
    public void Answered()
    {
        // Written only once between two pings, to avoid contention between threads.
        if (Volatile.Read(ref _answered) == 0)
            Volatile.Write(ref _answered, 1);
    }

    /// <summary>True if the ping that has just arrived is allowed. Called from one thread at a time.</summary>
    /// <param name="now">A timestamp of <see cref="Stopwatch"/>.</param>
    /// <param name="hasCalls">Whether the caller has a call open.</param>
    public bool Allows(long now, bool hasCalls)
    {
        (bool hadLast, long last) = (_hasLast, _last);
        (_hasLast, _last) = (true, now);
        if (Interlocked.Exchange(ref _answered, 0) != 0)
        {
            _strikes = 0;
            return true;
        }

        if (hadLast && Stopwatch.GetElapsedTime(last, now) < (hasCalls ? _minTime : IdleMinTime))
            _strikes++;
        return _strikes <= StrikesMax;
    }
}
