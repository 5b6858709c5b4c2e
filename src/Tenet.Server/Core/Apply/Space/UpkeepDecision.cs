using Tenet.Foundation.Files;
using Tenet.Protocol.Space;
using Tenet.Server.Messages;

namespace Tenet.Server.Apply;

/// <summary>How soon a defragmentation is wanted.</summary>
internal enum Urgency
{
    /// <summary>When the waste has lasted, and at most daily.</summary>
    Routine,

    /// <summary>Now, but one member at a time: NOSPACE is near.</summary>
    Soon,

    /// <summary>Writes wait for it, or are refused.</summary>
    Blocking,
}

/// <summary>A defragmentation that would gain something.</summary>
/// <param name="Urgency">How soon.</param>
/// <param name="Reason">Why, for the log.</param>
/// <param name="Obstacle">Why this member cannot do it now; null if it can.</param>
internal sealed record DueDefragmentation(Urgency Urgency, string Reason, string? Obstacle);

/// <summary>
/// Which limit is nearest, and what a compaction or a defragmentation would gain (docs/reference/space.md). It is a pure function of the facts. Upkeep
/// acts on it, the admission waits by it, and <c>usage</c> and <c>status</c> print it.
/// </summary>
internal sealed class UpkeepDecision
{
    /// <summary>Below the 80 % at which alerts fire.</summary>
    private const double QuotaLevel = 0.75;

    /// <summary>What the index takes is missing from the budget of the clients.</summary>
    private const double MemoryLevel = 0.5;

    private const long WorthwhileBytes = 64 << 20;

    public UpkeepDecision(SpaceFacts facts)
    {
        Facts = facts;
        Limits = [.. LimitsOf(facts).OrderByDescending(static limit => (limit.IsFull, limit.Share))];
    }

    public SpaceFacts Facts { get; }

    /// <summary>The nearest first.</summary>
    public IReadOnlyList<HistoryLimit> Limits { get; }

    /// <summary>The compactions that upkeep wants.</summary>
    public IEnumerable<HistoryCut> Cuts => Acts ? Limits.SelectMany(static limit => limit.Cuts()) : [];

    /// <summary>True if the alarm for the quota can end without a compaction. The history then goes only if writes come.</summary>
    public bool HasQuotaForWrites => Limits.Any(limit => limit.Name == SpaceLimits.Quota && YieldsToWrites(limit));

    public bool IsCompactionUrgent => Limits.Any(static limit => limit.History > 0 && limit.IsUrgent);

    /// <summary>The defragmentation that upkeep wants; null if none is worth its cost.</summary>
    public DueDefragmentation? Defragmentation => Acts ? Limits.Select(DefragmentationFor).Append(Routine()).MaxBy(static due => due?.Urgency) : null;

    private bool Acts => Facts is { HasUpkeep: true, IsDamaged: false };

    private long CopyBytes => Facts.Pages.Used - Facts.Pages.Gaps;

    /// <summary>True if the disk can hold a copy of the database, once so many bytes of it are gone.</summary>
    public bool FitsCopy(long freedBytes = 0) => CopyBytes - freedBytes + CopySpace.WriteReserve <= Facts.Disk.Free;

    /// <summary>The same for the copy that is the only way out. It frees so much of the file that it may take the last of the disk.</summary>
    public bool FitsLastCopy(long freedBytes = 0) => ShrinksFile(freedBytes) && CopyBytes - freedBytes + CopySpace.LeastReserve <= Facts.Disk.Free;

    /// <summary>True if a defragmentation would give the disk a good part of its reserve, once so many bytes of the database are gone.</summary>
    public bool ShrinksFile(long freedBytes = 0) => Facts.FileBytes - Facts.FreshFreeBytes - (CopyBytes - freedBytes) > Facts.Disk.Reserve / 4;

    /// <summary>What is used of a limit, without the history that stays only until writes need its space.</summary>
    public long FirmBytes(HistoryLimit limit) => limit.Used - (Acts && limit.LendsRest ? limit.History : 0);

    /// <summary>True if only such history fills a limit.</summary>
    public bool YieldsToWrites(HistoryLimit limit) => limit.IsRelievedBy(limit.Used - FirmBytes(limit));

    /// <summary>True if upkeep is about to free some of a limit.</summary>
    public bool Frees(string name)
    {
        if (!Acts || Limits.FirstOrDefault(limit => limit.Name == name) is not { } limit)
            return false;
        return limit.Shortage > 0 || DefragmentationFor(limit) is { Obstacle: null };
    }

    /// <summary>The defragmentation that would keep a limit from refusing writes, or end that.</summary>
    public DueDefragmentation? DefragmentationFor(HistoryLimit limit)
    {
        long gaps = limit.Parts.Gaps;
        string? obstacle = ObstacleOf(FitsCopy());
        if (limit.Name == SpaceLimits.Disk && Facts.Disk.IsExhausted)
            return ShrinksFile() ? new(Urgency.Blocking, "the disk needs the free pages of the file", obstacle) : null;
        if (limit.Target < limit.Limit)
        {
            bool ends = limit.Shortage == 0 && !YieldsToWrites(limit) && gaps > limit.Limit / 100 && limit.IsRelievedBy(gaps + limit.History);
            return ends ? new(Urgency.Blocking, "that ends the NOSPACE alarm", obstacle) : null;
        }

        bool isAwaited = limit.Waits.Any(static wait => !wait.IsDeletion);
        if (gaps < limit.Limit / 20 || (FirmBytes(limit) < 0.9 * limit.Limit && !isAwaited))
            return null;

        // Writes that wait for a compaction must not wait for both.
        Urgency urgency = isAwaited && limit.Shortage == 0 ? Urgency.Blocking : Urgency.Soon;
        return new(urgency, $"the {limit.Name} is nearly full, and pages have gaps", obstacle);
    }

