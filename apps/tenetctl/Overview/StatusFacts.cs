using Tenet.Client.Health;
using Tenet.Ctl.Usage;
using Tenet.Foundation.Text;
using Tenet.Protocol.Findings;
using Tenet.Protocol.Space;
using Tenet.Protocol.Tenetpb;
using static Tenet.Protocol.Findings.Phrases;

namespace Tenet.Ctl.Overview;

/// <summary>Space, quotas, backup and certificates, in a line each.</summary>
internal static class StatusFacts
{
    public static (string Label, string Text)[] Of(HealthSurvey survey) => survey.Members.All(static one => one.Status is null)
        ? []
        : [("Space", Space(survey)), .. NearestLimit(survey), ("Quotas", Quotas(survey)), ("Backup", Backup(survey)), ("Certificates", Certificates(survey))];

    /// <summary>The report with the newest data; null if root has got none.</summary>
    public static MemberReport? Newest(HealthSurvey survey) => survey.Members.Where(static one => one.Report is { IsRestricted: false }).MinBy(survey.LagOf)?.Report;

    public static TimeSpan Nanoseconds(long count) => TimeSpan.FromTicks(count / TimeSpan.NanosecondsPerTick);

    private static string NotKnown(HealthSurvey survey) => survey.Members.Any(static one => one.Report is { IsRestricted: true }) ? "shown only to root" : "not known";

    private static string Space(HealthSurvey survey)
    {
        SurveyedMember fullest = survey.Members.Where(static one => one.Status is not null).MaxBy(static one => (ShareOf(one), one.UsedBytes()))!;
        string quota = fullest.Status.DbSizeQuota switch
        {
            0 => ", quota not known",
            < 0 => ", no quota",
            var bytes => $" of {ByteCounts.Format(bytes)} ({Percent(ShareOf(fullest))})",
        };
        return ByteCounts.Format(fullest.UsedBytes()) + quota + (fullest.Report is { HasUpkeep: true } ? ", with upkeep" : "");

        static double ShareOf(SurveyedMember one) => CommonFindings.Share(one.UsedBytes(), one.Status.DbSizeQuota);
    }

    /// <summary>Shown from half full on.</summary>
    private static IEnumerable<(string Label, string Text)> NearestLimit(HealthSurvey survey) => survey.Members
        .SelectMany(static one => one.Report?.Space?.Limits ?? [], static (one, limit) => (Name: one.Name(), Limit: limit))
        .Where(static one => one.Limit.IsFull || one.Limit.Share() >= 0.5)
        .OrderByDescending(static one => (one.Limit.IsFull, one.Limit.Share()))
        .Take(1)
        .Select(static one => ("Limit", $"{one.Limit.Name} of {one.Name}, {Percent(Math.Min(1, one.Limit.Share()))}: {one.Limit.Parts()}. {one.Limit.Summary}".TrimEnd()));

    private static string Quotas(HealthSurvey survey) => Newest(survey) switch
    {
        null => NotKnown(survey),
        { QuotaCount: 0 } => "no prefix has one",
        var report => string.Join(", ", report.Quotas.Select(Fill)) + (report.QuotaCount > report.Quotas.Count ? $", and {report.QuotaCount - report.Quotas.Count} more" : ""),
    };

    private static string Fill(QuotaFill fill) =>
        $"{Grid.Cut(PrintedText.Name(fill.Quota.Prefix.Span), 40)} {(fill.IsCounted ? Percent(CommonFindings.FillOf(fill)) : "being counted")}";

    private static string Backup(HealthSurvey survey)
    {
        if (survey.Writer()?.Archive is { } archive)
            return $"{Age("complete", archive.Archived, archive)}, {Age("test-restored", archive.Proof, archive)}, in {archive.Place}";
        if (survey.Members.FirstOrDefault(static one => one.Archive?.Place.Length > 0) is { } configured)
            return $"waits for a writer, in {configured.Archive.Place}";
        return survey.Members.Any(static one => one.Archive is not null) ? "none; --backup-url sets one up" : NotKnown(survey);
    }

    private static string Age(string what, BackupPoint? point, BackupStatusResponse archive) =>
        point is null ? $"not {what} yet" : $"{what} {Duration(Nanoseconds(archive.NowUnixNanos - point.UnixNanos))} ago";

    private static string Certificates(HealthSurvey survey)
    {
        IEnumerable<string> byEnd =
            from member in survey.Members
            from certificate in member.Report?.Certificates ?? []
            orderby certificate.UnixSeconds
            select $"the first {Expires(TimeSpan.FromSeconds(certificate.UnixSeconds) - Nanoseconds(member.Report.NowUnixNanos))} ({member.Name()}, {certificate.Name})";
        return byEnd.FirstOrDefault() ?? (survey.Members.Any(static one => one.Report is not null) ? "none; TLS is off" : "not known");
    }
}
