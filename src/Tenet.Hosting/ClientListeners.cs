using Microsoft.AspNetCore.Http.Features;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Metrics;
using Tenet.Protocol.Calls;
using Tenet.Rpc;
using Tenet.Rpc.Http;
using Tenet.Server;
using Tenet.Server.Features.Audit;
using Tenet.Transport.Tls;

namespace Tenet.Hosting;

/// <summary>The listeners for clients, HTTP and metrics: one for each address, even if it is given with several schemes.</summary>
internal sealed class ClientListeners
{
    private readonly TenetOptions _options;
    private readonly AuditLog? _audit;
    private readonly TlsServer? _clients;
    private readonly TlsServer? _metrics;
    private readonly SameUserGuard? _sameUser;

    private ClientListeners(TenetOptions options, TlsSettings settings, AuditLog? audit, TlsServer? clients, TlsServer? metrics, ILog log)
    {
        _audit = audit;
        _sameUser = options.SameUserOnly ? new SameUserGuard(log) : null;
        _options = options;
        Tls = settings;
        _clients = clients;
        _metrics = metrics;
    }

    /// <summary>The TLS settings of the addresses with TLS.</summary>
    public TlsSettings Tls { get; }

    /// <summary>The files behind <see cref="Tls"/>; null if no address has TLS.</summary>
    public TrustWatch? Files => (_clients ?? _metrics)?.Watch;

    /// <summary>True if the addresses with TLS demand a certificate.</summary>
    public bool DemandsCertificates => Tls.ClientCertAuth || Tls.TrustedCaFile.Length > 0;

    /// <summary>Checks the options before the member starts.</summary>
    /// <exception cref="MemberStartException">The options are invalid; the message is etcd's.</exception>
    public static ClientListeners Plan(TenetOptions options, TrustMetrics trust, AuditLog? audit, ILog log)
    {
        TlsSettings settings = ListenerTls.OfClients(options, log);
        foreach (EtcdUrl url in options.ListenClientUrls.Concat(options.ListenClientHttpUrls))
        {
            if (!url.IsSecure && !settings.IsEmpty)
                log.Warn("scheme is http or unix while key and cert files are present; ignoring key and cert files", new LogField("client-url", url.Text));
            if (!url.IsSecure && settings.ClientCertAuth)
                log.Warn("scheme is http or unix while --client-cert-auth is enabled; ignoring client cert auth for this URL", new LogField("client-url", url.Text));
            if (url.IsSecure && settings.IsEmpty)
                throw new MemberStartException($"TLS key/cert (--cert-file, --key-file) must be provided for client url {url} with HTTPS scheme");
        }

        HashSet<string> ofClients = [.. options.ListenClientUrls.Select(AddressOf)];
        if (options.ListenClientHttpUrls.FirstOrDefault(url => url.PortNumber() != 0 && ofClients.Contains(url.Address)) is { } twice)
            throw new MemberStartException($"cannot bind both --listen-client-urls and --listen-client-http-urls on the same url {twice}");
        if (settings.IsEmpty && options.ListenMetricsUrls.Any(static url => url.IsSecure))
            throw new MemberStartException("client TLS key/cert (--cert-file, --key-file) must be provided for metrics secure url");

        bool clients = options.ListenClientUrls.Concat(options.ListenClientHttpUrls).Any(static url => url.IsSecure);
        bool metrics = options.ListenMetricsUrls.Any(static url => url.IsSecure);
        if (!clients && !metrics)
            return new ClientListeners(options, settings, audit, null, null, log);
        TrustWatch files = ListenerTls.Start(() => new TrustWatch(settings, log, revoked: options.Machine?.Revoked ?? options.RevokedClients));
        trust.Add("client", files);
        return new ClientListeners(
            options,
            settings,
            audit,
            clients ? ListenerTls.Server(files, ListenerKind.Clients, audit) : null,
            metrics ? ListenerTls.Server(files, ListenerKind.Metrics, audit) : null,
            log);
    }

    /// <summary>Which hosts and origins the HTTP side of all addresses accepts.</summary>
    public HttpAccess Access(ILog log) => new(_options.CorsOrigins, _options.HostWhitelist)
    {
        OwnUrls = _options.Member.AdvertiseClientUrls,
        Log = log,
        Refused = _audit is null ? null : (connection, path, reason) => _audit.Deny(path, connection.Peer, connection.CertificateName, reason),
    };

    /// <summary>Gives pages the limits of their rows in the table of routes.</summary>
    public static IReadOnlyList<HttpEndpoint> Limited(IReadOnlyList<HttpEndpoint> pages) =>
        [.. pages.Select(static page => page with { BodyBytesMax = Routes.Others.Require(page.Path).BodyBytesMax })];

