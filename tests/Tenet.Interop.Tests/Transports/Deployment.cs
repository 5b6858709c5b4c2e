using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Tenet.Interop.Tests.Processes;

namespace Tenet.Interop.Tests.Transports;

/// <summary>A member with users whose listeners all have one transport, and the programs that can stand in front of it.</summary>
internal sealed class Deployment : IAsyncDisposable
{
    private const string ConsoleSecret = "0123456789abcdef";

    private readonly Transport _transport;
    private readonly Scratch _scratch = new();
    private readonly TestAuthority _authority;
    private readonly TestPair _server;
    private readonly TestPair _client;
    private readonly Dictionary<Listener, EndPoint> _addresses = [];
    private readonly List<RunningProgram> _programs = [];
    private string? _token;

    public Deployment(Transport transport)
    {
        _transport = transport;
        _authority = new TestAuthority(_scratch.Path);
        _server = _authority.Issue("server", "server", "127.0.0.1", "localhost");
        // No common name: the JSON gateway and the gRPC proxy refuse one while authentication is on, as in etcd.
        _client = _authority.Issue("client", "", "127.0.0.1");
        foreach (Listener listener in Enum.GetValues<Listener>())
        {
            bool isFile = IsUnix(transport) && listener is (Listener.Clients or Listener.Metrics or Listener.Peers);
            _addresses[listener] = isFile ? new UnixDomainSocketEndPoint(_scratch[$"{listener}.sock"]) : new IPEndPoint(IPAddress.Loopback, Ports.Next());
        }
    }

    /// <summary>What all programs have logged.</summary>
    public string Log => string.Concat(_programs.Select(static program => program.Log));

    public static bool IsUnix(Transport transport) => transport is Transport.UnixSocket or Transport.UnixSocketWithTls;

    public static bool HasTls(Transport transport) => transport is Transport.Tls or Transport.ClientCertificates or Transport.UnixSocketWithTls;

    public async Task StartAsync()
    {
        await Run("tenet", MemberFlags()).ServesAsync();
        await EnableUsersAsync();
        List<RunningProgram> proxies = [Run("tenet", ProxyFlags())];
        if (!IsUnix(_transport))
        {
            proxies.Add(Run("tenet", ["gateway", "start", "--listen-addr", Address(Listener.Gateway), "--endpoints", Address(Listener.Clients)]));
            string port = $"{((IPEndPoint)_addresses[Listener.ToolConsole]).Port}";
            await File.WriteAllTextAsync(_scratch["secret"], ConsoleSecret);
            RunningProgram console = Run("tenetctl", ["console", "--write", "--port", port, "--secret-file", _scratch["secret"], "--endpoints", Url(Listener.Clients), .. ClientFlags()]);
            await Eventually.TrueAsync("tenetctl serves the console", () => console.Log.Contains("in a browser", StringComparison.Ordinal));
        }

        await Task.WhenAll(proxies.Select(static proxy => proxy.ServesAsync()));
    }

    /// <summary>A new connection whose calls are root's.</summary>
    public KeptConnection Connect(Listener listener, Version version)
    {
        bool isSecure = HasTls(_transport) && listener != Listener.ToolConsole;
        bool isConsole = listener == Listener.ToolConsole;
        return new KeptConnection(_addresses[listener], isSecure ? ClientTls() : null, version) { Token = _token, IsConsolePage = isConsole, Root = isConsole ? "/" + ConsoleSecret : "" };
    }

    public async ValueTask DisposeAsync()
    {
        foreach (RunningProgram program in _programs)
            await program.DisposeAsync();
        _authority.Dispose();
        _scratch.Dispose();
    }

    private async Task EnableUsersAsync()
    {
        // Each call has its own connection, so that a fault of kept connections fails the rows that have it, and no others.
        async Task<JsonNode> CallAsync(string call, object message)
        {
            using KeptConnection connection = Connect(Listener.Clients, HttpVersion.Version11);
            return await connection.CallAsync("/v3/auth/" + call, message);
        }

        await CallAsync("user/add", new { name = "root", password = "secret" });
        await CallAsync("user/grant", new { user = "root", role = "root" });
        await CallAsync("enable", new { });
        _token = (string)(await CallAsync("authenticate", new { name = "root", password = "secret" }))["token"]!;
    }

    private string[] MemberFlags()
    {
        string? caFile = _transport == Transport.ClientCertificates ? _authority.File : null;
        MemberTls? tls = HasTls(_transport) ? MemberTls.Of(_server, caFile) : null;
        MemberArguments member = new(_scratch["data"], Url(Listener.Clients), Url(Listener.Peers)) { MetricsUrl = Url(Listener.Metrics), ClientTls = tls, PeerTls = tls };
        return ServerProcess.WithFixedIdentity(member).Build("--bcrypt-cost", "4", "--console", "write");
    }

    private string[] ProxyFlags() =>
    [
        "grpc-proxy", "start", "--listen-addr", Address(Listener.GrpcProxy), "--endpoints", Url(Listener.Clients), "--data-dir", _scratch["proxy"],
        .. ServerFlags(), .. ClientFlags(),
    ];

    private string[] ServerFlags()
    {
        if (!HasTls(_transport))
            return [];
        string[] pair = ["--cert-file", _server.CertFile, "--key-file", _server.KeyFile];
        return _transport == Transport.ClientCertificates ? [.. pair, "--trusted-ca-file", _authority.File] : pair;
    }

    private string[] ClientFlags()
    {
        if (!HasTls(_transport))
            return [];
        string[] trust = ["--cacert", _authority.File];
        return _transport == Transport.ClientCertificates ? [.. trust, "--cert", _client.CertFile, "--key", _client.KeyFile] : trust;
    }

    private SslClientAuthenticationOptions ClientTls() => new()
    {
        ClientCertificates = _transport == Transport.ClientCertificates ? [X509Certificate2.CreateFromPemFile(_client.CertFile, _client.KeyFile)] : null,
        CertificateChainPolicy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            CustomTrustStore = { X509Certificate2.CreateFromPem(_authority.Pem) },
        },
    };

    private string Address(Listener listener) => _addresses[listener].ToString()!;

    private string Url(Listener listener) => $"{(IsUnix(_transport) ? "unix" : "http")}{(HasTls(_transport) ? "s" : "")}://{Address(listener)}";

    private RunningProgram Run(string program, string[] flags)
    {
        _programs.Add(RunningProgram.Start(Binaries.Built(program), flags));
        return _programs[^1];
    }
}
