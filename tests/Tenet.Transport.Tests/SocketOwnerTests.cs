using System.Net;
using System.Net.Sockets;
using Tenet.Transport.Listening;

namespace Tenet.Transport.Tests;

public sealed class SocketOwnerTests
{
    [LinuxTheory]
    [InlineData("127.0.0.1")]
    [InlineData("127.0.0.2")]
    [InlineData("unix")]
    public void The_user_at_the_other_end_is_found(string host)
    {
        using TemporaryDirectory directory = new();
        using Socket listener = Listen(host == "unix" ? new UnixDomainSocketEndPoint(directory["socket"]) : new IPEndPoint(IPAddress.Parse(host), 0));
        using Socket caller = Connect(listener);
        using Socket accepted = listener.Accept();
        caller.Shutdown(SocketShutdown.Send);
        Assert.Equal(SocketOwner.ReadOwn(), SocketOwner.OfPeer(accepted));
    }

    [LinuxFact]
    public async Task A_caller_that_has_sent_and_closed_is_not_taken_for_root()
    {
        using Socket listener = Listen(new IPEndPoint(IPAddress.Loopback, 0));
        using (Socket caller = Connect(listener))
            await caller.SendAsync("request"u8.ToArray());
        using Socket accepted = await listener.AcceptAsync();

        // A child process that another test starts holds the socket for a moment.
        await Eventually.TrueAsync("the socket has no user", () => SocketOwner.OfPeer(accepted) is null);
    }

    private static Socket Listen(EndPoint address)
    {
        Socket listener = new(address.AddressFamily, SocketType.Stream, ProtocolType.Unspecified);
        listener.Bind(address);
        listener.Listen();
        return listener;
    }

    private static Socket Connect(Socket listener)
    {
        Socket caller = new(listener.AddressFamily, SocketType.Stream, ProtocolType.Unspecified);
        caller.Connect(listener.LocalEndPoint!);
        return caller;
    }
}
