using System.Net;
using Tenet.Archive;
using Tenet.Foundation.Files;
using Tenet.Foundation.Files.Simulation;
using Tenet.Server;
using Tenet.Server.Features.Audit;
using Tenet.Server.Tasks;
using Tenet.Transport.InProcess;
using Tenet.Transport.Listening;
using Tenet.Transport.Tls;
using Tenet.WebConsole;

namespace Tenet.Hosting;

/// <summary>
/// The options of a member and its listeners. <c>new TenetOptions { DataDirectory = "data" }</c> is a complete cluster with one member on
/// etcd's ports.
/// </summary>
public sealed record TenetOptions
{
    // Apart from Member, so that an initializer that sets Member afterwards does not drop it.
    private readonly long? _memoryLimit;

    /// <summary>The options of the member itself. Without an initial cluster it creates a cluster with one member, as etcd does.</summary>
    public MemberOptions Member { get; init; } = new() { Name = "default", DataDirectory = "default.etcd" };

    /// <summary>The member's name. Sets <see cref="MemberOptions.Name"/>.</summary>
    public string Name
    {
        get => Member.Name;
        init => Member = Member with { Name = value };
    }

    /// <summary>The data directory, which is created if it is missing. Sets <see cref="MemberOptions.DataDirectory"/>.</summary>
    public string DataDirectory
    {
        get => Member.DataDirectory;
        init => Member = Member with { DataDirectory = value };
    }

    /// <summary>
    /// The memory that the member may use, in bytes, as with <c>--memory-limit</c>: at least 64 MiB. Three quarters of it are the member's share of the
    /// managed heap. With 0, that share is a quarter of the process's heap. A member that has filled its share refuses further keys.
    /// </summary>
    public long MemoryLimit
    {
        get => _memoryLimit ?? Member.MemoryLimit;
        init => _memoryLimit = value;
    }

    /// <summary>
    /// The cluster version: 3.5, 3.6 or 3.7. As leader, the member raises the cluster to it once all members support it. Under any leader, it keeps
    /// the cluster from going higher. It never lowers the version. With null, a new cluster has 3.5, and only a leader of etcd raises it.
    /// </summary>
    public Version? ClusterVersion { get; init; }

    /// <summary>
    /// The URLs for clients: gRPC, and HTTP too unless <see cref="ListenClientHttpUrls"/> is set. Port 0 lets the system choose.
    /// </summary>
    public IReadOnlyList<EtcdUrl> ListenClientUrls { get; init; } = [EtcdUrl.Parse("http://localhost:2379")];

    /// <summary>The URLs for HTTP only; if empty, HTTP is served on <see cref="ListenClientUrls"/>.</summary>
    public IReadOnlyList<EtcdUrl> ListenClientHttpUrls { get; init; } = [];

    /// <summary>Further URLs for <c>/metrics</c> and the health checks.</summary>
    public IReadOnlyList<EtcdUrl> ListenMetricsUrls { get; init; } = [];

    /// <summary>
    /// The URLs for other members. Port 0 lets the system choose. Empty listens nowhere, which is sufficient for a single member.
    /// Without <see cref="PeerTls"/> they answer gRPC too, as in etcd 3.5, unless clients need certificates.
    /// </summary>
    public IReadOnlyList<EtcdUrl> ListenPeerUrls { get; init; } = [EtcdUrl.Parse("http://localhost:2380")];

    /// <summary>The time without incoming data after which a connection to a peer is closed.</summary>
    public TimeSpan PeerReadTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The time without progress in sending after which a connection to a peer is closed.</summary>
    public TimeSpan PeerWriteTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>TLS settings for client, HTTP and metrics URLs with https.</summary>
    public TlsSettings ClientTls { get; init; } = TlsSettings.None;

    /// <summary>TLS settings for peer URLs with https, for connections in both directions.</summary>
    public TlsSettings PeerTls { get; init; } = TlsSettings.None;

    /// <summary>True to generate a certificate for the client URLs if none is configured.</summary>
    public bool ClientAutoTls { get; init; }

    /// <summary>True to generate a certificate for the peer URLs if none is configured.</summary>
    public bool PeerAutoTls { get; init; }

    /// <summary>The validity of generated certificates, in years.</summary>
    public ulong SelfSignedCertValidity { get; init; } = 1;

    /// <summary>The socket options of listeners.</summary>
    internal SocketReuse SocketReuse => new(SocketReusePort, SocketReuseAddress);

    /// <summary>
    /// The endpoints of an etcd cluster through which the members of a new cluster find each other; empty if they are configured.
    /// </summary>
    public IReadOnlyList<string> DiscoveryEndpoints { get; init; } = [];

