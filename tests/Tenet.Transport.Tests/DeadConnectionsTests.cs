using System.Net;
using System.Net.Sockets;

namespace Tenet.Transport.Tests;

public sealed class DeadConnectionsTests
{
    private const int TcpLevel = 6;
    private const int UserTimeout = 18;

    [LinuxFact]
    public async Task Accepted_connections_inherit_the_listeners_timeouts()
    {
        using Socket listener = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        DeadConnections.EndAfter(listener, TimeSpan.FromSeconds(5));
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen();
        using Socket caller = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await caller.ConnectAsync(listener.LocalEndPoint!);
        using Socket accepted = await listener.AcceptAsync();

        Assert.Equal(5, accepted.GetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime));
        byte[] milliseconds = new byte[sizeof(int)];
        accepted.GetRawSocketOption(TcpLevel, UserTimeout, milliseconds);
        Assert.Equal(5_000, BitConverter.ToInt32(milliseconds));
    }

    [Fact]
    public void Setting_the_timeout_on_a_unix_socket_does_not_throw()
    {
        using Socket socket = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        DeadConnections.EndAfter(socket, TimeSpan.FromSeconds(5));
    }
}
