using System.Collections.Concurrent;
using System.Net.WebSockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using Tenet.Server;
using Tenet.Transport.Tls;

namespace Tenet.Hosting.Tests;

/// <summary>Who a JSON client is with <c>--client-cert-gateway-identity</c>.</summary>
public sealed class GatewayIdentityTests : IDisposable
{
    private const string OwnKey = """{"key":"YQ=="}""";
    private const string OtherKey = """{"key":"Yg=="}""";
    private const string Served = "\"header\"";
    private const string Nobody = "user name is empty";
    private const string Refused = "CommonName of client";

    private readonly TemporaryDirectory _directory = new();
    private readonly ConcurrentQueue<string> _audit = new();
    private readonly TestAuthority _authority;

    public GatewayIdentityTests() => _authority = new TestAuthority(_directory.Path);

    public void Dispose()
    {
        _authority.Dispose();
        _directory.Dispose();
    }

    [Fact]
    public async Task A_client_has_the_rights_and_the_name_of_its_certificate_unless_it_sends_a_token()
    {
        await using TenetMember member = await StartAsync();
        using HttpClient alice = Client(member, "alice");
        Assert.Contains(Served, await PostAsync(alice, "/v3/kv/put", OwnKey, ("Accept", "*/*")));
        Assert.Contains("permission denied", await PostAsync(alice, "/v3/kv/put", OtherKey));
        Assert.Contains("\"kvs\"", await RangeByWebSocketAsync(alice, origin: null));
        await Eventually.TrueAsync("the write is audited", () => string.Concat(_audit).Split('\n').Any(line => new[] { "KV/Put", "\"user\":\"alice\"", "\"a\"" }.All(line.Contains)));

        (string, string) root = await SignInAsync(alice);
        Assert.Contains(Served, await PostAsync(alice, "/v3/kv/put", OtherKey, root));
        Assert.Contains("invalid auth token", await PostAsync(alice, "/v3/kv/put", OwnKey, ("Authorization", "wrong.1")));
        string history = await PostAsync(alice, "/console/undo/history", """{"ranges":[{"key":"YQ==","end":"Yg=="}],"since":"1"}""", root, ("Tenet-Console", "1"));
        Assert.Contains("\"author\":\"alice\"", history);
    }

    [Theory]
    [InlineData("*", 1, 1)]
    [InlineData("https://other.example", 2, 0)]
    public async Task No_web_page_acts_as_the_user_of_the_certificate(string cors, int major, int minor)
    {
        await using TenetMember member = await StartAsync(cors);
        using HttpClient browser = Client(member, "root");
        browser.DefaultRequestVersion = new Version(major, minor);
        Assert.Contains(Served, await PostAsync(browser, "/v3/kv/put", OwnKey));

        Assert.Contains(Nobody, await PostAsync(browser, "/v3/kv/put", OtherKey, ("Tenet-Console", "1")));
        Assert.Contains(Refused, await PostAsync(browser, "/v3/kv/put", OtherKey, ("Origin", "https://other.example")));
        Assert.Contains(Refused, await PostAsync(browser, "/v3beta/kv/put", OtherKey, ("Sec-Fetch-Site", "same-site")));
        await PostAsync(browser, "/v3/kv/put", OtherKey, ("Origin", "null"));
        Assert.Contains("400", (await Assert.ThrowsAsync<WebSocketException>(() => RangeByWebSocketAsync(browser, "https://other.example"))).Message);
        Assert.Contains("\"revision\":\"2\"", await PostAsync(browser, "/v3/kv/range", OtherKey));
    }

    [Fact]
    public async Task The_console_does_not_lend_the_certificate_of_the_member()
    {
        await using TenetMember member = await StartAsync();
        using HttpClient root = Client(member, "root");
        using HttpClient alice = Client(member, "alice");
        string hash = await PostAsync(root, "/v3/maintenance/hashkv", "{}", ("User-Agent", "curl"));
        string path = $"/console/at/{JsonElement.Parse(hash).GetProperty("header").GetProperty("member_id")}/v3/maintenance/hashkv";

        Assert.Contains(Nobody, await PostAsync(alice, path, "{}", ("Tenet-Console", "1"), ("User-Agent", "Mozilla")));
        Assert.Contains(Served, await PostAsync(alice, path, "{}", ("Tenet-Console", "1"), await SignInAsync(alice)));
    }

