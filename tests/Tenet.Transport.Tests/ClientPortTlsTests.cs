using System.Diagnostics;
using System.Net.Security;
using System.Net.Sockets;
using System.Runtime.Versioning;
using System.Security.Authentication;
using Tenet.Foundation.Certificates;
using Tenet.Transport.Tls;
using Tenet.Transport.Tls.Direct;

namespace Tenet.Transport.Tests;

/// <summary>The client port calls OpenSSL directly. Its clients must see what the runtime's TLS would give them.</summary>
[SupportedOSPlatform("linux")]
public sealed class ClientPortTlsTests
{
    /// <summary>The words of OpenSSL 3.0, and of later versions.</summary>
    private const string BadMac = "bad record mac|record layer failure";

    [Theory]
    [InlineData(SslProtocols.Tls12, 1, 300)]
    [InlineData(SslProtocols.Tls13, 1, 300)]
    [InlineData(SslProtocols.Tls12, 50_000, 1_000_000)]
    [InlineData(SslProtocols.Tls13, 50_000, 1_000_000)]
    public async Task Data_passes_both_ways_at_once_however_its_records_are_cut(SslProtocols version, int pieceMax, int length)
    {
        await using TlsFixture tls = new();
        using Pair pair = await Pair.OpenAsync(tls, version, pieceMax);
        byte[] data = new byte[length];
        new Random(length).NextBytes(data);
        Task sending = Task.WhenAll(Task.Run(() => pair.Client.WriteAsync(data).AsTask()), Task.Run(() => pair.Server.WriteAsync(data).AsTask()));
        byte[][] received = await Task.WhenAll(ReadAsync(pair.Client, length, pieceMax), ReadAsync(pair.Server, length, pieceMax)).WaitAsync(TlsFixture.MaxWait);
        await sending;
        Assert.All(received, bytes => Assert.True(bytes.AsSpan().SequenceEqual(data)));

        await pair.Client.ShutdownAsync();
        Assert.Equal(0, await ReadOneAsync(pair.Server));
        await pair.Server.ShutdownAsync();
        Assert.Equal(0, await ReadOneAsync(pair.Client));
    }

    [Fact]
    public async Task An_idle_connection_waits_without_a_buffer_and_survives_a_cancelled_read()
    {
        await using TlsFixture tls = new();
        using Pair pair = await Pair.OpenAsync(tls, SslProtocols.Tls13);
        using CancellationTokenSource cancellation = new();
        Task waiting = pair.Server.ReadAsync(new byte[100], cancellation.Token).AsTask();
        Assert.Equal(0, pair.ServerWire.LastBufferLength);
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
        await pair.Client.WriteAsync(new byte[1]);
        Assert.Equal(1, await ReadOneAsync(pair.Server));
    }

    [Theory]
    [InlineData(BadMac)]
    [InlineData("oversized record")]
    [InlineData("within a TLS record")]
    public async Task A_damaged_record_is_an_error_and_not_the_end_of_the_data(string error)
    {
        await using TlsFixture tls = new();
        using Pair pair = await Pair.OpenAsync(tls, SslProtocols.Tls13);
        pair.ClientWire.Change = record => error switch
        {
            BadMac => Flipped(record, ^1),
            "oversized record" => Flipped(record, 3),
            _ => record[..^1],
        };
        await pair.Client.WriteAsync(new byte[10]);
        pair.ClientWire.Socket.Shutdown(SocketShutdown.Send);
        Assert.Matches(error, (await Assert.ThrowsAnyAsync<IOException>(() => ReadOneAsync(pair.Server))).Message);
        await Assert.ThrowsAnyAsync<IOException>(() => ReadOneAsync(pair.Server));
    }

    [Fact]
    public async Task A_good_certificate_is_refused_without_proof_of_its_key()
    {
        const byte CertificateVerify = 15;
        await using TlsFixture tls = new();
        Wire wire = await DialAsync(await tls.ListenAsync(tls.Mutual));
        wire.Change = static flight =>
        {
            for (int start = 0, end; start < flight.Length; start = end)
            {
                end = start + 5 + (flight[start + 3] << 8) + flight[start + 4];
                if (flight[start + 5] == CertificateVerify)
                    return Flipped(flight, end - 1);
            }

            return flight;
        };
        Assert.Equal("", await GreetAsync(wire, Options(SslProtocols.Tls12, tls.Authority.Issue("bob", "bob"))));
        await tls.Log.LineAsync("bad signature");
    }