    /// <summary>
    /// Serves metrics and health checks. They start before the member has a quorum: without one it is alive, and must not be restarted
    /// because it does not answer.
    /// </summary>
    /// <returns>The server; null if no such addresses are configured.</returns>
    public async Task<GrpcServer?> ServeMetricsAsync(Func<EtcdUrl, IReadOnlyList<HttpEndpoint>> pagesAt, ILog log, CancellationToken cancellation)
    {
        if (_options.ListenMetricsUrls.Count == 0)
            return null;
        HttpAccess access = Access(log) with { ChecksOnlyOrigin = true };
        GrpcServer server = await GrpcServer.StartAsync(
            new GrpcServerOptions
            {
                Listeners =
                [
                    .. _options.ListenMetricsUrls.Select(url =>
                        new RpcListener(url.Text) { Tls = _metrics, Kind = ListenerKind.Metrics, Grpc = false, Endpoints = pagesAt(url), Access = access }),
                ],
                Methods = [],
                // Requests for metrics are not counted themselves.
                Metrics = new MetricRegistry(),
                Log = log,
                SocketReuse = _options.SocketReuse,
            },
            cancellation);
        foreach (string url in server.Urls)
            log.Info("serving metrics", new LogField("address", url));
        return server;
    }

    /// <summary>
    /// Serves these pages where clients get theirs, with the same guards. Any other caller loses its connection without an answer, so that it goes to
    /// another member as it does from a closed port.
    /// </summary>
    public Task<GrpcServer> ServeOnlyAsync(IReadOnlyList<HttpEndpoint> pages)
    {
        IReadOnlyList<EtcdUrl> urls = _options.ListenClientHttpUrls.Count > 0 ? _options.ListenClientHttpUrls : _options.ListenClientUrls;
        HttpAccess access = Access(NoLog.Instance);
        return GrpcServer.StartAsync(new GrpcServerOptions
        {
            Listeners =
            [
                .. ByAddress(urls, _clients).Select(Guarded)
                    .Select(listener => listener with { Grpc = false, TurnsAwayGrpc = true, Endpoints = pages, Access = access, Console = DropOthers }),
            ],
            Methods = [],
            Metrics = new MetricRegistry(),
            SocketReuse = _options.SocketReuse,
        });

        ValueTask<EndpointReply?> DropOthers(IFeatureCollection request, string path)
        {
            if (!pages.Any(page => page.Path == path))
                request.GetRequiredFeature<IHttpRequestLifetimeFeature>().Abort();
            return default;
        }
    }

    /// <summary>Gets the listeners: those for clients, then those for HTTP only.</summary>
    /// <param name="clients">Completes the settings of a listener for clients.</param>
    /// <param name="http">Completes the settings of a listener for HTTP only.</param>
    public IReadOnlyList<RpcListener> Listeners(Func<RpcListener, RpcListener> clients, Func<RpcListener, RpcListener> http) =>
    [
        .. ByAddress(_options.ListenClientUrls, _clients).Select(Guarded).Select(clients),
        .. ByAddress(_options.ListenClientHttpUrls, _clients).Select(Guarded).Select(http),
    ];

    /// <summary>Logs that the listeners accept requests.</summary>
    /// <param name="urls">The bound addresses, in the order of <see cref="Listeners"/>.</param>
    /// <param name="log">The log.</param>
    public void Announce(IReadOnlyList<string> urls, ILog log)
    {
        ListenerTls.Announce("starting with client TLS", Tls, log);
        int at = 0;
        foreach (RpcListener listener in ByAddress(_options.ListenClientUrls, _clients))
            Ready(listener, urls[at++], _options.ListenClientHttpUrls.Count > 0 ? "grpc" : "grpc+http", log);
        foreach (RpcListener listener in ByAddress(_options.ListenClientHttpUrls, _clients))
            Ready(listener, urls[at++], "http", log);
    }

    private RpcListener Guarded(RpcListener listener) => _sameUser is null ? listener : listener with { Admits = _sameUser.Admits };

    /// <summary>Two URLs with port 0 are two different ports.</summary>
    private static string AddressOf(EtcdUrl url) => url.PortNumber() == 0 ? url.Text : url.Address;

    private static IEnumerable<RpcListener> ByAddress(IReadOnlyList<EtcdUrl> urls, TlsServer? tls) =>
        urls.GroupBy(AddressOf).Select(same => same.FirstOrDefault(static url => url.IsSecure) is { } secure
            ? new RpcListener(secure.Text) { Tls = tls, PlainToo = same.Any(static url => !url.IsSecure) }
            : new RpcListener(same.First().Text));

    private static void Ready(RpcListener listener, string url, string traffic, ILog log)
    {
        log.Info("ready to serve client requests");
        string address = url[(url.IndexOf("://", StringComparison.Ordinal) + 3)..];
        if (listener.Tls is null || listener.PlainToo)
            log.Info("serving client traffic insecurely; this is strongly discouraged!", new("traffic", traffic), new("address", address));
        if (listener.Tls is not null)
            log.Info("serving client traffic securely", new("traffic", traffic), new("address", address));
    }
}
