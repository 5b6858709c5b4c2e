using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Tenet.Interop.Tests.Field;

/// <summary>Prometheus scrapes each member's client port with a certificate, once with HTTP/1.1 and once with HTTP/2.</summary>
internal sealed class Prometheus(Site site, FieldCluster cluster) : IFieldProgram
{
    private const string Program = "/usr/bin/prometheus";

    private static readonly string[] Jobs = ["http1", "http2"];

    private readonly TestPair _pair = site.Issue("prometheus", "prometheus");
    private readonly IPEndPoint _address = new(IPAddress.Loopback, Ports.Next());

    public static string[] Needs => [Program];

    public async Task StartAsync()
    {
        var configuration = new
        {
            global = new { scrape_interval = "2s" },
            scrape_configs = Jobs.Select(job => new
            {
                job_name = job,
                scheme = "https",
                enable_http2 = job == "http2",
                tls_config = new { ca_file = site.IntermediateCa, cert_file = _pair.CertFile, key_file = _pair.KeyFile },
                static_configs = new[] { new { targets = cluster.Members.Select(static member => member.Address) } },
            }),
        };
        await File.WriteAllTextAsync(site["prometheus.yml"], JsonSerializer.Serialize(configuration));
        site.Start("prometheus", Program, [$"--config.file={site["prometheus.yml"]}", $"--storage.tsdb.path={site["prometheus"]}", $"--web.listen-address={_address}"]);
        await WorksAsync();
    }

    /// <summary>Waits until both jobs have a new sample of each running member, which says that it has a leader.</summary>
    public Task WorksAsync()
    {
        long now = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        return HoldsAsync($"count(timestamp(etcd_server_has_leader) * 1000 > {now} and etcd_server_has_leader == 1) == {Jobs.Length * cluster.Running.Count()}");
    }

    public async Task CheckAsync()
    {
        await HoldsAsync($"sum(etcd_server_is_leader) == {Jobs.Length}");
        await HoldsAsync($"count(histogram_quantile(0.99, etcd_disk_wal_fsync_duration_seconds_bucket) > 0) == {Jobs.Length * cluster.Members.Count}");
        await HoldsAsync("max(tenet_archive_failing) == 0");
    }

    private Task HoldsAsync(string query) => Eventually.TrueAsync($"Prometheus finds that {query}", async _ =>
    {
        string answer = await site.Clients.GetAsync(_address, $"/api/v1/query?query={Uri.EscapeDataString(query)}");
        return JsonNode.Parse(answer)!["data"]!["result"]!.AsArray().Count > 0;
    }, Site.WaitMax);
}
