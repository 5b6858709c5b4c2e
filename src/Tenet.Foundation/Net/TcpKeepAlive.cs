using System.Net.Sockets;

namespace Tenet.Foundation.Net;

/// <summary>
/// The keep-alive that Go gives every TCP connection. Load balancers drop idle connections, and the system's own times would keep that of a
/// vanished machine for hours.
/// </summary>
internal static class TcpKeepAlive
{
    private const int Seconds = 15;

    /// <summary>Probes a silent connection every 15 s. Sockets that a listener accepts inherit this.</summary>
    public static void Set(Socket socket, int idleSeconds = Seconds)
    {
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, idleSeconds);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, Seconds);
    }
}
