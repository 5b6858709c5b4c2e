namespace Tenet.Server.Telemetry;

/// <summary>
/// Tracks the duration of the log's syncs, for tasks that write to the same disk and must not slow them down. The log's thread writes; one other thread reads.
/// </summary>
internal sealed class LogSyncTimes
{
    /// <summary>A sync is slow if it takes more than this many times the usual duration.</summary>
    private const int SlowFactor = 4;

    /// <summary>The smoothing factor of the usual duration: it adapts slowly, and outliers hardly change it.</summary>
    private const int Inertia = 128;

    /// <summary>A shorter sync never counts as slow, however fast the disk usually is.</summary>
    private static readonly long SlowTicksMin = TimeSpan.FromMilliseconds(5).Ticks;

    private long _usual;
    private long _longest;

    public void Observe(TimeSpan elapsed)
    {
        long ticks = elapsed.Ticks;
        long usual = Volatile.Read(ref _usual);
        Volatile.Write(ref _usual, usual == 0 ? ticks : usual + (Math.Min(ticks, 2 * usual + 1) - usual) / Inertia);
        if (ticks > Interlocked.Read(ref _longest))
            Interlocked.Exchange(ref _longest, ticks);
    }

    /// <summary>True if a sync since the last call was slow.</summary>
    public bool TakeSlow()
    {
        long longest = Interlocked.Exchange(ref _longest, 0);
        return longest > Math.Max(SlowTicksMin, SlowFactor * Volatile.Read(ref _usual));
    }
}
