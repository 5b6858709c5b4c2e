using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Tenet.Transport.Listening;

/// <summary>Asks Linux which Unix user has the other end of a connection.</summary>
internal static class SocketOwner
{
    // Linux's constants. The answer is a struct ucred: process, user, group.
    private const int SocketLevel = 1;
    private const int PeerCredentials = 17;

    // The columns of /proc/net/tcp.
    private const int LocalColumn = 1;
    private const int RemoteColumn = 2;
    private const int UserColumn = 7;
    private const int InodeColumn = 9;

    /// <summary>The kernel's table is not read atomically, so a row can be missed while other connections come and go.</summary>
    private const int Readings = 3;

    /// <summary>The effective user of this process.</summary>
    public static uint ReadOwn()
    {
        string users = File.ReadLines("/proc/self/status").First(static line => line.StartsWith("Uid:", StringComparison.Ordinal));
        return uint.Parse(Columns(users)[2], CultureInfo.InvariantCulture);
    }

    /// <returns>Null if the other end is on another machine or in another network namespace, or has been closed.</returns>
    public static uint? OfPeer(Socket socket)
    {
        try
        {
            return socket.RemoteEndPoint is IPEndPoint peer ? OfTcp(peer, (IPEndPoint)socket.LocalEndPoint!) : OfUnix(socket);
        }
        catch (Exception failure) when (failure is IOException or SocketException or ObjectDisposedException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private static uint? OfUnix(Socket socket)
    {
        Span<uint> credentials = stackalloc uint[3];
        Span<byte> bytes = MemoryMarshal.AsBytes(credentials);
        return socket.GetRawSocketOption(SocketLevel, PeerCredentials, bytes) == bytes.Length ? credentials[1] : null;
    }

    private static uint? OfTcp(IPEndPoint peer, IPEndPoint own)
    {
        bool isVersion4 = peer.AddressFamily == AddressFamily.InterNetwork || peer.Address.IsIPv4MappedToIPv6;
        for (int reading = 0; reading < Readings; reading++)
        {
            if (isVersion4 && Find("/proc/net/tcp", Text(peer.Address.MapToIPv4(), peer.Port), Text(own.Address.MapToIPv4(), own.Port)) is { } user)
                return user;

            // A socket of IPv6 can call an address of IPv4 too.
            if (Find("/proc/net/tcp6", Text(peer.Address.MapToIPv6(), peer.Port), Text(own.Address.MapToIPv6(), own.Port)) is { } other)
                return other;
        }

        return null;
    }

    private static uint? Find(string table, string local, string remote)
    {
        if (!File.Exists(table))
            return null;
        foreach (string[] row in File.ReadLines(table).Where(line => line.Contains(local, StringComparison.Ordinal)).Select(Columns))
        {
            // A socket that its process has closed has no inode, and is listed as root's whoever had it.
            if (row[LocalColumn] == local && row[RemoteColumn] == remote && row[InodeColumn] != "0")
                return uint.Parse(row[UserColumn], CultureInfo.InvariantCulture);
        }

        return null;
    }

    /// <summary>The kernel prints an address as words of 32 bits in the machine's byte order.</summary>
    private static string Text(IPAddress address, int port) =>
        $"{string.Concat(address.GetAddressBytes().Chunk(sizeof(uint)).Select(static word => $"{BitConverter.ToUInt32(word):X8}"))}:{port:X4}";

    private static string[] Columns(string line) => line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries);
}
