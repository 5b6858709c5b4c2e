using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Tenet.Client;
using Tenet.Server;

namespace Tenet.Hosting.Tests;

/// <summary>A liveness probe at the client port must not restart a member that waits, and clients must not take that port for a member that serves.</summary>
public sealed class WaitingPortTests : IDisposable
{
    private readonly string _scratch = Directory.CreateTempSubdirectory("tenet-waiting-").FullName;
    private readonly InitialMember[] _founders = [.. Enumerable.Range(0, 3).Select(static i => new InitialMember($"n{i}", [$"http://127.0.0.1:{Ports.Next()}"]))];
    private readonly CancellationTokenSource _stop = new(2 * Eventually.Limit);
    private readonly int _port = Ports.Next();
    private readonly HttpClient _http;

    public WaitingPortTests() => _http = new(new SocketsHttpHandler { UseProxy = false, SslOptions = { RemoteCertificateValidationCallback = (_, shown, _, _) => IsOwn(shown) } });

    public void Dispose()
    {
        _stop.Dispose();
        _http.Dispose();
        Directory.Delete(_scratch, recursive: true);
    }

    [Fact]
    public async Task A_member_that_waits_for_its_disk_answers_probes_and_nobody_else()
    {
        TenetMember[] members = await Task.WhenAll(Enumerable.Range(0, 3).Select(StartAsync));
        await using TenetMember second = members[1], third = members[2];
        await using (TenetClient client = members[0].CreateClient())
            await client.Kv.PutAsync("key", "value");
        await members[0].StopAsync();
        string directory = Path.Combine(_scratch, "n0", "member");
        Directory.Move(directory, Path.Combine(_scratch, "unmounted"));

        Task<TenetMember> starting = StartAsync(0);
        foreach (string scheme in (string[])["http", "https"])
        {
            await ShowsAsync(scheme, "/livez", "200");
            await ShowsAsync(scheme, "/health?serializable=true", "200");
            await ShowsAsync(scheme, "/readyz", "503");
            Assert.Equal("closed", await AskAsync(scheme, "/v3/kv/range"));
            Assert.Equal("closed", await AskAsync(scheme, "/livez", HttpVersion.Version20));
        }

        await ShowsAsync("http", "/livez", "421", host: "other");
        Assert.False(starting.IsCompleted);
        await _stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => starting);
        Assert.Equal("closed", await AskAsync("http", "/livez"));
    }

    [Fact]
    public async Task A_member_that_waits_for_its_quorum_answers_probes_and_then_serves_at_the_same_port()
    {
        Task<TenetMember> starting = StartAsync(0);
        await ShowsAsync("http", "/livez", "200");
        await ShowsAsync("http", "/readyz", "503");
        await using TenetMember second = await StartAsync(1), first = await starting;
        await ShowsAsync("http", "/version", "200");
    }

    private Task<TenetMember> StartAsync(int index)
    {
        InitialMember own = _founders[index];
        TenetOptions options = new()
        {
            Member = new MemberOptions { Name = own.Name, DataDirectory = Path.Combine(_scratch, own.Name), InitialCluster = _founders, AdvertisePeerUrls = own.PeerUrls },
            ListenClientUrls = index == 0 ? [EtcdUrl.Parse($"http://127.0.0.1:{_port}"), EtcdUrl.Parse($"https://127.0.0.1:{_port}")] : [],
            ListenPeerUrls = [EtcdUrl.Parse(own.PeerUrls[0])],
            ClientAutoTls = index == 0,
            HostWhitelist = ["127.0.0.1"],
        };
        return TenetMember.StartAsync(options, new RecordingLog(), _stop.Token);
    }

    /// <summary>True for the certificate that the first member has made for itself.</summary>
    private bool IsOwn(X509Certificate? shown)
    {
        using X509Certificate2 own = X509CertificateLoader.LoadCertificateFromFile(Path.Combine(_scratch, "n0", "fixtures", "client", "cert.pem"));
        return own.GetCertHashString(HashAlgorithmName.SHA256) == shown?.GetCertHashString(HashAlgorithmName.SHA256);
    }

    private Task ShowsAsync(string scheme, string path, string status, string? host = null) =>
        Eventually.TrueAsync($"{path} gives {status}", async complaint => (complaint.Text = await AskAsync(scheme, path, host: host)) == status);

    /// <summary>A caller that insists on HTTP/2 stands for a client of gRPC.</summary>
    private async Task<string> AskAsync(string scheme, string path, Version? version = null, string? host = null)
    {
        using HttpRequestMessage request = new(HttpMethod.Get, $"{scheme}://127.0.0.1:{_port}{path}");
        (request.Version, request.VersionPolicy, request.Headers.Host) = (version ?? HttpVersion.Version11, HttpVersionPolicy.RequestVersionExact, host);
        try
        {
            using HttpResponseMessage page = await _http.SendAsync(request);
            return $"{(int)page.StatusCode}";
        }
        catch (HttpRequestException)
        {
            return "closed";
        }
    }
}
