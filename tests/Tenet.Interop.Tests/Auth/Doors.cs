using System.Security.Cryptography.X509Certificates;
using Tenet.Interop.Tests.Offline;
using Tenet.Interop.Tests.Processes;

namespace Tenet.Interop.Tests.Auth;

/// <summary>A member and every program that listens in front of it, guarded either by users or by certificates alone.</summary>
internal sealed class Doors(bool hasCertificates) : IAsyncDisposable
{
    private readonly Scratch _scratch = new();
    private readonly List<RunningProgram> _programs = [];
    private TestAuthority _authority = null!;

    /// <summary>The address of each door by its name.</summary>
    public Dictionary<string, string> Urls { get; } = [];

    public TestPair Valid { get; private set; } = null!;

    public TestPair Lost { get; private set; } = null!;

    /// <summary>The path of <c>tenetctl console</c>'s page.</summary>
    public string Secret { get; private set; } = "";

    public string AuditLog => _scratch["audit.log"];

    public async Task StartAsync()
    {
        _authority = new TestAuthority(_scratch.Path);
        TestPair own = _authority.Issue("member", "member", "127.0.0.1");
        (Valid, Lost) = (_authority.Issue("valid", ""), _authority.Issue("lost", "lost"));
        string crl = _authority.Revoke("crl");
        await File.WriteAllTextAsync(_scratch["jwt"], "a key for tests");
        MemberTls? tls = hasCertificates ? MemberTls.Of(own, _authority.File) : null;
        string[] asClient = hasCertificates ? [$"--cacert={_authority.File}", $"--cert={Valid.CertFile}", $"--key={Valid.KeyFile}"] : [];
        string[] guard = hasCertificates
            ? [$"--client-crl-file={crl}", $"--peer-crl-file={crl}"]
            : [$"--auth-token=jwt,sign-method=HS256,priv-key={_scratch["jwt"]}", "--bcrypt-cost=4"];
        MemberArguments member = new(_scratch["data"], Url("client"), Url("peer")) { MetricsUrl = Url("metrics"), ClientTls = tls, PeerTls = tls };
        string[] flags = ["--cors=http://own.example:8080", "--enable-pprof", "--enable-grpc-reflection", "--console=write", $"--audit-log={AuditLog}", .. guard];
        await Start(Binaries.Subject, member.Build(flags)).ServesAsync();

        string endpoints = $"--endpoints={Urls["client"]}";
        string sample = Path.Combine(SourceTree.Root, "tests/Tenet.Utl.Tests/Archives/version2");
        string[] proxyGuard = hasCertificates ? [$"--cert-file={own.CertFile}", $"--key-file={own.KeyFile}", $"--trusted-ca-file={_authority.File}", $"--client-crl-file={crl}"] : [];
        RunningProgram proxy = Start(Binaries.Subject, ["grpc-proxy", "start", endpoints, $"--listen-addr={new Uri(Url("proxy")).Authority}", .. asClient, .. proxyGuard]);
        RunningProgram gateway = Start(Binaries.Subject, ["gateway", "start", endpoints, $"--listen-addr={new Uri(Url("gateway")).Authority}"]);
        Secret = "/a-secret-for-the-console/";
        await File.WriteAllTextAsync(_scratch["secret"], Secret.Trim('/'));
        Start(Binaries.Built("tenetctl"), ["console", "--write", endpoints, $"--port={new Uri(Url("console", isPlain: true)).Port}", $"--secret-file={_scratch["secret"]}", .. asClient]);
        Start(Tenetutl.Program, ["backup", "serve", $"--backup-url=file://{sample}", $"--backup-key-file={sample}.keys", $"--listen-client-urls={Url("backup", isPlain: true)}"]);
        await Task.WhenAll(proxy.ServesAsync(), gateway.ServesAsync());
        using HttpClient http = Client(Valid);
        foreach (string url in (string[])[Urls["console"] + Secret + "console/app.css", Urls["backup"] + "/health"])
            await Eventually.TrueAsync($"{url} answers", async _ => (await http.GetAsync(new Uri(url))).StatusCode != System.Net.HttpStatusCode.ServiceUnavailable);
    }

    public void Revoke() => _authority.Revoke("crl", Lost);

    /// <summary>A client that keeps its connections; without a certificate if <paramref name="pair"/> is null.</summary>
    public HttpClient Client(TestPair? pair)
    {
        SocketsHttpHandler handler = new() { UseProxy = false, AllowAutoRedirect = false };
        handler.SslOptions.CertificateChainPolicy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            CustomTrustStore = { X509Certificate2.CreateFromPem(_authority.Pem) },
            RevocationMode = X509RevocationMode.NoCheck,
        };
        if (pair is not null)
            handler.SslOptions.ClientCertificateContext = System.Net.Security.SslStreamCertificateContext.Create(X509Certificate2.CreateFromPemFile(pair.CertFile, pair.KeyFile), null, offline: true);
        return new HttpClient(handler) { Timeout = Eventually.Limit };
    }

    public async ValueTask DisposeAsync()
    {
        // In this order, and with a signal: a killed backup serve cannot end its member.
        foreach (RunningProgram program in Enumerable.Reverse(_programs))
        {
            await program.StopAsync();
            await program.DisposeAsync();
        }

        _authority.Dispose();
        _scratch.Dispose();
    }

    private string Url(string door, bool isPlain = false) => Urls[door] = $"{(hasCertificates && !isPlain ? "https" : "http")}://127.0.0.1:{Ports.Next()}";

    private RunningProgram Start(ServerBinary binary, string[] arguments)
    {
        _programs.Add(RunningProgram.Start(binary, arguments));
        return _programs[^1];
    }
}
