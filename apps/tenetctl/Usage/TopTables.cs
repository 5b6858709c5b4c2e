using System.Globalization;
using Tenet.Ctl.Connection;
using Tenet.Foundation.Text;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Ctl.Usage;

/// <summary>The head line and the tables of a member.</summary>
/// <param name="options">What to show.</param>
/// <param name="isBrief">True to save width: times have no date, and etcd's methods no package.</param>
internal sealed class TopTables(TopOptions options, bool isBrief)
{
    private const string Package = "/etcdserverpb.";

    /// <summary>Wide enough for <c>address:</c> and any IPv4 address.</summary>
    private const int NameWidthMin = 23;

    /// <summary>Gets the two halves of the head line.</summary>
    public static string[] Head(string endpoint, MemberUsage usage)
    {
        TopResponse top = usage.Latest;
        return
        [
            $"{PrintedText.Name(endpoint)}  member {HexId.Text(top.Header?.MemberId ?? 0)}  up {Duration(top.UptimeNanos / 1e9)}{(usage.HasRestarted ? " (restarted)" : "")}",
            $"memory {Bytes(top.MemoryHeldBytes)} of {Bytes(top.MemoryBudgetBytes)}  waiting: {Count(top.WaitingForMemory)} for memory, {Count(top.WaitingForThreads)} for threads",
        ];
    }

    public static DateTime Ended(RecentCall call) => DateTime.UnixEpoch.AddTicks(call.EndedUnixNanos / TimeSpan.NanosecondsPerTick);

    public static string Status(RecentCall call) => call.Code == 0 ? "OK" : CallErrors.Name((StatusCode)call.Code);

    /// <summary>Gets the tables of callers, methods, prefixes, and slow or failed calls.</summary>
    public Grid[] Of(MemberUsage usage) =>
    [
        Table("CALLER", usage.Callers, static name => name, hasConnections: true),
        Table("METHOD", usage.Methods, Method, hasConnections: false),
        Table("PREFIX", usage.Prefixes, static name => name, hasConnections: false),
        new(["SLOW/FAILED", "TOOK", "CALLER", "ADDRESS", "METHOD", "KEY", "STATUS"], [.. usage.Latest.Recent.Take(options.Limit).Select(Recent)], [0, 2, 3, 4, 5, 6])
        {
            Expendable = [3, 0, 4],
        },
    ];

    private Grid Table(string title, IReadOnlyList<RatedRow> rows, Func<string, string> shorten, bool hasConnections)
    {
        string[] amounts = options.ShowsTotals ? ["CPU", "CALLS", "FAILED", "SHED", "IN", "OUT"] : ["CPU", "CALLS/S", "FAIL/S", "SHED/S", "IN/S", "OUT/S"];
        string[] titles = [title, .. amounts, "MEMORY", "WATCH", "LAG", "CONNS"];
        // Failed and shed calls can go early, because the last table lists them.
        string[] expendable = ["CONNS", amounts[2], amounts[3], "WATCH", amounts[4], "LAG", amounts[5], amounts[1], "MEMORY", "CPU"];
        string sorted = options.Sort switch
        {
            "calls" => amounts[1],
            "bytes" => amounts[5],
            "watchers" => "WATCH",
            _ => options.Sort.ToUpperInvariant(),
        };
        return new(hasConnections ? titles : titles[..^1], [.. RowOrder.Sorted(rows, options).Take(options.Limit).Select(row => Cells(shorten(row.Name), row))], [0])
        {
            TextWidthMin = NameWidthMin,
            Expendable = [.. expendable.Where(name => name != sorted).Select(name => Array.IndexOf(titles, name))],
        };
    }

    private string[] Cells(string name, RatedRow row)
    {
        string[] amounts = (options.ShowsTotals ? Amounts.Of(row.Row) : row.Rates) is { } shown
            ? [Cpu(shown.CpuSeconds), Count(shown.Calls), Count(shown.Failed), Count(shown.Shed), Bytes(shown.Received), Bytes(shown.Sent)]
            : ["-", "-", "-", "-", "-", "-"];
        return [OrNothing(name), .. amounts, Bytes(row.Row.MemoryBytes), Count(row.Row.Watchers), Count(row.Row.WatchLag), Count(row.Row.Connections)];
    }

    private string[] Recent(RecentCall call) =>
    [
        Ended(call).ToString(isBrief ? "HH:mm:ss'Z'" : "yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture),
        Duration(call.DurationNanos / 1e9),
        OrNothing(PrintedText.Name(call.Caller.Span)),
        OrNothing(PrintedText.Name(call.Address)),
        OrNothing(Method(PrintedText.Name(call.Method))),
        OrNothing(PrintedText.Name(call.Key.Span)),
        call.Message.Length == 0 ? Status(call) : $"{Status(call)}: {PrintedText.Sentence(call.Message)}",
    ];

    private string Method(string path) => isBrief && path.StartsWith(Package, StringComparison.Ordinal) ? path[Package.Length..] : path;

    private string Cpu(double seconds) => options.ShowsTotals ? Duration(seconds) : string.Create(CultureInfo.InvariantCulture, $"{seconds * 100:0.0}%");

    private static string OrNothing(string text) => text.Length == 0 ? "\"\"" : text;

    private static string Count(double count) => count.ToString(count < 10 ? "0.#" : "0", CultureInfo.InvariantCulture);

    private static string Bytes(double bytes) => ByteCounts.Format((long)Math.Round(bytes));

    private static string Duration(double seconds) => seconds switch
    {
        < 1 => Count(seconds * 1000) + "ms",
        < 120 => Count(seconds) + "s",
        < 2 * 3600 => Count(seconds / 60) + "m",
        < 48 * 3600 => Count(seconds / 3600) + "h",
        _ => Count(seconds / (24 * 3600)) + "d",
    };
}
