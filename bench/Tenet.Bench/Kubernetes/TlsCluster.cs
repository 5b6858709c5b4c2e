using System.Diagnostics;
using System.Globalization;

namespace Tenet.Bench.Kubernetes;

/// <summary>Members as kubeadm starts them: client certificates, TLS between members, and metrics on a plain port.</summary>
internal sealed class TlsCluster : IDisposable
{
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(1);

    private readonly string _directory;
    private readonly List<Certificates> _memberFiles = [];
    private readonly List<Process> _processes = [];
    private readonly List<string> _metricsUrls = [];
    private readonly List<string> _endpoints = [];
    private readonly HttpClient _http = new();

    private TlsCluster(string directory)
    {
        _directory = directory;
        ClientFiles = Certificates.Write(directory);
    }

    public int Size => _endpoints.Count;

    public Certificates ClientFiles { get; }

    /// <summary>Each member has its own copy of the client's files.</summary>
    public IReadOnlyList<Certificates> MemberFiles => _memberFiles;

    public IReadOnlyList<string> ClientUrls => _endpoints;

    public IReadOnlyList<string> MetricsUrls => _metricsUrls;

    public IReadOnlyList<string> PeerUrls { get; private set; } = [];

    public IEnumerable<int> ProcessIds => _processes.Select(static process => process.Id);

    /// <summary>Starts the members and waits until each is healthy.</summary>
    /// <param name="program">The server.</param>
    /// <param name="size">The number of members.</param>
    /// <param name="directory">Gets their data and certificates.</param>
    /// <param name="flags">Gives further flags for a member's name.</param>
    public static async Task<TlsCluster> StartAsync(ServerProgram program, int size, string directory, Func<string, string[]>? flags = null)
    {
        TlsCluster cluster = new(directory);
        try
        {
            string[] peers = [.. Enumerable.Range(0, size).Select(static _ => TlsUrl())];
            cluster.PeerUrls = peers;
            for (int number = 0; number < size; number++)
                cluster.Start(program, number, peers, flags?.Invoke(Name(number)) ?? []);
            foreach (string url in cluster._metricsUrls)
                await cluster.WaitHealthyAsync(url);

            // A member's first page of metrics costs more than later ones.
            await cluster.SyncsAsync();
            return cluster;
        }
        catch
        {
            cluster.Dispose();
            throw;
        }
    }

    public void Connect(GrpcConnection connection, int member) => connection.Connect(new Uri(_endpoints[member]).Port, ClientFiles.ClientOptions());

    /// <summary>The syncs of all members so far: one for each sync of the log, and two for each commit of the database.</summary>
    public async Task<double> SyncsAsync()
    {
        double syncs = 0;
        foreach (string url in _metricsUrls)
        {
            string[] lines = (await _http.GetStringAsync(new Uri(url + "/metrics"))).Split('\n');
            syncs += Metric(lines, "etcd_disk_wal_fsync_duration_seconds_count ") + 2 * Metric(lines, "etcd_disk_backend_commit_duration_seconds_count ");
        }

        return syncs;
    }

    /// <summary>Adds up a metric of all members.</summary>
    public async Task<double> SumAsync(string name) => (await SumsAsync(name))[0];

    /// <summary>Adds up each of several metrics, from one page of each member.</summary>
    public async Task<double[]> SumsAsync(params string[] names)
    {
        List<string[]> pages = [];
        foreach (string url in _metricsUrls)
            pages.Add((await _http.GetStringAsync(new Uri(url + "/metrics"))).Split('\n'));
        return [.. names.Select(name => pages.Sum(lines => Metric(lines, name)))];
    }

    /// <summary>The number of a member that does not lead.</summary>
    public async Task<int> FollowerAsync() =>
        Metric((await _http.GetStringAsync(new Uri(_metricsUrls[0] + "/metrics"))).Split('\n'), "etcd_server_is_leader ") == 0 ? 0 : 1;

    /// <summary>Kills a member and starts it again. Does not wait until it serves.</summary>
    public void Restart(int member)
    {
        using Process killed = _processes[member];
        killed.Kill();
        killed.WaitForExit();
        _processes[member] = Process.Start(killed.StartInfo)!;
    }

    public void Dispose()
    {
        foreach (Process process in _processes)
        {
            process.Kill();
            process.WaitForExit();
            process.Dispose();
        }

        _http.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    private static string TlsUrl() => string.Create(CultureInfo.InvariantCulture, $"https://127.0.0.1:{BenchServer.FreePort()}");

    private static string Name(int number) => string.Create(CultureInfo.InvariantCulture, $"m{number}");

    private static double Metric(string[] lines, string name) =>
        double.Parse(lines.First(line => line.StartsWith(name, StringComparison.Ordinal)).AsSpan(name.Length), CultureInfo.InvariantCulture);

    private void Start(ServerProgram program, int number, string[] peers, string[] flags)
    {
        _endpoints.Add(TlsUrl());
        _metricsUrls.Add(BenchServer.Url(BenchServer.FreePort()));
        _memberFiles.Add(ClientFiles.CopyTo(Path.Combine(_directory, Name(number) + "-tls")));
        (string ca, string cert, string key) = _memberFiles[number];
        _processes.Add(program.Server.Start(
        [
            "--name", Name(number), "--data-dir", Path.Combine(_directory, Name(number)), "--log-level", "error",
            "--listen-client-urls", _endpoints[number], "--advertise-client-urls", _endpoints[number], "--listen-metrics-urls", _metricsUrls[number],
            "--listen-peer-urls", peers[number], "--initial-advertise-peer-urls", peers[number],
            "--initial-cluster", string.Join(',', peers.Select(static (url, other) => $"{Name(other)}={url}")),
            "--client-cert-auth", "--trusted-ca-file", ca, "--cert-file", cert, "--key-file", key,
            "--peer-client-cert-auth", "--peer-trusted-ca-file", ca, "--peer-cert-file", cert, "--peer-key-file", key,
            "--snapshot-count", "10000", "--quota-backend-bytes", "8000000000", .. flags,
        ]));
    }

    private async Task WaitHealthyAsync(string url)
    {
        long began = Stopwatch.GetTimestamp();
        while (!await IsHealthyAsync(url))
        {
            if (Stopwatch.GetElapsedTime(began) > StartTimeout || _processes.Any(static process => process.HasExited))
                throw new InvalidOperationException("a member did not start; its log is above");
            await Task.Delay(50);
        }
    }

    private async Task<bool> IsHealthyAsync(string url)
    {
        try
        {
            using HttpResponseMessage response = await _http.GetAsync(new Uri(url + "/health"));
            return response.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }
}
