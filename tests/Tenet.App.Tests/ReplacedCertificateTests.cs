using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Tenet.App.Kubernetes;
using Tenet.Client;
using Tenet.Hosting;
using Tenet.Server;
using Tenet.Transport.Tls;

namespace Tenet.App.Tests;

/// <summary>The chart's Job and a member, with stand-ins for the API server and the kubelet. tests/chart has the real ones.</summary>
public sealed class ReplacedCertificateTests : IDisposable
{
    private static readonly WantedAuthority Clients = new("ca", [new("server", "tenet:server", ["127.0.0.1"]), new("root", "root", []), new("shop", "shop", [])]);
    private static readonly WantedAuthority Peers = new("peer-ca", [new("peer", "tenet:peer", ["127.0.0.1"])]);
    private static readonly WantedSecrets Wanted = new("db", "", [], [Clients, Peers], [], "", "");

    private readonly TemporaryDirectory _files = new();
    private readonly Secrets _server = new();
    private readonly KubernetesApi _api;
    private readonly VirtualClock _clock = new(DateTimeOffset.UtcNow);

    public ReplacedCertificateTests()
    {
        File.WriteAllText(_files["namespace"], "shop");
        File.WriteAllText(_files["token"], "token");
        _api = new KubernetesApi(_server, new Uri("https://127.0.0.1"), _files.Path);
    }

    public void Dispose()
    {
        _api.Dispose();
        _server.Dispose();
        _files.Dispose();
    }

    [Fact]
    public async Task A_member_admits_only_the_certificate_in_the_Secret_of_a_user()
    {
        await RunJobAsync();
        Mount("shop", "old");
        await using TenetMember member = await StartAsync();
        await using TenetClient connected = ClientOf(member, "old");
        await connected.Kv.PutAsync("a", "1");

        _server.Stored.Remove("shop");
        await RunJobAsync();
        await Eventually.TrueAsync("the open connection ends", async _ => !await IsServedAsync(connected));
        await using TenetMember restarted = await StartAsync();
        foreach ((string user, bool isServed) in new[] { ("old", false), ("shop", true), ("root", true) })
        {
            await using TenetClient client = ClientOf(restarted, user);
            Assert.Equal((user, isServed), (user, await IsServedAsync(client, isServed ? Eventually.Limit : null)));
        }

        int changes = _server.Changes;
        await RunJobAsync();
        Assert.Equal(changes, _server.Changes);
    }

    [Fact]
    public async Task A_list_that_is_left_behind_does_not_refuse_the_users_of_another_CA()
    {
        await RunJobAsync();
        using TestAuthority own = new(Directory.CreateDirectory(_files["own"]).FullName, "own");
        TestPair root = own.Issue("root", "root");
        await File.AppendAllTextAsync(_files["server/ca.crt"], "\n" + own.Pem);
        File.Copy(root.CertFile, _files["root/tls.crt"], overwrite: true);
        File.Copy(root.KeyFile, _files["root/tls.key"], overwrite: true);
        await using TenetMember member = await StartAsync();
        await using TenetClient client = ClientOf(member, "root");
        await client.Kv.PutAsync("a", "1");
    }

    [Fact]
    public async Task Members_admit_both_certificates_of_the_peers_while_pods_are_updated_and_then_only_the_new_one()
    {
        await RunJobAsync();
        Mount("peer", "old");
        _clock.Advance(TimeSpan.FromHours(1));
        _server.Stored.Remove("peer");
        await RunJobAsync();
        await using TenetMember late = await StartPeerAsync("old");
        await using TenetMember updated = await StartPeerAsync("peer");

        _clock.Advance(TimeSpan.FromMinutes(4));
        Assert.Equal((true, true), (await AdmitsPeerAsync(late, "peer"), await AdmitsPeerAsync(updated, "old")));
        _clock.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal((true, false), (await AdmitsPeerAsync(updated, "peer"), await AdmitsPeerAsync(updated, "old")));
    }

