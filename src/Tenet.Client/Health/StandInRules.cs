using Tenet.Protocol.Findings;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Client.Health;

/// <summary>Speaks for a member that gave no report: etcd, an older Tenet, or one that does not know the caller.</summary>
internal static class StandInRules
{
    private const string OwnHealing = "healing: ";
    private const string PeerHealing = "member ";

    public static IEnumerable<Finding> Of(SurveyedMember member) => member.Status is null ? FromMetrics(member) : FromStatus(member).OfType<Finding>();

    /// <summary>The metrics need no login, which is all that a password is worth without a quorum.</summary>
    private static IEnumerable<Finding> FromMetrics(SurveyedMember member)
    {
        if (member.Metrics.Contains("etcd_server_has_leader 0"))
            yield return CommonFindings.NoLeader();
        foreach ((string code, string rank) in member.Series(Levels.Metric, "code"))
            yield return Finding.Of(code, Levels.OfRank(rank), $"The metrics show {code}", "This may concern that member or one of its peers. The details need a login.", "Look this code up on the manual's page on status.");
    }

    private static IEnumerable<Finding?> FromStatus(SurveyedMember member)
    {
        if (member.Status.Leader == 0)
            yield return CommonFindings.NoLeader();
        foreach (string error in member.Status.Errors)
            yield return OfError(member.Name(), error);
        if (!member.Status.Errors.Any(IsNoSpace))
            yield return CommonFindings.NearQuota(member.Name(), member.UsedBytes(), member.Status.DbSizeQuota);
        yield return CommonFindings.Growth(member.Space?.Growth);
        if (member.Archive is { IsWriter: true, Problems.Count: > 0 })
            yield return CommonFindings.ArchiveFailing(member.Archive.Problems, Levels.Warning);
        yield return Finding.Of(
            "no-report", Levels.Info, "Not all was checked",
            "etcd and older versions of Tenet do not judge themselves. Their leader, lag and alarms were checked, but not their disks, certificates or memory.",
            "Watch their metrics.");
    }

    private static bool IsNoSpace(string error) => error.Contains("alarm:NOSPACE", StringComparison.Ordinal);

    private static Finding? OfError(string name, string error) => error switch
    {
        "etcdserver: no leader" => null,
        _ when IsNoSpace(error) => CommonFindings.NoSpace(),
        _ when error.Contains("alarm:CORRUPT", StringComparison.Ordinal) => CommonFindings.Corrupt(),
        _ when error.StartsWith(OwnHealing, StringComparison.Ordinal) => CommonFindings.Healing(name, error[OwnHealing.Length..]),
        _ when error.StartsWith(PeerHealing, StringComparison.Ordinal) && error[PeerHealing.Length..].Split(" heals: ") is [var peer, var state] => CommonFindings.Healing(peer, state),
        _ => Finding.Of("member-error", Levels.Warning, $"{name} reports an error", Phrases.Sentence(error), "Read its log.", error),
    };
}
