using Tenet.CommandLine;
using Tenet.Ctl.Output;
using Tenet.Ctl.Usage;

namespace Tenet.Ctl.Migration;

/// <summary>Prints an assessment.</summary>
internal static class MigrationReport
{
    public static Report Of(Assessment assessment, Func<string, string> pasteable) => new()
    {
        Simple = writer =>
        {
            foreach (string line in Lines(assessment))
                writer.Line(PrintedText.Sentence(pasteable(line)));
        },
        Json = json => Write(json, assessment),
    };

    private static IEnumerable<string> Lines(Assessment assessment)
    {
        string[][] rows = [.. assessment.Members.Select(static member => new[] { member.Name, RoleOf(member), $"{ProgramOf(member)} {EtcdVersionOf(member)}", member.Url })];
        if (rows.Length > 0)
        {
            foreach (string line in new Grid(["MEMBER", "ROLE", "PROGRAM", "ENDPOINT"], rows, [0, 1, 2, 3]).Lines(rows.Length, int.MaxValue).Append(""))
                yield return line;
        }

        yield return Line("data", assessment.Data.Text);
        foreach (Finding finding in assessment.Findings)
            yield return Line(finding.Level, finding.Text);
        if (assessment.WayBack.Length > 0)
            yield return Line("way back", assessment.WayBack);
        yield return Line("result", assessment.Verdict.Text);
    }

    private static string Line(string label, string text) => $"{label + ":",-10}{text}";

    private static void Write(GoJsonWriter json, Assessment assessment)
    {
        json.BeginObject().Name("verdict").Text(assessment.Verdict.Code).Name("message").Text(assessment.Verdict.Text).Name("next");
        if (assessment.Next is { } next)
            Write(json, next);
        else
            json.Null();
        json.Name("way_back").Text(assessment.WayBack).Name("cluster_version").Text(assessment.ClusterVersion?.ToString() ?? "");
        DataVerdict data = assessment.Data;
        json.Name("data").BeginObject().Name("verdict").Text(data.Code).Name("revision").Number(data.Revision).Name("message").Text(data.Text).EndObject();
        json.Name("members").BeginArray();
        foreach (MemberFacts member in assessment.Members)
            Write(json, member);
        json.EndArray().Name("findings").BeginArray();
        foreach (Finding finding in assessment.Findings)
            json.BeginObject().Name("level").Text(finding.Level).Name("code").Text(finding.Code).Name("message").Text(finding.Text).EndObject();
        json.EndArray().EndObject();
    }

    private static void Write(GoJsonWriter json, MemberFacts member)
    {
        json.BeginObject().Name("name").Text(member.Member.Name).Name("id").Text(member.Member.ID.ToString("x")).Name("endpoint").Text(member.Url);
        json.Name("role").Text(RoleOf(member)).Name("program").Text(ProgramOf(member)).Name("etcd_version").Text(EtcdVersionOf(member)).EndObject();
    }

    private static string RoleOf(MemberFacts member) => member switch
    {
        { Member.IsLearner: true } => "learner",
        { IsLeader: true } => "leader",
        { Status: null } => "voter",
        _ => "follower",
    };

    private static string ProgramOf(MemberFacts member) => member.Pages switch
    {
        null => "unknown",
        { IsTenet: true } => "tenet",
        _ => "etcd",
    };

    private static string EtcdVersionOf(MemberFacts member) => member.EtcdRelease is null ? "" : member.Status!.Version;
}
