using Tenet.Client.Health;
using Tenet.Ctl.Usage;
using Tenet.Foundation.Text;
using Tenet.Protocol.Findings;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Ctl.Overview;

/// <summary>Draws the verdict, the members, the facts, and last the findings, which so stay in sight.</summary>
internal sealed class StatusScreen(HealthSurvey survey, HealthVerdict verdict, bool hasColour)
{
    private const int Width = 79;
    private const int LabelWidth = 14;
    private const int LevelWidth = 10;

    /// <summary>The context that has led to this cluster; null for none.</summary>
    public string? Context { get; init; }

    public IEnumerable<string> Lines()
    {
        (string Label, string Text)[] facts = Context is null ? StatusFacts.Of(survey) : [("Context", Context), .. StatusFacts.Of(survey)];
        string state = verdict.State.ToUpperInvariant();
        string worst = verdict.State == ClusterVerdict.Well ? verdict.State : verdict.Findings[0].Level;
        string[][] blocks =
        [
            [.. Paragraph(state, state.Length + 2, verdict.Summary.Split(' '), worst)],
            [.. Table().Lines(survey.Members.Count, Width)],
            [.. facts.SelectMany(fact => Paragraph(fact.Label, LabelWidth, Safe(fact.Text).Split(' ')))],
            .. verdict.Findings.Select(Block),
        ];
        return blocks.Where(static block => block.Length > 0).SelectMany(static block => block.Prepend("")).Skip(1);
    }

    private static string Safe(string text) => PrintedText.Sentence(Phrases.WithoutUrlSecrets(text));

    private static string[] Row(SurveyedMember member, JudgedMember judged)
    {
        string state = member switch
        {
            _ when !member.HasStarted() => "not started",
            _ when member.IsSilent() => "no answer",
            _ => judged.Level.Length > 0 ? judged.Level : "ok",
        };
        string lag = member switch
        {
            { Status: null } => "",
            { Report: { IsStandby: true, StandbyLagNanos: >= 0 and var nanos } } => Phrases.Duration(StatusFacts.Nanoseconds(nanos)),
            _ => $"{judged.Lag}",
        };
        string[] cells = [judged.Name, state, judged.Role, judged.Version, lag, member.Status is null ? "" : ByteCounts.Format(member.Status.DbSize)];
        return [.. cells.Select(static cell => cell.Length > 0 ? Safe(cell) : "-")];
    }

    /// <summary>A command counts as one word, so that it can be copied.</summary>
    private static string[] WordsOf(string text) =>
        string.Join('`', Safe(text).Split('`').Select(static (part, index) => index % 2 == 0 ? part.Replace(' ', '\n') : part)).Split('\n');

    private Grid Table() =>
        new([survey.IsUnlisted ? "ENDPOINT" : "MEMBER", "STATE", "ROLE", "VERSION", "LAG", "DATABASE"], [.. survey.Members.Zip(verdict.Members, Row)], [0, 1, 2, 3]) { Expendable = [5] };

    private string[] Block(Finding finding) =>
    [
        .. Paragraph(Safe(finding.Level).ToUpperInvariant(), LevelWidth, Safe($"{finding.Title}{Place(finding)} [{finding.Code}]").Split(' '), finding.Level),
        .. Paragraph("", LevelWidth, WordsOf(finding.Text)),
        .. Paragraph("  remedy:", LevelWidth, WordsOf(finding.Remedy)),
    ];

    /// <summary>The members that a finding concerns, unless that is clear.</summary>
    private string Place(Finding finding) => finding.Members.Except(finding.Title.Split(' ', ',')).ToArray() switch
    {
        _ when survey.Members.Count == 1 || finding.Level == Levels.Unknown => "",
        [] => "",
        var names when names.Length == survey.Members.Count => " (at all members)",
        var names => $" (at {string.Join(", ", names)})",
    };

    private IEnumerable<string> Paragraph(string label, int indent, IEnumerable<string> words, string level = "")
    {
        List<string> lines = [];
        foreach (string word in words)
        {
            if (lines.Count > 0 && indent + Grid.Width(lines[^1]) + 1 + Grid.Width(word) <= Width)
                lines[^1] += " " + word;
            else
                lines.Add(word);
        }

        return lines.Select((line, index) => (index == 0 ? Coloured(label.PadRight(indent), level) : new string(' ', indent)) + line);
    }

    private string Coloured(string text, string level) => (hasColour ? level : "") switch
    {
        "" or Levels.Info => text,
        ClusterVerdict.Well => $"\e[1;32m{text}\e[0m",
        Levels.Critical => $"\e[1;31m{text}\e[0m",
        _ => $"\e[1;33m{text}\e[0m",
    };
}
