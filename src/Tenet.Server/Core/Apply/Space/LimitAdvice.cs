using Tenet.Foundation.Text;
using Tenet.Protocol.Findings;
using Tenet.Protocol.Space;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Messages;
using Tenet.Wal;

namespace Tenet.Server.Apply;

/// <summary>Words the decision about one limit, and lists the steps that are left to a person.</summary>
internal sealed class LimitAdvice(UpkeepDecision decision, HistoryLimit limit)
{
    private const double MemoryFillMax = 0.75;
    private const string Enlarging = "Enlarge the disk, or delete other files, but none of the member or of its archive.";

    private static readonly (string? Step, string Text) Compacting = (SpaceSteps.Compact, "Compact the history.");
    private static readonly (string? Step, string Text) Defragmenting = (SpaceSteps.Defragment, "Defragment the database.");

    private SpaceFacts Facts => decision.Facts;

    private double NearBytes => limit.Limit * (limit.Name == SpaceLimits.Memory ? MemoryFillMax : CommonFindings.FillMax);

    private bool IsFull => limit.IsFull && !decision.YieldsToWrites(limit);

    private bool HasHistory => limit.History > limit.Limit / 100;

    private bool CanDefragment => limit.Name != SpaceLimits.Memory && decision.FitsCopy(Facts.HasUpkeep ? 0 : limit.History);

    /// <summary>Where the size of the file counts, a compaction helps only through a defragmentation.</summary>
    private bool CountsFile => limit.Name == SpaceLimits.Quota && Facts.CountsFreePages;

    private bool HasGaps => limit.Parts.Gaps + (CountsFile ? limit.History : 0) > limit.Limit / 20;

    /// <summary>One large write can raise the alarm far below the quota.</summary>
    private bool IsAlarmed => Facts.HasOwnAlarm && limit.Name == SpaceLimits.Quota;

    private bool IsFilledByOthers => limit.Name == SpaceLimits.Disk && Facts.Disk.OtherBytes > Facts.FileBytes;

    /// <summary>No write waits for a disk that the others can do without, so upkeep spares the history.</summary>
    private bool IsLeftByUpkeep => limit is { Name: SpaceLimits.Disk, Excess: 0 } && Facts.DiskStanding == DiskStanding.FullAlone;

    private string OtherFiles => $"Other files take {ByteCounts.Format(Facts.Disk.OtherBytes)} of the disk, and the database {ByteCounts.Format(Facts.FileBytes)}. {Enlarging}";

    public SpaceLimit ToMessage()
    {
        bool isNear = IsFull || decision.FirmBytes(limit) >= NearBytes;
        (string? Step, string Text)[] advice = isNear || IsAlarmed ? Advice() : [];
        return new()
        {
            Name = limit.Name,
            LimitBytes = limit.Limit,
            UsedBytes = limit.Used,
            HistoryBytes = limit.History,
            GapBytes = limit.Parts.Gaps,
            LeaseBytes = limit.Parts.Leases,
            UserBytes = limit.Parts.Users,
            IsNear = isNear,
            IsFull = IsFull,
            Steps = { advice.Select(static one => one.Step).OfType<string>() },
            Summary = string.Join(' ', advice.Select(static one => one.Text)),
            AdvisedBytes = AdvisedBytes(),
        };
    }

    private (string? Step, string Text)[] Advice()
    {
        if (Facts.IsDamaged)
            return [(SpaceSteps.Repair, "The database is damaged, so it is neither compacted nor defragmented. Repair this member first.")];
        if (limit.Name == SpaceLimits.Disk && Facts.Disk.IsLogKept)
            return [(SpaceSteps.Raise, "Old log segments stay, because `--max-wals` is 0. Set it, or enlarge the disk.")];
        if (limit.Name == SpaceLimits.Disk && (Facts.Disk.IsExhausted || Facts.Disk.IsTooSmall(Facts.PageSize)))
            return [.. ForExhaustedDisk()];
        long live = limit.Used - limit.History - limit.Parts.Gaps;
        if (Facts.IsCompacting && live < NearBytes)
            return [(null, "A compaction is freeing space. Look again when it has ended.")];
        (string? Step, string Text)[] chores = [.. Facts.HasUpkeep && !IsLeftByUpkeep ? ChoresOfUpkeep() : Chores()];
        long left = live + (CanDefragment ? 0 : limit.Parts.Gaps);

        // Nobody is told to delete data that takes less than other files, or to give up history while writes go on.
        if (IsFilledByOthers)
            return [.. Facts.DiskStanding == DiskStanding.FullAlone ? [] : chores, (SpaceSteps.Raise, OtherFiles)];
        if (left < NearBytes && (!IsFull || chores.Length > 0))
            return [.. chores, .. ForLargeWrites(limit.Limit - left)];

        // Nor data that takes little.
        return live < limit.Limit / 4 ? [.. chores, (SpaceSteps.Raise, Phrases.Sentence(Raising()))] : [.. chores, Removal(), (SpaceSteps.Raise, $"Or {Raising()}.")];
    }