    private static IEnumerable<HistoryLimit> LimitsOf(SpaceFacts facts)
    {
        if (facts.QuotaBytes > 0)
            yield return QuotaOf(facts);
        yield return new(SpaceLimits.Memory, facts.MemoryLimit, facts.Memory, MemoryLevel)
        {
            IsFull = facts.IsMemoryFull,
            Waits = WaitsFor(SpaceLimits.Memory, facts),

            // The memory for the expiry of a large lease can be missing far below the limit.
            KeepsWritesOut = facts.IsMemoryFull && facts.Memory.Used < facts.MemoryLimit && WaitsFor(SpaceLimits.Memory, facts).Length > 0,
        };
        if (facts.Disk.IsKnown)
            yield return DiskOf(facts);
    }

    private static SpaceWait[] WaitsFor(string limit, SpaceFacts facts) => [.. facts.Waits.Where(wait => wait.Limit == limit)];

    /// <summary>An alarm ends only when a tenth of the quota is free.</summary>
    private static HistoryLimit QuotaOf(SpaceFacts facts)
    {
        SpaceParts parts = facts.Pages;
        if (facts.CountsFreePages)
            parts = parts with { Used = facts.FileBytes, Gaps = parts.Gaps + Math.Max(0, facts.FileBytes - facts.FreshFreeBytes - parts.Used) };
        long target = facts.HasAlarm ? facts.QuotaBytes - facts.QuotaBytes / 10 : facts.QuotaBytes;
        return new(SpaceLimits.Quota, facts.QuotaBytes, parts, QuotaLevel) { Target = target, IsFull = parts.Used >= target, Waits = WaitsFor(SpaceLimits.Quota, facts) };
    }

    /// <summary>A file that has taken the space for its copy cannot be defragmented or replaced any more. So writes need the space beyond the mark.</summary>
    private static HistoryLimit DiskOf(SpaceFacts facts)
    {
        DiskSpace disk = facts.Disk;
        long target = facts.HasOwnAlarm ? disk.Relief : disk.Limit;
        bool isFull = facts.Pages.Used + Math.Min(2 * facts.WriteBytesMax, target / 5) >= target || disk.IsExhausted || facts.DiskStanding != DiskStanding.Fit;
        SpaceWait[] waits = WaitsFor(SpaceLimits.Disk, facts);

        // A write waits only if no majority has space for it. That can be so while the others still have a little.
        bool keepsWritesOut = waits.Any(static wait => !wait.IsDeletion) || facts.DiskStanding == DiskStanding.StopsWrites
            || (facts.HasOwnAlarm && isFull && facts.DiskStanding != DiskStanding.FullAlone);
        return new(SpaceLimits.Disk, disk.Limit, facts.Pages, DiskSpace.HistoryLevel)
        {
            Target = target,
            IsFull = isFull,
            Mark = MarkOnDisk(facts, keepsWritesOut),
            LendsRest = false,
            KeepsWritesOut = keepsWritesOut,
            Waits = waits,
        };
    }

    /// <summary>
    /// A compaction does not shrink the file. So history keeps the pages that it has, unless that keeps writes out. The history is that of all members:
    /// one whose disk does not stop them takes none of it in vain.
    /// </summary>
    private static long MarkOnDisk(SpaceFacts facts, bool keepsWritesOut)
    {
        (DiskSpace disk, long live) = (facts.Disk, facts.Pages.Used - facts.Pages.History);
        bool isFullAlone = facts.DiskStanding == DiskStanding.FullAlone;
        if (keepsWritesOut && !disk.IsExhausted)
            return Math.Min(disk.HistoryMark, disk.Relief - 2 * facts.WriteBytesMax);
        return isFullAlone && live >= HistoryLimit.Kept * Math.Max(disk.HistoryMark, disk.Limit) ? facts.Pages.Used : disk.HistoryMark;
    }

    private DueDefragmentation? Routine()
    {
        long quota = Facts.QuotaBytes > 0 ? Facts.QuotaBytes : long.MaxValue;
        string? obstacle = ObstacleOf(FitsCopy(-Facts.Disk.Reserve));
        if (Facts.FileBytes - Facts.Pages.Used > Math.Max(Facts.Pages.Used, Math.Min(WorthwhileBytes, quota / 8)))
            return new(Urgency.Routine, "most of the file is free", obstacle);
        return Facts.Pages.Gaps > quota / 4 ? new(Urgency.Routine, "gaps in pages take a quarter of the quota", obstacle) : null;
    }

    private string? ObstacleOf(bool fitsCopy) => fitsCopy ? Facts.DefragmentationFailure : "the disk has no space for a copy";
}
