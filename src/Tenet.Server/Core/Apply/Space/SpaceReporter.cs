using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Messages;
using static Tenet.Protocol.Findings.Phrases;

namespace Tenet.Server.Apply;

/// <summary>Makes the message that <c>usage</c> and <c>status</c> print. It reads only memory. Any thread.</summary>
internal sealed class SpaceReporter(LocalMember member, MemberData data, SpaceMeter meter, FeatureHooks hooks)
{
    /// <summary>The periodic compaction keeps at least this share of its period.</summary>
    private const double KeptShare = 0.9;

    /// <inheritdoc cref="SpaceMeter.Decide"/>
    public SpaceDecision Report(long? liveBytes = null)
    {
        UpkeepDecision decision = meter.Decide(liveBytes);
        return new()
        {
            Limits = { decision.Limits.Select(limit => new LimitAdvice(decision, limit).ToMessage()) },
            Leases = data.Lessor.Count,
            UnusedLeases = data.Lessor.UnusedCount,
            Users = data.Auth.Current.Users.Count,
            Roles = data.Auth.Current.Roles.Count,
            ShortHistory = ShortHistory(),
            AlarmMembers = { data.Alarms.Get(AlarmType.Nospace).Select(static alarm => (ulong)alarm.MemberId) },
        };
    }

    private string ShortHistory()
    {
        if (!meter.HasUpkeep || data.Store.CompactRevision <= 0 || Shortfall() is not var (kept, configured))
            return "";

        // Who has compacted before the start is not known.
        if (!data.Compactions.IsLastOfUpkeep)
            return data.Compactions.HasClientCompacted(TimeSpan.MaxValue) ? "" : $"History reaches back {kept} instead of {configured}.";
        string reason = data.Compactions.LimitBehind(data.Store.CompactRevision) is { } limit ? $"the {limit} of {member.Options.Name}" : "another member";
        return $"History reaches back {kept} instead of {configured}, because {reason} had no space for more.";
    }

    private (string Kept, string Configured)? Shortfall()
    {
        (MemberOptions options, long compacted) = (member.Options, data.Store.CompactRevision);
        long revisions = data.Store.CurrentRevision - compacted;
        if (options.AutoCompaction == AutoCompactionMode.Revision && revisions < options.AutoCompactionRevisions)
            return (Counted(revisions, "revision"), Counted(options.AutoCompactionRevisions, "revision"));
        if (options.AutoCompaction != AutoCompactionMode.Periodic || hooks.Entries?.SecondOf(compacted) is not (> 0 and long second))
            return null;
        TimeSpan kept = member.Clock.GetUtcNow() - DateTimeOffset.FromUnixTimeSeconds(second);
        return kept < KeptShare * options.AutoCompactionPeriod ? (Duration(kept), Duration(options.AutoCompactionPeriod)) : null;
    }
}
