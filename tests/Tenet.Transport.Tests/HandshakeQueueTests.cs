using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Tenet.Foundation.Logging;
using Tenet.Transport.Tls;

namespace Tenet.Transport.Tests;

/// <summary>Which handshakes begin, and when.</summary>
public sealed class HandshakeQueueTests : IDisposable
{
    private readonly VirtualClock _clock = new();
    private readonly List<Socket> _clients = [];

    public void Dispose() => _clients.ForEach(static client => client.Dispose());

    [Fact]
    public async Task Queues_take_turns_and_a_wait_that_was_too_long_gets_none()
    {
        HandshakeQueue queue = new(_clock, NoLog.Instance);
        IDisposable?[] turns = await Task.WhenAll(Enumerable.Range(0, HandshakeQueue.TurnsMax).Select(_ => queue.WaitAsync(0)));
        Task<IDisposable?>[] crowd = [.. Enumerable.Range(0, 3).Select(_ => queue.WaitAsync(0))];
        Task<IDisposable?> probe = queue.WaitAsync(1);

        turns[0]!.Dispose();
        turns[1]!.Dispose();
        Assert.NotNull(await crowd[0].WaitAsync(TlsFixture.MaxWait));
        Assert.NotNull(await probe.WaitAsync(TlsFixture.MaxWait));
        Assert.False(crowd[1].IsCompleted);

        _clock.Advance(HandshakeQueue.WaitMax + TimeSpan.FromTicks(1));
        Assert.Null(await crowd[2].WaitAsync(TlsFixture.MaxWait));
        Assert.NotNull(await queue.WaitAsync(0).WaitAsync(TlsFixture.MaxWait));
    }

    [Fact]
    public async Task Silent_clients_and_halves_of_a_hello_take_no_turn()
    {
        await using TlsFixture tls = new();
        Uri uri = await tls.ListenAsync(new TlsServer(tls.Settings, ListenerKind.Clients, tls.Log, _clock));
        byte[] hello = await HelloAsync();
        for (int i = 0; i < HandshakeQueue.TurnsMax; i++)
        {
            Send(uri, []);
            Send(uri, hello.AsSpan(0, 50));
        }

        Assert.Equal("hello stranger", await tls.GreetAsync(uri));
        _clients[^1].Send(hello.AsSpan(50));
        Assert.True(await IsAnsweredAsync(_clients[^1]));
    }

    [Fact]
    public async Task Slow_clients_delay_others_for_a_second_and_one_that_has_left_meanwhile_gets_no_handshake()
    {
        await using TlsFixture tls = new();
        Uri uri = await tls.ListenAsync(new TlsServer(tls.Settings, ListenerKind.Clients, tls.Log, _clock));
        byte[] hello = await HelloAsync();
        for (int i = 0; i < HandshakeQueue.TurnsMax; i++)
            Assert.True(await IsAnsweredAsync(Send(uri, hello)));
        Socket left = Send(uri, hello);
        left.Shutdown(SocketShutdown.Send);
        Task<string> patient = tls.GreetAsync(uri);

        _clock.Advance(HandshakeQueue.TurnTime);

        Assert.Equal("hello stranger", await patient);
        Assert.Equal(!OperatingSystem.IsLinux(), await IsAnsweredAsync(left));
        Assert.DoesNotContain(tls.Log.Lines, static line => line.Contains(PendingHandshakes.TooMany, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_hello_shows_its_protocols_when_it_is_whole_and_a_damaged_one_throws_nothing()
    {
        byte[] hello = await HelloAsync();
        Assert.Equal(["h2", "http/1.1"], ClientHello.ProtocolsOf(hello));
        for (int at = 1; at < hello.Length; at++)
        {
            Assert.Null(ClientHello.ProtocolsOf(hello.AsSpan(0, at)));
            foreach (byte wrong in (byte[])[0, 1, 255])
                Assert.InRange(ClientHello.ProtocolsOf([.. hello[..at], wrong, .. hello[(at + 1)..]])?.Count ?? 0, 0, 8);
        }
    }

    private static async Task<byte[]> HelloAsync()
    {
        using MemoryStream sent = new();
        await using SslStream client = new(sent);
        SslClientAuthenticationOptions options = new() { TargetHost = "localhost", ApplicationProtocols = [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11] };
        await Assert.ThrowsAsync<IOException>(() => client.AuthenticateAsClientAsync(options));
        return sent.ToArray();
    }

    private static async Task<bool> IsAnsweredAsync(Socket client)
    {
        using CancellationTokenSource limit = new(TlsFixture.MaxWait);
        try
        {
            return await client.ReceiveAsync(new byte[1], limit.Token) == 1;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    private Socket Send(Uri uri, ReadOnlySpan<byte> bytes)
    {
        Socket client = new(SocketType.Stream, ProtocolType.Tcp);
        _clients.Add(client);
        client.Connect(IPAddress.Loopback, uri.Port);
        client.Send(bytes);
        return client;
    }
}