    [Fact]
    public async Task The_key_of_a_known_CA_does_not_vouch_for_its_namesake()
    {
        await using TlsFixture tls = new();
        using TestAuthority namesake = new(Directory.CreateDirectory(Path.Combine(tls.Scratch, "other")).FullName);
        (TestPair bob, TestPair eve) = (tls.Authority.Issue("bob", "bob"), namesake.Issue("eve", "eve"));
        (Uri ours, Uri theirs) = (await tls.ListenAsync(tls.Mutual), await tls.ListenAsync(tls.Mutual with { TrustedCaFile = namesake.File }));
        Assert.Equal(["hello bob", "hello eve"], [await tls.GreetAsync(ours, bob), await tls.GreetAsync(theirs, eve)]);
        Assert.Equal(["", ""], [await tls.GreetAsync(ours, eve), await tls.GreetAsync(theirs, bob)]);
    }

    [Theory]
    [InlineData("")]
    [InlineData("TLS_AES_128_GCM_SHA256")]
    [InlineData("TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305,TLS_RSA_WITH_AES_128_GCM_SHA256")]
    [Trait("Run", "Long")]
    public async Task The_client_port_accepts_the_same_cipher_suites_as_the_peer_port(string names)
    {
        await using TlsFixture tls = new();
        TlsSettings settings = tls.Settings with { CipherSuites = names.Split(',', StringSplitOptions.RemoveEmptyEntries) };
        (Uri clients, Uri peers) = (await tls.ListenAsync(settings), await tls.ListenAsync(settings, ListenerKind.Peers));
        List<TlsCipherSuite> accepted = await AcceptedSuitesAsync(peers);
        Assert.NotEmpty(accepted);
        Assert.Equal(accepted, await AcceptedSuitesAsync(clients));
    }

    [Theory]
    [InlineData("-tls1_2", true)]
    [InlineData("-tls1_3", true)]
    [InlineData("-tls1_2", false)]
    [InlineData("-tls1_3", false)]
    [Trait("Run", "Long")]
    public async Task Sessions_are_resumed_only_where_no_certificate_is_demanded(string version, bool isMutual)
    {
        await using TlsFixture tls = new();
        Uri uri = await tls.ListenAsync(isMutual ? tls.Mutual : tls.Settings);
        string session = Path.Combine(tls.Scratch, "session");
        Assert.Contains("hello ", await RunAsync("-sess_out"));
        Assert.Equal(!isMutual, File.Exists(session) && (await RunAsync("-sess_in")).Contains("Reused,", StringComparison.Ordinal));

        async Task<string> RunAsync(string flag)
        {
            using Process client = StartOpenSsl(tls, uri, version, "-ign_eof", flag, session);
            return await client.StandardOutput.ReadToEndAsync().WaitAsync(TlsFixture.MaxWait);
        }
    }

    [Theory]
    [InlineData("-tls1_3", "K", "KEYUPDATE", "after")]
    [InlineData("-tls1_2", "R", "RENEGOTIATING", null)]
    [Trait("Run", "Long")]
    public async Task A_key_update_is_followed_and_a_renegotiation_ends_the_connection(string version, string command, string confirmation, string? echo)
    {
        await using TlsFixture tls = new();
        using CancellationTokenSource timeout = new(TlsFixture.MaxWait);
        using Process client = StartOpenSsl(tls, await tls.EchoAsync(new TlsServer(tls.Mutual, ListenerKind.Clients, tls.Log)), version, "-brief");
        using StreamWriter input = client.StandardInput;
        await input.WriteLineAsync(command);
        for (string? line; (line = await client.StandardError.ReadLineAsync(timeout.Token)) != confirmation;)
            Assert.NotNull(line);
        if (echo is not null)
            await input.WriteLineAsync(echo);
        Assert.Equal(echo, await client.StandardOutput.ReadLineAsync(timeout.Token));
    }

    private static Process StartOpenSsl(TlsFixture tls, Uri uri, params string[] flags)
    {
        TestPair bob = tls.Authority.Issue("bob", "bob");
        string[] arguments = ["s_client", "-connect", uri.Authority, "-cert", bob.CertFile, "-key", bob.KeyFile, .. flags];
        return Process.Start(new ProcessStartInfo("openssl", arguments) { RedirectStandardInput = true, RedirectStandardOutput = true, RedirectStandardError = true })!;
    }

