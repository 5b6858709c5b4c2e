namespace Tenet.Server.Apply;

/// <summary>A compaction that a limit wants. It takes the oldest history.</summary>
/// <param name="Limit">The limit.</param>
/// <param name="Share">The share of the history that has to go.</param>
/// <param name="Spared">A revision stays until the writes after it amount to this share of the history.</param>
/// <param name="IsForWrites">True if writes need the space. Otherwise recent history stays.</param>
internal sealed record HistoryCut(HistoryLimit Limit, double Share, double Spared, bool IsForWrites);

/// <summary>One limit that history and live data share, in bytes.</summary>
/// <param name="Name">What is limited.</param>
/// <param name="Limit">Where writes are refused.</param>
/// <param name="Parts">What is used of it.</param>
/// <param name="Level">The share of the limit up to which old history may fill it.</param>
internal sealed record HistoryLimit(string Name, long Limit, SpaceParts Parts, double Level)
{
    /// <summary>A compaction of old history goes this far below the allowance, so that the next one is not due at once.</summary>
    public const double Kept = 0.8;

    /// <summary>So much history stays even in a full database. Without any, each paged list and each returning watcher would fail.</summary>
    private const double Least = 0.02;

    /// <summary>Writes that have left only this share free are about to wait.</summary>
    private const double Headroom = 0.02;

    /// <summary>The writes after a revision must have taken so many times the space that is still free, before the headroom costs that revision.</summary>
    private const int TakenFactor = 9;

    /// <summary>Below this, writes are accepted. During an alarm it is less than the limit.</summary>
    public long Target { get; init; } = Limit;

    /// <summary>True if it refuses writes.</summary>
    public bool IsFull { get; init; }

    /// <summary>History may fill the limit up to here in any case.</summary>
    public long Mark { get; init; }

    /// <summary>False where the member needs the space above the level for itself, so that recent history does not get it either.</summary>
    public bool LendsRest { get; init; } = true;

    /// <summary>True if it keeps writes out, and the sizes do not tell by how much.</summary>
    public bool KeepsWritesOut { get; init; }

    /// <summary>The writes that wait for it.</summary>
    public IReadOnlyList<SpaceWait> Waits { get; init; } = [];

    public long Used => Parts.Used;

    public long History => Parts.History;

    public double Share => (double)Used / Limit;

    /// <summary>The share of the history that is beyond its allowance; 0 if it fits.</summary>
    public double Excess => History > Allowed ? 1 - Kept * Allowed / History : 0;

    /// <summary>The share of the history that is in the way of writes. A write that would not fit beside the live data costs none.</summary>
    public double Shortage => History == 0 ? 0 : Waits
        .Where(wait => Used >= wait.FitsBelow && (wait.IsDeletion || Live + Margin <= wait.FitsBelow))
        .Select(wait => Beyond(wait.FitsBelow - Live - Margin))
        .Append(KeepsWritesOut && History > Allowed ? Beyond(Allowed - Margin) : 0)
        .Max();

    /// <summary>True if writes wait for history, or if it has taken a third of the space that its allowance leaves free.</summary>
    public bool IsUrgent => Shortage > 0 || History - Allowed > (Target - Used) / 2.0;

    private long Live => Used - History;

    /// <summary>Less space would last only for a moment.</summary>
    private long Margin => Target / 200;

    /// <summary>Where live data comes near the level, history still gets a part of what is left.</summary>
    private double Allowed
    {
        get
        {
            double partOfRest = (Target - Live) * Level / 2;
            double least = IsRelievedBy(History) ? 0 : Least * Target;
            return Math.Max(Math.Max(Level * Target, Mark) - Live, Math.Max(partOfRest, least));
        }
    }

    /// <summary>True if writes are refused, and freeing so much would end that for more than a moment.</summary>
    public bool IsRelievedBy(long bytes) => Used >= Target && Used - bytes < Target - Margin;

    /// <summary>
    /// A large deletion turns live data into history at once, and only a compaction beyond it would end that excess. Nobody could undo it then. So sizes
    /// alone cost no revision: a write must wait, or enough must have been written after it.
    /// </summary>
    public IEnumerable<HistoryCut> Cuts()
    {
        long free = Limit - Used;
        if (Shortage is > 0 and double shortage)
            yield return new(this, shortage, Spared: 0, IsForWrites: true);

        // Only the member that a client has called sees its write wait. The others may have lower limits, and must not be overrun.
        if (LendsRest && History > 0 && free < Headroom * Limit)
            yield return new(this, Beyond((1 - Headroom) * Limit - Live - Margin), Math.Max(TakenFactor * free, Least * Limit) / History, IsForWrites: true);
        if (Excess > 0)
            yield return new(this, Excess, Math.Max(free * Level / 2, Margin) / History, IsForWrites: !LendsRest);
    }

    private double Beyond(double keptBytes) => Math.Min(1, 1 - keptBytes / History);
}
