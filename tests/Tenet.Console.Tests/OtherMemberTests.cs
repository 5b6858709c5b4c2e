using System.Security.Cryptography.X509Certificates;
using Tenet.Hosting;
using Tenet.Server;
using Tenet.Transport.Tls;

namespace Tenet.WebConsole.Tests;

/// <summary>Whom a member trusts when it passes on a call of the page.</summary>
public sealed class OtherMemberTests
{
    [Theory]
    [InlineData(true, "dbSize")]
    [InlineData(false, "cannot be reached")]
    public async Task Without_a_CA_for_clients_the_CA_of_the_peers_counts(bool isSameAuthority, string answerPart)
    {
        using TemporaryDirectory directory = new();
        using TestAuthority clients = new(directory.Path);
        using TestAuthority stranger = new(directory.Path, "other");
        TestAuthority peers = isSameAuthority ? clients : stranger;
        (TestPair forClients, TestPair forPeers) = (clients.Issue("server", "server", "127.0.0.1"), peers.Issue("peer", "peer", "127.0.0.1"));
        string url = $"https://127.0.0.1:{Ports.Next()}";
        TenetOptions options = TenetOptions.InMemory();
        await using TenetMember member = await TenetMember.StartAsync(options with
        {
            Member = options.Member with { AdvertiseClientUrls = [url] },
            ListenClientUrls = [EtcdUrl.Parse(url)],
            ClientTls = new TlsSettings { CertFile = forClients.CertFile, KeyFile = forClients.KeyFile },
            PeerTls = new TlsSettings { CertFile = forPeers.CertFile, KeyFile = forPeers.KeyFile, TrustedCaFile = peers.File },
            Console = ConsoleMode.Read,
        });

        using X509Certificate2 root = X509Certificate2.CreateFromPem(clients.Pem);
        using SocketsHttpHandler handler = new();
        handler.SslOptions.CertificateChainPolicy = new() { TrustMode = X509ChainTrustMode.CustomRootTrust, CustomTrustStore = { root }, RevocationMode = X509RevocationMode.NoCheck };
        using HttpClient http = new(handler) { DefaultRequestHeaders = { { ConsoleSite.Header, "1" } } };
        using StringContent empty = new("{}");
        using HttpResponseMessage answer = await http.PostAsync(new Uri($"{url}/console/at/{member.Member.Status.MemberId}/v3/maintenance/status"), empty);
        Assert.Contains(answerPart, await answer.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_member_with_TLS_passes_no_login_on_to_one_without()
    {
        using TemporaryDirectory directory = new();
        string[] clientUrls = [Ports.NextUrl(), Ports.NextUrl()];
        string[] peerUrls = [Ports.NextUrl(), Ports.NextUrl()];
        Task<TenetMember> Start(int number, string advertised) => TenetMember.StartAsync(new TenetOptions
        {
            Member = new()
            {
                Name = $"m{number}",
                DataDirectory = directory[$"m{number}"],
                AdvertiseClientUrls = [advertised],
                AdvertisePeerUrls = [peerUrls[number]],
                InitialCluster = [new("m0", [peerUrls[0]]), new("m1", [peerUrls[1]])],
            },
            ListenClientUrls = [EtcdUrl.Parse(clientUrls[number])],
            ListenPeerUrls = [EtcdUrl.Parse(peerUrls[number])],
            Console = ConsoleMode.Read,
        });
        TenetMember[] members = await Task.WhenAll(Start(0, Ports.NextUrl("https")), Start(1, clientUrls[1]));
        await using TenetMember asked = members[0], plain = members[1];
        await Eventually.TrueAsync("both are published", () => asked.Member.Members.All(static member => member.ClientUrls.Count > 0));

        using HttpClient http = new() { DefaultRequestHeaders = { { ConsoleSite.Header, "1" } } };
        Assert.Contains("dbSize", await StatusAsync(), StringComparison.Ordinal);
        http.DefaultRequestHeaders.Add("Authorization", "token.1");
        Assert.Contains("your login is not sent there", await StatusAsync(), StringComparison.Ordinal);

        async Task<string> StatusAsync()
        {
            using StringContent empty = new("{}");
            using HttpResponseMessage answer = await http.PostAsync(new Uri($"{clientUrls[0]}/console/at/{plain.Member.Status.MemberId}/v3/maintenance/status"), empty);
            return await answer.Content.ReadAsStringAsync();
        }
    }
}