    /// <summary>The time limit for connecting to the discovery cluster.</summary>
    public TimeSpan DiscoveryDialTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>The store to which the cluster is archived continuously, so that any past state can be restored; null for no archive.</summary>
    public IArchiveStore? Archive { get; init; }

    /// <summary>True to measure the duration of each call (etcd's <c>--metrics extensive</c>).</summary>
    public bool ExtensiveMetrics { get; init; }

    /// <summary>True to name callers and key prefixes in <c>/metrics</c> to everybody who reaches it, not only behind the guard of the client URLs.</summary>
    public bool MetricsNames { get; init; }

    /// <summary>True to let the JSON gateway take the user from the client's certificate, as gRPC does. Web pages never act as that user.</summary>
    public bool ClientCertGatewayIdentity { get; init; }

    /// <summary>True to accept at the client URLs only programs on this machine that run as the member's Unix user. It needs Linux.</summary>
    public bool SameUserOnly { get; init; }

    /// <summary>The feature gates to show in metrics. Other options switch the features themselves.</summary>
    public IReadOnlyList<FeatureGate> FeatureGates { get; init; } = [];

    /// <summary>True to set SO_REUSEPORT: other processes can listen on the same port at the same time.</summary>
    public bool SocketReusePort { get; init; }

    /// <summary>True to set SO_REUSEADDR: an address can be bound while its old connections are in TIME_WAIT.</summary>
    public bool SocketReuseAddress { get; init; }

    /// <summary>
    /// True to connect to other members from the first IP address in the advertised peer URLs (etcd's feature gate SetMemberLocalAddr).
    /// </summary>
    public bool SetMemberLocalAddress { get; init; }

    /// <summary>
    /// True to serve information about threads and memory at <c>/debug/pprof/</c>. Profiles that only Go can create are refused.
    /// </summary>
    public bool EnablePprof { get; init; }

    /// <summary>True to serve the API as JSON over HTTP too.</summary>
    public bool JsonGateway { get; init; } = true;

    /// <summary>
    /// The access level of the console, a web page at the client URLs that shows keys and the cluster. It needs <see cref="JsonGateway"/>. An
    /// embedded member has no console unless this is set; <c>tenet</c> sets <see cref="ConsoleMode.Read"/>.
    /// </summary>
    public ConsoleMode Console { get; init; }

    /// <summary>The name that the console shows on every screen. Without one, it shows the address and the ID of the cluster.</summary>
    public string ClusterName { get; init; } = "";

    /// <summary>True to serve gRPC reflection, which tells tools such as grpcurl which methods exist. etcd does not have this.</summary>
    public bool GrpcReflection { get; init; }

    /// <summary>The origins whose web pages may call the HTTP API (CORS); <c>*</c> means all. By default, only the member's own pages may.</summary>
    public IReadOnlyList<string> CorsOrigins { get; init; } = [];

    /// <summary>The host names that HTTP requests without TLS may use in their Host header; empty or <c>*</c> means all.</summary>
    public IReadOnlyList<string> HostWhitelist { get; init; } = ["*"];

    /// <summary>
    /// TLS settings for the discovery cluster. They apply to endpoints with https, and to endpoints without a scheme if a certificate is
    /// configured or <see cref="DiscoveryInsecureTransport"/> is false.
    /// </summary>
    public TlsSettings DiscoveryTls { get; init; } = TlsSettings.None;

    /// <summary>
    /// True to connect without TLS to discovery endpoints without a scheme, unless a certificate is configured (etcd's
    /// <c>--discovery-insecure-transport</c>).
    /// </summary>
    public bool DiscoveryInsecureTransport { get; init; } = true;

