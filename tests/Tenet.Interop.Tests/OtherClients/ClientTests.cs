using System.Globalization;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Tenet.Interop.Tests.Clusters;
using Tenet.Interop.Tests.Processes;
using Tenet.TestSupport.Http2;

namespace Tenet.Interop.Tests.OtherClients;

/// <summary>
/// Other people's HTTP/2, plain, over TLS and over a unix socket. <c>./dev tools</c> gets them. @grpc/grpc-js is in <c>node_modules</c> of
/// the directory that TENET_OTHER_CLIENTS names, or of <c>~/.cache/tenet-clients</c>.
/// </summary>
public sealed class ClientTests(ClientTests.Listeners listeners) : IClassFixture<ClientTests.Listeners>
{
    private const string Steps = """
        put: true
        range: true
        many: true
        metadata: true
        unknown: status 12
        event: true
        cancelled: 1
        deadline: true
        after all: true

        """;

    private static readonly string[] Headers = ["-H", "content-type: application/grpc", "-H", "te: trailers"];

    private static string Elsewhere => Environment.GetEnvironmentVariable("TENET_OTHER_CLIENTS")
        ?? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".cache", "tenet-clients");

    private static string OlderEtcdctl => Path.Combine(EtcdPrograms.Home, "bookworm", "etcdctl");

    private static string GrpcJs => Path.Combine(Elsewhere, "node_modules", "@grpc", "grpc-js");

    public enum Listener
    {
        Plain,
        Tls,
        Unix,
    }

    [ClientTheory("/usr/bin/python3", "/usr/lib/python3/dist-packages/grpc")]
    [InlineData(Listener.Plain)]
    [InlineData(Listener.Tls)]
    [InlineData(Listener.Unix)]
    [Trait("Run", "Long")]
    public async Task Grpc_core_by_python(Listener listener) => await StepsAsync(listener, "/usr/bin/python3", Script("grpc_core.py"));

    [ClientTheory("node", "@grpc/grpc-js")]
    [InlineData(Listener.Plain)]
    [InlineData(Listener.Tls)]
    [InlineData(Listener.Unix)]
    [Trait("Run", "Long")]
    public async Task Grpc_js(Listener listener) => await StepsAsync(listener, "node", Script("grpc_js.js"), GrpcJs);

    [ClientTheory("/usr/bin/curl")]
    [InlineData(Listener.Plain)]
    [InlineData(Listener.Tls)]
    [InlineData(Listener.Unix)]
    public async Task Curl(Listener listener)
    {
        string[] way = listener switch
        {
            Listener.Tls => ["--http2", "--cacert", listeners.Authority],
            Listener.Unix => ["--http2-prior-knowledge", "--unix-socket", listeners.Socket],
            _ => ["--http2-prior-knowledge"],
        };
        ToolResult told = await Tool.RunAsync("/usr/bin/curl", ["-sS", "-o", "/dev/null", "-D", "-", .. way, .. Headers, "--data-binary", $"@{listeners.Body}", listeners.Uri(listener) + HeaderBlock.Range]);
        Assert.True(told.ExitCode == 0, told.Errors);
        Assert.StartsWith("HTTP/2 200", told.Output, StringComparison.Ordinal);
        Assert.Contains("grpc-status: 0", told.Output, StringComparison.Ordinal);
    }

    [ClientTheory("/usr/bin/nghttp")]
    [InlineData(Listener.Plain)]
    [InlineData(Listener.Tls)]
    public async Task Nghttp(Listener listener)
    {
        ToolResult told = await Tool.RunAsync("/usr/bin/nghttp", ["-v", "--no-verify-peer", .. Headers, "-d", listeners.Body, listeners.Uri(listener) + HeaderBlock.Range]);
        Assert.True(told.ExitCode == 0, told.Errors);
        Assert.Contains("grpc-status: 0", told.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("RST_STREAM", told.Output, StringComparison.Ordinal);
    }

    [ClientTheory("/usr/bin/h2load")]
    [InlineData(Listener.Plain)]
    [InlineData(Listener.Tls)]
    [InlineData(Listener.Unix)]
    public async Task H2load(Listener listener)
    {
        string[] way = listener == Listener.Unix ? ["-B", $"unix:{listeners.Socket}"] : [];
        ToolResult told = await Tool.RunAsync("/usr/bin/h2load", ["-n", "3000", "-c", "10", "-m", "50", .. way, .. Headers, "-d", listeners.Body, listeners.Uri(listener) + HeaderBlock.Range]);
        Assert.True(told.ExitCode == 0, told.Errors);
        Assert.Contains("3000 succeeded, 0 failed, 0 errored, 0 timeout", told.Output, StringComparison.Ordinal);
        Assert.Contains("status codes: 3000 2xx", told.Output, StringComparison.Ordinal);
    }

    [InteropTheory]
    [InlineData(Listener.Plain)]
    [InlineData(Listener.Tls)]
    [InlineData(Listener.Unix)]
    public async Task Http_client_of_dotnet(Listener listener)
    {
        using SocketsHttpHandler handler = new() { UseProxy = false };
        using X509Certificate2 authority = X509CertificateLoader.LoadCertificateFromFile(listeners.Authority);
        handler.SslOptions = new SslClientAuthenticationOptions
        {
            CertificateChainPolicy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, CustomTrustStore = { authority }, RevocationMode = X509RevocationMode.NoCheck },
        };
        if (listener == Listener.Unix)
        {
            handler.ConnectCallback = async (_, cancellation) =>
            {
                Socket socket = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
                await socket.ConnectAsync(new UnixDomainSocketEndPoint(listeners.Socket), cancellation);
                return new NetworkStream(socket, ownsSocket: true);
            };
        }

        using HttpClient client = new(handler) { DefaultRequestVersion = HttpVersion.Version20, DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact };
        await Task.WhenAll(Enumerable.Range(0, 100).Select(async _ =>
        {
            using ByteArrayContent content = new(Http2Caller.SmallRange.ToArray()) { Headers = { { "content-type", "application/grpc" } } };
            using HttpResponseMessage response = await client.PostAsync(new Uri(listeners.Uri(listener) + HeaderBlock.Range), content);
            await response.Content.LoadIntoBufferAsync();
            Assert.Equal(["0"], response.TrailingHeaders.GetValues("grpc-status"));
        }));
    }

    [InteropTheory]
    [InlineData(Listener.Plain)]
    [InlineData(Listener.Tls)]
    [InlineData(Listener.Unix)]
    public async Task Etcdctl_of_this_version(Listener listener) => await EtcdctlAsync(Binaries.Etcdctl, listener);

    [ClientTheory("etcdctl")]
    [InlineData(Listener.Plain)]
    [InlineData(Listener.Tls)]
    [InlineData(Listener.Unix)]
    public async Task Etcdctl_of_another_version(Listener listener) => await EtcdctlAsync(OlderEtcdctl, listener);

    private static string Script(string name) => Path.Combine(AppContext.BaseDirectory, "OtherClients", name);

    private async Task StepsAsync(Listener listener, string program, params string[] arguments)
    {
        string target = listener == Listener.Unix ? $"unix:{listeners.Socket}" : new Uri(listeners.Uri(listener)).Authority;
        ToolResult told = await Tool.RunAsync(program, [.. arguments, target, .. listener == Listener.Tls ? [listeners.Authority] : Array.Empty<string>()]);
        Assert.True(told.Output == Steps, told.Output + told.Errors);
        Assert.True(told.ExitCode == 0, told.Errors);
    }

    private async Task EtcdctlAsync(string etcdctl, Listener listener)
    {
        string[] way = listener switch
        {
            Listener.Tls => ["--cacert", listeners.Authority, "--endpoints", listeners.Uri(listener)],
            Listener.Unix => ["--endpoints", $"unix://{listeners.Socket}"],
            _ => ["--endpoints", listeners.Uri(listener)],
        };
        Dictionary<string, string> third = new() { ["ETCDCTL_API"] = "3" };
        ToolResult put = await Tool.RunAsync(etcdctl, [.. way, "put", $"ctl{listener}", "value"], environment: third);
        Assert.Equal(("OK\n", 0), (put.Output, put.ExitCode));
        ToolResult got = await Tool.RunAsync(etcdctl, [.. way, "get", $"ctl{listener}", "--print-value-only"], environment: third);
        Assert.Equal(("value\n", 0), (got.Output, got.ExitCode));
    }

    /// <summary>One member with a listener of each kind.</summary>
    public sealed class Listeners : IAsyncLifetime
    {
        private readonly Scratch _scratch = new();
        private readonly int _plain = Ports.Next();
        private readonly int _tls = Ports.Next();
        private ServerProcess? _server;

        public string Authority { get; private set; } = "";

        public string Socket => _scratch["socket"];

        /// <summary>A request in a file.</summary>
        public string Body => _scratch["request"];

        public string Uri(Listener listener) => listener == Listener.Tls ? $"https://127.0.0.1:{Text(_tls)}" : $"http://127.0.0.1:{Text(_plain)}";

        public async Task InitializeAsync()
        {
            if (Binaries.Missing() is not null)
                return;
            await File.WriteAllBytesAsync(Body, Http2Caller.SmallRange.ToArray());
            using TestAuthority authority = new(_scratch.Path);
            Authority = authority.File;
            TestPair pair = authority.Issue("server", "server", "127.0.0.1", "localhost");
            _server = await ServerProcess.StartAsync(
                Binaries.Subject, _scratch["data"], "--listen-client-urls", $"{Uri(Listener.Plain)},{Uri(Listener.Tls)},unix://{Socket}", "--cert-file", pair.CertFile, "--key-file", pair.KeyFile);
        }

        public async Task DisposeAsync()
        {
            if (_server is not null)
                await _server.DisposeAsync();
            _scratch.Dispose();
        }

        private static string Text(int port) => port.ToString(CultureInfo.InvariantCulture);
    }

    /// <summary>A test that needs a client beside real etcd: an absolute path, <c>@grpc/grpc-js</c> or <c>etcdctl</c>.</summary>
    [AttributeUsage(AttributeTargets.Method)]
    private sealed class ClientTheoryAttribute : TheoryAttribute
    {
        public ClientTheoryAttribute(params string[] needed)
        {
            string[] paths = [.. needed.Select(static path => path switch { "@grpc/grpc-js" => GrpcJs, "etcdctl" => OlderEtcdctl, "node" => Tool.InPath(path) ?? path, _ => path })];
            Skip = Binaries.Missing() ?? (Array.Find(paths, static path => !Path.Exists(path)) is { } absent ? $"needs another client: there is no {absent} (./dev tools gets it)" : null);
        }
    }
}