    private static async Task<List<TlsCipherSuite>> AcceptedSuitesAsync(Uri uri)
    {
        List<TlsCipherSuite> accepted = [];
        foreach (TlsCipherSuite suite in new CipherSuitesPolicy(Enum.GetValues<TlsCipherSuite>()).AllowedCipherSuites)
        {
            SslClientAuthenticationOptions options = Options(SslProtocols.None);
            options.CipherSuitesPolicy = new CipherSuitesPolicy([suite]);
            if (await GreetAsync(await DialAsync(uri), options) == "hello stranger")
                accepted.Add(suite);
        }

        return accepted;
    }

    private static byte[] Flipped(byte[] bytes, Index at)
    {
        bytes[at] ^= 0x80;
        return bytes;
    }

    private static Task<int> ReadOneAsync(Stream stream) => stream.ReadAsync(new byte[1]).AsTask().WaitAsync(TlsFixture.MaxWait);

    private static async Task<byte[]> ReadAsync(Stream stream, int length, int pieceMax)
    {
        Random random = new(1);
        byte[] all = new byte[length];
        for (int at = 0; at < length;)
        {
            _ = await stream.ReadAsync(Memory<byte>.Empty);
            at += await stream.ReadAtLeastAsync(all.AsMemory(at, Math.Min(length - at, 1 + random.Next(pieceMax))), 1);
        }

        return all;
    }

    private static SslClientAuthenticationOptions Options(SslProtocols version, TestPair? own = null) => new()
    {
        TargetHost = "127.0.0.1",
        EnabledSslProtocols = version,
        ClientCertificateContext = own is null ? null : PemKeyPair.Read(File.ReadAllText(own.CertFile), File.ReadAllText(own.KeyFile)),
        RemoteCertificateValidationCallback = static (_, certificate, _, _) => certificate is not null,
    };

    private static async Task<Wire> DialAsync(Uri uri)
    {
        Socket socket = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(uri.Host, uri.Port);
        return new Wire(socket, int.MaxValue);
    }

    private static async Task<string> GreetAsync(Wire wire, SslClientAuthenticationOptions options)
    {
        using CancellationTokenSource timeout = new(TlsFixture.MaxWait);
        await using SslStream stream = new(wire);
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

    /// <summary>Both ends of a connection after its handshake.</summary>
    private sealed record Pair(Wire ClientWire, Wire ServerWire) : IDisposable
    {
        public SslStream Client { get; } = new(ClientWire);

        public DirectStream Server { get; } = new(ServerWire);

        public static async Task<Pair> OpenAsync(TlsFixture tls, SslProtocols version, int pieceMax = int.MaxValue)
        {
            Assert.True(LibSsl.IsUsable);
            using TcpListener listener = new(System.Net.IPAddress.Loopback, 0);
            listener.Start();
            Pair pair = new(await DialAsync(new Uri($"https://{listener.LocalEndpoint}")), new Wire(await listener.AcceptSocketAsync(), pieceMax));
            Trust trust = new(new TrustFiles(tls.Server.CertFile, tls.Server.KeyFile, ""), static _ => { });
            using ServerContext context = new(trust.Current, version, suites: null, asksForCertificate: false);
            Task accepting = pair.Server.AcceptAsync(context, static _ => CertificateAlert.None, CancellationToken.None);
            await Task.WhenAll(accepting, pair.Client.AuthenticateAsClientAsync(Options(version))).WaitAsync(TlsFixture.MaxWait);
            return pair;
        }

        public void Dispose()
        {
            Client.Dispose();
            Server.Dispose();
        }
    }

    /// <summary>Reads in pieces of random sizes, and may change what is written.</summary>
    private sealed class Wire(Socket socket, int pieceMax) : NetworkStream(socket, ownsSocket: true)
    {
        private readonly Random _random = new(2);

        public Func<byte[], byte[]> Change { get; set; } = static bytes => bytes;

        public int LastBufferLength { get; private set; }

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            LastBufferLength = buffer.Length;
            return base.ReadAsync(buffer[..Math.Min(buffer.Length, 1 + _random.Next(pieceMax))], cancellationToken);
        }

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) => base.WriteAsync(Change(buffer.ToArray()), cancellationToken);
    }
}
