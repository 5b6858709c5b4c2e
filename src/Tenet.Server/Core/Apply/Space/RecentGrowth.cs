namespace Tenet.Server.Apply;

/// <summary>
/// What the database may have gained since the members made their latest reports of spare bytes. A report can be from any moment of this period or the
/// one before. So the growth counts from the smallest size in both, which after a compaction is not the first.
/// </summary>
internal sealed class RecentGrowth
{
    private long _leastBefore = long.MaxValue;
    private long _least = long.MaxValue;

    /// <summary>Notes the bytes in use, and gets the growth up to them.</summary>
    public long At(long usedBytes)
    {
        long least = Volatile.Read(ref _least);
        while (usedBytes < least)
            least = Interlocked.CompareExchange(ref _least, usedBytes, least);
        return usedBytes - Math.Min(least, Volatile.Read(ref _leastBefore));
    }

    /// <summary>A period is as long as a report can be old.</summary>
    public void BeginPeriod(long usedBytes) => Volatile.Write(ref _leastBefore, Interlocked.Exchange(ref _least, usedBytes));
}
