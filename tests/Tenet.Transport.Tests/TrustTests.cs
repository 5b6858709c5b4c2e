using System.Buffers;
using System.Collections.Concurrent;
using System.Globalization;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Tenet.Foundation.Certificates;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Metrics;
using Tenet.Transport.Tls;

namespace Tenet.Transport.Tests;

/// <summary>What replaced TLS files do to new connections and to open ones.</summary>
public sealed class TrustTests
{
    private const string Payroll = "spiffe://example.org/payroll";

    [Fact]
    public async Task A_CA_is_added_and_another_is_dropped_without_a_restart()
    {
        await using TlsFixture tls = new();
        using TestAuthority next = new(tls.Scratch, "next");
        (TestPair old, TestPair fresh) = (tls.Authority.Issue("old", "old"), next.Issue("fresh", "fresh"));
        string cas = Write(tls, "cas.pem", tls.Authority.Pem);
        Uri uri = await tls.ListenAsync(tls.Mutual with { TrustedCaFile = cas });
        Assert.Equal(["hello old", ""], [await tls.GreetAsync(uri, old), await tls.GreetAsync(uri, fresh)]);
        Write(tls, "cas.pem", tls.Authority.Pem, next.Pem);
        Assert.Equal(["hello old", "hello fresh"], [await tls.GreetAsync(uri, old), await tls.GreetAsync(uri, fresh)]);
        Write(tls, "cas.pem", next.Pem);
        Assert.Equal(["", "hello fresh"], [await tls.GreetAsync(uri, old), await tls.GreetAsync(uri, fresh)]);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Every_list_of_a_file_counts_and_only_for_its_own_CA(bool isPem)
    {
        await using TlsFixture tls = new();
        using TestAuthority next = new(tls.Scratch, "next");
        (TestPair lost, TestPair lostNext, TestPair good) = (tls.Authority.Issue("a", "a"), next.Issue("b", "b"), next.Issue("c", "c"));
        byte[][] lists = [File.ReadAllBytes(tls.Authority.Revoke("1.der", lost, good)), File.ReadAllBytes(next.Revoke("2.der", lostNext))];
        string crl = Path.Combine(tls.Scratch, "both.crl");
        File.WriteAllBytes(crl, [.. lists.SelectMany(list => isPem ? Encoding.ASCII.GetBytes(CrlPem(list) + "\n") : list)]);
        Uri uri = await tls.ListenAsync(tls.Mutual with { TrustedCaFile = Write(tls, "cas.pem", tls.Authority.Pem, next.Pem), CrlFile = crl });
        Assert.Equal(["", "", "hello c"], [await tls.GreetAsync(uri, lost), await tls.GreetAsync(uri, lostNext), await tls.GreetAsync(uri, good)]);
    }

    [Fact]
    public async Task A_list_that_is_missing_or_malformed_is_reported_at_the_start()
    {
        await using TlsFixture tls = new();
        string crl = Path.Combine(tls.Scratch, "list.crl");
        string Problem() => Assert.Throws<TlsSettingsException>(() => new TlsServer(tls.Mutual with { CrlFile = crl }, ListenerKind.Clients, tls.Log)).Message;
        Assert.Equal($"open {crl}: no such file or directory", Problem());
        Write(tls, "list.crl", "no list");
        Assert.Equal($"{crl}: x509: malformed crl", Problem());
    }

    [Fact]
    public async Task A_file_that_is_cut_within_any_block_changes_nothing()
    {
        await using TlsFixture tls = new();
        using TestAuthority next = new(tls.Scratch, "next");
        string[] lists = [CrlPem(File.ReadAllBytes(tls.Authority.Revoke("1.der"))), CrlPem(File.ReadAllBytes(next.Revoke("2.der")))];
        Trust trust = new(new TrustFiles("", "", Write(tls, "cas.pem", tls.Authority.Pem, next.Pem)) { Crl = Write(tls, "list.crl", lists) }, static _ => { });
        foreach ((string name, string[] blocks) in new[] { ("cas.pem", new[] { tls.Authority.Pem, next.Pem }), ("list.crl", lists) })
        {
            TrustState before = trust.Refresh();
            string whole = string.Join('\n', blocks);
            foreach (int length in Enumerable.Range(0, whole.Length).Except([blocks[0].Length, blocks[0].Length + 1]))
            {
                Write(tls, name, whole[..length]);
                Assert.True(before == trust.Refresh(), $"{name} counts with {length} of {whole.Length} bytes");
                Assert.NotNull(trust.Problem);
            }

            Write(tls, name, whole);
            trust.Refresh();
            Assert.Null(trust.Problem);
        }
    }

    [Fact]
    public async Task A_new_certificate_with_the_old_key_holds_back_all_files_with_one_line_and_a_metric()
    {
        await using TlsFixture tls = new();
        using TestAuthority next = new(tls.Scratch, "next");
        TestPair renewed = tls.Authority.Issue("renewed", "renewed", "127.0.0.1");
        TestPair fresh = next.Issue("fresh", "fresh");
        TlsServer server = new(tls.Mutual with { TrustedCaFile = Write(tls, "cas.pem", tls.Authority.Pem) }, ListenerKind.Clients, tls.Log, new VirtualClock(DateTimeOffset.UtcNow));
        MetricRegistry registry = new();
        using TrustMetrics metrics = new(registry);
        metrics.Add("client", server.Watch);
        Uri uri = await tls.ListenAsync(server);

        File.Copy(renewed.CertFile, tls.Server.CertFile, overwrite: true);
        Assert.Equal("hello renewed", await tls.GreetAsync(uri, renewed));
        Write(tls, "cas.pem", tls.Authority.Pem, next.Pem);
        Assert.Equal("", await tls.GreetAsync(uri, fresh));
        Assert.Single(tls.Log.Lines, static line => line.Contains("private key does not match public key", StringComparison.Ordinal));
        Assert.Contains("tenet_tls_reload_failing{files=\"client\"} 1\n", Page(registry));

        File.Copy(renewed.KeyFile, tls.Server.KeyFile, overwrite: true);
        Assert.Equal("hello fresh", await tls.GreetAsync(uri, fresh));
        Assert.Contains("tenet_tls_reload_failing{files=\"client\"} 0\n", Page(registry));
    }

    [Fact]
    public async Task Each_swap_of_a_Kubernetes_volume_takes_effect()
    {
        await using TlsFixture tls = new();
        string data = Path.Combine(tls.Scratch, "..data");
        string Link(string name) => File.CreateSymbolicLink(Path.Combine(tls.Scratch, name), "..data/" + name).FullName;
        TrustFiles files = new(Link("tls.pem"), Link("tls-key.pem"), Link("root.pem"));
        Trust? trust = null;
        foreach (string version in (string[])["one", "two", "three"])
        {
            using TestAuthority authority = new(Directory.CreateDirectory(Path.Combine(tls.Scratch, version)).FullName, "root");
            authority.Issue("tls", version);
            File.Delete(data);
            Directory.CreateSymbolicLink(data, version);
            trust ??= new Trust(files, Assert.Null);
            TrustState state = trust.Refresh();
            Assert.Equal(version, state.Pair!.TargetCertificate.GetNameInfo(X509NameType.SimpleName, forIssuer: false));
            Assert.Equal(authority.Pem, PemEncoding.WriteString("CERTIFICATE", Assert.Single(state.Verifier.Cas).Raw.Span));
        }
    }

    [Theory]
    [InlineData(ListenerKind.Clients)]
    [InlineData(ListenerKind.Metrics)]
    [InlineData(ListenerKind.Peers)]
    public async Task A_revocation_and_a_dropped_CA_end_their_connections_within_a_second_and_no_other(ListenerKind kind)
    {
        await using TlsFixture tls = new();
        using TestAuthority other = new(tls.Scratch, "other");
        VirtualClock clock = new(DateTimeOffset.UtcNow);
        TlsSettings settings = tls.Mutual with { TrustedCaFile = Write(tls, "cas.pem", tls.Authority.Pem, other.Pem), CrlFile = tls.Authority.Revoke("crl.der") };
        ConcurrentQueue<string> refusals = new();
        Uri uri = await tls.EchoAsync(new TlsServer(settings, kind, tls.Log, clock) { Refused = (address, name, reason) => refusals.Enqueue($"{address} {name} {reason}") });
        TestPair eve = tls.Authority.Issue("eve", "eve");
        await using Stream revoked = await OpenAsync(tls, uri, eve);
        await using Stream dropped = await OpenAsync(tls, uri, other.Issue("old", "old"));
        await using Stream expired = await OpenAsync(tls, uri, tls.Authority.Issue("brief", "brief", clock.GetUtcNow().AddHours(-1), clock.GetUtcNow().AddSeconds(30)));
        await PassAsync(clock, seconds: 40);

        tls.Authority.Revoke("crl.der", eve);
        await PassAsync(clock, seconds: 1);
        Assert.Equal((false, true, true), (await EchoesAsync(revoked), await EchoesAsync(dropped), await EchoesAsync(expired)));
        Assert.Matches(@"^127\.0\.0\.1:\d+ eve transport: certificate serial \w+ revoked$", Assert.Single(refusals));

        Write(tls, "cas.pem", tls.Authority.Pem);
        await PassAsync(clock, seconds: 1);
        await Eventually.TrueAsync("the second end is told", () => refusals.Count == 2);
        Assert.Equal((false, true), (await EchoesAsync(dropped), await EchoesAsync(expired)));
        Assert.EndsWith(" old tls: failed to verify certificate: x509: certificate signed by unknown authority", refusals.Last());

        Assert.Equal("", await tls.GreetAsync(uri));
        await Eventually.TrueAsync("the refusal is told", () => refusals.Last().EndsWith("  tls: client didn't provide a certificate", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_CA_file_that_is_written_block_by_block_ends_no_connection()
    {
        await using TlsFixture tls = new();
        using TestAuthority next = new(tls.Scratch, "next");
        VirtualClock clock = new(DateTimeOffset.UtcNow);
        Uri uri = await tls.EchoAsync(new TlsServer(tls.Mutual with { TrustedCaFile = Write(tls, "cas.pem", tls.Authority.Pem) }, ListenerKind.Clients, tls.Log, clock));
        await using Stream open = await OpenAsync(tls, uri, tls.Authority.Issue("bob", "bob"));
        Write(tls, "cas.pem", next.Pem);
        clock.Advance(TrustWatch.Interval);
        await tls.Log.LineAsync("reloaded the TLS files");
        Write(tls, "cas.pem", next.Pem, tls.Authority.Pem);
        await PassAsync(clock, seconds: 2);
        Assert.True(await EchoesAsync(open));
    }

    [Fact]
    public async Task A_dialer_leaves_a_server_whose_certificate_is_revoked_and_does_not_return()
    {
        await using TlsFixture tls = new();
        VirtualClock clock = new(DateTimeOffset.UtcNow);
        Uri uri = await tls.EchoAsync(new TlsServer(tls.Settings, ListenerKind.Peers, tls.Log));
        TlsClient client = new(new TrustWatch(tls.Mutual with { CrlFile = tls.Authority.Revoke("crl.der") }, tls.Log, clock));
        await using Stream open = await OpenAsync(client, uri);
        tls.Authority.Revoke("crl.der", tls.Server);
        await PassAsync(clock, seconds: 1);
        Assert.False(await EchoesAsync(open));
        Assert.EndsWith(" revoked", (await Assert.ThrowsAsync<IOException>(() => OpenAsync(client, uri))).Message);
    }

    [Fact]
    public async Task A_revoked_CA_of_the_CA_file_admits_nobody()
    {
        await using TlsFixture tls = new();
        using TestAuthority middle = new(tls.Scratch, "middle", tls.Authority);
        TestPair bob = middle.Issue("bob", "bob");
        Uri uri = await tls.ListenAsync(tls.Mutual with { TrustedCaFile = middle.File, CrlFile = tls.Authority.Revoke("crl.der") });
        Assert.Equal("hello bob", await tls.GreetAsync(uri, bob));
        using X509Certificate2 intermediate = X509Certificate2.CreateFromPem(middle.Pem);
        tls.Authority.Revoke("crl.der", new TestPair(middle.File, "", new(intermediate.SerialNumberBytes.Span, isBigEndian: true)));
        Assert.Equal("", await tls.GreetAsync(uri, bob));
    }

    [Theory]
    [InlineData(SslProtocols.Tls12)]
    [InlineData(SslProtocols.Tls13)]
    public async Task A_client_that_would_resume_its_session_is_refused_once_it_is_revoked(SslProtocols version)
    {
        await using TlsFixture tls = new();
        TestPair eve = tls.Authority.Issue("eve", "eve");
        Uri uri = await tls.ListenAsync(tls.Mutual with { CrlFile = tls.Authority.Revoke("crl.der") });
        SslClientAuthenticationOptions options = Resuming(version);
        options.ClientCertificateContext = PemKeyPair.Read(File.ReadAllText(eve.CertFile), File.ReadAllText(eve.KeyFile));
        Assert.Equal(["hello eve", "hello eve"], [await GreetAsync(uri, options), await GreetAsync(uri, options)]);
        tls.Authority.Revoke("crl.der", eve);
        Assert.Equal("", await GreetAsync(uri, options));
    }

    [Theory]
    [InlineData(SslProtocols.Tls12)]
    [InlineData(SslProtocols.Tls13)]
    public async Task The_handshake_names_the_CAs_that_are_trusted_now(SslProtocols version)
    {
        await using TlsFixture tls = new();
        using TestAuthority next = new(tls.Scratch, "next");
        Uri uri = await tls.ListenAsync(tls.Mutual with { TrustedCaFile = Write(tls, "cas.pem", tls.Authority.Pem) });
        string[] named = [];
        SslClientAuthenticationOptions options = Resuming(version);
        options.LocalCertificateSelectionCallback = (_, _, _, _, issuers) =>
        {
            named = issuers;
            return null!;
        };
        await GreetAsync(uri, options);
        Assert.Equal(["CN=ca"], named);
        Write(tls, "cas.pem", tls.Authority.Pem, next.Pem);
        await GreetAsync(uri, options);
        Assert.Equal(["CN=ca", "CN=next"], named);
    }

    [Theory]
    [InlineData(false, "bob", Payroll, "bob")]
    [InlineData(true, "bob", Payroll, Payroll)]
    [InlineData(true, "", Payroll, Payroll)]
    [InlineData(true, "bob", "", "bob")]
    [InlineData(true, Payroll, "", "")]
    [InlineData(true, "bob", Payroll + " spiffe://example.org/shop", "")]
    public async Task A_URI_names_the_caller_if_that_is_asked_for(bool isAskedFor, string commonName, string uris, string name)
    {
        await using TlsFixture tls = new();
        TestPair pair = tls.Authority.Issue("caller", commonName, uris.Split(' ', StringSplitOptions.RemoveEmptyEntries));
        TlsSettings settings = tls.Mutual with { UriIsName = isAskedFor };
        Assert.Equal("hello " + name, await tls.GreetAsync(await tls.ListenAsync(settings), pair));
        Assert.Equal(name == Payroll ? "hello " + Payroll : "", await tls.GreetAsync(await tls.ListenAsync(settings with { AllowedCommonNames = [Payroll] }), pair));
    }

    [Fact]
    public async Task A_peer_with_only_a_URI_is_dialled_if_the_allow_list_has_it()
    {
        await using TlsFixture tls = new();
        TestPair peer = tls.Authority.Issue("peer", "", Payroll);
        Uri uri = await tls.ListenAsync(new TlsSettings { CertFile = peer.CertFile, KeyFile = peer.KeyFile }, ListenerKind.Peers);
        Assert.Equal("hello stranger", await tls.GreetAsync(uri, settings: new TlsSettings { UriIsName = true, AllowedCommonNames = [Payroll] }));
        Assert.Equal("", await tls.GreetAsync(uri, settings: new TlsSettings { UriIsName = true, AllowedCommonNames = [Payroll + "2"] }));
        Assert.Equal("", await tls.GreetAsync(uri, settings: new TlsSettings { UriIsName = true }));
    }

    [Fact]
    public async Task A_certificate_near_its_end_shows_in_the_metrics_and_once_in_the_log()
    {
        await using TlsFixture tls = new();
        VirtualClock clock = new(DateTimeOffset.UtcNow);
        DateTimeOffset end = clock.GetUtcNow().AddDays(1.5);
        tls.Authority.Issue("server", "server", end.AddDays(-9), end);
        MetricRegistry registry = new();
        using TrustMetrics metrics = new(registry);
        metrics.Add("peer", new TrustWatch(tls.Mutual, tls.Log, clock));
        string sample = Page(registry).Split('\n').Single(static line => line.StartsWith("tenet_tls_expiry_timestamp_seconds{certificate=\"peer\"}", StringComparison.Ordinal));
        Assert.Equal(end.ToUnixTimeSeconds(), double.Parse(sample.Split(' ')[1], CultureInfo.InvariantCulture));
        Assert.Contains("tenet_tls_renewal_overdue{certificate=\"peer\"} 1\ntenet_tls_renewal_overdue{certificate=\"peer-ca\"} 0\n", Page(registry));
        await PassAsync(clock, seconds: 2);
        Assert.StartsWith($"Warn a certificate expires soon file={tls.Server.CertFile} subject=", Assert.Single(tls.Log.Lines));

        tls.Authority.Issue("server", "server");
        await PassAsync(clock, seconds: 1);
        Assert.Contains("tenet_tls_renewal_overdue{certificate=\"peer\"} 0\n", Page(registry));
    }

    private static string Write(TlsFixture tls, string name, params string[] blocks)
    {
        string path = Path.Combine(tls.Scratch, name);
        File.WriteAllText(path, string.Join('\n', blocks));
        return path;
    }

    private static string CrlPem(byte[] list) => PemEncoding.WriteString("X509 CRL", list);

    private static string Page(MetricRegistry registry)
    {
        ArrayBufferWriter<byte> page = new();
        registry.WriteText(page);
        return Encoding.UTF8.GetString(page.WrittenSpan);
    }

    private static async Task PassAsync(VirtualClock clock, int seconds)
    {
        for (int i = 0; i < 20 * seconds; i++)
        {
            clock.Advance(TimeSpan.FromMilliseconds(50));
            await Task.Yield();
        }
    }

    private static Task<Stream> OpenAsync(TlsFixture tls, Uri uri, TestPair pair) =>
        OpenAsync(new TlsClient(new TlsSettings { CertFile = pair.CertFile, KeyFile = pair.KeyFile, TrustedCaFile = tls.Authority.File }, NoLog.Instance), uri);

    private static async Task<Stream> OpenAsync(TlsClient client, Uri uri)
    {
        Socket socket = new(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(uri.Host, uri.Port);
        Stream stream = await client.OpenAsync(new NetworkStream(socket, ownsSocket: true), uri.Host, SslApplicationProtocol.Http11, CancellationToken.None);
        Assert.True(await EchoesAsync(stream));
        return stream;
    }

    private static async Task<bool> EchoesAsync(Stream stream)
    {
        using CancellationTokenSource timeout = new(TlsFixture.MaxWait);
        try
        {
            await stream.WriteAsync("?"u8.ToArray(), timeout.Token);
            return await stream.ReadAsync(new byte[1], timeout.Token) == 1;
        }
        catch (Exception failure) when (failure is IOException or ObjectDisposedException)
        {
            return false;
        }
    }

    /// <summary>The runtime keeps sessions only for servers with a DNS name.</summary>
    private static SslClientAuthenticationOptions Resuming(SslProtocols version) => new()
    {
        TargetHost = "localhost",
        AllowTlsResume = true,
        EnabledSslProtocols = version,
        RemoteCertificateValidationCallback = static (_, certificate, _, _) => certificate is not null,
    };

    private static async Task<string> GreetAsync(Uri uri, SslClientAuthenticationOptions options)
    {
        using CancellationTokenSource timeout = new(TlsFixture.MaxWait);
        using TcpClient tcp = new();
        await tcp.ConnectAsync(uri.Host, uri.Port, timeout.Token);
        await using SslStream stream = new(tcp.GetStream());
        try
        {
            await stream.AuthenticateAsClientAsync(options, timeout.Token);
            return await TlsFixture.ReadAsync(stream, timeout.Token);
        }
        catch (Exception failure) when (failure is AuthenticationException or IOException)
        {
            return "";
        }
    }
}
