using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Tenet.App.Logging;
using Tenet.Client;
using Tenet.Client.Discovery;
using Tenet.CommandLine;
using Tenet.Foundation.Certificates;
using Tenet.Foundation.Logging;
using Tenet.Hosting;
using Tenet.Proxy;
using Tenet.Proxy.Forwarding;
using Tenet.Transport.Tls;

namespace Tenet.App.Proxies;

/// <summary><c>grpc-proxy start</c>: serves etcd's API in front of etcd servers.</summary>
internal sealed class GrpcProxyCommand
{
    private static readonly TimeSpan DialTimeout = TimeSpan.FromSeconds(5);

    private readonly Flag<string> _listenAddr;
    private readonly Flag<string> _metricsAddr;
    private readonly Flag<bool> _metricsNames;
    private readonly Flag<IReadOnlyList<string>> _hostWhitelist;
    private readonly Flag<IReadOnlyList<string>> _endpoints;
    private readonly Flag<TimeSpan> _endpointsAutoSyncInterval;
    private readonly Flag<string> _discoverySrv;
    private readonly Flag<string> _discoverySrvName;
    private readonly Flag<bool> _insecureDiscovery;
    private readonly Flag<TimeSpan> _dialKeepAliveTime;
    private readonly Flag<TimeSpan> _dialKeepAliveTimeout;
    private readonly Flag<bool> _permitWithoutStream;
    private readonly Flag<string> _advertiseClientUrl;
    private readonly Flag<string> _resolverPrefix;
    private readonly Flag<long> _resolverTtl;
    private readonly Flag<string> _namespace;
    private readonly Flag<bool> _enablePprof;
    private readonly Flag<string> _dataDir;
    private readonly Flag<long> _maxSendBytes;
    private readonly Flag<long> _maxReceiveBytes;
    private readonly Flag<uint> _maxConcurrentStreams;
    private readonly Flag<TimeSpan> _keepAliveMinTime;
    private readonly Flag<TimeSpan> _keepAliveInterval;
    private readonly Flag<TimeSpan> _keepAliveTimeout;
    private readonly Flag<string> _cert;
    private readonly Flag<string> _key;
    private readonly Flag<string> _caCert;
    private readonly Flag<bool> _insecureSkipTlsVerify;
    private readonly Flag<string> _certFile;
    private readonly Flag<string> _keyFile;
    private readonly Flag<string> _trustedCaFile;
    private readonly Flag<IReadOnlyList<string>> _listenCipherSuites;
    private readonly Flag<bool> _autoTls;
    private readonly Flag<string> _clientCrlFile;
    private readonly Flag<ulong> _selfSignedCertValidity;
    private readonly Flag<string> _tlsMinVersion;
    private readonly Flag<string> _tlsMaxVersion;
    private readonly Flag<bool> _serializableOrdering;
    private readonly Flag<string> _leasingPrefix;
    private readonly Flag<bool> _grpcLogging;
    private readonly Flag<bool> _debug;

