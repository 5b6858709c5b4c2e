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
            Growth(json, space.Growth);
            Decision(json, space.Decision);
            Quotas(json, space);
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
        json.WriteBoolean("upkeep", space.HasUpkeep);
        json.WriteEndObject();
    }

    private static void Decision(Utf8JsonWriter json, SpaceDecision? decision)
    {
        if (decision is null)
        {
            json.WriteNull("decision");
            return;
        }

        json.WriteStartObject("decision");
        json.WriteStartArray("limits");
        foreach (SpaceLimit limit in decision.Limits)
            Limit(json, limit);
        json.WriteEndArray();
        json.WriteNumber("leases", decision.Leases);
        json.WriteNumber("unused_leases", decision.UnusedLeases);
        json.WriteNumber("users", decision.Users);
        json.WriteNumber("roles", decision.Roles);
        json.WriteString("short_history", decision.ShortHistory.Length > 0 ? decision.ShortHistory : null);
        json.WriteEndObject();
    }

    private static void Limit(Utf8JsonWriter json, SpaceLimit limit)
    {
        json.WriteStartObject();
        json.WriteString("name", limit.Name);
        json.WriteNumber("limit_bytes", limit.LimitBytes);
        json.WriteNumber("used_bytes", limit.UsedBytes);
        json.WriteNumber("history_bytes", limit.HistoryBytes);
        json.WriteNumber("gap_bytes", limit.GapBytes);
        json.WriteNumber("lease_bytes", limit.LeaseBytes);
        json.WriteNumber("user_bytes", limit.UserBytes);
        json.WriteBoolean("is_near", limit.IsNear);
        json.WriteBoolean("is_full", limit.IsFull);
        json.WriteString("summary", limit.Summary);
        Strings(json, "steps", limit.Steps);
        json.WriteEndObject();
    }

    private static void Strings(Utf8JsonWriter json, string name, IEnumerable<string> values)
    {
        json.WriteStartArray(name);
        foreach (string value in values)
            json.WriteStringValue(value);
        json.WriteEndArray();
    }

    private static void Growth(Utf8JsonWriter json, GrowthForecast? growth)
    {
        if (growth is not { IsKnown: true })
        {
            json.WriteNull("growth");
            return;
        }

        json.WriteStartObject("growth");
        json.WriteNumber("live_bytes", growth.LiveBytes);
        json.WriteNumber("bytes_per_day", growth.BytesPerDay);
        json.WriteString("limit", growth.IsLimitDisk ? "disk" : "quota");
        json.WriteNumber("limit_bytes", growth.LimitBytes);
        Number(json, "days_left", growth.DaysLeft, growth.BytesPerDay > 0);
        json.WriteString("prefix", growth.Prefix.IsEmpty ? null : GoQuote.Bytes(growth.Prefix.Span)[1..^1]);
        json.WriteEndObject();
    }

    /// <summary>An answer without a forecast does not tell the quotas either: it is not for root, or not from a member that knows them.</summary>
    private static void Quotas(Utf8JsonWriter json, SpaceResponse space)
    {
        json.WritePropertyName("quotas");
        json.WriteRawValue(space.Growth is null ? "null" : QuotaReport.Json(new(), space.Quotas).ToString(), skipInputValidation: true);
    }

    private static void Remedies(Utf8JsonWriter json, IEnumerable<SpaceRemedy> remedies)
    {
        json.WriteStartArray("remedies");
        foreach (SpaceRemedy remedy in remedies)
        {
            json.WriteStartObject();
            json.WriteString("text", remedy.Text);
            Strings(json, "commands", remedy.Commands);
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
