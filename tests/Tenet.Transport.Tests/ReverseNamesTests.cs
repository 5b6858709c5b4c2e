using System.Net;
using System.Security.Cryptography.X509Certificates;
using Tenet.Foundation.Certificates.Verification;
using Tenet.Foundation.Net.Names;
using Tenet.Transport.Tls;

namespace Tenet.Transport.Tests;

/// <summary>A peer's wildcard certificate may fit any of the names of its address.</summary>
public sealed class ReverseNamesTests : IDisposable
{
    private readonly string _hosts = Path.GetTempFileName();

    [Theory]
    [InlineData("", "n1.peers.test other.test", true)]
    [InlineData("", "other.test another.test n1.peers.test", true)]
    [InlineData("", "other.test n1.notpeers.test peers.test", false)]
    [InlineData("127.0.0.1 other.test\n127.0.0.1\tanother.test n1.peers.test # a pod", "other.test", true)]
    [InlineData("127.0.0.2 n1.peers.test\n#127.0.0.1 n1.peers.test", "other.test", false)]
    [InlineData("127.0.0.1 other.test # n1.peers.test", "n1.peers.test", false)]
    public async Task A_peer_is_accepted_if_one_of_its_names_fits(string hosts, string pointers, bool accepted)
    {
        await using FakeDnsServer server = new(FakeDnsServer.Pointers(pointers.Split(' ')));
        await File.WriteAllTextAsync(_hosts, hosts);
        SubjectAlternativeNameBuilder names = new();
        names.AddDnsName("*.peers.test");
        string? problem = await CallerNames.ProblemAsync(new AlternativeNames(names.Build().RawData), IPAddress.Loopback, Asking(server), CancellationToken.None);
        Assert.Equal(accepted ? null : "tls: \"127.0.0.1\" does not match any of DNSNames [\"*.peers.test\"]", problem);
    }

    [Theory]
    [InlineData("127.1.2.3", "3.2.1.127.in-addr.arpa")]
    [InlineData("2001:db8::1f", "f.1.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.8.b.d.0.1.0.0.2.ip6.arpa")]
    public async Task All_names_are_found_also_if_they_do_not_fit_into_a_datagram(string address, string asked)
    {
        await using FakeDnsServer server = new(FakeDnsServer.Pointers("a.test", "b.test"), truncateUdp: true);
        Assert.Equal(["a.test.", "b.test."], await Asking(server).FindAsync(IPAddress.Parse(address), CancellationToken.None));
        Assert.Equal(asked, server.AskedName);
    }

    public void Dispose() => File.Delete(_hosts);

    private ReverseNames Asking(FakeDnsServer server) => new(_hosts, () => new ResolverSettings([server.Address], TimeSpan.FromSeconds(30)));
}