    private GrpcProxyCommand(FlagSet flags)
    {
        _listenAddr = flags.Text("listen-addr", "127.0.0.1:23790", "address (host:port) to listen on for clients");
        _metricsAddr = flags.Text("metrics-addr", "", "further URL to listen on for /metrics, /health and /proxy pages");
        _metricsNames = flags.Switch("metrics-names", false, "keep the series that name callers and key prefixes in /metrics, for everybody who reaches it");
        _hostWhitelist = flags.List("host-whitelist", ["*"], "comma-separated host names that requests for pages at --listen-addr may use without TLS; * means all");
        _endpoints = flags.List("endpoints", ["127.0.0.1:2379"], "comma-separated etcd endpoints to forward requests to; ignored if --discovery-srv finds any");
        _endpointsAutoSyncInterval = flags.Duration("endpoints-auto-sync-interval", TimeSpan.Zero, "time between two updates of the endpoints from the cluster's member list; 0 disables updates");
        _discoverySrv = flags.Text("discovery-srv", "", "DNS domain whose SRV records list the etcd endpoints");
        _discoverySrvName = flags.Text("discovery-srv-name", "", "suffix of the SRV service names: with x, _etcd-client-x is looked up instead of _etcd-client");
        _insecureDiscovery = flags.Switch("insecure-discovery", false, "accept endpoints from SRV records without verifying that their certificates belong to the domain");
        _dialKeepAliveTime = flags.Duration("dial-keepalive-time", TimeSpan.Zero, "time without traffic after which an etcd server is pinged; 0 disables pings");
        _dialKeepAliveTimeout = flags.Duration("dial-keepalive-timeout", TimeSpan.FromSeconds(20), "time to wait for the answer to such a ping before the connection is closed");
        _permitWithoutStream = flags.Switch("permit-without-stream", false, "ping etcd servers also while no call is open");
        _advertiseClientUrl = flags.Text("advertise-client-url", "127.0.0.1:23790", "address of this proxy that MemberList returns to clients; empty returns the addresses of the etcd servers");
        _resolverPrefix = flags.Text("resolver-prefix", "", "key prefix under which the proxies of a cluster register, so that MemberList returns all of them");
        _resolverTtl = flags.Integer("resolver-ttl", 0, "lifetime of such a registration after its proxy has failed, in seconds");
        _namespace = flags.Text("namespace", "", "prefix that is added to all keys of clients");
        _enablePprof = flags.Switch("enable-pprof", false, "serve information on threads and memory at /debug/pprof/, and let dotnet-trace attach; /debug/pprof/profile has the command for a CPU profile");
        _dataDir = flags.Text("data-dir", "default.proxy", "directory for the certificates that --auto-tls generates");
        _maxSendBytes = flags.Integer("max-send-bytes", 1_572_864, "maximum size of a request to an etcd server, in bytes");
        _maxReceiveBytes = flags.Integer("max-recv-bytes", int.MaxValue, "maximum size of a response from an etcd server, in bytes");
        _maxConcurrentStreams = flags.Unsigned32("max-concurrent-streams", uint.MaxValue, "maximum number of concurrent streams (calls) on one client connection");
        _keepAliveMinTime = flags.Duration("grpc-keepalive-min-time", TimeSpan.FromSeconds(5), "minimum time between two pings of a client; clients that ping more often are disconnected");
        _keepAliveInterval = flags.Duration("grpc-keepalive-interval", TimeSpan.FromHours(2), "time without traffic after which a client is pinged");
        _keepAliveTimeout = flags.Duration("grpc-keepalive-timeout", TimeSpan.FromSeconds(20), "time to wait for the answer to such a ping before the connection is closed");
        _cert = flags.Text("cert", "", "path of the client certificate for the etcd servers (PEM); beyond loopback, callers then need a login, or a certificate of --trusted-ca-file");
        _key = flags.Text("key", "", "path of the private key of --cert (PEM)");
        _caCert = flags.Text("cacert", "", "path of the CA certificates that verify the certificates of the etcd servers (PEM)");
        _insecureSkipTlsVerify = flags.Switch("insecure-skip-tls-verify", false, "use TLS with the etcd servers but do not verify their certificates; for tests only");
        _certFile = flags.Text("cert-file", "", "path of the server certificate for clients (PEM)");
        _keyFile = flags.Text("key-file", "", "path of the private key of --cert-file (PEM)");
        _trustedCaFile = flags.Text("trusted-ca-file", "", "path of the CA certificates that verify client certificates (PEM); if set, clients must present one");
        _listenCipherSuites = flags.List("listen-cipher-suites", [], "comma-separated names of the TLS 1.2 cipher suites to allow for clients; empty means the operating system's choice");
        _autoTls = flags.Switch("auto-tls", false, "use TLS with clients, with a self-signed certificate that is generated if --cert-file is not given");
        _clientCrlFile = flags.Text("client-crl-file", "", "path of a revocation list (CRL) for client certificates");
        _selfSignedCertValidity = flags.Unsigned("self-signed-cert-validity", 1, "validity of certificates that --auto-tls generates, in years");
        _tlsMinVersion = flags.Text("tls-min-version", "TLS1.2", "lowest TLS version to accept from clients: TLS1.2 or TLS1.3");
        _tlsMaxVersion = flags.Text("tls-max-version", "", "highest TLS version to accept from clients: TLS1.2 or TLS1.3; empty means the highest available");
        _serializableOrdering = flags.Switch(
            "experimental-serializable-ordering", false, "serializable reads never return older data than an earlier read of the same proxy, whichever etcd server answers");
        _leasingPrefix = flags.Text(
            "experimental-leasing-prefix", "", "key prefix under which proxies and clients record which of them owns a key; the owner answers linearizable reads from its cache");
        _grpcLogging = flags.Switch("experimental-enable-grpc-logging", false, "log all requests and responses, including values");
        _debug = flags.Switch("debug", false, "log debug messages");
    }

    public static Command Create()
    {
        Command start = new("start", "start the grpc proxy")
        {
            Example = "tenet grpc-proxy start --endpoints 10.0.0.1:2379,10.0.0.2:2379",
        };
        start.Run = new GrpcProxyCommand(start.Flags).RunAsync;
        return new Command("grpc-proxy <subcommand>", "Serves many clients over few connections to the members")
        {
            Group = CommandGroups.Proxies,
        }.Add(start);
    }

