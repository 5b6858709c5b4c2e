using System.Text.Encodings.Web;
using System.Text.Json;
using Tenet.Client.Health;
using Tenet.Ctl.Pki;
using Tenet.Ctl.Usage;
using Tenet.Foundation;
using Tenet.Foundation.Text;
using Tenet.Protocol.Findings;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Ctl.Overview;

/// <summary>The JSON of <c>status</c> and of its bundle (docs/operations/status.md). What is not known is left out.</summary>
internal sealed class StatusJson(Utf8JsonWriter json)
{
    private const long NanosPerSecond = 1_000_000_000;

    /// <param name="output">Gets the text and a line end.</param>
    /// <param name="survey">The facts.</param>
    /// <param name="verdict">The findings.</param>
    /// <param name="details">For a bundle, those of each member. A bundle is indented, so that it can be read before it is sent.</param>
    /// <param name="context">The context that has led to this cluster; null for none.</param>
    public static void Write(Stream output, HealthSurvey survey, HealthVerdict verdict, (MemberDetails Details, string Lack)[]? details, string? context = null)
    {
        using (Utf8JsonWriter writer = new(output, new JsonWriterOptions { Indented = details is not null, Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }))
            new StatusJson(writer).WriteAll(survey, verdict, details, context);
        output.Write("\n"u8);
    }

    private void WriteAll(HealthSurvey survey, HealthVerdict verdict, (MemberDetails Details, string Lack)[]? details, string? context)
    {
        json.WriteStartObject();
        Text("state", verdict.State);
        Text("summary", verdict.Summary);
        Time("time", DateTimeOffset.UtcNow.ToUnixTimeSeconds());
        Text("tenetctl_version", ProductVersion.Text);
        Id("cluster_id", survey.Members.Max(static member => member.Status?.Header?.ClusterId) ?? 0);
        Text("context", context ?? "");
        Objects("findings", verdict.Findings, WriteFinding);
        if (StatusFacts.Newest(survey) is { } report)
            Objects("fullest_quotas", report.Quotas, WriteQuota);
        if (survey.Writer() is { } writer)
            WriteBackup(writer);
        Objects("members", Enumerable.Range(0, survey.Members.Count), index =>
        {
            WriteMember(survey.Members[index], verdict.Members[index]);
            if (details is not null)
                WriteDetails(details[index].Details, details[index].Lack);
        });
        json.WriteEndObject();
    }

    private void WriteFinding(Finding finding)
    {
        Text("code", finding.Code);
        Text("level", finding.Level);
        Texts("members", finding.Members);
        Text("title", finding.Title);
        Text("text", finding.Text);
        Text("remedy", finding.Remedy);
    }

    private void WriteQuota(QuotaFill fill)
    {
        Text("prefix", PrintedText.Name(fill.Quota.Prefix.Span));
        if (fill.IsCounted)
            json.WriteNumber("fill_ratio", CommonFindings.FillOf(fill));
    }

    private void WriteBackup(SurveyedMember writer)
    {
        json.WriteStartObject("backup");
        Text("place", writer.Archive.Place);
        Text("writer", writer.Name());
        Time("complete", writer.Archive.Archived?.UnixNanos / NanosPerSecond);
        Time("copied", writer.Archive.Copy?.UnixNanos / NanosPerSecond);
        Time("restore_tested", writer.Archive.Proof?.UnixNanos / NanosPerSecond);
        json.WriteEndObject();
    }

    private void WriteMember(SurveyedMember member, JudgedMember judged)
    {
        Text("name", judged.Name);
        Id("id", member.Listed.ID);
        Text("role", judged.Role);
        Text("version", judged.Version);
        Texts("client_urls", member.Listed.ClientURLs);
        Text("error", member.Gap?.Text);
        if (member.Status is not { } status)
            return;
        json.WriteNumber("lag_entries", judged.Lag);
        json.WriteNumber("database_bytes", status.DbSize);
        json.WriteNumber("quota_used_bytes", member.UsedBytes());
        if (status.DbSizeQuota > 0)
            json.WriteNumber("quota_bytes", status.DbSizeQuota);
        if (member.Report is { } report)
            WriteReport(report);
    }

    private void WriteReport(MemberReport report)
    {
        Text("commit", report.Commit);
        if (report is { IsStandby: true, StandbyLagNanos: >= 0 })
            json.WriteNumber("standby_lag_seconds", report.StandbyLagNanos / NanosPerSecond);
        Objects("certificates", report.Certificates, certificate =>
        {
            Text("name", certificate.Name);
            Time("expires", certificate.UnixSeconds);
        });
    }

    private void WriteDetails(MemberDetails details, string lack)
    {
        Text("details_error", lack);
        Texts("settings", details.Settings);
        Objects("events", details.Events, recent =>
        {
            Time("time", recent.UnixNanos / NanosPerSecond);
            Text("kind", recent.Kind);
            Text("text", recent.Text);
        });
        Texts("metrics", details.Metrics.Split('\n').Where(static line => line is [not '#', ..]));
    }

    private void Id(string name, ulong id) => Text(name, id == 0 ? null : HexId.Text(id));

    private void Time(string name, long? seconds) => Text(name, seconds is { } known ? PkiCalls.TimeText(known) : null);

    private void Text(string name, string? text)
    {
        if (!string.IsNullOrEmpty(text))
            json.WriteString(name, Phrases.WithoutUrlSecrets(text));
    }

    private void Texts(string name, IEnumerable<string> texts)
    {
        json.WriteStartArray(name);
        foreach (string text in texts)
            json.WriteStringValue(Phrases.WithoutUrlSecrets(text));
        json.WriteEndArray();
    }

    private void Objects<T>(string name, IEnumerable<T> items, Action<T> writeFields)
    {
        json.WriteStartArray(name);
        foreach (T item in items)
        {
            json.WriteStartObject();
            writeFields(item);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }
}
