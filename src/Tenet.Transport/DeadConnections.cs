using System.Net.Sockets;

namespace Tenet.Transport;

/// <summary>
/// Makes the system close connections whose other end is gone. By default it keeps them for a quarter of an hour and probes at growing
/// intervals.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class DeadConnections
{
    // Constants of the operating systems, which have no names in .NET.
    private const int TcpLevel = 6;
    private const int LinuxUserTimeout = 18;
    private const int MacConnectionDropTime = 0x80;
    private const int WindowsMaxRetransmissionTime = 5;

    /// <summary>
    /// Closes the connection when sent data is not acknowledged for this time, or when it is silent and keep-alive probes stay unanswered.
    /// Sockets that a listener accepts inherit this.
    /// </summary>
    public static void EndAfter(Socket socket, TimeSpan silence)
    {
        if (socket.ProtocolType != ProtocolType.Tcp)
            return;
        int seconds = Math.Max(1, (int)Math.Ceiling(silence.TotalSeconds));
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, seconds);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, Math.Max(1, seconds / 3));
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, 3);
        if (OperatingSystem.IsLinux())
            socket.SetRawSocketOption(TcpLevel, LinuxUserTimeout, BitConverter.GetBytes(seconds * 1000));
        else if (OperatingSystem.IsMacOS())
            socket.SetRawSocketOption(TcpLevel, MacConnectionDropTime, BitConverter.GetBytes(seconds));
        else if (OperatingSystem.IsWindows())
            LimitRetransmissionOnWindows(socket, seconds);
    }

    private static void LimitRetransmissionOnWindows(Socket socket, int seconds)
    {
        try
        {
            socket.SetRawSocketOption(TcpLevel, WindowsMaxRetransmissionTime, BitConverter.GetBytes(seconds));
        }
        catch (SocketException failure) when (failure.SocketErrorCode == SocketError.ProtocolOption)
        {
            // wine lacks the option. The keep-alive probes still end a silent connection.
        }
    }
}
