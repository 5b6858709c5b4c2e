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
}
