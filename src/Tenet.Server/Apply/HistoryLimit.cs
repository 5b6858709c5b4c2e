namespace Tenet.Server.Apply;

/// <summary>One limit that history and live data share, in bytes.</summary>
/// <param name="Name">What is limited, for the log.</param>
/// <param name="Limit">Where writes would be refused, or the member would stop.</param>
/// <param name="Used">What is used of it.</param>
/// <param name="History">The part of that which a compaction could free.</param>
/// <param name="Level">The share of the limit up to which history may fill it.</param>
internal sealed record HistoryLimit(string Name, long Limit, long Used, long History, double Level)
{
    /// <summary>A compaction goes this far below the allowance, so that the next one is not due at once.</summary>
    public const double Kept = 0.8;

    /// <summary>So much history stays even in a full database. Without any, each paged list and each returning watcher would fail.</summary>
    private const double Least = 0.02;

    /// <summary>The share of the history that has to go; 0 if it fits.</summary>
    public double Excess => History > Allowed ? 1 - Kept * Allowed / History : 0;

    public bool IsUrgent => History - Allowed > (Limit - Used) / 2.0;

    /// <summary>Where live data comes near the level, history still gets a part of what is left.</summary>
    private double Allowed
    {
        get
        {
            long live = Used - History;
            double partOfRest = (Limit - live) * Level / 2;
            return Math.Max(Level * Limit - live, Math.Max(partOfRest, Least * Limit));
        }
    }

    /// <summary>The newest writes stay whatever the excess is. Gets their size, as a share of the history; 0 if writes need the space.</summary>
    /// <param name="writeBytesMax">What one write can take.</param>
    public double Spared(long writeBytesMax)
    {
        long free = Limit - Used - Math.Max(Limit / 10, writeBytesMax);
        return Math.Max(0, free) * Level / 2 / History;
    }
}
