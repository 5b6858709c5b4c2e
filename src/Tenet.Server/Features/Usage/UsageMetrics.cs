using System.Diagnostics;
using Google.Protobuf;
using Tenet.Foundation.Metrics;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Apply;
using Tenet.Server.Requests;
using Tenet.Server.Telemetry;

namespace Tenet.Server.Features.Usage;

/// <summary>
/// What <c>tenetctl top</c> shows, as metrics. Each family has at most ten series: for counters those that have grown most since the last reading, for
/// gauges the highest. A page that hides names has no prefixes, and numbers the callers, so that alerts on them still fire.
/// </summary>
internal sealed class UsageMetrics(UsageLedger usage)
{
    private const int SeriesMax = 10;

    /// <summary>The families of one page share a report.</summary>
    private static readonly TimeSpan ReportLife = TimeSpan.FromMilliseconds(250);

    private static readonly Column[] Columns =
    [
        new("calls_total", "Calls", MetricKind.Counter, static row => row.Calls),
        new("failed_calls_total", "Failed calls", MetricKind.Counter, static row => row.FailedCalls),
        new("shed_calls_total", "Calls that the member has cut off", MetricKind.Counter, static row => row.ShedCalls),
        new("received_bytes_total", "Message bytes received", MetricKind.Counter, static row => row.ReceivedBytes),
        new("sent_bytes_total", "Message bytes sent", MetricKind.Counter, static row => row.SentBytes),
        new("cpu_seconds_total", "Time on the member's threads", MetricKind.Counter, static row => row.CpuNanos / 1e9),
        new("memory_bytes", "Memory held", MetricKind.Gauge, static row => row.MemoryBytes),
        new("connections", "Open connections", MetricKind.Gauge, static row => row.Connections),
        new("watchers", "Watchers", MetricKind.Gauge, static row => row.Watchers),
        new("watch_lag_revisions", "Revisions that the slowest watcher is behind", MetricKind.Gauge, static row => row.WatchLag),
    ];

    private readonly Lock _lock = new();
    private readonly Dictionary<ByteString, string> _aliases = [];
    private long _aliasCount;
    private TopResponse _previous = new();
    private TopResponse _report = new();
    private long _reportedAt;

    public static void Register(MetricRegistry registry, UsageLedger usage, MemberData data, MemberRequests requests)
    {
        MemoryBudget budget = usage.Budget;
        registry.Gauge("tenet_memory_budget_bytes", "The memory that all clients may hold together.", () => usage.Capacity);
        registry.Gauge("tenet_memory_held_bytes", "The memory that clients hold.", () => usage.Held);
        registry.Gauge("tenet_memory_waiting_calls", "Calls that wait for memory.", () => budget.Waiting);
        registry.Gauge("tenet_memory_connections_bytes", "The memory that is set aside for client connections, TLS included.", () => usage.Admission.Bytes);
        registry.Gauge("tenet_memory_connections_max_bytes", "Above this, new connections are turned away. It grows with --memory-limit.", () => usage.Admission.BytesMax);
        registry.Counter("tenet_connections_refused_total", "Client connections that were turned away for lack of memory. Raise --memory-limit.", () => usage.Admission.Refused);
        registry.Gauge("tenet_memory_state_bytes", "The memory of the key index and the leases, estimated.", () => data.Memory.Bytes);
        registry.Gauge("tenet_memory_state_max_bytes", "Above this, puts and new leases are refused.", () => data.Memory.Plan.StateBytesMax);
        registry.Gauge("tenet_long_reads_waiting", "Reads that wait for a long-read thread.", () => requests.LongReads.Waiting + requests.WholeReads.Waiting);

        UsageMetrics metrics = new(usage);
        metrics.Register(registry, "caller", static report => report.Callers, metrics.AliasOf);
        metrics.Register(registry, "method", static report => report.Methods, NameText.Of);
        // --metrics-names needs no login, and keys do.
        metrics.Register(registry, "prefix", report => requests.Access.IsOn ? [] : report.Prefixes, hiddenLabelOf: null);
    }

    private void Register(MetricRegistry registry, string label, Func<TopResponse, IEnumerable<UsageRow>> rowsOf, Func<ByteString, string>? hiddenLabelOf)
    {
        foreach (Column column in Columns)
        {
            registry.Computed(
                $"tenet_{label}_{column.Name}",
                $"{column.Help}, by {label}: the ten highest.",
                column.Kind,
                label,
                () => Highest(column, rowsOf, NameText.Of),
                () => hiddenLabelOf is null ? [] : Highest(column, rowsOf, hiddenLabelOf));
        }
    }

    /// <summary>A number says nothing about a name, unlike a hash. A caller keeps it for as long as the ledger knows the caller.</summary>
    private string AliasOf(ByteString caller)
    {
        lock (_lock)
        {
            if (!_aliases.TryGetValue(caller, out string? alias))
                _aliases[caller] = alias = $"hidden-{++_aliasCount}";
            return alias;
        }
    }

    private void ForgetAliasesOfGoneCallers()
    {
        foreach (ByteString gone in _aliases.Keys.Except(_report.Callers.Select(static row => row.Name)).ToArray())
            _aliases.Remove(gone);
    }

    private IEnumerable<(string Label, double Value)> Highest(Column column, Func<TopResponse, IEnumerable<UsageRow>> rowsOf, Func<ByteString, string> labelOf)
    {
        (TopResponse previous, TopResponse report) = Reports();
        Dictionary<ByteString, double> before = column.Kind == MetricKind.Counter ? rowsOf(previous).ToDictionary(static row => row.Name, column.Value) : [];
        return rowsOf(report)
            .Where(row => column.Value(row) > 0)
            .OrderByDescending(row => column.Value(row) - before.GetValueOrDefault(row.Name))
            .ThenByDescending(column.Value)
            .Take(SeriesMax)
            .Select(row => (labelOf(row.Name), column.Value(row)));
    }

    private (TopResponse Previous, TopResponse Report) Reports()
    {
        lock (_lock)
        {
            if (_reportedAt == 0 || Stopwatch.GetElapsedTime(_reportedAt) > ReportLife)
            {
                (_previous, _report) = (_report, usage.Report());
                _reportedAt = Stopwatch.GetTimestamp();
                ForgetAliasesOfGoneCallers();
            }

            return (_previous, _report);
        }
    }

    private sealed record Column(string Name, string Help, MetricKind Kind, Func<UsageRow, double> Value);
}
