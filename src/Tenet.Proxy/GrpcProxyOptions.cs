using Tenet.Foundation.Logging;
using Tenet.Rpc.Http;
using Tenet.Transport.Tls;

namespace Tenet.Proxy;

/// <summary>Options of a <see cref="GrpcProxy"/>, with the names of the flags of <c>grpc-proxy start</c>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record GrpcProxyOptions
{
    /// <summary>The URL to listen on: <c>http://IP:PORT</c>, or <c>https</c> with <see cref="ListenTls"/>.</summary>
    public required string ListenUrl { get; init; }

    /// <summary>Does the TLS handshakes with clients.</summary>
    public TlsServer? ListenTls { get; init; }

    /// <summary>A further URL for metrics and health checks; empty for none.</summary>
    public string MetricsUrl { get; init; } = "";

    /// <summary>Additional pages at <see cref="ListenUrl"/>.</summary>
    public IReadOnlyList<HttpEndpoint> MorePages { get; init; } = [];

    /// <summary>The number of etcd servers.</summary>
    public int EndpointCount { get; init; } = 1;

    /// <summary>The time between two updates of the servers from the member list; zero disables updates.</summary>
    public TimeSpan EndpointsAutoSyncInterval { get; init; }

    /// <summary>Called with the members' client URLs after each update. They are the servers to use from then on.</summary>
    public Action<IReadOnlyList<string>> EndpointsFound { get; init; } = static _ => { };

    /// <summary>Reads the metrics of a server, for the proxy's <c>/metrics</c>.</summary>
    public Func<CancellationToken, Task<ReadOnlyMemory<byte>>> ServerMetrics { get; init; } =
        static _ => Task.FromException<ReadOnlyMemory<byte>>(new IOException("no server is known by a URL"));

    /// <summary>True if the certificate for the servers has a name. Each call then tells them to ignore it.</summary>
    internal bool HasNamedCertificate { get; init; }

    /// <summary>True if strangers can reach <see cref="ListenUrl"/>, and must not get what the proxy's certificate opens.</summary>
    internal bool RequiresLogin { get; init; }

    /// <summary>True to keep the series that name callers and keys in a server's metrics.</summary>
    internal bool MetricsNames { get; init; }

    /// <summary>The names that requests for pages at <see cref="ListenUrl"/> may use without TLS; empty or <c>*</c> is all.</summary>
    internal IReadOnlyList<string> HostWhitelist { get; init; } = [];

    /// <summary>A prefix that is added to all keys.</summary>
    public string Namespace { get; init; } = "";

    /// <summary>The address that <c>MemberList</c> returns; empty forwards the request to the servers.</summary>
    public string AdvertiseClientUrl { get; init; } = "127.0.0.1:23790";

    /// <summary>The key prefix under which proxies register; empty for no registration.</summary>
    public string ResolverPrefix { get; init; } = "";

    /// <summary>The lifetime of a registration after its proxy has failed, in seconds.</summary>
    public int ResolverTtl { get; init; }

    /// <summary>True if serializable reads must never return older data than an earlier read.</summary>
    public bool SerializableOrdering { get; init; }

    /// <summary>The key prefix under which owners of keys are recorded, as in etcd's leasing clients; empty disables ownership.</summary>
    public string LeasingPrefix { get; init; } = "";

    /// <summary>How long the proxy does not try to own a key after it has released it or failed to acquire it.</summary>
    internal TimeSpan LeasingRest { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>True to log all messages of all calls.</summary>
    public bool LogsCalls { get; init; }

    /// <summary>The maximum size of a request in bytes. It is grpc-go's default, because etcd's proxy sets none.</summary>
    public int ReceiveBytesMax { get; init; } = 4 * 1024 * 1024;

    /// <summary>The maximum number of concurrent streams on one connection.</summary>
    public uint ConcurrentStreamsMax { get; init; } = uint.MaxValue;

    /// <summary>The minimum time between two pings of a client.</summary>
    public TimeSpan KeepAliveMinTime { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The time without traffic after which a client is pinged; zero disables pings.</summary>
    public TimeSpan KeepAliveInterval { get; init; } = TimeSpan.FromHours(2);

    /// <summary>The time to wait for the answer to a ping; zero disables pings.</summary>
    public TimeSpan KeepAliveTimeout { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>Receives log lines.</summary>
    public ILog Log { get; init; } = NoLog.Instance;

    /// <summary>The clock for expiry times.</summary>
    public TimeProvider Clock { get; init; } = TimeProvider.System;
}
