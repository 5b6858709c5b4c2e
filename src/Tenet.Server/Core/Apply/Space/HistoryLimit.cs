namespace Tenet.Server.Apply;

/// <summary>One limit that history and live data share, in bytes.</summary>
/// <param name="Name">What is limited.</param>
/// <param name="Limit">Where writes are refused.</param>
/// <param name="Parts">What is used of it.</param>
/// <param name="Level">The share of the limit up to which history may fill it.</param>
internal sealed record HistoryLimit(string Name, long Limit, SpaceParts Parts, double Level)
{
    /// <summary>A compaction goes this far below the allowance, so that the next one is not due at once.</summary>
    public const double Kept = 0.8;

    /// <summary>So much history stays even in a full database. Without any, each paged list and each returning watcher would fail.</summary>
    private const double Least = 0.02;

    /// <summary>Below this, writes are accepted. During an alarm it is less than the limit.</summary>
    public long Target { get; init; } = Limit;

    /// <summary>True if it refuses writes.</summary>
    public bool IsFull { get; init; }

    /// <summary>History may fill the limit up to here in any case.</summary>
    public long Mark { get; init; }

    /// <summary>True if a deletion waits. It may need the space of all history.</summary>
    public bool BlocksDeletion { get; init; }

    /// <summary>The largest write that waits. History gives way to it, if live data leaves it the space.</summary>
    public long AwaitedBytes { get; init; }

    public long Used => Parts.Used;

    public long History => Parts.History;

    public double Share => (double)Used / Limit;

    /// <summary>The share of the history that has to go; 0 if it fits.</summary>
    public double Excess => History > Allowed ? 1 - Kept * Allowed / History : 0;

    /// <summary>True if history has taken a third of the space that its allowance leaves free.</summary>
    public bool IsUrgent => History - Allowed > (Target - Used) / 2.0;

    /// <summary>Less space would last only for a moment.</summary>
    private long Margin => Target / 200;

    /// <summary>Where live data comes near the level, history still gets a part of what is left.</summary>
    private double Allowed
    {
        get
        {
            if (BlocksDeletion)
                return 0;
            long live = Used - History;
            double partOfRest = (Target - live) * Level / 2;
            double least = IsRelievedBy(History) ? 0 : Least * Target;
            double usual = Math.Max(Math.Max(Level * Target, Mark) - live, Math.Max(partOfRest, least));
            long besideWrite = Target - Margin - live - AwaitedBytes;
            return AwaitedBytes > 0 && besideWrite >= 0 ? Math.Min(usual, besideWrite) : usual;
        }
    }

    /// <summary>True if writes are refused, and freeing so much would end that for more than a moment.</summary>
    public bool IsRelievedBy(long bytes) => Used >= Target && Used - bytes < Target - Margin;

    /// <summary>The newest writes stay whatever the excess is. Gets their size, as a share of the history; 0 if writes need the space.</summary>
    /// <param name="writeBytesMax">What one write can take.</param>
    public double Spared(long writeBytesMax)
    {
        long free = BlocksDeletion ? 0 : Target - Used - Math.Max(Target / 10, writeBytesMax);
        return Math.Max(0, free) * Level / 2 / History;
    }
}
