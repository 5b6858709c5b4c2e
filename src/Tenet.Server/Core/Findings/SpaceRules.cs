using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Findings;
using Tenet.Protocol.Space;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Apply;
using Tenet.Server.Messages;
using static Tenet.Protocol.Findings.Phrases;

namespace Tenet.Server.Findings;

/// <summary>The limits of the data. The remedies are the words of the <see cref="UpkeepDecision"/>.</summary>
internal sealed class SpaceRules(LocalMember member, IEngineView state, MemberData data, SpaceMeter meter, SpaceReporter reporter, ApplyInbox apply) : IFindingRules
{
    /// <summary>A little below the share of any limit at which there is advice.</summary>
    private const double CountedFill = 0.7;

    /// <summary>Upkeep gets this time to free history.</summary>
    private static readonly TimeSpan UpkeepGrace = TimeSpan.FromMinutes(1);

    private string Name => member.Options.Name;

    public IEnumerable<Symptom> Look()
    {
        if (data.Store.Prefixes.Whole is null && meter.Fill > CountedFill)
            apply.SpaceDemands.TryPost(SpaceDemand.Count);
        SpaceDecision decision = reporter.Report();
        bool hasAlarm = data.Alarms.IsRaised(AlarmType.Nospace);
        if (hasAlarm)
            yield return new(CommonFindings.NoSpace()) { IsPublic = true };
        foreach (SpaceLimit limit in decision.Limits.Where(static limit => limit.IsNear))
        {
            if (FindingOf(limit, hasAlarm) is not { } finding)
                continue;
            bool hasGrace = meter.HasUpkeep && limit.Name == SpaceLimits.Quota;
            yield return new(finding) { IsPublic = true, IsShownEarly = true, MinDuration = hasGrace ? UpkeepGrace : TimeSpan.Zero };
        }

        if (decision.ShortHistory.Length > 0 && data.Compactions.LimitBehind(data.Store.CompactRevision) is { } cause)
            yield return new(ShortHistory(decision.ShortHistory, cause)) { IsPublic = true };
    }

    public void Describe(MemberReport report)
    {
        (report.QuotaUsedBytes, report.HasUpkeep) = (data.Quota.UsedBytes, member.Options.Upkeep);
        report.Space = report.IsRestricted ? null : reporter.Report();
    }

    /// <summary>Quota and memory are chosen for the cluster. One member's disk may shorten the history of all without anybody having meant that.</summary>
    private static Finding ShortHistory(string text, string cause) => Finding.Of(
        "history-short", cause == SpaceLimits.Disk ? Levels.Warning : Levels.Info, "History is shorter than configured",
        $"{text} Older changes can be undone only from an archive.",
        $"Give it more {cause}, or lower `--auto-compaction-retention`. `tenetctl usage --sort writes` shows what writes the history.");

    private Finding? FindingOf(SpaceLimit limit, bool hasAlarm)
    {
        string remedy = $"{limit.Summary} `tenetctl usage` shows what would free how much, with the commands.".TrimStart();
        return (limit.Name, limit.IsFull) switch
        {
            (SpaceLimits.Quota, _) when !hasAlarm => CommonFindings.NearQuota(Name, limit.UsedBytes, limit.LimitBytes, remedy),
            (SpaceLimits.Memory, true) => Finding.Of(
                "key-index-full", Levels.Critical, "The key index is full", "Keys, revisions, leases and users have used up their memory, so puts are refused.", remedy),
            (SpaceLimits.Memory, false) => Finding.Of(
                "key-index-nearly-full", Levels.Warning, "The key index is nearly full", $"It has {Percent(limit.Share())} of the size at which puts are refused.", remedy),
            (SpaceLimits.Disk, true) => Finding.Of("disk-full", Levels.Critical, $"The disk of {Name} is full", EffectOfFullDisk(), remedy, Name),
            _ => null,
        };
    }

    private string EffectOfFullDisk() => state.Fitness.Disk switch
    {
        { IsIndispensable: false, Majority: { } spare } when spare > 2L * member.Options.MaxRequestBytes =>
            "A majority has space, so writes go on. This member is not ready while it uses its reserve, and stops when that is gone.",
        { Voters: > 1 } => "No majority is up and has space, so new data is refused. The rest of the disk is kept for deletions and compactions.",
        _ => "It refuses new data. The rest of its disk is kept for deletions and compactions.",
    };
}
