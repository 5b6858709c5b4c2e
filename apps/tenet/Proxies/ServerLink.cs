using System.Collections.Concurrent;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Tenet.Client;
using Tenet.Foundation.Certificates.Verification;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Net;
using Tenet.Transport.Tls;

namespace Tenet.App.Proxies;

/// <summary>
/// Connects the proxy to the etcd servers, without TLS or with the proxy's own certificate, which is read again for each connection.
/// </summary>
internal sealed class ServerLink
{
    private static readonly TimeSpan MetricsMax = TimeSpan.FromSeconds(10);

    private readonly TlsClient? _tls;

    private readonly HostDialer _dialer = new(Outgoing.TcpSocket);

    private readonly bool _secureIfUnsaid;

    /// <summary>
    /// All servers that were ever used, by the URL that the client uses: connections to a removed one may still be opening.
    /// </summary>
    private readonly ConcurrentDictionary<string, Server> _known = new();
    private volatile Server[] _servers = [];

    /// <param name="endpoints">The servers: <c>host:port</c> or URLs.</param>
    /// <param name="tls">The TLS settings for endpoints with https and without a scheme; null for no TLS.</param>
    /// <param name="othersMayCome">True if <see cref="Replace"/> will be called, possibly with servers that use TLS.</param>
    /// <param name="log">Receives a line if a certificate cannot be read.</param>
    /// <exception cref="TlsSettingsException">The settings are invalid.</exception>
    public ServerLink(IReadOnlyList<string> endpoints, TlsSettings? tls, bool othersMayCome, ILog log)
    {
        _secureIfUnsaid = tls is not null;
        if (tls is { CertFile.Length: > 0, KeyFile.Length: > 0 })
            HasNamedCertificate = IsNamed(tls.CertFile);
        Replace(endpoints);
        if (tls is not null || othersMayCome || _servers.Any(static server => server.IsSecure))
            _tls = new TlsClient(tls ?? TlsSettings.None, log);
    }

    /// <summary>The TLS files for the servers; null without TLS.</summary>
    public TrustWatch? Files => _tls?.Watch;

    /// <summary>True if the certificate had a common name or a URI at the start. Servers may take either for a user.</summary>
    public bool HasNamedCertificate { get; }

    public int Count => _servers.Length;

    /// <summary>Replaces the servers.</summary>
    /// <returns>The URLs that the client uses for them.</returns>
    /// <exception cref="ArgumentException">An endpoint is malformed. Nothing has changed.</exception>
    public IReadOnlyList<string> Replace(IReadOnlyList<string> endpoints)
    {
        // Generated lists may contain white space and empty endpoints, which etcd's client ignores.
        IEnumerable<string> named = endpoints.Select(static endpoint => endpoint.Trim()).Where(static endpoint => endpoint.Length > 0);
        Server[] servers = [.. named.Select(endpoint => Server.Parse(endpoint, _secureIfUnsaid)).DistinctBy(static server => server.PlainUrl)];
        foreach (Server server in servers)
            _known[server.PlainUrl] = server;
        _servers = servers;
        return [.. servers.Select(static server => server.PlainUrl)];
    }

    /// <summary>Adds the servers and the way to connect to the client's options.</summary>
    public TenetClientOptions Complete(TenetClientOptions options) => new()
    {
        Endpoints = [.. _servers.Select(static server => server.PlainUrl)],
        // TLS is done below the client, so that each server's certificate is verified against its own name.
        Connect = _tls is null ? null : (endpoint, cancellation) => ConnectAsync(_known[endpoint], SslApplicationProtocol.Http2, cancellation),
        // The proxy never blocks after a call.
        InlineContinuations = true,
        DialTimeout = options.DialTimeout,
        // So a write at a frozen member is repeated within the 5 s that etcdctl waits.
        SilenceLimit = TimeSpan.FromSeconds(2),
        KeepAliveTime = options.KeepAliveTime,
        KeepAliveTimeout = options.KeepAliveTimeout,
        KeepAliveWithoutCalls = options.KeepAliveWithoutCalls,
        SendBytesMax = options.SendBytesMax,
        ReceiveBytesMax = options.ReceiveBytesMax,
    };

