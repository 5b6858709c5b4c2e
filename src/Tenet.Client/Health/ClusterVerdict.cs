using Tenet.Foundation.Text;
using Tenet.Protocol.Findings;
using Tenet.Protocol.Tenetpb;
using static Tenet.Protocol.Findings.Phrases;

namespace Tenet.Client.Health;

/// <summary>
/// Judges a whole cluster, for programs, <c>tenetctl status</c> and the console alike. It takes each member's findings, adds what only an observer can know, and
/// lists each problem once.
/// </summary>
internal static class ClusterVerdict
{
    public const string Well = "well";
    public const string Impaired = "impaired";
    public const string Unknown = "unknown";

    public static HealthVerdict Of(HealthSurvey survey)
    {
        SurveyedMember? leader = survey.Leader();
        Finding[] said = [.. survey.Members.SelectMany(member => FindingsOf(survey, member, leader))];
        Finding[] findings = Merged([.. said, .. AbsenceRules.Of(survey, said), .. ComparisonRules.Of(survey), .. TakeoverRules.Of(survey, said)]);
        string state = findings.FirstOrDefault()?.Level switch
        {
            null or Levels.Info => Well,
            Levels.Unknown => Unknown,
            _ => Impaired,
        };
        return new HealthVerdict
        {
            State = state,
            Summary = SummaryOf(survey, state, findings),
            Findings = { findings },
            Members = { survey.Members.Select(member => Judged(survey, member, findings)) },
        };
    }

    private static IEnumerable<Finding> FindingsOf(HealthSurvey survey, SurveyedMember member, SurveyedMember? leader) =>
        (member.Report?.Findings ?? StandInRules.Of(member)).Select(finding => finding.Code switch
        {
            "no-leader" when leader is { Status: not null } => CutOff(member, leader).About(member),
            "healing" or "healing-needs-operator" when finding.Subject.Length > 0 && finding.Subject != member.Name() => OfHealingPeer(survey, finding),
            "peer-unreachable" when member.Report is not null => OfBrokenLink(survey, member, finding),
            "peer-stalled" when member.Report is not null => PeerOf(survey, finding) is { Report: null } peer && !peer.IsSilent() ? finding.About(peer) : null,
            _ => finding.IsOfCluster ? finding : finding.About(member),
        }).OfType<Finding>();

    private static SurveyedMember? PeerOf(HealthSurvey survey, Finding finding) => survey.Members.FirstOrDefault(one => HexId.Text(one.Listed.ID) == finding.Subject);

    private static Finding CutOff(SurveyedMember member, SurveyedMember leader) => Finding.Of(
        "member-cut-off", member.Listed.IsLearner ? Levels.Warning : Levels.Critical, $"{member.Name()} is cut off",
        $"{leader.Name()} leads, but {member.Name()} does not hear it. Its clients cannot write.",
        "Check the network, the firewall and the certificates between the peer URLs.",
        member.Name());

    /// <summary>A member knows more of itself than the others do, and they remember a healing for a while.</summary>
    private static Finding? OfHealingPeer(HealthSurvey survey, Finding finding) => survey.Members.FirstOrDefault(one => one.Name() == finding.Subject) switch
    {
        null => finding,
        { Report: not null } => null,
        var healer when healer.IsSilent() => new(finding.About(healer)) { Text = $"{finding.Text} It serves no clients. {AbsenceRules.Margin(survey)}" },
        var healer => finding.About(healer),
    };

    /// <summary>Both ends report a broken link. It is put down to the one that has lost more links. A silent or undialled peer has its own finding.</summary>
    private static Finding? OfBrokenLink(HealthSurvey survey, SurveyedMember member, Finding link)
    {
        SurveyedMember? peer = PeerOf(survey, link);
        if (peer is null || peer.IsSilent() || peer.Report?.Findings.Any(static finding => finding.Code == "peer-one-way") == true)
            return null;
        bool isBlamed = !LostBy(peer).Contains(HexId.Text(member.Listed.ID)) || Suspicion(peer).CompareTo(Suspicion(member)) > 0;
        return isBlamed ? link.About(peer, member) : null;

        IEnumerable<string> LostBy(SurveyedMember one) => one.Report?.Findings.Where(finding => finding.Code == link.Code).Select(static finding => finding.Subject) ?? [];
        (int, bool, ulong) Suspicion(SurveyedMember one) => (LostBy(one).Count(), one.Listed.IsLearner, one.Listed.ID);
    }

    /// <summary>The worst wording stands for all members that have the same finding. But a task can fail for another cause at each member.</summary>
    private static Finding[] Merged(Finding[] all) =>
    [
        .. all.OrderByDescending(static finding => Levels.Rank(finding.Level))
            .GroupBy(static finding => (finding.Code, finding.Subject, finding.Code == "task-failing" ? finding.Text : ""))
            .Select(static same => new Finding(same.First().About()) { Members = { same.SelectMany(static finding => finding.Members).Distinct() } }),
    ];

    private static string SummaryOf(HealthSurvey survey, string state, Finding[] findings) => (state, survey.Members.Count) switch
    {
        (Well, 1) => "The only member answers and leads.",
        (Well, var count) => $"All {count} members answer and keep up with the leader.",
        (Impaired, _) => $"{Counted(findings.Count(static finding => finding.IsProblem && finding.Level != Levels.Unknown), "problem")}.",
        _ => "Cannot tell whether the cluster is well.",
    };

    private static JudgedMember Judged(HealthSurvey survey, SurveyedMember member, Finding[] findings)
    {
        string name = member.Name();
        string level = findings.FirstOrDefault(finding => finding.IsProblem && finding.Members.Contains(name))?.Level ?? "";
        return new JudgedMember { Name = name, Role = survey.RoleOf(member), Version = member.Version(), Lag = survey.LagOf(member), Level = level };
    }
}
