using Tenet.Foundation.Text;
using Tenet.Protocol.Findings;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Client.Health;

/// <summary>The kinds of <see cref="SurveyGap"/>.</summary>
internal static class Gaps
{
    /// <summary>It cannot be reached, or serves nobody.</summary>
    public const string Silent = "silent";

    /// <summary>It does not know the caller.</summary>
    public const string Login = "login";

    /// <summary>The caller's own certificate has expired.</summary>
    public const string Expired = "expired";

    /// <summary>It tells only root.</summary>
    public const string Denied = "denied";

    /// <summary>It lacks the call.</summary>
    public const string Missing = "missing";

    /// <summary>It is no member of this cluster.</summary>
    public const string Foreign = "foreign";

    /// <summary>The observer is connected inside a process, and cannot call this member.</summary>
    public const string OutOfReach = "out-of-reach";

    /// <summary>What went wrong says nothing about the member.</summary>
    public const string Unclear = "unclear";
}

/// <summary>What follows from a survey without any judgement.</summary>
internal static class SurveyFacts
{
    public static string Name(this SurveyedMember member) => member.HasStarted() ? member.Listed.Name : HexId.Text(member.Listed.ID);

    public static string Names(this IEnumerable<SurveyedMember> members) => Phrases.Listed(members.Select(Name));

    public static bool HasStarted(this SurveyedMember member) => member.Listed.Name.Length > 0;

    public static bool IsSilent(this SurveyedMember member) => member.Gap?.Kind == Gaps.Silent;

    /// <summary>True if it takes part in Raft, whether or not it answers this observer.</summary>
    public static bool Hears(this HealthSurvey survey, SurveyedMember member) => survey.Members.Any(one => one.Report?.HeardIds.Contains(member.Listed.ID) == true);

    /// <summary>A copy of a finding that names the members which it concerns.</summary>
    public static Finding About(this Finding finding, params IEnumerable<SurveyedMember> members)
    {
        Finding copy = finding.Clone();
        copy.Members.Clear();
        copy.Members.AddRange(members.Select(Name));
        return copy;
    }

    /// <summary>The leader of the latest term. Learners do not count: they hold no election, so they remember a leader that is long gone.</summary>
    public static SurveyedMember? Leader(this HealthSurvey survey)
    {
        ulong? named = survey.Members.Where(static one => one is { Listed.IsLearner: false, Status.Leader: not 0 }).MaxBy(static one => one.Status.RaftTerm)?.Status.Leader;
        return survey.Members.FirstOrDefault(one => one.Listed.ID == named && one.Status is not { Leader: 0 });
    }

    /// <summary>The member that writes the archive; the leader if several do.</summary>
    public static SurveyedMember? Writer(this HealthSurvey survey) => survey.Members.Prepend(survey.Leader()).FirstOrDefault(static one => one?.Archive is { IsWriter: true });

    public static ulong LagOf(this HealthSurvey survey, SurveyedMember member) =>
        member.Status is null ? 0 : survey.Members.Max(static one => one.Status?.RaftAppliedIndex ?? 0) - member.Status.RaftAppliedIndex;

    public static string RoleOf(this HealthSurvey survey, SurveyedMember member) => member switch
    {
        { Listed.IsLearner: true } => member.Report is { IsStandby: true } || survey.Members.Any(one => one.Report?.StandbyIds.Contains(member.Listed.ID) == true) ? "standby" : "learner",
        _ when ReferenceEquals(member, survey.Leader()) => "leader",
        { Status.Leader: not 0 } => "follower",
        _ => survey.IsUnlisted ? "" : "voter",
    };

    /// <summary>An older Tenet gives etcd's version as its own. Its metrics or its service for backups tell it apart.</summary>
    public static string Version(this SurveyedMember member) => member switch
    {
        { Report: { } report } => $"Tenet {report.Version}",
        _ when member.Series("tenet_build_info", "version").FirstOrDefault().Label is { } version => $"Tenet {version}",
        { Status: null } => "",
        { ArchiveGap.Kind: Gaps.Missing } => $"etcd {member.Status.Version}",
        { Archive: not null } or { ArchiveGap.Kind: Gaps.Denied } => "an older Tenet",
        _ => "etcd or an older Tenet",
    };

    /// <summary>The bytes that count towards its quota.</summary>
    public static long UsedBytes(this SurveyedMember member) =>
        member.Report?.QuotaUsedBytes ?? (member.Space is { IsQuotaForBytesInUse: true } ? member.Status.DbSizeInUse : member.Status.DbSize);

    /// <summary>One label and the value of each series of a metric.</summary>
    public static IEnumerable<(string Label, string Value)> Series(this SurveyedMember member, string metric, string label) =>
        from line in member.Metrics
        where line.StartsWith(metric + "{", StringComparison.Ordinal)
        from pair in line.Split('{', ',', '}')
        where pair.StartsWith(label + "=", StringComparison.Ordinal)
        select (pair[(label.Length + 1)..].Trim('"'), line[(line.LastIndexOf(' ') + 1)..]);
}
