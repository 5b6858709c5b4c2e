namespace Tenet.Server.Telemetry;

/// <summary>Counts the syncs of one file, and those that took too long. Any thread.</summary>
/// <param name="limit">What a sync may take.</param>
internal sealed class SlowSyncs(TimeSpan limit)
{
    /// <summary>The least that etcd's hardware guide asks of a disk.</summary>
    private const double BytesPerSecond = 10_000_000;

    private long _count;
    private long _slowCount;
    private long _slowTicks;

    public TimeSpan Limit => limit;

    /// <param name="elapsed">How long it took.</param>
    /// <param name="bytes">What was written in that time. Load makes a commit large, and that is no fault of the disk.</param>
    public void Observe(TimeSpan elapsed, long bytes = 0)
    {
        Interlocked.Increment(ref _count);
        if (elapsed.TotalSeconds - bytes / BytesPerSecond <= limit.TotalSeconds)
            return;
        Interlocked.Add(ref _slowTicks, elapsed.Ticks);
        Interlocked.Increment(ref _slowCount);
    }

    /// <summary>The syncs since the last call.</summary>
    public SyncCounts Take()
    {
        // In this order, a slow sync is not counted before its time is.
        long slowCount = Interlocked.Exchange(ref _slowCount, 0);
        return new SyncCounts(Interlocked.Exchange(ref _count, 0), slowCount, TimeSpan.FromTicks(Interlocked.Exchange(ref _slowTicks, 0)));
    }
}

/// <summary>A number of syncs, with the number and the total time of the slow ones among them.</summary>
internal readonly record struct SyncCounts(long All, long Slow, TimeSpan SlowTime)
{
    public SyncCounts Plus(SyncCounts other) => new(All + other.All, Slow + other.Slow, SlowTime + other.SlowTime);
}
