using Tenet.Protocol.Findings;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Client.Health;

/// <summary>Whether a member writes the archive, and whether each other one could take that over.</summary>
internal static class TakeoverRules
{
    public static IEnumerable<Finding> Of(HealthSurvey survey, Finding[] said)
    {
        // A member that does not answer, or refuses calls, has a finding that says more.
        HashSet<string> excused = [.. said.Where(static finding => finding.Level == Levels.Critical).SelectMany(static finding => finding.Members)];
        SurveyedMember[] asked = [.. survey.Members.Where(one => one.Status is not null && (one.Takeover is not null || !excused.Contains(one.Name())))];
        if (survey.Writer() is not null)
            return asked.Select(static member => OfCheck(member)?.About(member)).OfType<Finding>();
        if (asked.Where(static one => one.ArchiveGap?.Kind is Gaps.Silent or Gaps.Unclear).ToArray() is [_, ..] mute)
            return [Doubt($"{mute.Names()} did not say how the archive is.", "Try again.", subject: "").About(mute)];
        bool isConfigured = asked.Any(static one => one.Archive?.Place.Length > 0);
        bool leaderBegins = said.Any(static finding => finding.Code == "archive-unproven");
        return isConfigured && !leaderBegins && asked.Length == survey.Members.Count ? [NoWriter()] : [];
    }

    private static Finding? OfCheck(SurveyedMember member) => member.Takeover switch
    {
        { Obstacle: [_, ..] obstacle } => Finding.Of(
            "archive-obstacle", Levels.Warning, "The archive is not well",
            $"{member.Name()} could not continue the archive: {Phrases.Ended(obstacle)}",
            "Repair that before the leader changes.",
            obstacle),
        { IsChecked: true } => null,
        _ => Doubt(
            $"Cannot tell whether {member.Name()} could continue the archive. {Phrases.Sentence(member.ArchiveGap?.Text ?? "it runs an older Tenet")}",
            member.ArchiveGap?.Kind is null or Gaps.Missing ? "Run a current Tenet there." : "Try again.",
            member.Name()),
    };

    private static Finding Doubt(string text, string remedy, string subject) => Finding.Of("archive-unchecked", Levels.Unknown, "Cannot tell", text, remedy, subject);

    private static Finding NoWriter() => Finding.Of(
        "archive-no-writer", Levels.Warning, "Nobody writes the archive",
        "An archive is configured, but no member says that it writes it.",
        "Give all members the same `--backup-url`, and read their logs.");
}
