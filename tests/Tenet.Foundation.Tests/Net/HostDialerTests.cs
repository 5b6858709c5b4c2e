using System.Net;
using System.Net.Sockets;
using Tenet.Foundation.Net;

namespace Tenet.Foundation.Tests.Net;

public sealed class HostDialerTests : IDisposable
{
    private static readonly IPAddress First = IPAddress.Parse("127.0.0.1");
    private static readonly IPAddress Second = IPAddress.Parse("127.0.0.2");
    private static readonly TimeSpan Long = TimeSpan.FromSeconds(30);
    private readonly List<Socket> _sockets = [];
    private readonly CancellationTokenSource _limit = new(Long);

    private CancellationToken Limit => _limit.Token;

    [Fact]
    public async Task A_silent_address_does_not_hold_up_the_next()
    {
        int port = Listen(Second, 0);
        await ListenSilentlyAsync(First, port);
        HostDialer dialer = Dialer(_ => [First, Second]);

        using Socket connected = await dialer.ConnectAsync("host", port, Limit);

        Assert.Equal(Second, ((IPEndPoint)connected.RemoteEndPoint!).Address);
    }

    [Fact]
    public async Task An_address_that_refuses_is_followed_by_the_next()
    {
        int port = Listen(Second, 0);

        using Socket connected = await Dialer(_ => [First, Second]).ConnectAsync("host", port, Limit);

        Assert.Equal(Second, ((IPEndPoint)connected.RemoteEndPoint!).Address);
    }

    [Fact]
    public async Task The_address_that_answered_is_tried_first_the_next_time()
    {
        int port = Listen(Second, 0);
        HostDialer dialer = Dialer(_ => [First, Second]);
        (await dialer.ConnectAsync("host", port, Limit)).Dispose();
        Listen(First, port);

        using Socket connected = await dialer.ConnectAsync("host", port, Limit);

        Assert.Equal(Second, ((IPEndPoint)connected.RemoteEndPoint!).Address);
    }

    [Fact]
    public async Task Refusals_by_all_addresses_are_told_from_other_failures()
    {
        int port = Listen(First, 0);
        _sockets[0].Dispose();

        AddressesException refused = await Assert.ThrowsAsync<AddressesException>(() => Dialer(_ => [First, Second]).ConnectAsync("host", port, Limit));

        Assert.Equal(SocketError.ConnectionRefused, refused.SocketErrorCode);
        Assert.Equal(new IPEndPoint(First, port), refused.EndPoint);
        Assert.True(refused.AllRefused);

        // A server may be listening at an unreachable address. An address of a family that this machine does not support is ignored.
        Assert.False((await RefusedOrAsync(SocketError.NetworkUnreachable, port)).AllRefused);
        Assert.True((await RefusedOrAsync(SocketError.AddressFamilyNotSupported, port)).AllRefused);
    }

    [Fact]
    public async Task A_caller_who_gives_up_leaves_the_look_up_to_the_next()
    {
        int port = Listen(First, 0);
        using ManualResetEventSlim answer = new();
        int asked = 0;
        HostDialer dialer = Dialer(_ =>
        {
            Interlocked.Increment(ref asked);
            Assert.True(answer.Wait(Long));
            return [First];
        });

        using CancellationTokenSource caller = new();
        Task<Socket> given = dialer.ConnectAsync("host", port, caller.Token);
        await caller.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => given);
        Task<Socket> next = dialer.ConnectAsync("host", port, Limit);
        answer.Set();

        (await next).Dispose();
        Assert.Equal(1, asked);

        // The result of the lookup is not cached: a later connection must see DNS changes.
        (await dialer.ConnectAsync("host", port, Limit)).Dispose();
        Assert.Equal(2, asked);
    }

    [Fact]
    public async Task A_look_up_that_failed_is_tried_anew()
    {
        int port = Listen(First, 0);
        int asked = 0;
        HostDialer dialer = Dialer(_ => ++asked == 1 ? throw new SocketException((int)SocketError.TryAgain) : [First]);

        SocketException failure = await Assert.ThrowsAsync<SocketException>(() => dialer.ConnectAsync("host", port, Limit));
        Assert.Equal(SocketError.TryAgain, failure.SocketErrorCode);
        (await dialer.ConnectAsync("host", port, Limit)).Dispose();
    }

    public void Dispose()
    {
        foreach (Socket socket in _sockets)
            socket.Dispose();
        _limit.Dispose();
    }

    private static HostDialer Dialer(Func<string, IPAddress[]> resolve) => new(static family => new Socket(family, SocketType.Stream, ProtocolType.Tcp), resolve);

    private Task<AddressesException> RefusedOrAsync(SocketError ofSecond, int port)
    {
        HostDialer dialer = new(
            family => family == AddressFamily.InterNetwork ? new Socket(family, SocketType.Stream, ProtocolType.Tcp) : throw new SocketException((int)ofSecond),
            static _ => [First, IPAddress.IPv6Loopback]);
        return Assert.ThrowsAsync<AddressesException>(() => dialer.ConnectAsync("host", port, Limit));
    }

    private int Listen(IPAddress address, int port, int backlog = 16)
    {
        Socket socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        _sockets.Add(socket);
        socket.Bind(new IPEndPoint(address, port));
        socket.Listen(backlog);
        return ((IPEndPoint)socket.LocalEndPoint!).Port;
    }

    /// <summary>Listens with a full backlog, so that the system leaves further connection attempts unanswered.</summary>
    private async Task ListenSilentlyAsync(IPAddress address, int port)
    {
        Listen(address, port, backlog: 0);
        while (true)
        {
            Socket caller = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            _sockets.Add(caller);
            using CancellationTokenSource silence = new(TimeSpan.FromMilliseconds(500));
            try
            {
                await caller.ConnectAsync(new IPEndPoint(address, port), silence.Token);
            }
            catch (OperationCanceledException)
            {
                return;
            }
        }
    }
}
