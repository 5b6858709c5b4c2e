using System.Text;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Metrics;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Rpc.Http;

/// <summary>The member's own pages (docs/spec/api.md, 5.2). They are created once for each member and shared by its listeners.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class MemberPages
{
    private readonly IMemberHealth _health;
    private readonly IMemberVersions _versions;
    private readonly MetricRegistry _metrics;
    private readonly ILog _log;
    private readonly Counter _healthSuccess;
    private readonly Counter _healthFailures;
    private readonly MetricFamily<Counter> _scrapes;
    private readonly Gauge _scraping;
    private readonly HealthCheck[] _live;
    private readonly HealthCheck[] _ready;

    /// <summary>Makes the pages and registers their metrics.</summary>
    /// <param name="health">The state of the member.</param>
    /// <param name="versions">What /version shows.</param>
    /// <param name="metrics">What /metrics shows.</param>
    /// <param name="log">Receives the lines about failed health checks.</param>
    /// <param name="variables">The JSON text of /debug/vars; null leaves that page out.</param>
    public MemberPages(
        IMemberHealth health, IMemberVersions versions, MetricRegistry metrics, ILog log, Func<CancellationToken, ValueTask<ReadOnlyMemory<byte>>>? variables = null)
    {
        _health = health;
        _versions = versions;
        _metrics = metrics;
        _log = log;
        _healthSuccess = metrics.Counter("etcd_server_health_success", "Times that /health found the member well.");
        _healthFailures = metrics.Counter("etcd_server_health_failures", "Times that /health found the member unwell.");
        _scraping = metrics.Gauge("promhttp_metric_handler_requests_in_flight", "Current number of scrapes being served.");
        _scrapes = metrics.Counters(
            "promhttp_metric_handler_requests_total", "Total number of scrapes by HTTP status code.", "code");
        foreach (string code in new[] { "200", "500", "503" })
            _scrapes.With(code);

        HealthProbes probes = new(metrics, log);
        HealthCheck serializable = new("serializable_read", stop => health.ProbeReadAsync(serializable: true, stop));
        HealthCheck linearizable = new("linearizable_read", stop => health.ProbeReadAsync(serializable: false, stop));
        HealthCheck corruption = new("data_corruption", _ => new ValueTask<string?>(Corruption()));
        HealthCheck voter = new("non_learner", _ => new ValueTask<string?>(health.IsLearner ? "not supported for learner" : null));
        _live = [serializable];
        _ready = [corruption, serializable, linearizable, voter];
        if (health is { Reachable: { } reachable })
            _ready = [.. _ready, new("reachable", _ => new ValueTask<string?>(reachable()))];
        ForMetrics =
        [
            new HttpEndpoint("/health", AnswerHealthAsync),
            .. probes.Endpoints("livez", _live),
            .. probes.Endpoints("readyz", _ready),
            new HttpEndpoint("/metrics", request => new ValueTask<EndpointReply>(AnswerMetrics(request))),
        ];
        ForClients = [new HttpEndpoint("/version", request => new ValueTask<EndpointReply>(AnswerVersion(request))), .. ForMetrics];
        if (variables is not null)
            ForClients = [.. ForClients, new HttpEndpoint("/debug/vars", async request => new EndpointReply(200, "application/json; charset=utf-8", await variables(request.Cancellation)))];
    }

    /// <summary>For client URLs: /version, /health, /livez, /readyz with their sub-paths, /metrics, /debug/vars.</summary>
    public IReadOnlyList<HttpEndpoint> ForClients { get; }

    /// <summary>For metrics URLs: the same without /version and /debug/vars.</summary>
    public IReadOnlyList<HttpEndpoint> ForMetrics { get; }

    /// <summary>Runs the checks of /livez. Returns one line for each failed check, or null if all pass.</summary>
    public ValueTask<string?> CheckLiveAsync(CancellationToken cancellation) => FindProblemsAsync(_live, cancellation);

    /// <summary>Runs the checks of /readyz. Returns one line for each failed check, or null if all pass.</summary>
    public ValueTask<string?> CheckReadyAsync(CancellationToken cancellation) => FindProblemsAsync(_ready, cancellation);

    private static async ValueTask<string?> FindProblemsAsync(HealthCheck[] checks, CancellationToken cancellation)
    {
        List<string> problems = [];
        foreach (HealthCheck check in checks)
        {
            if (await check.AskAsync(cancellation) is { } problem)
                problems.Add($"{check.Name}: {problem}");
        }

        return problems.Count == 0 ? null : string.Join('\n', problems);
    }

    private string? Corruption() => _health.Alarms.Contains(AlarmType.Corrupt) ? "alarm activated: CORRUPT" : null;

    private EndpointReply AnswerVersion(EndpointRequest request)
    {
        if (request.Method != "GET")
            return EndpointReply.MethodNotAllowed;
        string body = $"{{\"etcdserver\":{HealthText.Quote(_versions.Server)},\"etcdcluster\":{HealthText.Quote(_versions.Cluster ?? "not_decided")},"
            + $"\"storage\":{HealthText.Quote(_versions.Storage ?? "unknown")}}}";
        return new EndpointReply(200, "application/json", Encoding.UTF8.GetBytes(body));
    }

    private EndpointReply AnswerMetrics(EndpointRequest request)
    {
        _scraping.Add(1);
        PooledBody page = new();
        _metrics.WritePage(page, request.HidesNames);
        _scraping.Add(-1);
        _scrapes.With("200").Increment();
        EndpointReply reply = new(200, MetricRegistry.ContentType, default);
        return request.TakesGzip ? reply with { Pooled = page.Compress(), ContentEncoding = "gzip" } : reply with { Pooled = page };
    }

    private async ValueTask<EndpointReply> AnswerHealthAsync(EndpointRequest request)
    {
        if (request.Method != "GET")
        {
            _log.Warn("/health error", new LogField("status-code", 405));
            return EndpointReply.MethodNotAllowed;
        }

        bool serializable = request.QueryValues("serializable") is ["true", ..];
        string? reason = await FindReasonAsync(request.QueryValues("exclude"), serializable, request.Cancellation);
        string body = HealthText.Of(reason);
        if (reason is null)
        {
            _healthSuccess.Increment();
            _log.Debug("/health OK", new LogField("status-code", 200));
            return EndpointReply.Text(200, body);
        }

        _healthFailures.Increment();
        _log.Warn("/health error", new LogField("output", body), new LogField("status-code", 503));
        return EndpointReply.Error(503, body);
    }

    private async ValueTask<string?> FindReasonAsync(IReadOnlyList<string> excluded, bool serializable, CancellationToken cancellation)
    {
        foreach (AlarmType alarm in _health.Alarms)
        {
            string name = alarm switch
            {
                AlarmType.Nospace => "NOSPACE",
                AlarmType.Corrupt => "CORRUPT",
                _ => "UNKNOWN",
            };
            if (!excluded.Contains(name))
                return "ALARM " + name;
        }

        if (!serializable && !_health.HasLeader)
            return "RAFT NO LEADER";
        string? error = await _health.ProbeReadAsync(serializable, cancellation);
        return error is null ? null : "RANGE ERROR:" + error;
    }
}
