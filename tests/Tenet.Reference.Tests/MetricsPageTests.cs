using Tenet.Foundation;
using Tenet.Foundation.Files;
using Tenet.Foundation.Metrics;
using Tenet.Hosting;
using Tenet.Server;
using static Tenet.Reference.Tests.Page;

namespace Tenet.Reference.Tests;

public sealed class MetricsPageTests
{
    [Fact]
    public async Task The_page_has_every_metric_of_a_member_and_one_of_them_has_both_versions()
    {
        using TemporaryDirectory directory = new();
        string address = $"http://127.0.0.1:{Ports.Next()}";
        TenetOptions options = new()
        {
            DataDirectory = directory["data"],
            ListenClientUrls = [EtcdUrl.Parse(address)],
            ListenPeerUrls = [EtcdUrl.Parse($"http://127.0.0.1:{Ports.Next()}")],
            ExtensiveMetrics = true,
        };
        Archive.DirectoryStore archive = new(OsFileSystem.Instance, Directory.CreateDirectory(directory["archive"]).FullName);
        await using TenetMember member = await TenetMember.StartAsync(options with { Archive = archive });
        using HttpClient http = new();
        string served = await http.GetStringAsync(new Uri($"{address}/metrics"));
        Assert.Contains($"tenet_build_info{{commit=\"{ProductVersion.Commit}\",etcd_version=\"3.7.1\",version=\"{ProductVersion.Text}\"}} 1\n", served);

        Page page = new Page("Metrics")
            .Add("A member serves these at `/metrics`. A metric with labels appears when it has its first series. [Alerts](../../docs/operations/alerts.md) has rules and a dashboard for them.");
        ILookup<bool, MetricDescription> isOwn = member.Metrics.Describe().ToLookup(static metric => metric.Name.StartsWith("tenet_", StringComparison.Ordinal));
        Add(page.Add("## Tenet's own").Add("Those of the archive exist only with `--backup-url`. Those by prefix are left out while authentication is on."), isOwn[true]);
        Add(page.Add("## etcd's").Add("The histogram of gRPC calls exists only with `--metrics extensive`."), isOwn[false]);
        page.AssertIsStoredAs("metrics");
    }

    private static void Add(Page page, IEnumerable<MetricDescription> metrics) => page.Table(
        ["metric", "type", "labels", "meaning"],
        metrics.Select(static metric => (string[])[Code(metric.Name), metric.Kind.ToString().ToLowerInvariant(), string.Join(", ", metric.Labels), Plain(metric.Help)]));
}
