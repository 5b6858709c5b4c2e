using System.Net.Sockets;
using System.Threading.Channels;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Options;
using Tenet.Foundation.Logging;
using Tenet.Peer.Serving;
using Tenet.Transport;
using Tenet.Transport.Listening;
using Tenet.Transport.Tls;

namespace Tenet.Peer;

/// <summary>
/// Serves the peer URLs over HTTP/1.1, with TLS if they are https (docs/spec/consensus.md, part 4). It may start before the member: until
/// <see cref="PeerTransport.Start"/> only probes are answered, and other connections are closed, as if no member were running.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class PeerServer : IAsyncDisposable
{
    /// <summary>The maximum size of request headers, as in Go.</summary>
    private const int HeaderBytesMax = 1024 * 1024;

    /// <summary>The time for responses to complete when the server stops.</summary>
    private static readonly TimeSpan StopGrace = TimeSpan.FromSeconds(1);

    private readonly KestrelServer _kestrel;

    private PeerServer(KestrelServer kestrel, IReadOnlyList<Port> ports)
    {
        _kestrel = kestrel;
        Urls = [.. ports.Select(static port => port.Url)];
    }

    /// <summary>The bound URLs, with the actual port if 0 was configured.</summary>
    public IReadOnlyList<string> Urls { get; }

    /// <summary>Starts to listen.</summary>
    /// <param name="transport">The transport that handles the requests.</param>
    /// <param name="urls">
    /// The URLs to listen on: <c>http://IP:PORT</c>, <c>unix://PATH</c>, and with TLS <c>https</c> and <c>unixs</c>.
    /// </param>
    /// <param name="tls">Does the TLS handshakes; required if a URL uses TLS.</param>
    /// <param name="cancellation">Cancels the start.</param>
    /// <exception cref="IOException">An address cannot be bound. No address stays bound then. The message is etcd's.</exception>
    /// <exception cref="ArgumentException">A URL cannot be listened on.</exception>
    public static Task<PeerServer> StartAsync(PeerTransport transport, IReadOnlyList<string> urls, TlsServer? tls = null, CancellationToken cancellation = default) =>
        ListenAsync(transport, urls, tls, takeHttp2: null, cancellation);

    /// <summary>
    /// As <see cref="StartAsync"/>. Connections that begin with HTTP/2 go to <c>takeHttp2</c> if it is given, and are closed if it returns false.
    /// </summary>
    internal static async Task<PeerServer> ListenAsync(
        PeerTransport transport, IReadOnlyList<string> urls, TlsServer? tls, Func<ConnectionContext, bool>? takeHttp2, CancellationToken cancellation)
    {
        ILog log = transport.Options.Log;
        KestrelLog kestrelLog = new(log, "peer transport");
        IConnectionListenerFactory sockets = transport.Options.Host ?? (IConnectionListenerFactory)new SocketTransportFactory(Options.Create(SocketOptions(transport.Options)), kestrelLog);
        KestrelServerOptions options = Limits(transport.Options);
        List<Port> ports = [];
        try
        {
            foreach (string url in urls)
            {
                Port port = await Port.BindAsync(ListenAddress.ParseAmong(url, urls), tls, plainToo: false, sockets, log);
                ports.Add(port);
                options.ListenForHttp1(Accepted(port, takeHttp2, transport.Options.ReadTimeout));
            }

            KestrelServer kestrel = new(Options.Create(options), new PortTransport(), kestrelLog);
            await kestrel.StartAsync(new PeerApplication(transport), cancellation);
            return new PeerServer(kestrel, ports);
        }
        catch
        {
            foreach (Port port in ports)
                await port.UnbindAsync();
            throw;
        }
    }

    /// <summary>Closes all connections. Stop the transport first, which ends the streams.</summary>
    public async ValueTask DisposeAsync()
    {
        using CancellationTokenSource timeout = new(StopGrace);
        await _kestrel.StopAsync(timeout.Token);
        _kestrel.Dispose();
    }

    /// <summary>The preface of HTTP/2 looks like a request with this method.</summary>
    private static ReadOnlySpan<byte> Http2Method => "PRI"u8;

    private static PortEndPoint Accepted(Port port, Func<ConnectionContext, bool>? takeHttp2, TimeSpan readTimeout)
    {
        Channel<ConnectionContext> connections = Channel.CreateUnbounded<ConnectionContext>();
        port.Serve(async connection =>
        {
            bool? isHttp2 = takeHttp2 is null ? false : await BeginsWithHttp2Async(connection, readTimeout);
            if (isHttp2 is null || !port.TryClaim(connection))
                return false;
            return isHttp2.Value ? takeHttp2!(connection) : connections.Writer.TryWrite(connection);
        });
        return new PortEndPoint(port.Url, connections.Reader, async () =>
        {
            await port.UnbindAsync();
            connections.Writer.TryComplete();
        });
    }

    /// <summary>Looks at the first bytes without consuming them. Null if the caller closes the connection or sends nothing in time.</summary>
    private static async Task<bool?> BeginsWithHttp2Async(ConnectionContext connection, TimeSpan readTimeout)
    {
        byte[] first = new byte[Http2Method.Length];
        using CancellationTokenSource timeout = new(readTimeout);
        try
        {
            return await connection.PeekAsync(first, timeout.Token) == 0 ? null : first.AsSpan().SequenceEqual(Http2Method);
        }
        catch (Exception gone) when (gone is IOException or OperationCanceledException or InvalidOperationException)
        {
            return null;
        }
    }

    private static KestrelServerOptions Limits(PeerTransportOptions transport)
    {
        KestrelServerOptions kestrel = new() { AddServerHeader = false, AllowResponseHeaderCompression = false };
        KestrelServerLimits limits = kestrel.Limits;
        // The handlers limit the size of bodies, except for snapshots.
        limits.MaxRequestBodySize = null;
        limits.MinRequestBodyDataRate = null;
        limits.MinResponseDataRate = null;
        limits.KeepAliveTimeout = transport.ReadTimeout;
        limits.RequestHeadersTimeout = transport.ReadTimeout;
        limits.MaxRequestHeadersTotalSize = HeaderBytesMax;
        limits.MaxRequestLineSize = HeaderBytesMax;
        limits.MaxRequestBufferSize = 2 * HeaderBytesMax;
        limits.MaxRequestHeaderCount = 10_000;
        limits.MaxResponseBufferSize = 256 * 1024;
        return kestrel;
    }

    private static SocketTransportOptions SocketOptions(PeerTransportOptions transport) => new()
    {
        Backlog = ListenSocket.Backlog,
        NoDelay = true,
        // Writes go to the socket on the writing thread: messages to peers must not wait for the thread pool.
        UnsafePreferInlineScheduling = true,
        // Otherwise an empty read precedes each 4 KiB of a snapshot.
        WaitForDataBeforeAllocatingBuffer = false,
        CreateBoundListenSocket = endPoint =>
        {
            Socket socket = ListenSocket.Bind(endPoint, transport.SocketReuse);
            DeadConnections.EndAfter(socket, transport.WriteTimeout);
            return socket;
        },
    };
}