    private async Task<int> RunAsync(Invocation invocation)
    {
        if (Problem() is { } problem)
            throw ProxyProcess.Refusal(invocation, problem);
        if (!_enablePprof.Value)
            DiagnosticSocket.Remove();
        using ProcessLog log = (LogSettings.Default with { Level = _debug.Value ? LogLevel.Debug : LogLevel.Info }).Open(TimeProvider.System);
        try
        {
            return await ServeAsync(invocation, log);
        }
        catch (Exception failure) when (failure is IOException or ArgumentException or SocketException or TlsSettingsException)
        {
            throw ProxyProcess.Refusal(invocation, failure.Message);
        }
    }

    private async Task<int> ServeAsync(Invocation invocation, ProcessLog log)
    {
        TlsSettings? listenTls = ListenTls(log);
        if (listenTls is not null)
            log.Info("gRPC proxy server TLS", new LogField("tls-info", listenTls.ToString()));
        string listenUrl = await ListenUrlAsync(listenTls is not null, invocation.Cancellation);
        ServerLink link = new(await EndpointsAsync(log, invocation.Cancellation), ServerTls(log), _endpointsAutoSyncInterval.Value > TimeSpan.Zero, log);
        await using ClientInvoker servers = new(link.Complete(new TenetClientOptions
        {
            DialTimeout = DialTimeout,
            KeepAliveTime = AtLeastASecond(_dialKeepAliveTime.Value) ?? Timeout.InfiniteTimeSpan,
            KeepAliveTimeout = AtLeastASecond(_dialKeepAliveTimeout.Value) ?? Timeout.InfiniteTimeSpan,
            KeepAliveWithoutCalls = _permitWithoutStream.Value,
            SendBytesMax = Bytes(_maxSendBytes.Value, 2 * 1024 * 1024),
            ReceiveBytesMax = Bytes(_maxReceiveBytes.Value, int.MaxValue),
        }), new ServerLog(log));
        GrpcProxyOptions options = new()
        {
            ListenUrl = listenUrl,
            ListenTls = listenTls is null ? null : new TlsServer(listenTls, ListenerKind.Clients, log),
            MetricsUrl = _metricsAddr.Value,
            HasNamedCertificate = link.HasNamedCertificate,
            RequiresLogin = WouldLendCertificate(listenUrl),
            MetricsNames = _metricsNames.Value,
            HostWhitelist = _hostWhitelist.Value,
            EndpointCount = link.Count,
            EndpointsAutoSyncInterval = _endpointsAutoSyncInterval.Value,
            EndpointsFound = urls => servers.UseEndpoints(link.Replace(urls)),
            MorePages = _enablePprof.Value ? ProfilePages.All : [],
            ServerMetrics = link.ReadMetricsAsync,
            Namespace = _namespace.Value,
            AdvertiseClientUrl = _advertiseClientUrl.Value,
            ResolverPrefix = _resolverPrefix.Value,
            ResolverTtl = (int)_resolverTtl.Value,
            LeasingPrefix = _leasingPrefix.Value,
            LogsCalls = _grpcLogging.Value,
            SerializableOrdering = _serializableOrdering.Value,
            ConcurrentStreamsMax = _maxConcurrentStreams.Value,
            KeepAliveMinTime = _keepAliveMinTime.Value,
            KeepAliveInterval = _keepAliveInterval.Value,
            KeepAliveTimeout = _keepAliveTimeout.Value,
            Log = log,
        };
        await using GrpcProxy proxy = await GrpcProxy.StartAsync(options, servers, invocation.Cancellation);
        using TrustMetrics trust = new(proxy.Metrics);
        trust.Add("client", options.ListenTls?.Watch);
        trust.Add("member", link.Files);
        LogField address = new("address", proxy.Urls[0][(proxy.Urls[0].IndexOf("://", StringComparison.Ordinal) + 3)..]);
        log.Info("listening for gRPC proxy client requests", address);
        if (proxy.Urls.Count > 1)
            log.Info("gRPC proxy listening for metrics", new LogField("address", proxy.Urls[1]));
        log.Info("started gRPC proxy", address);
        int exitCode = await ProxyProcess.UntilStoppedAsync(invocation, log);
        await proxy.StopAsync();
        log.Info("stop listening gRPC proxy client requests", address);
        return exitCode;
    }

    /// <summary>True if the proxy has a certificate for the members, asks its callers for none, and other machines may reach it.</summary>
    private bool WouldLendCertificate(string listenUrl) =>
        _cert.Value.Length > 0 && _trustedCaFile.Value.Length == 0 && !(Uri.TryCreate(listenUrl, UriKind.Absolute, out Uri? address) && address.IsLoopback);

