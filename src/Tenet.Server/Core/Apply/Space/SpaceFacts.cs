using Tenet.Server.Messages;

namespace Tenet.Server.Apply;

/// <summary>All that the <see cref="UpkeepDecision"/> depends on. Sizes are in bytes.</summary>
internal sealed record SpaceFacts
{
    public bool HasUpkeep { get; init; }

    /// <summary>True if the member knows that its database is damaged. To move or free a damaged page would stop it.</summary>
    public bool IsDamaged { get; init; }

    /// <summary>True until a compaction is committed. The pages that it frees look like gaps meanwhile.</summary>
    public bool IsCompacting { get; init; }

    public bool HasAlarm { get; init; }

    /// <summary>True if this member is one of those that have raised NOSPACE.</summary>
    public bool HasOwnAlarm { get; init; }

    /// <summary>Negative for none.</summary>
    public long QuotaBytes { get; init; }

    public bool CountsFreePages { get; init; }

    public long FileBytes { get; init; }

    public int PageSize { get; init; }

    /// <summary>The free pages that the last defragmentation has left. Another would leave them too.</summary>
    public long FreshFreeBytes { get; init; }

    /// <summary>The pages in use.</summary>
    public SpaceParts Pages { get; init; }

    public SpaceParts Memory { get; init; }

    public long MemoryLimit { get; init; }

    public bool IsMemoryFull { get; init; }

    public DiskSpace Disk { get; init; } = DiskSpace.Unknown;

    public DiskStanding DiskStanding { get; init; }

    /// <summary>The share of the leases that have no keys.</summary>
    public double UnusedLeases { get; init; }

    /// <summary>What one write can take.</summary>
    public long WriteBytesMax { get; init; }

    /// <summary>Why the last defragmentation has failed, until the next try; otherwise null.</summary>
    public string? DefragmentationFailure { get; init; }

    /// <summary>What writes are waiting for.</summary>
    public IReadOnlyCollection<SpaceWait> Waits { get; init; } = [];
}

/// <summary>What is used of a limit, and by what. Keys have the rest.</summary>
/// <param name="Used">The sum.</param>
/// <param name="History">What a compaction could free.</param>
/// <param name="Gaps">What a defragmentation could free.</param>
/// <param name="Leases">The leases, without their keys.</param>
/// <param name="Users">Users and roles.</param>
internal readonly record struct SpaceParts(long Used, long History = 0, long Gaps = 0, long Leases = 0, long Users = 0);

/// <summary>A kind of write that does not fit a limit.</summary>
/// <param name="Limit">The limit.</param>
/// <param name="FitsBelow">The use of the limit that lets it through, if that is known.</param>
/// <param name="IsDeletion">True if it adds no data.</param>
internal readonly record struct SpaceWait(string Limit, long FitsBelow = long.MaxValue, bool IsDeletion = false);
