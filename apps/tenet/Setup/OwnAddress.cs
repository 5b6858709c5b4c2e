using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Tenet.App.CommandLine;

namespace Tenet.App.Setup;

/// <summary>Finds the address at which others reach this machine. Each method gives null if it cannot tell.</summary>
internal static class OwnAddress
{
    /// <summary>The address of the interface with the default route, or else the only one that there is.</summary>
    public static string? Find()
    {
        IPAddress[] all =
        [
            .. NetworkInterface.GetAllNetworkInterfaces()
                .SelectMany(static one => one.GetIPProperties().UnicastAddresses)
                .Select(static one => one.Address)
                .Where(static one => !IPAddress.IsLoopback(one) && !one.IsIPv6LinkLocal),
        ];
        return AdvertisedHost.Find() ?? (all is [var only] ? only.ToString() : null);
    }

    /// <summary>The address from which this machine would call another. Nothing is sent.</summary>
    public static string? Toward(Uri other)
    {
        try
        {
            using Socket socket = new(SocketType.Dgram, ProtocolType.Udp);
            socket.Connect(other.IdnHost, other.Port);
            IPAddress own = ((IPEndPoint)socket.LocalEndPoint!).Address;
            return (own.IsIPv4MappedToIPv6 ? own.MapToIPv4() : own).ToString();
        }
        catch (SocketException)
        {
            return null;
        }
    }
}