    private async Task<bool> AdmitsPeerAsync(TenetMember member, string directory)
    {
        using var own = X509Certificate2.CreateFromPemFile(_files[$"{directory}/tls.crt"], _files[$"{directory}/tls.key"]);
        X509ChainPolicy trust = new() { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        trust.CustomTrustStore.ImportFromPemFile(_files["peer/ca.crt"]);
        using HttpClient peer = new(new SocketsHttpHandler { SslOptions = { ClientCertificates = [own], CertificateChainPolicy = trust } });
        return await Record.ExceptionAsync(() => peer.GetStringAsync(new Uri($"{member.PeerUrls[0]}/members"))) is null;
    }

    private Task<TenetMember> StartPeerAsync(string directory) => TenetMember.StartAsync(TenetOptions.InMemory() with
    {
        ListenPeerUrls = [EtcdUrl.Parse("https://127.0.0.1:0")],
        PeerTls = new TlsSettings { CertFile = _files[$"{directory}/tls.crt"], KeyFile = _files[$"{directory}/tls.key"], TrustedCaFile = _files["peer/ca.crt"] },
        RevokedPeers = ReplacedCertificates.OfPeers(_files[$"{directory}/tls.crt"], _clock),
    });

    private static async Task<bool> IsServedAsync(TenetClient client, TimeSpan? limit = null)
    {
        using CancellationTokenSource end = new(limit ?? TimeSpan.FromSeconds(1));
        return await Record.ExceptionAsync(async () => await client.Kv.GetAsync("a", cancellation: end.Token)) is null;
    }

    private async Task RunJobAsync()
    {
        await new SecretMaker(new SecretStore(_api, [], TextWriter.Null), _clock).MakeAsync(Wanted);
        foreach (string name in _server.Stored.Keys)
            Mount(name, name);
    }

    private void Mount(string name, string directory)
    {
        Directory.CreateDirectory(_files[directory]);
        foreach ((string key, _) in _server.Stored[name]["data"]!.AsObject())
        {
            File.WriteAllText(_files["next"], SecretStore.Text(_server.Stored[name], key));
            File.Move(_files["next"], _files[$"{directory}/{key}"], overwrite: true);
        }
    }

    private Task<TenetMember> StartAsync() => TenetMember.StartAsync(TenetOptions.InMemory() with
    {
        ListenClientUrls = [EtcdUrl.Parse("https://127.0.0.1:0")],
        ClientTls = new TlsSettings { CertFile = _files["server/tls.crt"], KeyFile = _files["server/tls.key"], TrustedCaFile = _files["server/ca.crt"] },
        RevokedClients = ReplacedCertificates.OfUsers(_files["server/ca.crt"]),
    });

    private TenetClient ClientOf(TenetMember member, string directory) => new(new TenetClientOptions
    {
        Endpoints = [member.Urls[0]],
        TrustedCaFile = _files[$"{directory}/ca.crt"],
        CertFile = _files[$"{directory}/tls.crt"],
        KeyFile = _files[$"{directory}/tls.key"],
    });

    private sealed class Secrets : HttpMessageHandler
    {
        public Dictionary<string, JsonNode> Stored { get; } = [];

        public int Changes { get; private set; }

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            JsonNode? sent = request.Content is null ? null : JsonNode.Parse(await request.Content.ReadAsStringAsync(cancellationToken));
            string name = (string?)sent?["metadata"]?["name"] ?? request.RequestUri!.Segments[^1];
            if (request.Method == HttpMethod.Post)
                Stored.Add(name, new JsonObject { ["metadata"] = sent!["metadata"]!.DeepClone(), ["data"] = new JsonObject() });
            if (!Stored.TryGetValue(name, out JsonNode? secret))
                return new(HttpStatusCode.NotFound) { Content = new StringContent("""{"reason": "NotFound"}""") };
            Changes += sent is null ? 0 : 1;
            foreach ((string key, JsonNode? text) in sent?["stringData"]?.AsObject() ?? [])
                secret["data"]![key] = Convert.ToBase64String(Encoding.UTF8.GetBytes((string)text!));
            return new(HttpStatusCode.OK) { Content = new StringContent(secret.ToJsonString()) };
        }
    }
}
