using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Tenet.Interop.Tests.Clusters;
using Tenet.Interop.Tests.Processes;
using Tenet.Interop.Tests.Shipped.Runtime;

namespace Tenet.Interop.Tests.Shipped.Monitoring;

public sealed partial class MonitoringTests
{
    private const string Rules = "packaging/monitoring/alerts.yaml";
    private const string Dashboard = "packaging/monitoring/dashboard.json";
    private const string Cases = "tests/Tenet.Interop.Tests/Shipped/Monitoring/alert-cases.yaml";

    private static readonly string[] Rankings = ["caller", "method", "prefix"];

    /// <summary>A test keeps that page current.</summary>
    private static readonly string[] Metrics = [.. MetricName().Matches(ShippedFiles.Text("docs/reference/metrics.md")).Select(static name => name.Value).Distinct()];

    private static JsonNode[] Alerts => [.. Assert.Single(ShippedFiles.Yaml(ShippedFiles.Text(Rules)))["groups"].Items().SelectMany(static group => group["rules"].Items())];

    /// <summary>The dashboard's queries, with each value of its variables.</summary>
    private static string[] Queries =>
    [
        .. (from panel in JsonNode.Parse(ShippedFiles.Text(Dashboard))!["panels"].Items()
            from target in panel["targets"].Items()
            from ranking in Rankings
            select Regex.Replace(target["expr"].Text(), @"\$by|\$\{by\}", ranking).Replace("$job", "tenet").Replace("$__rate_interval", "20s")).Distinct(),
    ];

    [Fact]
    public void Every_metric_of_Tenet_has_an_alert_and_every_ranking_a_panel()
    {
        string[] inAlerts = NamesIn(Alerts.Select(static alert => alert["expr"].Text()));
        string[] own = [.. Metrics.Where(static name => name.StartsWith("tenet_", StringComparison.Ordinal))];
        Assert.InRange(own.Length, 40, 1000);
        Assert.All(own, name => Assert.Contains(name, IsRanking(name) ? NamesIn(Queries) : inAlerts));
        Assert.Empty(inAlerts.Concat(NamesIn(Queries)).Except(Metrics));
    }

    [PrometheusFact]
    public async Task Every_alert_fires_when_it_should_and_is_in_the_manual()
    {
        await Host.RunAsync("promtool", "test", "rules", ShippedFiles.PathOf(Cases));
        Assert.All(Alerts, alert => Assert.Contains($"- name: {alert["alert"]}\n", ShippedFiles.Text(Cases)));
        Assert.All(Alerts, alert => Assert.Contains($"**{alert["alert"]}**", ShippedFiles.Text("docs/operations/status.md")));
    }

    [PrometheusFact]
    [Trait("Run", "Long")]
    public async Task Prometheus_answers_the_queries_of_the_dashboard_and_a_healthy_cluster_raises_no_alert()
    {
        using Scratch scratch = new();
        using HttpClient http = new();
        ClusterSettings settings = new() { BackupUrl = $"file://{Directory.CreateDirectory(scratch["archive"]).FullName}" };
        await Cluster.RunAsync(settings, [Binaries.Subject, Binaries.Subject, Binaries.Subject], async cluster =>
        {
            string address = $"127.0.0.1:{Ports.Next()}";
            object job = new { job_name = "tenet", static_configs = new[] { new { targets = cluster.Members.Select(static member => $"127.0.0.1:{member.ClientPort}") } } };
            object configuration = new { global = new { scrape_interval = "1s" }, rule_files = (string[])[ShippedFiles.PathOf(Rules)], scrape_configs = (object[])[job] };
            await File.WriteAllTextAsync(scratch["prometheus.yml"], JsonSerializer.Serialize(configuration));
            await using RunningProgram prometheus = RunningProgram.Start(
                ServerBinary.Native("Prometheus", PrometheusFactAttribute.Program),
                [$"--config.file={scratch["prometheus.yml"]}", $"--storage.tsdb.path={scratch["data"]}", $"--web.listen-address={address}"]);
            await using ClusterLoad load = ClusterLoad.Start(cluster, 1);

            // A ranking has no series while its figure is zero, and these are zero without trouble or concern only callers.
            foreach (string query in Queries)
                await FindsAsync(query, series => series > 0 || Regex.IsMatch(query, "_(failed_calls|shed_calls|memory_bytes|watch_lag|(method|prefix)_(connections|watchers))"));
            foreach (JsonNode alert in Alerts)
                await FindsAsync(alert["expr"].Text(), static series => series == 0);

            Task FindsAsync(string query, Func<int, bool> isExpected) => Eventually.TrueAsync($"Prometheus answers {query} as expected", async complaint =>
            {
                string answer = await http.GetStringAsync(new Uri($"http://{address}/api/v1/query?query={Uri.EscapeDataString(query)}"));
                return isExpected(JsonNode.Parse(answer)!["data"]!["result"].Items().Length) || complaint.Note(answer);
            }, TimeSpan.FromMinutes(2));
        });
    }

    private static bool IsRanking(string metric) => metric.Split('_') is [_, var by, not "quota", ..] && Rankings.Contains(by);

    private static string[] NamesIn(IEnumerable<string> queries) =>
        [.. queries.SelectMany(static query => MetricName().Matches(query)).Select(static name => Regex.Replace(name.Value, "_bucket$", ""))];

    [GeneratedRegex(@"\b(tenet|etcd|process)_\w+")]
    private static partial Regex MetricName();
}

/// <summary>A test that needs Prometheus and promtool.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class PrometheusFactAttribute : FactAttribute
{
    public const string Program = "/usr/bin/prometheus";

    public PrometheusFactAttribute() => Skip = File.Exists(Program) ? null : $"needs {Program}: run eng/get-field.sh";
}
