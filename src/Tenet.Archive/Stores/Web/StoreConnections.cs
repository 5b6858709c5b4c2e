using System.Net.Security;
using System.Net.Sockets;
using Tenet.Foundation.Net;

namespace Tenet.Archive;

/// <summary>Makes the HTTP client of an object store. It has as many connections as there are requests at a time, and reports progress to the <see cref="Attempt"/>.</summary>
internal static class StoreConnections
{
    // Constants of the operating systems, which have no names in .NET.
    private const int TcpLevel = 6;
    private const int LinuxNotSentLowWater = 25;
    private const int MacNotSentLowWater = 0x201;

    private const int UnsentBytesMax = 64 << 10;

    /// <summary>Follows the proxy variables.</summary>
    public static HttpClient Create(StoreLimits limits, SslClientAuthenticationOptions tls) => Over(new Outgoing(WebProxies.OfProcess, CreateSocket).WebHandler(tls), limits);

    /// <summary>Never uses a web proxy.</summary>
    public static HttpClient CreateDirect(StoreLimits limits, SslClientAuthenticationOptions tls) => Over(Outgoing.Direct.Handler(tls), limits);

    private static HttpClient Over(SocketsHttpHandler sockets, StoreLimits limits)
    {
        sockets.ConnectTimeout = limits.Silence;

        // A firewall that has forgotten an idle connection would cost a whole time limit, and the addresses of a store change.
        sockets.PooledConnectionIdleTimeout = TimeSpan.FromSeconds(15);
        sockets.PooledConnectionLifetime = TimeSpan.FromMinutes(5);
        return new HttpClient(new ProgressHandler(sockets, limits)) { Timeout = Timeout.InfiniteTimeSpan };
    }

    private static Socket CreateSocket(AddressFamily family)
    {
        Socket socket = Outgoing.TcpSocket(family);
        LimitUnsent(socket);
        return socket;
    }

    /// <summary>
    /// The system would take megabytes at once and then none for a long time, so a slow upload would seem to stand still. Unlike a small send
    /// buffer, this does not limit the bytes in flight.
    /// </summary>
    private static void LimitUnsent(Socket socket)
    {
        if (!OperatingSystem.IsLinux() && !OperatingSystem.IsMacOS())
            return;
        try
        {
            socket.SetRawSocketOption(TcpLevel, OperatingSystem.IsLinux() ? LinuxNotSentLowWater : MacNotSentLowWater, BitConverter.GetBytes(UnsentBytesMax));
        }
        catch (SocketException)
        {
            // Some sandboxes lack the option.
            socket.SendBufferSize = 4 * UnsentBytesMax;
        }
    }
}
