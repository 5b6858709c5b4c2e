using Tenet.Client.Discovery;
using Tenet.Foundation.Net.Names;

namespace Tenet.Client.Tests;

/// <summary>The way to DNS, against a server on the loopback interface.</summary>
public sealed class SrvRecordsTests
{
    [Fact]
    public async Task An_answer_that_is_cut_off_is_asked_for_again_over_tcp()
    {
        await using FakeDnsServer server = new(FakeDnsServer.Answer([(1, 1, 2380, "a.example.com")]), truncateUdp: true);
        Assert.Equal([new DnsService(1, 1, 2380, "a.example.com.")], await RecordsOf(server).FindAsync("_x._tcp.example.com", default));
    }

    [Fact]
    public async Task A_name_without_records_and_a_server_that_fails_are_told_apart()
    {
        await using (FakeDnsServer server = new(FakeDnsServer.Answer([], code: 3)))
            Assert.EndsWith("no such host", (await Assert.ThrowsAsync<IOException>(() => RecordsOf(server).FindAsync("_x._tcp.example.com", default))).Message, StringComparison.Ordinal);
        await using (FakeDnsServer server = new(FakeDnsServer.Answer([], code: 2)))
            Assert.EndsWith("server misbehaving", (await Assert.ThrowsAsync<IOException>(() => RecordsOf(server).FindAsync("_x._tcp.example.com", default))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_next_server_is_asked_where_one_cuts_its_answer_off_and_resets_tcp()
    {
        (ushort, ushort, ushort, string)[] records = [(1, 1, 2380, "a.example.com")];
        await using FakeDnsServer broken = new(FakeDnsServer.Answer(records), truncateUdp: true, resetTcp: true);
        await using FakeDnsServer well = new(FakeDnsServer.Answer(records));
        SrvRecords both = new([broken.Address, well.Address], Eventually.Limit);
        Assert.Single(await both.FindAsync("_x._tcp.example.com", default));
        IOException failure = await Assert.ThrowsAsync<IOException>(() => RecordsOf(broken).FindAsync("_x._tcp.example.com", default));
        Assert.Equal($"lookup _x._tcp.example.com on {broken.Address}: connection reset by peer", failure.Message);
    }

    [Fact]
    public async Task A_name_is_looked_for_in_the_search_domains()
    {
        await using FakeDnsServer server = new(FakeDnsServer.AnswerFor("_x._tcp.etcd.prod.svc.cluster.local", (1, 1, 2380, "a")));
        SrvRecords records = new(new ResolverSettings([server.Address], Eventually.Limit) { Search = ["svc.cluster.local", "prod.svc.cluster.local"], Dots = 5 });
        Assert.Single(await records.FindAsync("_x._tcp.etcd", default));
        Assert.Equal(["_x._tcp.etcd.svc.cluster.local", "_x._tcp.etcd.prod.svc.cluster.local"], server.AskedNames);
        Assert.Equal("lookup _x._tcp.other on " + server.Address + ": no such host", (await Assert.ThrowsAsync<IOException>(() => records.FindAsync("_x._tcp.other", default))).Message);
    }

    [Fact]
    public async Task Queries_alternate_between_servers_with_the_rotate_option()
    {
        await using FakeDnsServer first = new(FakeDnsServer.Answer([(1, 1, 2380, "a")]));
        await using FakeDnsServer second = new(FakeDnsServer.Answer([(1, 1, 2380, "a")]));
        SrvRecords records = new(new ResolverSettings([first.Address, second.Address], Eventually.Limit) { Rotates = true });
        for (int i = 0; i < 4; i++)
            await records.FindAsync("x.", default);
        Assert.Equal((2, 2), (first.AskedNames.Count, second.AskedNames.Count));
    }

    [Fact]
    public void Settings_that_cannot_be_read_count_as_empty()
    {
        using TemporaryDirectory directory = new();
        // The lock keeps out root too.
        using FileStream locked = new(directory["resolv.conf"], FileMode.Create, FileAccess.Write, FileShare.None);
        Assert.Equal("127.0.0.1:53", Assert.Single(ResolverSettings.OfSystem(locked.Name).Servers).ToString());
    }

    [Theory]
    [InlineData("", "x.example", "x.example.")]
    [InlineData("search a.org b.org.", "x", "x.a.org. x.b.org. x.")]
    [InlineData("search a.org\ndomain b.org", "x", "x.b.org. x.")]
    [InlineData("search a.org\n; search b.org\n#search c.org", "x.example", "x.example. x.example.a.org.")]
    [InlineData("search a.org\noptions ndots:2 rotate", "x.example", "x.example.a.org. x.example.")]
    [InlineData("search a.org\noptions ndots:0", "x", "x. x.a.org.")]
    [InlineData("search a.org", "x.", "x.")]
    [InlineData("search .", "x", "x. x.")]
    public void Names_are_tried_as_resolv_conf_says(string file, string name, string tried) =>
        Assert.Equal(tried, string.Join(' ', ResolverSettings.Parse(file.Split('\n')).NamesOf(name)));

    [Fact]
    public void Servers_and_options_are_those_of_resolv_conf()
    {
        ResolverSettings settings = ResolverSettings.Parse(["nameserver 10.0.0.1", "nameserver  fe80::1 ", "nameserver nonsense", "options timeout:2 attempts:9", "options use-vc edns0"]);
        Assert.Equal(["10.0.0.1:53", "[fe80::1]:53"], settings.Servers.Select(static server => server.ToString()));
        Assert.Equal((TimeSpan.FromSeconds(2), 5, true, false, 1), (settings.Timeout, settings.Attempts, settings.UsesTcp, settings.Rotates, settings.Dots));
        ResolverSettings standard = ResolverSettings.Parse([]);
        Assert.Equal((TimeSpan.FromSeconds(5), 2, false), (standard.Timeout, standard.Attempts, standard.UsesTcp));
    }

    [Fact]
    public void Damaged_answers_are_refused_and_nothing_else_happens()
    {
        byte[] whole = FakeDnsServer.Answer([(1, 1, 2380, "a.example.com"), (2, 1, 2380, "b.example.com")])(DnsMessage.Question(7, "_x._tcp.example.com", DnsType.Service));
        for (int length = 0; length < whole.Length; length++)
            Assert.Throws<FormatException>(() => DnsMessage.Read(whole.AsSpan(0, length), 7, DnsType.Service));
        Assert.Throws<FormatException>(() => DnsMessage.Read(whole, 8, DnsType.Service));

        // Names that point at themselves, or forward, would be read without end.
        for (int at = 12; at < whole.Length; at++)
        {
            byte[] pointing = [.. whole];
            pointing[at] = 0xC0;
            try
            {
                _ = DnsMessage.Read(pointing, 7, DnsType.Service);
            }
            catch (FormatException)
            {
                // Refusing the message is fine too.
            }
        }
    }

    private static SrvRecords RecordsOf(FakeDnsServer server) => new([server.Address], Eventually.Limit);
}
