using System.Net;
using Microsoft.AspNetCore.Connections;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Metrics;
using Tenet.Peer;
using Tenet.Server;
using Tenet.Server.Features.Audit;
using Tenet.Transport.Tls;

namespace Tenet.Hosting;

/// <summary>The connections to and from the other members.</summary>
internal sealed class PeerNetwork : IAsyncDisposable
{
    private PeerServer? _server;
    private volatile Func<ConnectionContext, bool>? _grpc;

    private PeerNetwork(PeerTransport transport, IPAddress? localAddress)
    {
        LocalAddress = localAddress;
        Transport = transport;
    }

    /// <summary>Sends messages to the other members.</summary>
    public PeerTransport Transport { get; }

    /// <summary>The local address for connections to other members; null lets the system choose.</summary>
    public IPAddress? LocalAddress { get; }

    /// <summary>The bound peer URLs.</summary>
    public IReadOnlyList<string> Urls => _server?.Urls ?? [];

    /// <summary>
    /// Starts to listen. This happens before the member starts: other members look for it while it creates or joins a cluster.
    /// </summary>
    /// <exception cref="IOException">A listen address is in use.</exception>
    /// <exception cref="MemberStartException">The URLs or TLS settings are invalid.</exception>
    public static async Task<PeerNetwork> OpenAsync(TenetOptions options, MetricRegistry metrics, TrustMetrics trust, AuditLog? audit, ILog log, CancellationToken cancellation)
    {
        TlsSettings tls = ListenerTls.OfPeers(options, log);
        TrustWatch files = ListenerTls.Start(() => new TrustWatch(tls, log, revoked: options.Machine?.Revoked ?? options.RevokedPeers));
        trust.Add("peer", files);
        IPAddress? localAddress = Hosting.LocalAddress.Infer(options, log);
        var memory = MemoryPlan.Of(options.Member);
        PeerTransport transport = new(new PeerTransportOptions
        {
            Log = log,
            Metrics = metrics,
            Host = options.Host,
            DialTimeout = TimeSpan.FromSeconds(1) + options.Member.ElectionTimeout,
            Tls = new TlsClient(files),
            LocalAddress = localAddress,
            SocketReuse = options.SocketReuse,
            // Reading a message takes up to three times its size. A batch of entries with the largest request must always fit.
            PostedBytesMax = () => Math.Max(memory.HeapBytes / 16, 2L * options.Member.MaxRequestBytes + (2 << 20)),
            ReadTimeout = options.PeerReadTimeout,
            WriteTimeout = options.PeerWriteTimeout,
        });
        PeerNetwork network = new(transport, localAddress);
        if (options.ListenPeerUrls.Count == 0)
            return network;
        TlsServer? server = Server(options.ListenPeerUrls, files, audit, log);
        server?.Side = options.Machine?.Joining;

        // etcd 3.5 answers gRPC at its peer URLs, but at none of them once it has a peer certificate.
        Func<ConnectionContext, bool>? grpc = tls.IsEmpty ? network.TryServeGrpc : null;
        try
        {
            network._server = await PeerServer.ListenAsync(transport, [.. options.ListenPeerUrls.Select(static url => url.Text)], server, grpc, cancellation);
            return network;
        }
        catch (ArgumentException problem)
        {
            throw new MemberStartException(problem.Message, problem);
        }
    }

    /// <summary>Passes gRPC connections at the peer URLs to this function from now on. Until then they are closed.</summary>
    public void ServeGrpc(Func<ConnectionContext, bool> serve) => _grpc = serve;

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        Transport.Stop();
        if (_server is not null)
            await _server.DisposeAsync();
    }

    private bool TryServeGrpc(ConnectionContext connection) => _grpc?.Invoke(connection) ?? false;

    private static TlsServer? Server(IReadOnlyList<EtcdUrl> urls, TrustWatch files, AuditLog? audit, ILog log)
    {
        TlsSettings tls = files.Settings;
        foreach (EtcdUrl url in urls.Where(static url => url.Scheme == "http"))
        {
            if (!tls.IsEmpty)
                log.Warn("scheme is HTTP while key and cert files are present; ignoring key and cert files", new LogField("peer-url", url.Text));
            if (tls.ClientCertAuth)
                log.Warn("scheme is HTTP while --peer-client-cert-auth is enabled; ignoring client cert auth for this URL", new LogField("peer-url", url.Text));
        }

        if (urls.FirstOrDefault(static url => url.IsSecure) is not { } secure)
            return null;
        if (tls.IsEmpty)
            throw new MemberStartException($"cannot listen on TLS for {secure.Address}: KeyFile and CertFile are not presented");
        return ListenerTls.Server(files, ListenerKind.Peers, audit);
    }
}
