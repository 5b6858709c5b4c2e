using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;

namespace Tenet.Transport.Listening;

/// <summary>Creates all listening sockets.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ListenSocket
{
    /// <summary>The system lowers this to its own maximum (<c>net.core.somaxconn</c>), which is what Go asks for.</summary>
    internal const int Backlog = int.MaxValue;

    // Linux's constants. .NET's own option sets both SO_REUSEADDR and SO_REUSEPORT.
    private const int SocketLevel = 1;
    private const int ReuseAddress = 2;
    private const int ReusePort = 15;

    /// <summary>Creates a socket that is bound to an address. As in Go, <c>0.0.0.0</c> and <c>[::]</c> both mean all addresses of both families.</summary>
    /// <exception cref="SocketException">The address cannot be bound.</exception>
    /// <exception cref="PlatformNotSupportedException">The operating system does not have these options.</exception>
    public static Socket Bind(EndPoint endPoint, SocketReuse reuse)
    {
        if (endPoint is not IPEndPoint address)
            return SocketTransportOptions.CreateDefaultBoundListenSocket(endPoint);
        if (reuse != SocketReuse.None && !OperatingSystem.IsLinux())
            throw new PlatformNotSupportedException("listening addresses can be reused on Linux only");
        if (IsWildcard(address) && address is not Ipv4Wildcard)
            address = new IPEndPoint(Socket.OSSupportsIPv6 ? IPAddress.IPv6Any : IPAddress.Any, address.Port);
        Socket socket = new(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            if (address.Address.Equals(IPAddress.IPv6Any))
                socket.DualMode = true;
            if (reuse.Address)
                socket.SetRawSocketOption(SocketLevel, ReuseAddress, BitConverter.GetBytes(1));
            if (reuse.Port)
                socket.SetRawSocketOption(SocketLevel, ReusePort, BitConverter.GetBytes(1));
#pragma warning disable RS0030 // The one place.
            socket.Bind(address);
#pragma warning restore RS0030
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    internal static bool IsWildcard(IPEndPoint end) => end.Address.Equals(IPAddress.Any) || end.Address.Equals(IPAddress.IPv6Any);

    /// <summary>A socket of both families reports 10.0.0.1 as ::ffff:10.0.0.1. Certificates, limits and people know the first form.</summary>
    internal static EndPoint? Unmapped(EndPoint? end) => end is IPEndPoint { Address.IsIPv4MappedToIPv6: true } mapped ? new IPEndPoint(mapped.Address.MapToIPv4(), mapped.Port) : end;
}

/// <summary>All IPv4 addresses, and no others.</summary>
internal sealed class Ipv4Wildcard(int port) : IPEndPoint(IPAddress.Any, port);