    /// <summary>
    /// The time without traffic after which the discovery cluster is pinged. Zero disables pings; less than ten seconds means ten seconds,
    /// as in etcd.
    /// </summary>
    public TimeSpan DiscoveryKeepAliveTime { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>The time to wait for the answer to such a ping.</summary>
    public TimeSpan DiscoveryKeepAliveTimeout { get; init; } = TimeSpan.FromSeconds(6);

    /// <summary>The user name for the discovery cluster. It is used only together with <see cref="DiscoveryPassword"/>.</summary>
    public string DiscoveryUser { get; init; } = "";

    /// <summary>The password of <see cref="DiscoveryUser"/>.</summary>
    public string DiscoveryPassword { get; init; } = "";

    /// <summary>The maximum number of concurrent streams on one connection.</summary>
    public uint MaxConcurrentStreams { get; init; } = uint.MaxValue;

    /// <summary>The minimum time between two pings of a client. Zero means five minutes.</summary>
    public TimeSpan KeepAliveMinTime { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The time without traffic after which a client is pinged. Zero means two hours.</summary>
    public TimeSpan KeepAliveInterval { get; init; } = TimeSpan.FromHours(2);

    /// <summary>The time to wait for the answer to such a ping. Zero means 20 seconds.</summary>
    public TimeSpan KeepAliveTimeout { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>The audit log; null for none.</summary>
    internal AuditOptions? Audit { get; init; }

    /// <summary>An audit log that the process has started before the member, and ends after it. It is used in place of <see cref="Audit"/>.</summary>
    internal AuditLog? AuditLog { get; init; }

    /// <summary>Says what the cluster should be; null if the options and an operator do.</summary>
    internal Server.Plans.IPlanSource? Plan { get; init; }

    /// <summary>Null unless the cluster has a CA of its own.</summary>
    internal IMachine? Machine { get; init; }

    /// <summary>Gets the certificates that the client URLs refuse, for a member without a <see cref="Machine"/>. Any thread.</summary>
    internal Func<Foundation.Certificates.IRevokedCertificates?>? RevokedClients { get; init; }

    /// <summary>Gets the same for peers.</summary>
    internal Func<Foundation.Certificates.IRevokedCertificates?>? RevokedPeers { get; init; }

    /// <summary>The sinks that the program feeds itself, for the member's findings.</summary>
    internal IReadOnlyList<Foundation.Guests.SinkHealth> Sinks { get; init; } = [];

    /// <summary>The flags behind these options, for <c>tenetctl status --bundle</c>.</summary>
    internal IReadOnlyList<string> ShownSettings { get; init; } = [];

    /// <summary>The file system; null for that of the machine.</summary>
    internal IFileSystem? Files { get; init; }

    /// <summary>The in-process network of the member; null for one of its own.</summary>
    internal InProcessHost? Host { get; init; }

    /// <summary>
    /// Creates options for a member that keeps its data in memory and listens nowhere. Use <see cref="TenetMember.CreateClient"/> to access
    /// it.
    /// </summary>
    public static TenetOptions InMemory(string name = "default") => OnDisk(new SimFileSystem { CanCrash = false }, name);

    /// <summary>
    /// Creates options for a member with a data directory that listens nowhere. Use <see cref="TenetMember.CreateClient"/> to access it.
    /// </summary>
    public static TenetOptions InProcess(string dataDirectory, string name = "default") => WithoutPorts(name, dataDirectory, OwnAddress);

    /// <summary>The address of a member on its own in-process network, from a range reserved for documentation.</summary>
    internal static IPAddress OwnAddress { get; } = IPAddress.Parse("192.0.2.1");

    internal static TenetOptions OnDisk(SimFileSystem disk, string name) => WithoutPorts(name, "/data", OwnAddress).On(disk);

    internal static TenetOptions WithoutPorts(string name, string dataDirectory, IPAddress address) => new()
    {
        Member = new MemberOptions
        {
            Name = name,
            DataDirectory = dataDirectory,
            AdvertiseClientUrls = [ClientUrl(address)],
            AdvertisePeerUrls = [PeerUrl(address)],
        },
        ListenClientUrls = [],
        ListenPeerUrls = [],
    };

    /// <summary>The client URL of a host on an in-process network.</summary>
    internal static string ClientUrl(IPAddress address) => $"http://{address}:{TenetMember.InProcessPort}";

    /// <summary>The peer URL of a host on an in-process network.</summary>
    internal static string PeerUrl(IPAddress address) => $"http://{address}:2380";

    /// <summary>Gets the same options with a disk in memory.</summary>
    internal TenetOptions On(SimFileSystem disk) => this with { Files = disk, Member = Member with { QuotaBackendBytes = FilesInMemory.QuotaBytes } };

    /// <summary>Gets the same options with derived values filled in.</summary>
    /// <exception cref="MemberStartException">The cluster version is not supported, or the memory limit is too small.</exception>
    internal TenetOptions Complete()
    {
        if (ClusterVersion is not null && !ClusterVersions.CanBeWanted(ClusterVersion))
            throw new MemberStartException($"cluster version {ClusterVersion} is not supported; use 3.5, 3.6 or 3.7");
        if (_memoryLimit is not 0 and < MemoryPlan.LimitMin)
            throw new MemberStartException($"{nameof(MemoryLimit)} {MemoryLimit} is too small: give bytes, at least 64 MiB");
        MemberOptions member = Member with { ClusterVersion = ClusterVersion is null ? null : ClusterVersions.Minor(ClusterVersion) };
        member = member with { MemoryLimit = MemoryLimit };
        if (Files is SimFileSystem)
            member = FilesInMemory.Fit(member);
        bool founds = Member is { InitialCluster.Count: 0, InitialClusterState: InitialClusterState.New, DiscoverySrv.Length: 0 } && DiscoveryEndpoints.Count == 0;
        return this with { Member = founds ? member with { InitialCluster = [new(Member.Name, Member.AdvertisePeerUrls)] } : member };
    }
}
