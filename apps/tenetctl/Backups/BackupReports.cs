using System.Globalization;
using Tenet.Client.Backups;
using Tenet.CommandLine;
using Tenet.Ctl.Output;
using Tenet.Ctl.Usage;
using Tenet.Foundation.Text;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Ctl.Backups;

/// <summary>The output of <c>backup status</c> and <c>backup now</c>. Text from members is escaped, also in JSON.</summary>
internal static class BackupReports
{
    private const string Unknown = "not known";
    private const string NoneYet = "none yet";

    public static Report Status(ArchiveSurvey survey, ArchiveVerdict verdict) => new()
    {
        Simple = writer =>
        {
            (string Label, string Text)[] lines = survey.Writers.Count > 0 ? [.. Lines(survey), ("Verdict", verdict.Text)] : [];
            foreach ((string label, string text) in lines)
                writer.Line((label + ":").PadRight(lines.Max(static line => line.Label.Length) + 3) + text);
        },
        Json = json =>
        {
            json.BeginObject().Name("well").Truth(verdict.IsWell).Name("verdict").Text(verdict.Code).Name("message").Text(verdict.Text);
            if (survey.Writers is [{ Status: { } status } writer, ..])
            {
                WriteWriter(json, survey, writer);
                WriteTexts(json.Name("other_writers"), survey.Writers.Skip(1).Select(survey.NameOf));
                json.Name("encrypted").Truth(status.KeyId.Length > 0).Name("key_id").Text(PrintedText.Name(status.KeyId)).Name("revision").Number(status.Header?.Revision ?? 0);
                WritePoint(json.Name("oldest"), status.Oldest, status.NowUnixNanos);
                WritePoint(json.Name("archived"), status.Archived, status.NowUnixNanos);
                WritePoint(json.Name("copy"), status.Copy, status.NowUnixNanos);
                WritePoint(json.Name("proof"), status.Proof, status.NowUnixNanos);
                json.Name("proving").Truth(status.IsProving);
            }

            WriteTexts(json.Name("problems"), survey.Problems);
            json.EndObject();
        },
    };

    public static Report Copied(ArchiveSurvey survey, BackupCopyResponse response) => new()
    {
        Simple = writer => writer.Line(string.Create(
            CultureInfo.InvariantCulture, $"Copied revision {response.Copy?.Revision ?? 0} ({ByteCounts.Format(response.Bytes)}) to {PrintedText.Sentence(survey.Writers[0].Status!.Place)}")),
        Json = json =>
        {
            WriteWriter(json.BeginObject(), survey, survey.Writers[0]);
            json.Name("revision").Number(response.Copy?.Revision ?? 0);
            WriteTime(json, response.Copy?.UnixNanos ?? 0);
            json.Name("bytes").Number(response.Bytes).EndObject();
        },
    };

    private static IEnumerable<(string Label, string Text)> Lines(ArchiveSurvey survey)
    {
        BackupStatusResponse status = survey.Writers[0].Status!;
        string others = survey.Writers.Count > 1 ? $" (also {string.Join(", ", survey.Writers.Skip(1).Select(survey.NameOf))})" : "";
        string? proof = Point(status.Proof, status.NowUnixNanos);
        return
        [
            ("Archive", PrintedText.Sentence(status.Place)),
            ("Writer", survey.NameOf(survey.Writers[0]) + others),
            ("Encryption", status.KeyId.Length > 0 ? $"key {PrintedText.Name(status.KeyId)}" : "off"),
            ("Restorable from", Point(status.Oldest, status.NowUnixNanos) ?? Unknown),
            ("Archived up to", Point(status.Archived, status.NowUnixNanos) ?? Unknown),
            ("Last copy", Point(status.Copy, status.NowUnixNanos) ?? NoneYet),
            ("Last proof", !status.IsProving ? proof ?? NoneYet : proof is null ? "running" : $"{proof}; the next is running"),
            .. survey.Problems.Select(static problem => ("Problem", problem)),
        ];
    }

    private static string? Point(BackupPoint? point, long now) => point switch
    {
        null => null,
        { UnixNanos: 0 } => string.Create(CultureInfo.InvariantCulture, $"revision {point.Revision}"),
        _ => string.Create(CultureInfo.InvariantCulture, $"revision {point.Revision}, {Time(point.UnixNanos)} ({Age(AgeSeconds(point, now))} ago)"),
    };

    /// <summary>With milliseconds, as <c>tenetutl backup list</c> has it: a time that is cut to seconds would lie before the state that it names.</summary>
    private static string Time(long unixNanos) => DateTime.UnixEpoch.AddTicks(unixNanos / TimeSpan.NanosecondsPerTick).ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    /// <summary>By the writer's clock, not this machine's. The point may have its time from a member whose clock is ahead.</summary>
    private static long AgeSeconds(BackupPoint point, long now) => (long)Int128.Max(0, ((Int128)now - point.UnixNanos) / 1_000_000_000);

    private static string Age(long seconds) => seconds switch
    {
        < 60 => $"{seconds}s",
        < 3600 => $"{seconds / 60}m{seconds % 60}s",
        < 86400 => $"{seconds / 3600}h{seconds / 60 % 60}m",
        _ => $"{seconds / 86400}d{seconds / 3600 % 24}h",
    };

    private static void WriteWriter(GoJsonWriter json, ArchiveSurvey survey, ArchiveAnswer writer)
    {
        json.Name("archive").Text(PrintedText.Sentence(writer.Status!.Place)).Name("writer").Text(survey.NameOf(writer));
        json.Name("member_id").Text(HexId.Text(writer.MemberId)).Name("endpoint").Text(PrintedText.Name(writer.Endpoint));
    }

    private static void WritePoint(GoJsonWriter json, BackupPoint? point, long now)
    {
        if (point is null)
        {
            json.Null();
            return;
        }

        WriteTime(json.BeginObject().Name("revision").Number(point.Revision), point.UnixNanos);
        if (point.UnixNanos != 0)
            json.Name("age_seconds").Number(AgeSeconds(point, now));
        json.EndObject();
    }

    private static void WriteTime(GoJsonWriter json, long unixNanos)
    {
        if (unixNanos != 0)
            json.Name("time").Text(Time(unixNanos));
    }

    private static void WriteTexts(GoJsonWriter json, IEnumerable<string> texts)
    {
        json.BeginArray();
        foreach (string text in texts)
            json.Text(text);
        json.EndArray();
    }
}