    /// <summary>Gets a contradiction between the flags; null if there is none.</summary>
    private string? Problem()
    {
        if (_resolverPrefix.Value.Length > 0 && _resolverTtl.Value is < 1 or > int.MaxValue)
            return string.Create(CultureInfo.InvariantCulture, $"invalid resolver-ttl {_resolverTtl.Value}");
        if (_resolverPrefix.Value.Length == 0 && _resolverTtl.Value > 0)
            return "invalid resolver-prefix \"\"";
        if (_resolverPrefix.Value.Length > 0 && _advertiseClientUrl.Value.Length == 0)
            return "invalid advertise-client-url \"\"";
        bool usesTls = _autoTls.Value || _certFile.Value.Length > 0 || _trustedCaFile.Value.Length > 0 || _cert.Value.Length > 0 || _caCert.Value.Length > 0;
        if (usesTls && OpenSsl.Problem("TLS") is { } missing)
            return missing;
        if (_autoTls.Value && _selfSignedCertValidity.Value == 0)
            return "selfSignedCertValidity is invalid,it should be greater than 0";
        if (TlsProtocols.Problem(_tlsMinVersion.Value, "", []) is { } least)
            return $"tls-min-version is invalid: {least}";
        if (TlsProtocols.Problem("", _tlsMaxVersion.Value, []) is { } most)
            return $"tls-max-version is invalid: {most}";
        return TlsProtocols.Problem(_tlsMinVersion.Value, _tlsMaxVersion.Value, _listenCipherSuites.Value);
    }

    private async Task<IReadOnlyList<string>> EndpointsAsync(ILog log, CancellationToken cancellation)
    {
        ServerDiscovery discovery = new(SrvRecords.OfSystem(), log);
        IReadOnlyList<(string Url, GatewayEndpoint Server)> found =
            await discovery.FindAsync(_discoverySrv.Value, _discoverySrvName.Value, _caCert.Value, _insecureDiscovery.Value, cancellation);
        return found.Count > 0 ? [.. found.Select(static one => one.Url)] : _endpoints.Value;
    }

    private TlsSettings? ServerTls(ILog log)
    {
        if (_cert.Value.Length == 0 && _key.Value.Length == 0 && _caCert.Value.Length == 0 && !_insecureSkipTlsVerify.Value)
            return null;
        TlsSettings settings = new() { CertFile = _cert.Value, KeyFile = _key.Value, TrustedCaFile = _caCert.Value, SkipServerVerification = _insecureSkipTlsVerify.Value };
        if (_insecureSkipTlsVerify.Value)
            log.Warn("--insecure-skip-tls-verify was given, this grpc proxy process skips authentication of etcd server TLS certificates. This option should be enabled only for testing purposes.");
        log.Info("gRPC proxy client TLS", new LogField("tls-info", settings.ToString()));
        return settings;
    }

    private TlsSettings? ListenTls(ILog log)
    {
        TlsSettings settings;
        if (_certFile.Value.Length > 0 || _keyFile.Value.Length > 0 || _trustedCaFile.Value.Length > 0)
            settings = new TlsSettings { CertFile = _certFile.Value, KeyFile = _keyFile.Value, TrustedCaFile = _trustedCaFile.Value };
        else if (_autoTls.Value)
            settings = SelfSignedPair.Ensure(Path.Combine(_dataDir.Value, "fixtures", "proxy"), [HostAndPort.Parse(_listenAddr.Value)?.Host ?? ""], _selfSignedCertValidity.Value, log);
        else
            return null;
        return settings with { CrlFile = _clientCrlFile.Value, CipherSuites = _listenCipherSuites.Value, MinVersion = _tlsMinVersion.Value, MaxVersion = _tlsMaxVersion.Value };
    }

    private async Task<string> ListenUrlAsync(bool secure, CancellationToken cancellation)
    {
        string scheme = secure ? "https" : "http";
        if (HostAndPort.Parse(_listenAddr.Value) is not { Host.Length: > 0 } parts || IPAddress.TryParse(parts.Host, out _))
            return $"{scheme}://{_listenAddr.Value}";
        IPAddress[] addresses = await Dns.GetHostAddressesAsync(parts.Host, cancellation);
        return $"{scheme}://{new IPEndPoint(addresses[0], parts.Port)}";
    }

    /// <summary>Limits a keep-alive time to at least one second; null for never.</summary>
    private static TimeSpan? AtLeastASecond(TimeSpan asked) =>
        asked <= TimeSpan.Zero ? null : asked < TimeSpan.FromSeconds(1) ? TimeSpan.FromSeconds(1) : asked;

    private static int Bytes(long asked, int standard) => asked <= 0 ? standard : (int)Math.Min(asked, int.MaxValue);
}
