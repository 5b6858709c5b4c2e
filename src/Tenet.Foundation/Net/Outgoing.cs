using System.Net.Http.Headers;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using Tenet.Foundation.Certificates;

namespace Tenet.Foundation.Net;

/// <summary>
/// The one way to call out: <see cref="HostDialer"/> chooses the address, <see cref="WebProxies"/> the proxy, and <see cref="ServerTrust"/> whom to
/// trust. The build bans the runtime's own ways (eng/BannedSymbols.Network.txt). Any thread.
/// </summary>
/// <param name="proxies">The web proxies.</param>
/// <param name="create">Creates a socket with its options; null for <see cref="TcpSocket"/>.</param>
internal sealed class Outgoing(WebProxies proxies, Func<AddressFamily, Socket>? create = null)
{
    private readonly HostDialer _dialer = new(create ?? TcpSocket);

    /// <summary>For calls within a cluster, which never use a web proxy.</summary>
    public static Outgoing Direct { get; } = new(WebProxies.None);

    /// <summary>Follows the proxy variables of this process.</summary>
    public static Outgoing OfProcess { get; } = new(WebProxies.OfProcess);

    /// <summary>Creates a socket with <see cref="TcpKeepAlive"/>, as Go's clients do.</summary>
    public static Socket TcpSocket(AddressFamily family)
    {
        Socket socket = new(family, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        TcpKeepAlive.Set(socket);
        return socket;
    }

    /// <summary>Creates an HTTP handler over the caller's connections. It follows no redirect, and adds no cookie or trace header.</summary>
    /// <param name="connect">Opens a connection.</param>
    /// <param name="tls">The settings for https; null trusts the system's CAs.</param>
#pragma warning disable RS0030 // The one place.
    public static SocketsHttpHandler HandlerOver(Func<SocketsHttpConnectionContext, CancellationToken, ValueTask<Stream>> connect, SslClientAuthenticationOptions? tls = null) => new()
    {
        ConnectCallback = connect,
        SslOptions = tls ?? ServerTrust.OfSystem(),
        UseProxy = false,
        UseCookies = false,
        AllowAutoRedirect = false,
        ActivityHeadersPropagator = null,
    };
#pragma warning restore RS0030

    /// <summary>Creates an HTTP handler that connects as <see cref="ConnectAsync"/> does, so that a member's pages take the same way as its gRPC calls.</summary>
    public SocketsHttpHandler Handler(SslClientAuthenticationOptions? tls = null) =>
        HandlerOver((context, cancellation) => ConnectAsync(context.DnsEndPoint.Host, context.DnsEndPoint.Port, cancellation), tls);

    /// <summary>Creates an HTTP handler for a web service. Its plain requests go to <c>HTTP_PROXY</c>, without a tunnel.</summary>
    public SocketsHttpHandler WebHandler(SslClientAuthenticationOptions tls)
    {
        SocketsHttpHandler handler = HandlerOver((context, cancellation) => DialAsync(context.DnsEndPoint.Host, context.DnsEndPoint.Port, cancellation), tls);
        handler.UseProxy = true;

        // Without the variables, a proxy of the host program or of the operating system applies.
        handler.Proxy = proxies.IsEmpty ? null : proxies;
        return handler;
    }

    /// <summary>True if <see cref="ConnectAsync"/> reaches this host through a web proxy.</summary>
    public bool Tunnels(string host, int port) => proxies.ForTunnel(host, port) is not null;

    /// <summary>Connects to a host, through <c>HTTPS_PROXY</c> if that applies.</summary>
    /// <exception cref="SocketException">The host cannot be reached.</exception>
    /// <exception cref="WebProxyException">The proxy cannot be reached, or refuses.</exception>
    public ValueTask<Stream> ConnectAsync(string host, int port, CancellationToken cancellation) =>
        proxies.ForTunnel(host, port) is { } proxy ? TunnelAsync(proxy, host.Trim('[', ']'), port, cancellation) : DialAsync(host, port, cancellation);

    private async ValueTask<Stream> DialAsync(string host, int port, CancellationToken cancellation) =>
        new NetworkStream(await _dialer.ConnectAsync(host, port, cancellation).ConfigureAwait(false), ownsSocket: true);

    private async ValueTask<Stream> TunnelAsync(Uri proxy, string host, int port, CancellationToken cancellation)
    {
        using HttpRequestMessage request = new(HttpMethod.Connect, proxy);
        request.Headers.Host = host.Contains(':') ? $"[{host}]:{port}" : $"{host}:{port}";
        if (proxies.GetCredential(proxy, "Basic") is { } user)
            request.Headers.ProxyAuthorization = new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user.UserName}:{user.Password}")));
        if (proxy.Scheme == Uri.UriSchemeHttps)
            OpenSsl.Require("a web proxy with TLS");

        // A tunnel leaves the handler's pool, so it outlives the handler.
        using HttpMessageInvoker http = new(Direct.Handler());
        try
        {
            HttpResponseMessage response = await http.SendAsync(request, cancellation).ConfigureAwait(false);
            if (response.IsSuccessStatusCode)
                return await response.Content.ReadAsStreamAsync(cancellation).ConfigureAwait(false);
            response.Dispose();
            throw new WebProxyException(proxy, host, $"answers {(int)response.StatusCode} {response.StatusCode}");
        }
        catch (Exception failure) when (failure is HttpRequestException or SocketException or NotSupportedException)
        {
            throw new WebProxyException(proxy, host, $"cannot be used ({failure.GetBaseException().Message})");
        }
    }
}

/// <summary>A web proxy has opened no tunnel.</summary>
internal sealed class WebProxyException(Uri proxy, string host, string problem)
    : IOException($"the web proxy {proxy.Authority} of HTTPS_PROXY {problem}; check its URL and password, or add {host} to NO_PROXY");