    private static async Task<(string, string)> SignInAsync(HttpClient http) =>
        ("Authorization", JsonElement.Parse(await PostAsync(http, "/v3/auth/authenticate", """{"name":"root","password":"pw"}""")).GetProperty("token").GetString()!);

    private static async Task<string> PostAsync(HttpClient http, string path, string json, params (string Name, string Value)[] headers)
    {
        using HttpRequestMessage request = new(HttpMethod.Post, path) { Content = new StringContent(json), Version = http.DefaultRequestVersion };
        foreach ((string name, string value) in headers)
            request.Headers.TryAddWithoutValidation(name, value);
        using HttpResponseMessage answer = await http.SendAsync(request);
        return await answer.Content.ReadAsStringAsync();
    }

    private static async Task<string> RangeByWebSocketAsync(HttpClient http, string? origin)
    {
        using CancellationTokenSource limit = new(TimeSpan.FromSeconds(30));
        using ClientWebSocket socket = new();
        if (origin is not null)
            socket.Options.SetRequestHeader("Origin", origin);
        await socket.ConnectAsync(new Uri($"wss://{http.BaseAddress!.Authority}/v3/kv/range"), http, limit.Token);
        await socket.SendAsync(Encoding.UTF8.GetBytes(OwnKey), WebSocketMessageType.Text, endOfMessage: true, limit.Token);
        byte[] answer = new byte[4096];
        return Encoding.UTF8.GetString(answer, 0, (await socket.ReceiveAsync(answer, limit.Token)).Count);
    }

    /// <summary>The member's own certificate names root. Alice may use one key.</summary>
    private async Task<TenetMember> StartAsync(string cors = "*")
    {
        TestPair own = _authority.Issue("member", "root", "127.0.0.1");
        string url = $"https://127.0.0.1:{Ports.Next()}";
        TenetOptions options = TenetOptions.InMemory();
        TenetMember member = await TenetMember.StartAsync(options with
        {
            Member = options.Member with { ClientCertAuth = true, BcryptCost = 4, AdvertiseClientUrls = [url] },
            ListenClientUrls = [EtcdUrl.Parse(url)],
            ClientTls = new TlsSettings { CertFile = own.CertFile, KeyFile = own.KeyFile, TrustedCaFile = _authority.File, ClientCertAuth = true },
            ClientCertGatewayIdentity = true,
            CorsOrigins = [cors],
            Console = WebConsole.ConsoleMode.Write,
            Audit = new(lines => _audit.Enqueue(Encoding.UTF8.GetString(lines))),
        });
        using HttpClient http = Client(member, "setup");
        (string Call, string Json)[] steps =
        [
            ("user/add", """{"name":"root","password":"pw"}"""), ("user/grant", """{"user":"root","role":"root"}"""),
            ("role/add", """{"name":"app"}"""), ("role/grant", """{"name":"app","perm":{"permType":"READWRITE","key":"YQ=="}}"""),
            ("user/add", """{"name":"alice","options":{"no_password":true}}"""), ("user/grant", """{"user":"alice","role":"app"}"""), ("enable", "{}"),
        ];
        foreach ((string call, string json) in steps)
            Assert.Contains(Served, await PostAsync(http, "/v3/auth/" + call, json));
        return member;
    }

    private HttpClient Client(TenetMember member, string name)
    {
        TestPair pair = _authority.Issue(name, name);
        SocketsHttpHandler handler = new() { UseProxy = false };
        handler.SslOptions.ClientCertificates = [X509Certificate2.CreateFromPemFile(pair.CertFile, pair.KeyFile)];
        handler.SslOptions.CertificateChainPolicy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            CustomTrustStore = { X509Certificate2.CreateFromPem(_authority.Pem) },
            RevocationMode = X509RevocationMode.NoCheck,
        };
        return new HttpClient(handler) { BaseAddress = new Uri(member.Urls[0]) };
    }
}
