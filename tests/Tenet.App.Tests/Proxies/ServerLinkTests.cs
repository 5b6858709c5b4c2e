using Tenet.App.Proxies;
using Tenet.Client;
using Tenet.Foundation.Logging;
using Tenet.Hosting;
using Tenet.Protocol.Calls;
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
    public async Task A_write_leaves_a_frozen_member_without_waiting_for_the_dial_timeout()
    {
        await using TenetMember member = await TenetMember.StartAsync(TenetOptions.InMemory() with { ListenClientUrls = [EtcdUrl.Parse("http://127.0.0.1:0")] });
        using FaultyRelay relay = new([member.Urls[0], member.Urls[0]]);
        ServerLink link = new(relay.Endpoints, null, othersMayCome: false, NoLog.Instance);
        await using TenetClient client = new(link.Complete(new() { DialTimeout = TimeSpan.FromHours(1), KeepAliveTime = Timeout.InfiniteTimeSpan }));
        Task<int> frozen = relay.LoseAnswerToAsync(WriteMetadata.Id);

        Assert.Equal(2, (await client.Kv.PutAsync("a", "b").WaitAsync(Eventually.Limit)).Revision);
        await frozen;
    }

    [Fact]
    public async Task A_name_that_only_a_renewal_brings_is_refused_because_the_calls_do_not_hide_it()
    {
        using TemporaryDirectory directory = new();
        using TestAuthority authority = new(directory.Path);
        TestPair own = authority.Issue("member", "member", "127.0.0.1");
        await using TenetMember member = await TenetMember.StartAsync(TenetOptions.InMemory() with
        {
            ListenClientUrls = [EtcdUrl.Parse("https://127.0.0.1:0")],
            ClientTls = new TlsSettings { CertFile = own.CertFile, KeyFile = own.KeyFile, TrustedCaFile = authority.File },
        });
        ServerLink LinkWith(TestPair pair) =>
            new([member.Urls[0]], new TlsSettings { CertFile = pair.CertFile, KeyFile = pair.KeyFile, TrustedCaFile = authority.File }, othersMayCome: false, NoLog.Instance);
        Assert.True(LinkWith(authority.Issue("spiffe", "", "spiffe://example.test/proxy")).HasNamedCertificate);
        ServerLink link = LinkWith(authority.Issue("proxy", ""));
        Assert.False(link.HasNamedCertificate);
        Assert.False((await link.ReadMetricsAsync(default)).IsEmpty);

        authority.Issue("proxy", "root");
        HttpRequestException refusal = await Assert.ThrowsAsync<HttpRequestException>(() => link.ReadMetricsAsync(default));
        Assert.Contains("has the common name root", refusal.GetBaseException().Message, StringComparison.Ordinal);
    }
}
