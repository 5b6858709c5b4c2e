using System.Text.Encodings.Web;
using System.Text.Json;
using Tenet.CommandLine;
using Tenet.Foundation.Text;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Ctl.Usage;

/// <summary>Writes all rows of the endpoints that have answered. Names and keys are escaped as in the tables, so that no byte is lost.</summary>
internal static class TopJson
{
    public static void Write(OutputWriter output, IReadOnlyList<EndpointUsage> endpoints, TopOptions options)
    {
        using (Utf8JsonWriter json = new(output.Stream, new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }))
        {
            json.WriteStartArray();
            foreach (EndpointUsage endpoint in endpoints)
            {
                if (endpoint.Usage is { } usage)
                    Member(json, endpoint.Endpoint, usage, options);
            }

            json.WriteEndArray();
        }

        output.Line();
    }

    private static void Member(Utf8JsonWriter json, string endpoint, MemberUsage usage, TopOptions options)
    {
        TopResponse top = usage.Latest;
        json.WriteStartObject();
        json.WriteString("endpoint", PrintedText.Name(endpoint));
        json.WriteString("member_id", HexId.Text(top.Header?.MemberId ?? 0));
        json.WriteNumber("uptime_seconds", top.UptimeNanos / 1e9);
        json.WriteNumber("interval_seconds", usage.Seconds);
        json.WriteBoolean("restarted", usage.HasRestarted);
        json.WriteNumber("memory_budget_bytes", top.MemoryBudgetBytes);
        json.WriteNumber("memory_held_bytes", top.MemoryHeldBytes);
        json.WriteNumber("waiting_for_memory", top.WaitingForMemory);
        json.WriteNumber("waiting_for_threads", top.WaitingForThreads);
        List(json, "callers", RowOrder.Sorted(usage.Callers, options), Row);
        List(json, "methods", RowOrder.Sorted(usage.Methods, options), Row);
        List(json, "prefixes", RowOrder.Sorted(usage.Prefixes, options), Row);
        List(json, "recent", top.Recent, Recent);
        json.WriteEndObject();
    }

    private static void List<T>(Utf8JsonWriter json, string name, IEnumerable<T> items, Action<Utf8JsonWriter, T> write)
    {
        json.WriteStartArray(name);
        foreach (T item in items)
        {
            json.WriteStartObject();
            write(json, item);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    private static void Row(Utf8JsonWriter json, RatedRow rated)
    {
        UsageRow row = rated.Row;
        json.WriteString("name", rated.Name);
        json.WriteNumber("calls", row.Calls);
        json.WriteNumber("failed_calls", row.FailedCalls);
        json.WriteNumber("shed_calls", row.ShedCalls);
        json.WriteNumber("received_bytes", row.ReceivedBytes);
        json.WriteNumber("sent_bytes", row.SentBytes);
        json.WriteNumber("cpu_seconds", row.CpuNanos / 1e9);
        json.WriteNumber("memory_bytes", row.MemoryBytes);
        json.WriteNumber("open_calls", row.OpenCalls);
        json.WriteNumber("connections", row.Connections);
        json.WriteNumber("watchers", row.Watchers);
        json.WriteNumber("watch_lag", row.WatchLag);
        Rate(json, "calls_per_second", rated.Rates?.Calls);
        Rate(json, "failed_calls_per_second", rated.Rates?.Failed);
        Rate(json, "shed_calls_per_second", rated.Rates?.Shed);
        Rate(json, "received_bytes_per_second", rated.Rates?.Received);
        Rate(json, "sent_bytes_per_second", rated.Rates?.Sent);
        Rate(json, "cpu_percent", rated.Rates?.CpuSeconds * 100);
    }

    private static void Rate(Utf8JsonWriter json, string name, double? rate)
    {
        if (rate is { } known)
            json.WriteNumber(name, Math.Round(known, 3));
        else
            json.WriteNull(name);
    }

    private static void Recent(Utf8JsonWriter json, RecentCall call)
    {
        json.WriteString("time", TopTables.Ended(call));
        json.WriteNumber("duration_seconds", call.DurationNanos / 1e9);
        json.WriteString("caller", PrintedText.Name(call.Caller.Span));
        json.WriteString("address", PrintedText.Name(call.Address));
        json.WriteString("method", PrintedText.Name(call.Method));
        json.WriteString("key", PrintedText.Name(call.Key.Span));
        json.WriteNumber("code", call.Code);
        json.WriteString("status", TopTables.Status(call));
        json.WriteString("message", PrintedText.Sentence(call.Message));
        json.WriteNumber("sent_bytes", call.SentBytes);
    }
}
