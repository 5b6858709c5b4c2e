using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Tenet.App.CommandLine;

namespace Tenet.App.Machines;

/// <summary>Finds the address at which others reach this machine. Null means that it cannot tell.</summary>
internal static class OwnAddress
{
    private static IEnumerable<IPAddress> All => NetworkInterface.GetAllNetworkInterfaces().SelectMany(static one => one.GetIPProperties().UnicastAddresses).Select(static one => one.Address);

    /// <summary>The address of the interface with the default route, or else the only one that there is.</summary>
    public static string? Find() =>
        AdvertisedHost.Find() ?? (All.Where(static one => !IPAddress.IsLoopback(one) && !one.IsIPv6LinkLocal).ToArray() is [var only] ? only.ToString() : null);

    /// <summary>False for a typing error, but also behind NAT.</summary>
    public static bool IsOwn(string host) => Resolve(host).Any(static address => IPAddress.IsLoopback(address) || All.Contains(address));

    /// <summary>The address from which this machine would call another. Nothing is sent.</summary>
    public static string? Toward(Uri other)
    {
        try
        {
#pragma warning disable RS0030 // It only asks for the route.
            using Socket socket = new(SocketType.Dgram, ProtocolType.Udp);
            socket.Connect(other.IdnHost, other.Port);
#pragma warning restore RS0030
            IPAddress own = ((IPEndPoint)socket.LocalEndPoint!).Address;
            return (own.IsIPv4MappedToIPv6 ? own.MapToIPv4() : own).ToString();
        }
        catch (SocketException)
        {
            return null;
        }
    }

    private static IPAddress[] Resolve(string host)
    {
        try
        {
            return Dns.GetHostAddresses(host);
        }
        catch (Exception failure) when (failure is SocketException or ArgumentException)
        {
            return [];
        }
    }
}
