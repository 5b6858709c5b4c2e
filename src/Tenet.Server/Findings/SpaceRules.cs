using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Findings;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Apply;
using Tenet.Server.Tasks;

namespace Tenet.Server.Findings;

/// <summary>The quota of the database, now and in the next days.</summary>
internal sealed class SpaceRules(MemberOptions options, MemberData data, GrowthLoop growth) : IFindingRules
{
    /// <summary>Upkeep gets this time to free history.</summary>
    private static readonly TimeSpan UpkeepGrace = TimeSpan.FromMinutes(1);

    public IEnumerable<Symptom> Look()
    {
        if (data.Alarms.IsRaised(AlarmType.Nospace))
            yield return new(CommonFindings.NoSpace()) { IsPublic = true };
        else if (CommonFindings.NearQuota(options.Name, data.Quota.UsedBytes, data.Quota.Bytes) is { } near)
            yield return new(near) { IsPublic = true, IsShownEarly = true, MinDuration = options.Upkeep ? UpkeepGrace : TimeSpan.Zero };
        if (CommonFindings.Growth(growth.Forecast) is { } grows)
            yield return new(grows);
    }

    public void Describe(MemberReport report) => (report.QuotaUsedBytes, report.HasUpkeep) = (data.Quota.UsedBytes, options.Upkeep);
}
