namespace Tenet.Server.Apply;

/// <summary>
/// The database's disk at one measurement (docs/operations/limits.md). The member's own writes do not change its capacity, so they can be judged
/// without asking the disk again.
/// </summary>
/// <param name="Capacity">The size of the database's file plus the free space.</param>
/// <param name="Free">The free space.</param>
internal sealed record DiskSpace(long Capacity, long Free)
{
    /// <summary>History may fill this share of the limit. A defragmentation, a leader's snapshot and a healing each need space for a second database.</summary>
    public const double HistoryLevel = 0.4;

    public const long ReserveMin = 4 << 20;
    public const long ReserveMax = 64 << 20;

    private const long EmptyPages = 16;
    private const long Endless = long.MaxValue / 16;

    /// <summary>For a file system that does not tell its free space.</summary>
    public static DiskSpace Unknown { get; } = new(Endless, Endless);

    public bool IsKnown => Free < Endless;

    /// <summary>What new data leaves free: a quarter for deletions, and the rest for the pages that a compaction copies and for entries of other members.</summary>
    public long Reserve => Math.Clamp(Capacity / 2, ReserveMin, ReserveMax);

    /// <summary>What the deletion of all leased keys would add. It stays free too, because an expiry cannot be refused.</summary>
    public long ExpiryBytes { get; init; }

    /// <summary>The bytes in use at which new data is refused.</summary>
    public long Limit => Math.Max(1, Capacity - Reserve - ExpiryBytes);

    /// <summary>The bytes in use at which deletions are refused.</summary>
    public long Ceiling => Limit + Reserve / 4;

    /// <summary>An alarm ends below this.</summary>
    public long Relief => Limit - Math.Min(Limit / 10, Reserve / 2);

    /// <summary>The bytes in use up to which history stays. A compaction frees only pages within the file, so this never falls below those that the file has.</summary>
    public long HistoryMark { get; init; } = Endless;

    /// <summary>What other files than the member's database and log take of the volume.</summary>
    public long OtherBytes { get; init; }

    /// <summary>True if the log has no space for its next segment, and will soon need it.</summary>
    public bool IsLogFull { get; init; }

    /// <summary>True if old segments of the log are about to go.</summary>
    public bool IsLogShrinking { get; init; }

    /// <summary>True if old segments stay by <c>--max-wals=0</c>, although space is short.</summary>
    public bool IsLogKept { get; init; }

    /// <summary>True if no new data fits, whatever is free within the file.</summary>
    public bool IsExhausted => IsLogFull || Free < Reserve / 4;

    /// <summary>True if even an empty database would not leave the reserve free.</summary>
    public bool IsTooSmall(int pageSize) => Capacity - Reserve < EmptyPages * pageSize;

    /// <summary>The next measurement.</summary>
    /// <param name="fileBytes">The size of the database's file.</param>
    /// <param name="free">The free space; null if it is not known.</param>
    /// <param name="hasCopy">True while a copy of the database takes space. It gives up when writes need that.</param>
    public DiskSpace Next(long fileBytes, long? free, bool hasCopy)
    {
        if (free is not (< Endless and long bytes))
            return Unknown;
        if (hasCopy && IsKnown)
            bytes = Math.Max(bytes, Capacity - fileBytes);
        DiskSpace next = new(fileBytes + bytes, bytes);
        return next with { HistoryMark = Math.Max((long)(HistoryLevel * next.Limit), Math.Min(HistoryMark, fileBytes)) };
    }
}
