using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Tenet.Foundation.Net;
using Tenet.Peer.Sending;
using Tenet.Transport;
using Tenet.Transport.Tls;

namespace Tenet.Peer;

/// <summary>
/// Opens connections to other members (docs/spec/consensus.md, 4.1 and 4.11). TLS is done here and not by the HTTP client, so that each
/// handshake uses the current certificate files.
/// </summary>
internal sealed class PeerConnections : HttpMessageHandler
{
    /// <summary>
    /// Shorter than the 5 s after which the other side closes an idle connection, so that no connection is used while it is being closed.
    /// </summary>
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(4);

    /// <summary>A request option: a callback that receives the socket of a new connection.</summary>
    public static readonly HttpRequestOptionsKey<Action<Socket>> OnOpened = new("tenet.opened");

    private readonly PeerTransportOptions _options;
    private readonly TlsClient _tls;
    private readonly HostDialer _dialer;
    private readonly PeerAddresses _addresses;
    private readonly TimeSpan _silenceMax;
    private readonly bool _isForStreams;

    // One client for each scheme, because connections are reused by host and port only.
    private readonly HttpMessageInvoker _plain;
    private readonly RenewedPool _secure;
    private readonly HttpMessageInvoker _socketFiles;
    private readonly RenewedPool _secureSocketFiles;

    private PeerConnections(PeerTransportOptions options, PeerAddresses addresses, bool reuse)
    {
        _options = options;
        _addresses = addresses;
        _tls = options.Tls ?? new TlsClient(TlsSettings.None, options.Log);
        _isForStreams = !reuse;
        _dialer = _isForStreams ? new HostDialer(CreateSocket) { Connect = StreamSocket.ConnectAsync } : new HostDialer(CreateSocket);
        // A peer that stores a snapshot may receive nothing for a while.
        _silenceMax = reuse ? 2 * options.WriteTimeout : options.WriteTimeout;
        _plain = Create(socketFile: false, secure: false, reuse);
        _secure = new RenewedPool(_tls, () => Create(socketFile: false, secure: true, reuse));
        _socketFiles = Create(socketFile: true, secure: false, reuse);
        _secureSocketFiles = new RenewedPool(_tls, () => Create(socketFile: true, secure: true, reuse));
    }

    /// <summary>Creates a client that reuses its connections.</summary>
    public static HttpMessageInvoker ForRequests(PeerTransportOptions options, PeerAddresses addresses) => new(new PeerConnections(options, addresses, reuse: true));

    /// <summary>Creates a client that opens a new connection for each stream.</summary>
    public static HttpMessageInvoker ForStreams(PeerTransportOptions options, PeerAddresses addresses) => new(new PeerConnections(options, addresses, reuse: false));

    /// <summary>
    /// Gets the address of a peer URL with this path; null if the URL cannot be connected to. A socket file is named by host and port, as
    /// in etcd.
    /// </summary>
    public static Uri? Target(string url, string path) =>
        Uri.TryCreate(url.Trim().TrimEnd('/') + path, UriKind.Absolute, out Uri? target)
        && target.Scheme is "http" or "https" or "unix" or "unixs"
        && target is { Host.Length: > 0, Port: > 0 } && target.AbsolutePath == (path.Length == 0 ? "/" : path)
            ? target
            : null;

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        Uri target = request.RequestUri!;
        HttpMessageInvoker connections = target.Scheme switch
        {
            "http" => _plain,
            "https" => _secure.Current,
            "unix" => _socketFiles,
            "unixs" => _secureSocketFiles.Current,
            _ => throw new HttpRequestException($"{target} cannot be asked: peers are reached by http, https, unix or unixs URLs"),
        };
        // The HTTP client sends plain HTTP; Connect adds TLS.
        if (target.Scheme != "http")
            request.RequestUri = new UriBuilder(target) { Scheme = "http", Port = target.Port }.Uri;
        try
        {
            return await connections.SendAsync(request, cancellationToken);
        }
        catch (SocketException failure)
        {
            // HttpClient lets it through if a new connection is reset before its first use.
            throw new HttpRequestException(HttpRequestError.ConnectionError, failure.Message, failure);
        }
    }

    protected override void Dispose(bool disposing)
    {
        _plain.Dispose();
        _secure.Dispose();
        _socketFiles.Dispose();
        _secureSocketFiles.Dispose();
        base.Dispose(disposing);
    }

    private HttpMessageInvoker Create(bool socketFile, bool secure, bool reuse)
    {
        SocketsHttpHandler handler = Outgoing.HandlerOver((context, cancellation) => ConnectAsync(context, socketFile, secure, cancellation));
        handler.ConnectTimeout = secure ? _options.DialTimeout + TlsServer.HandshakeMax : _options.DialTimeout;
        handler.MeterFactory = NoMeters.Instance;
        handler.PooledConnectionIdleTimeout = IdleTimeout;
        if (!reuse)
            handler.PooledConnectionLifetime = TimeSpan.Zero;
        return new HttpMessageInvoker(handler);
    }

    private async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, bool socketFile, bool secure, CancellationToken cancellation)
    {
        DnsEndPoint target = context.DnsEndPoint;
        Stream connection;
        if (_options.Host is { } host)
        {
            connection = host.Connect(target.Host, target.Port);
        }
        else
        {
            using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            timeout.CancelAfter(_options.DialTimeout);
            Socket socket = socketFile
                ? await HostDialer.ConnectToFileAsync($"{target.Host}:{target.Port}", timeout.Token)
                : await DialAsync(target, timeout.Token);
            if (context.InitialRequestMessage.Options.TryGetValue(OnOpened, out Action<Socket>? opened))
                opened(socket);
            connection = _isForStreams ? new StreamSocket(socket) : new NetworkStream(socket, ownsSocket: true);
        }

        return secure ? await _tls.OpenAsync(connection, target.Host, SslApplicationProtocol.Http11, cancellation) : connection;
    }

    private async Task<Socket> DialAsync(DnsEndPoint target, CancellationToken cancellation)
    {
        Socket socket = await _dialer.ConnectAsync(await _addresses.ResolveAsync(_dialer, target.Host, cancellation), target.Port, cancellation);
        if (_isForStreams)
            _addresses.OnStreamOpened(target.Host, socket);
        return socket;
    }

    private Socket CreateSocket(AddressFamily family)
    {
        if (_options.LocalAddress is { } only && only.AddressFamily != family)
            throw new SocketException((int)SocketError.AddressFamilyNotSupported);
        Socket socket = new(family, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            DeadConnections.EndAfter(socket, _silenceMax);
#pragma warning disable RS0030 // It chooses the source address, and does not listen.
            if (_options.LocalAddress is { } local)
                socket.Bind(new IPEndPoint(local, 0));
#pragma warning restore RS0030
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>A client that reuses no connection from before a new certificate or a dropped CA. Those finish their requests, and then time out.</summary>
    private sealed class RenewedPool(TlsClient tls, Func<HttpMessageInvoker> create) : IDisposable
    {
        private readonly Lock _lock = new();
        private HttpMessageInvoker _current = create();
        private HttpMessageInvoker? _previous;
        private int _generation = tls.Generation;

        public HttpMessageInvoker Current
        {
            get
            {
                lock (_lock)
                {
                    if (tls.Generation is var generation && generation != _generation)
                    {
                        _previous?.Dispose();
                        (_previous, _current, _generation) = (_current, create(), generation);
                    }

                    return _current;
                }
            }
        }

        public void Dispose()
        {
            lock (_lock)
            {
                _previous?.Dispose();
                _current.Dispose();
            }
        }
    }
}
