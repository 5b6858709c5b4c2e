using System.Text.Encodings.Web;
using System.Text.Json;
using Tenet.CommandLine;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Offline.Space;

/// <summary>Writes a <see cref="SpaceReport"/> for programs. Names have Go's escapes, so that no byte is lost. What is not known is null.</summary>
internal static class SpaceJson
{
    public static void Write(OutputWriter output, SpaceReport report)
    {
        SpaceResponse space = report.Space;
        using (Utf8JsonWriter json = new(output.Stream, new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }))
        {
            json.WriteStartObject();
            json.WriteNumber("revision", space.Header.Revision);
            Number(json, "compact_revision", space.CompactRevision, report.KnowsHistory);
            json.WriteBoolean("restricted", space.IsRestricted);
            json.WritePropertyName("total");
            Row(json, space.Total, report);
            Rows(json, "prefixes", report.Prefixes, report);
            json.WritePropertyName("others");
            Row(json, report.Others.ToRow([], isKey: false), report);
            json.WriteNumber("other_prefixes", report.OtherPrefixes);
            Rows(json, "largest_keys", space.LargestKeys, report);
            Rows(json, "most_written_keys", report.KnowsHistory ? space.MostWrittenKeys : null, report);
            Database(json, space);
            Remedies(json, report.Advice?.Remedies ?? []);
            json.WriteEndObject();
        }

        output.Line();
    }

    private static void Database(Utf8JsonWriter json, SpaceResponse space)
    {
        if (space.DatabaseBytes == 0)
        {
            json.WriteNull("database");
            return;
        }

        json.WriteStartObject("database");
        json.WriteNumber("bytes", space.DatabaseBytes);
        json.WriteNumber("bytes_in_use", space.DatabaseBytesInUse);
        Number(json, "quota_bytes", space.QuotaBytes, space.QuotaBytes > 0);
        json.WriteBoolean("no_space_alarm", space.HasNoSpaceAlarm);
        json.WriteEndObject();
    }

    private static void Remedies(Utf8JsonWriter json, IEnumerable<SpaceRemedy> remedies)
    {
        json.WriteStartArray("remedies");
        foreach (SpaceRemedy remedy in remedies)
        {
            json.WriteStartObject();
            json.WriteString("text", remedy.Text);
            json.WriteStartArray("commands");
            foreach (string command in remedy.Commands)
                json.WriteStringValue(command);
            json.WriteEndArray();
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    private static void Rows(Utf8JsonWriter json, string name, IEnumerable<SpaceRow>? rows, SpaceReport report)
    {
        if (rows is null)
        {
            json.WriteNull(name);
            return;
        }

        json.WriteStartArray(name);
        foreach (SpaceRow row in rows)
            Row(json, row, report);
        json.WriteEndArray();
    }

    private static void Row(Utf8JsonWriter json, SpaceRow row, SpaceReport report)
    {
        json.WriteStartObject();
        json.WriteString("name", GoQuote.Bytes(row.Name.Span)[1..^1]);
        json.WriteBoolean("is_key", row.IsKey);
        json.WriteBoolean("is_cut", row.IsCut);
        json.WriteNumber("keys", row.Keys);
        json.WriteNumber("live_bytes", row.LiveBytes);
        Number(json, "history_bytes", row.HistoryBytes, report.KnowsHistory);
        Number(json, "writes", row.Writes, report.KnowsHistory);
        json.WriteEndObject();
    }

    private static void Number(Utf8JsonWriter json, string name, long number, bool isKnown)
    {
        if (isKnown)
            json.WriteNumber(name, number);
        else
            json.WriteNull(name);
    }
}
