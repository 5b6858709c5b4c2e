using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Tenet.Foundation.Logging;
using Tenet.Transport.Listening;
using Tenet.Transport.Tls;
using TlsSession = Tenet.Transport.Tls.TlsSession;

namespace Tenet.Transport.Tests;

/// <summary>A directory with an authority and a pair for 127.0.0.1, and ports that greet whoever is let in.</summary>
internal sealed class TlsFixture : IAsyncDisposable
{
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(20);

    private readonly List<Port> _ports = [];

    public TlsFixture()
    {
        Authority = new TestAuthority(Scratch);
        Server = Authority.Issue("server", "server", "127.0.0.1", "localhost");
        Settings = new TlsSettings { CertFile = Server.CertFile, KeyFile = Server.KeyFile };
    }

    public string Scratch { get; } = Directory.CreateTempSubdirectory("tenet-tls-").FullName;

    public TestAuthority Authority { get; }

    public TestPair Server { get; }

    /// <summary>The server's pair and nothing else.</summary>
    public TlsSettings Settings { get; }

    /// <summary>The same, and clients must show a certificate.</summary>
    public TlsSettings Mutual => Settings with { TrustedCaFile = Authority.File, ClientCertAuth = true };

    public RecordingLog Log { get; } = new();

    /// <summary>Listens; what is let in reads the common name it is taken for.</summary>
    public Task<Uri> ListenAsync(TlsServer server, string url = "https://127.0.0.1:0", bool plainToo = false) => ServeAsync(server, url, plainToo, static async connection =>
    {
        TlsSession? session = connection.Features.Get<TlsSession>();
        string greeting = session is null ? "in the clear" : $"hello {session.CommonName ?? "stranger"}";
        await connection.Transport.Output.WriteAsync(Encoding.UTF8.GetBytes(greeting));
    });

    /// <summary>Listens; what is let in gets back what it sends.</summary>
    public Task<Uri> EchoAsync(TlsServer server) =>
        ServeAsync(server, "https://127.0.0.1:0", plainToo: false, static connection => connection.Transport.Input.CopyToAsync(connection.Transport.Output));

    public Task<Uri> ListenAsync(TlsSettings settings, ListenerKind callers = ListenerKind.Clients) => ListenAsync(new TlsServer(settings, callers, Log));

    /// <summary>Connects with TLS and reads what comes; empty if the connection is closed.</summary>
    public async Task<string> GreetAsync(Uri uri, TestPair? pair = null, TlsSettings? settings = null)
    {
        TlsSettings own = (settings ?? new TlsSettings()) with { TrustedCaFile = Authority.File, CertFile = pair?.CertFile ?? "", KeyFile = pair?.KeyFile ?? "" };
        TlsClient client = new(own, NoLog.Instance);
        using CancellationTokenSource cancellation = new(MaxWait);
        TcpClient tcp = new();
        await tcp.ConnectAsync(uri.Host, uri.Port, cancellation.Token);
        try
        {
            await using Stream stream = await client.OpenAsync(tcp.GetStream(), uri.Host, SslApplicationProtocol.Http11, cancellation.Token);
            return await ReadAsync(stream, cancellation.Token);
        }
        catch (IOException)
        {
            return "";
        }
        finally
        {
            tcp.Dispose();
        }
    }

    /// <summary>Sends bytes as they are and reads what comes until the connection is closed.</summary>
    public static async Task<string> SendRawAsync(Uri uri, string bytes)
    {
        using CancellationTokenSource cancellation = new(MaxWait);
        using TcpClient tcp = new();
        await tcp.ConnectAsync(uri.Host, uri.Port, cancellation.Token);
        await tcp.GetStream().WriteAsync(Encoding.Latin1.GetBytes(bytes), cancellation.Token);
        try
        {
            return await ReadAsync(tcp.GetStream(), cancellation.Token);
        }
        catch (IOException)
        {
            return "";
        }
    }

    public static async Task<string> ReadAsync(Stream stream, CancellationToken cancellation)
    {
        using MemoryStream all = new();
        await stream.CopyToAsync(all, cancellation);
        return Encoding.Latin1.GetString(all.ToArray());
    }

    public async ValueTask DisposeAsync()
    {
        foreach (Port port in _ports)
            await port.UnbindAsync();
        Authority.Dispose();
        Directory.Delete(Scratch, recursive: true);
    }

    private async Task<Uri> ServeAsync(TlsServer server, string url, bool plainToo, Func<ConnectionContext, Task> serve)
    {
        SocketTransportFactory sockets = new(Options.Create(new SocketTransportOptions()), NullLoggerFactory.Instance);
        Port port = await Port.BindAsync(ListenAddress.Parse(url), server, plainToo, sockets, Log);
        _ports.Add(port);
        port.Serve(async connection =>
        {
            await serve(connection);
            return false;
        });
        return new Uri(port.Url);
    }
}