    /// <summary>Reads the metrics page of any server.</summary>
    /// <exception cref="HttpRequestException">No server returned its metrics.</exception>
    public async Task<ReadOnlyMemory<byte>> ReadMetricsAsync(CancellationToken cancellation)
    {
        using CancellationTokenSource timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(MetricsMax);
        Server[] servers = [.. _servers];
        Random.Shared.Shuffle(servers);
        Exception? last = null;
        foreach (Server server in servers)
        {
            using HttpClient http = new(Outgoing.HandlerOver((_, stop) => ConnectAsync(server, SslApplicationProtocol.Http11, stop)));
            try
            {
                return await http.GetByteArrayAsync(new Uri("http://" + server.Authority + "/metrics"), timeout.Token);
            }
            catch (Exception failure) when (failure is HttpRequestException or SocketException)
            {
                last = failure;
            }
        }

        throw last ?? new HttpRequestException("there is no server");
    }

    private async ValueTask<Stream> ConnectAsync(Server server, SslApplicationProtocol protocol, CancellationToken cancellation)
    {
        Socket socket;
        try
        {
            socket = server.SocketPath.Length > 0 ? await HostDialer.ConnectToFileAsync(server.SocketPath, cancellation) : await _dialer.ConnectAsync(server.Host, server.Port, cancellation);
        }
        catch (SocketException failure)
        {
            throw new IOException(failure.Message, failure);
        }

        NetworkStream stream = new(socket, ownsSocket: true);
        if (!server.IsSecure)
            return stream;
        Stream secure = await _tls!.OpenAsync(stream, server.Host, protocol, cancellation);
        if (HasNamedCertificate || secure is not SslStream { LocalCertificate: X509Certificate2 shown } || DistinguishedName.CommonNameOf(shown.SubjectName.RawData) is not { Length: > 0 } name)
            return secure;
        await secure.DisposeAsync();
        throw new IOException($"the renewed --cert has the common name {name}, so every client of the proxy would be that user. Restart the proxy, so that it tells the servers to ignore the name");
    }

    private static bool IsNamed(string certFile)
    {
        try
        {
            using X509Certificate2 read = X509Certificate2.CreateFromPem(File.ReadAllText(certFile));
            return Certificate.Parse(read.RawData) is { CommonName.Length: > 0 } or { Names.Uris.Count: > 0 };
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or CryptographicException or FormatException)
        {
            throw new TlsSettingsException(failure.Message, failure);
        }
    }

    /// <summary>An etcd server.</summary>
    private sealed record Server(bool IsSecure, string Host, ushort Port, string SocketPath)
    {
        public string Authority => SocketPath.Length > 0 ? "localhost" : Host.Contains(':', StringComparison.Ordinal) ? $"[{Host}]:{Port}" : $"{Host}:{Port}";

        /// <summary>The URL that the client uses, which does not know of TLS.</summary>
        public string PlainUrl => SocketPath.Length > 0 ? "unix:" + SocketPath : "http://" + Authority;

        public static Server Parse(string endpoint, bool secureIfUnsaid)
        {
            foreach ((string scheme, bool secure) in new[] { ("unixs:", true), ("unix:", false) })
            {
                if (endpoint.StartsWith(scheme, StringComparison.Ordinal))
                {
                    string path = endpoint[scheme.Length..];
                    return new Server(secure, "localhost", 0, path.StartsWith("//", StringComparison.Ordinal) ? path[2..] : path);
                }
            }

            bool isSecure = endpoint.StartsWith("https://", StringComparison.OrdinalIgnoreCase);
            bool isPlain = endpoint.StartsWith("http://", StringComparison.OrdinalIgnoreCase);
            string address = (isSecure ? endpoint["https://".Length..] : isPlain ? endpoint["http://".Length..] : endpoint).TrimEnd('/');
            return HostAndPort.Parse(address) is { Host.Length: > 0 } parts
                ? new Server(isSecure || (!isPlain && secureIfUnsaid), parts.Host, parts.Port, "")
                : throw new ArgumentException($"endpoint \"{Hosting.Settings.ShownSettings.Refused(endpoint)}\" is not host:port, with or without a scheme");
        }
    }
}
