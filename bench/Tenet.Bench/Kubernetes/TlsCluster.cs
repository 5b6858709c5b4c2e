using System.Globalization;

namespace Tenet.Bench.Kubernetes;

/// <summary>Members as kubeadm starts them: client certificates, TLS between members, and metrics on a plain port.</summary>
internal sealed class TlsCluster : IDisposable
{
    private const string Joined = "joined";

    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(1);

    private readonly string _directory;
    private readonly List<Certificates> _memberFiles = [];
    private readonly List<BenchServer> _members = [];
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

    public IReadOnlyList<BenchServer> Members => _members;

    public IEnumerable<int> ProcessIds => _members.Select(static member => member.Process.Id);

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
            MemberArguments[] founders = MemberArguments.Founders(size, directory, "https");
            cluster.PeerUrls = [.. founders.Select(static member => member.PeerUrl)];
            foreach (MemberArguments member in founders)
                cluster.Start(program, member, flags?.Invoke(member.Name!) ?? []);
            foreach ((BenchServer member, string url) in cluster._members.Zip(cluster._metricsUrls))
                await member.Process.HealthyAsync(cluster._http, url, StartTimeout);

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

    public void Connect(GrpcConnection connection, int member) => connection.Connect(_members[member].Port, ClientFiles.ClientOptions());

    /// <summary>The syncs of all members so far: one for each sync of the log, and two for each commit of the database.</summary>
    public async Task<double> SyncsAsync()
    {
        double[] counts = await SumsAsync("etcd_disk_wal_fsync_duration_seconds_count ", "etcd_disk_backend_commit_duration_seconds_count ");
        return counts[0] + 2 * counts[1];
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
    public void Restart(int member) => _members[member].Restart();

    /// <summary>Starts a member that was added with this URL. Does not wait until it serves.</summary>
    public void Join(ServerProgram program, string peerUrl)
    {
        string all = string.Join(',', PeerUrls.Append(peerUrl).Select(static (url, number) => $"m{number}={url}"));
        MemberArguments member = new(Path.Combine(_directory, Joined, "data"), Ports.NextUrl("https"), peerUrl);
        Start(program, member with { Name = $"m{Size}", InitialCluster = all, ClusterState = "existing" }, []);
    }

    /// <summary>Kills the member of <see cref="Join"/>, and deletes its files.</summary>
    public void DropJoined()
    {
        int last = Size - 1;
        _members[last].Dispose();
        _members.RemoveAt(last);
        _memberFiles.RemoveAt(last);
        _metricsUrls.RemoveAt(last);
        _endpoints.RemoveAt(last);
        Directory.Delete(Path.Combine(_directory, Joined), recursive: true);
    }

    public void Dispose()
    {
        _members.ForEach(static member => member.Dispose());
        _http.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    private static double Metric(string[] lines, string name) =>
        double.Parse(lines.First(line => line.StartsWith(name, StringComparison.Ordinal)).AsSpan(name.Length), CultureInfo.InvariantCulture);

    private void Start(ServerProgram program, MemberArguments member, string[] flags)
    {
        Certificates files = ClientFiles.CopyTo(member.DataDirectory + "-tls");
        MemberTls tls = new(files.CertFile, files.KeyFile, files.CaFile);
        _memberFiles.Add(files);
        _endpoints.Add(member.ClientUrl);
        _metricsUrls.Add(Ports.NextUrl());
        member = member with { MetricsUrl = _metricsUrls[^1], ClientTls = tls, PeerTls = tls };
        _members.Add(new BenchServer(program, member, ["--snapshot-count", "10000", "--quota-backend-bytes", "8000000000", .. flags]));
    }
}
