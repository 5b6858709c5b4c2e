using System.Globalization;
using System.Net;

namespace Tenet.Interop.Tests.Field;

/// <summary>A member with production settings: client certificates on both ports, JWT tokens, an archive and a memory limit. All else is the default.</summary>
internal sealed class FieldMember(Site site, string name, string tokenKeyFile)
{
    /// <summary>The limit of a container. In one, the runtime allows its heap three quarters of it.</summary>
    private const long MemoryLimit = 512 << 20;

    private static readonly Dictionary<string, string> Variables = new() { ["DOTNET_GCHeapHardLimit"] = $"{MemoryLimit / 4 * 3:x}" };

    private readonly TestPair _server = site.Issue($"{name}-server", name, site.HostOf(name).Name);
    private readonly TestPair _peer = site.Issue($"{name}-peer", name, site.HostOf(name).Name);
    private readonly SiteHost _host = site.HostOf(name);
    private readonly (int Client, int Peer, int Metrics) _ports = (Ports.Next(), Ports.Next(), Ports.Next());
    private RunningProgram? _program;

    public string Name => name;

    public ServerBinary Binary { get; set; } = Binaries.Built("tenet");

    public string Address => $"{_host.Name}:{_ports.Client}";

    public string ClientUrl => $"https://{Address}";

    public string PeerUrl => $"https://{_host.Name}:{_ports.Peer}";

    public RunningProgram Program => _program ?? throw new InvalidOperationException($"{name} was never started");

    public bool IsRunning => _program is { HasExited: false, IsPaused: false };

    public Task StartAsync(string initialCluster, string archiveUrl, string state = "new")
    {
        MemberArguments member = new(site[name], $"https://{_host.ListenAddress}:{_ports.Client}", $"https://{_host.ListenAddress}:{_ports.Peer}")
        {
            Name = name,
            AdvertisedClientUrl = ClientUrl,
            AdvertisedPeerUrl = PeerUrl,
            MetricsUrl = $"http://{_host.ListenAddress}:{_ports.Metrics}",
            InitialCluster = initialCluster,
            ClusterState = state,
            ClusterToken = "field",
            ClientTls = MemberTls.Of(_server, site.IntermediateCa),
            PeerTls = MemberTls.Of(_peer, site.IntermediateCa),
        };
        string[] flags =
        [
            // A member forgets simple tokens when it restarts, as etcd does, and Patroni 3.0 does not log in again for a keep-alive.
            $"--auth-token=jwt,priv-key={tokenKeyFile},sign-method=RS256,ttl={(site.HasShortTokens ? "5s" : "1h")}",
            .. site.HasShortTokens ? (string[])["--client-cert-gateway-identity"] : [],
            $"--backup-url={archiveUrl}",
            "--backup-interval=1s",
        ];
        _program = site.Start(name, Binary with { Variables = Variables }, member.Build(flags), _host);
        return _program.ServesAsync(Site.WaitMax);
    }

    /// <summary>A metric without labels; 0 if the member does not have it.</summary>
    public async Task<double> MetricAsync(string metric)
    {
        string page = await site.Clients.GetAsync(new IPEndPoint(IPAddress.Parse(_host.Address), _ports.Metrics), "/metrics");
        string? line = Array.Find(page.Split('\n'), line => line.StartsWith($"{metric} ", StringComparison.Ordinal));
        return line is null ? 0 : double.Parse(line[metric.Length..], CultureInfo.InvariantCulture);
    }

    /// <summary>The member still runs, and its resident memory has never been more than a container would allow.</summary>
    public void AssertAliveWithinMemoryLimit()
    {
        Assert.False(Program.HasExited, $"{name} has ended by itself");
        string peak = File.ReadLines($"/proc/{Program.Id}/status").Single(static line => line.StartsWith("VmHWM:", StringComparison.Ordinal));
        long bytes = 1024 * long.Parse(peak["VmHWM:".Length..^"kB".Length], CultureInfo.InvariantCulture);
        site.Note($"{name} has used at most {bytes >> 20} MiB");
        Assert.InRange(bytes, 1, MemoryLimit);
    }
}
