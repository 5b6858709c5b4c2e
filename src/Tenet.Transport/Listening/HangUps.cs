using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace Tenet.Transport.Listening;

/// <summary>Finds out whether a client has closed its connection, behind bytes that have not been read.</summary>
internal static class HangUps
{
    // Linux's constants. The first byte of tcp_info is the state.
    private const int TcpLevel = 6;
    private const int TcpInfo = 11;
    private const byte Established = 1;

    /// <summary>True if the client is known to have gone. Only TCP on Linux can tell.</summary>
    public static bool HasHungUp(this ConnectionContext connection)
    {
        if (!OperatingSystem.IsLinux() || connection.Features.Get<IConnectionSocketFeature>()?.Socket is not { ProtocolType: ProtocolType.Tcp } socket)
            return false;
        Span<byte> state = stackalloc byte[1];
        try
        {
            return socket.GetRawSocketOption(TcpLevel, TcpInfo, state) == 1 && state[0] > Established;
        }
        catch (ObjectDisposedException)
        {
            return true;
        }
        catch (SocketException)
        {
            // A sandbox may lack the option.
            return false;
        }
    }
}
