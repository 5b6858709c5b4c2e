using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Metrics;
using Tenet.Rpc.Http;
using Tenet.Server;
using Tenet.Transport.Tls;

namespace Tenet.Hosting.Tests;

/// <summary>Who sees the names of keys and callers in the member's pages.</summary>
public sealed class MetricsNamesTests : IDisposable
{
    private const string Put = "{\"key\":\"L21lcmdlci9wbGFu\"}";

    private readonly TemporaryDirectory _directory = new();
    private readonly TestAuthority _authority;

    public MetricsNamesTests() => _authority = new TestAuthority(_directory.Path);

    public void Dispose()
    {
        _authority.Dispose();
        _directory.Dispose();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task With_certificates_no_page_names_anything_to_a_reader_without_one_unless_the_flag_is_set(bool isSet)
    {
        await using TenetMember member = await TenetMember.StartAsync(WithCertificates() with { MetricsNames = isSet });
        using HttpClient payroll = Client("payroll");
        using HttpClient stranger = new();
        await PostAsync(payroll, member.Urls[0] + "/v3/kv/put", Put);
        await Eventually.TrueAsync("the prefix is counted", async _ => (await payroll.GetStringAsync(new Uri(member.Urls[0] + "/metrics"))).Contains("/merger/", StringComparison.Ordinal));

        // Only the paths of this table are used.
        MemberPages pages = new(null!, null!, new MetricRegistry(), NoLog.Instance, static _ => default);
        Assert.Equal(4, member.Urls.Count);
        foreach (string url in member.Urls)
        {
            bool isSecure = url.StartsWith("https", StringComparison.Ordinal);
            string all = "";
            foreach (string path in pages.ForClients.Select(static page => page.Path))
            {
                using HttpResponseMessage answer = await (isSecure ? payroll : stranger).GetAsync(new Uri(url + path));
                all += await answer.Content.ReadAsStringAsync();
            }

            Assert.Equal((url, isSecure || isSet), (url, all.Contains("merger", StringComparison.Ordinal)));
            Assert.Equal((url, isSecure || isSet), (url, all.Contains("payroll", StringComparison.Ordinal)));
            Assert.Contains("tenet_caller_calls_total{caller=", all);
        }
    }

    [Fact]
    public async Task With_users_only_root_sees_the_callers_and_only_while_its_token_holds()
    {
        await using TenetMember member = await TenetMember.StartAsync(WithCertificates(demands: false));
        string url = member.Urls[1];
        using HttpClient stranger = new();
        await EnableUsersAsync(stranger, url);
        using HttpClient root = await SignInAsync(url, "root");
        using HttpClient alice = await SignInAsync(url, "alice");
        await PostAsync(alice, url + "/v3/cluster/member/list", "{}");
        await Eventually.TrueAsync("root sees alice", _ => SeesAsync(root, url, "user:alice"));

        foreach (string plain in new[] { url, member.Urls[3] })
            Assert.Equal((true, false, false), (await SeesAsync(root, plain, "user:"), await SeesAsync(alice, plain, "user:"), await SeesAsync(stranger, plain, "user:")));
        await PostAsync(root, url + "/v3/auth/user/changepw", "{\"name\":\"root\",\"password\":\"new\"}");
        Assert.False(await SeesAsync(root, url, "user:"));
    }

    [Fact]
    public async Task With_users_and_certificates_only_roots_certificate_sees_the_callers()
    {
        await using TenetMember member = await TenetMember.StartAsync(WithCertificates());
        using HttpClient root = Client("root");
        using HttpClient alice = Client("alice");
        await EnableUsersAsync(alice, member.Urls[0]);
        await Eventually.TrueAsync("root sees alice", _ => SeesAsync(root, member.Urls[2], "cert:alice"));
        Assert.False(await SeesAsync(alice, member.Urls[2], "cert:alice"));
    }

    [LinuxTheory]
    [InlineData("127.0.0.1", "*", true)]
    [InlineData("127.0.0.2", "*", false)]
    [InlineData("127.0.0.1", "127.0.0.1", false)]
    public async Task Without_a_guard_the_metrics_port_names_keys_unless_it_is_wider_open_than_the_client_port(string host, string whitelist, bool names)
    {
        await using TenetMember member = await TenetMember.StartAsync(TenetOptions.InMemory() with
        {
            ListenClientUrls = [EtcdUrl.Parse("http://127.0.0.1:0")],
            ListenMetricsUrls = [EtcdUrl.Parse($"http://{host}:0")],
            HostWhitelist = [whitelist],
        });
        using HttpClient http = new(new SocketsHttpHandler { UseProxy = false });
        await PostAsync(http, member.Urls[0] + "/v3/kv/put", Put);
        await Eventually.TrueAsync("the client port names the prefix", _ => SeesAsync(http, member.Urls[0], "/merger/"));
        Assert.Equal(names, await SeesAsync(http, member.Urls[1], "/merger/"));
    }

    private static async Task<bool> SeesAsync(HttpClient http, string url, string name) => (await http.GetStringAsync(new Uri(url + "/metrics"))).Contains(name, StringComparison.Ordinal);

    private static async Task<string> PostAsync(HttpClient http, string url, string json)
    {
        using StringContent body = new(json);
        using HttpResponseMessage answer = await http.PostAsync(new Uri(url), body);
        return await answer.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
    }

    private static async Task EnableUsersAsync(HttpClient http, string url)
    {
        await PostAsync(http, url + "/v3/auth/user/add", "{\"name\":\"root\",\"password\":\"pw\"}");
        await PostAsync(http, url + "/v3/auth/user/add", "{\"name\":\"alice\",\"password\":\"pw\"}");
        await PostAsync(http, url + "/v3/auth/user/grant", "{\"user\":\"root\",\"role\":\"root\"}");
        await PostAsync(http, url + "/v3/auth/enable", "{}");
    }

    private static async Task<HttpClient> SignInAsync(string url, string user)
    {
        HttpClient http = new();
        string answer = await PostAsync(http, url + "/v3/auth/authenticate", $"{{\"name\":\"{user}\",\"password\":\"pw\"}}");
        http.DefaultRequestHeaders.TryAddWithoutValidation("Authorization", JsonElement.Parse(answer).GetProperty("token").GetString());
        return http;
    }

    /// <summary>A member with four URLs: for clients with TLS and without, then the same for metrics.</summary>
    private TenetOptions WithCertificates(bool demands = true)
    {
        TestPair own = _authority.Issue("member", "member", "127.0.0.1");
        EtcdUrl[] urls = [EtcdUrl.Parse("https://127.0.0.1:0"), EtcdUrl.Parse("http://127.0.0.1:0")];
        TenetOptions options = TenetOptions.InMemory();
        return options with
        {
            Member = options.Member with { ClientCertAuth = demands, BcryptCost = 4 },
            ListenClientUrls = urls,
            ListenMetricsUrls = urls,
            ClientTls = new TlsSettings { CertFile = own.CertFile, KeyFile = own.KeyFile, TrustedCaFile = demands ? _authority.File : "", ClientCertAuth = demands },
        };
    }

    private HttpClient Client(string name)
    {
        TestPair pair = _authority.Issue(name, name);
        SocketsHttpHandler handler = new();
        handler.SslOptions.ClientCertificates = [X509Certificate2.CreateFromPemFile(pair.CertFile, pair.KeyFile)];
        handler.SslOptions.CertificateChainPolicy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            CustomTrustStore = { X509Certificate2.CreateFromPem(_authority.Pem) },
            RevocationMode = X509RevocationMode.NoCheck,
        };
        return new HttpClient(handler);
    }
}
