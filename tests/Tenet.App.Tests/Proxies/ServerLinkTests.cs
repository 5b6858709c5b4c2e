using Tenet.App.Proxies;
using Tenet.Foundation.Logging;
using Tenet.Hosting;
using Tenet.Server;
using Tenet.Transport.Tls;

namespace Tenet.App.Tests.Proxies;

public sealed class ServerLinkTests
{
    [Theory]
    [InlineData("127.0.0.1:1,")]
    [InlineData(",127.0.0.1:1,,127.0.0.1:1")]
    [InlineData(" 127.0.0.1:1 , ")]
    [InlineData("HTTP://127.0.0.1:1/")]
    public void Endpoints_are_taken_as_templates_write_them(string endpoints) =>
        Assert.Equal(["http://127.0.0.1:1"], new ServerLink(endpoints.Split(','), null, othersMayCome: false, NoLog.Instance).Complete(new()).Endpoints);

    [Fact]
    public async Task A_certificate_that_would_make_all_clients_one_user_is_refused_after_a_renewal_and_a_URI_is_warned_of()
    {
        using TemporaryDirectory directory = new();
        using TestAuthority authority = new(directory.Path);
        TestPair own = authority.Issue("member", "member", "127.0.0.1");
        await using TenetMember member = await TenetMember.StartAsync(TenetOptions.InMemory() with
        {
            ListenClientUrls = [EtcdUrl.Parse("https://127.0.0.1:0")],
            ClientTls = new TlsSettings { CertFile = own.CertFile, KeyFile = own.KeyFile, TrustedCaFile = authority.File },
        });
        TestPair pair = authority.Issue("proxy", "", "spiffe://example.test/proxy");
        RecordingLog log = new();
        ServerLink link = new([member.Urls[0]], new TlsSettings { CertFile = pair.CertFile, KeyFile = pair.KeyFile, TrustedCaFile = authority.File }, othersMayCome: false, log);
        Assert.Contains(log.Lines, static line => line.Contains("spiffe://example.test/proxy", StringComparison.Ordinal));
        Assert.False((await link.ReadMetricsAsync(default)).IsEmpty);

        authority.Issue("proxy", "root");
        HttpRequestException refusal = await Assert.ThrowsAsync<HttpRequestException>(() => link.ReadMetricsAsync(default));
        Assert.Contains("has the common name root", refusal.GetBaseException().Message, StringComparison.Ordinal);
    }
}