    /// <summary>In a small quota, the write that has raised the alarm may not fit after the chores either.</summary>
    private (string? Step, string Text)[] ForLargeWrites(long free) => IsAlarmed && free < Facts.WriteBytesMax
        ? [(null, $"Live data leaves about {ByteCounts.Format(free)}. For a larger write, {Raising()}.")]
        : [];

    /// <summary>Space within the file does not help here.</summary>
    private IEnumerable<(string? Step, string Text)> ForExhaustedDisk()
    {
        if (Facts.Disk.IsLogFull)
            yield return (null, "The log has no space for its next segment, on the disk of `--wal-dir` if that is set.");
        foreach ((string? Step, string Text) chore in Facts.Disk.IsExhausted ? Shrinking() : [])
            yield return chore;
        yield return (SpaceSteps.Raise, IsFilledByOthers ? OtherFiles : $"Deleting keys does not free the disk by itself. {Enlarging}");
    }

    /// <summary>While writes go on, they need the last of the disk, and the history stays.</summary>
    private (string? Step, string Text)[] Shrinking()
    {
        if (decision.ShrinksFile() && decision.FitsCopy())
            return [Facts.HasUpkeep ? (null, "Upkeep defragments, which makes the file smaller.") : Defragmenting];
        if (Facts.DiskStanding == DiskStanding.FullAlone)
            return [];
        if (decision.FitsLastCopy())
            return [Defragmenting];
        return decision.FitsLastCopy(limit.History) ? [Compacting, Defragmenting] : [];
    }

    private IEnumerable<(string? Step, string Text)> Chores()
    {
        if (HasHistory)
            yield return Compacting;
        if (HasGaps)
            yield return CanDefragment ? Defragmenting : (null, "A defragmentation would help, but the disk has no space for a copy.");
    }

    private IEnumerable<(string? Step, string Text)> ChoresOfUpkeep()
    {
        if (limit.Excess > 0 || (HasHistory && limit.Used - limit.History < NearBytes))
            yield return (null, "Upkeep compacts the history as writes need its space.");
        if (decision.DefragmentationFor(limit) is { } due)
            yield return (null, due.Obstacle is null ? $"Upkeep defragments, because {due.Reason}." : $"Upkeep would defragment, but {due.Obstacle}.");
        else if (HasGaps && CanDefragment && !IsFull)
            yield return (null, "Upkeep defragments before writes are refused.");
    }

    /// <summary>A lease with keys counts as a part of them.</summary>
    private (string Step, string Text) Removal()
    {
        SpaceParts parts = limit.Parts;
        double leases = parts.Leases * Facts.UnusedLeases;
        double keys = parts.Used - parts.History - parts.Gaps - leases - parts.Users;
        if (leases > Math.Max(keys, parts.Users))
            return (SpaceSteps.RevokeLeases, "Leases without keys take the most: revoke those that are not needed.");
        return parts.Users > keys
            ? (SpaceSteps.DeleteUsers, "Users and roles take the most: delete those that are not needed.")
            : (SpaceSteps.DeleteKeys, "Live keys take the most: delete those that are not needed.");
    }

    private string Raising() => limit.Name switch
    {
        SpaceLimits.Quota => "raise `--quota-backend-bytes` on all members",
        SpaceLimits.Memory => "raise `--memory-limit` on all members",
        _ => "enlarge the disk",
    };

    /// <summary>Twice the data fits then. A disk also gets its reserve, and the two segments that the log needs.</summary>
    private long AdvisedBytes() => limit.Name switch
    {
        SpaceLimits.Quota => 2 * Math.Max(limit.Limit, limit.Used),
        SpaceLimits.Memory => MemoryPlan.LimitFor(2 * Math.Max(limit.Limit, limit.Used)),
        _ => limit.Used + Facts.Disk.ExpiryBytes + DiskSpace.ReserveMax + 2 * new WalOptions().SegmentBytes,
    };
}
