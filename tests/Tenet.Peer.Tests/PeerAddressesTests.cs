using System.Net;
using System.Net.Sockets;
using Tenet.Foundation.Net;

namespace Tenet.Peer.Tests;

public sealed class PeerAddressesTests : IDisposable
{
    private readonly PeerAddresses _addresses = new();
    private readonly TcpListener _peer = new(IPAddress.Loopback, 0);
    private readonly Socket _stream = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);

    public PeerAddressesTests()
    {
        _peer.Start();
        _stream.Connect(_peer.LocalEndpoint);
        _addresses.OnStreamOpened("peer", _stream);
    }

    [Fact]
    public async Task While_the_name_server_hangs_a_peer_is_where_its_stream_leads()
    {
        TaskCompletionSource<IPAddress[]> answer = new();
        Assert.Equal([IPAddress.Loopback], await ResolveAsync("peer", () => answer.Task.GetAwaiter().GetResult()));
        answer.SetException(new SocketException((int)SocketError.TryAgain));
        await Eventually.TrueAsync("the failure is known", () => _addresses.Health.Trouble is not null);
    }

    [Fact]
    public async Task Without_an_open_stream_no_address_is_guessed()
    {
        static IPAddress[] Fail() => throw new SocketException((int)SocketError.TryAgain);
        Assert.Equal([IPAddress.Loopback], await ResolveAsync("peer", Fail));
        await Assert.ThrowsAsync<SocketException>(() => ResolveAsync("another", Fail));
        _stream.Dispose();
        await Assert.ThrowsAsync<SocketException>(() => ResolveAsync("peer", Fail));
    }

    public void Dispose()
    {
        _stream.Dispose();
        _peer.Dispose();
    }

    private Task<IPAddress[]> ResolveAsync(string host, Func<IPAddress[]> lookUp) =>
        _addresses.ResolveAsync(new HostDialer(Outgoing.TcpSocket, _ => lookUp()), host, default).WaitAsync(Eventually.Limit);
}
