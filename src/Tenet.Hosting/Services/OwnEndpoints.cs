using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Tenet.Client.Embedding;
using Tenet.Server;

namespace Tenet.Hosting.Services;

/// <summary>Decides whether an endpoint leads to a member in this process.</summary>
internal static class OwnEndpoints
{
    private static readonly TimeSpan LookupMax = TimeSpan.FromSeconds(2);

    /// <summary>Names are compared first, because the name of an instance that has just started may not resolve yet.</summary>
    public static bool AreAmong(IReadOnlyList<SourceEndpoint> endpoints, TenetOptions options) =>
        endpoints.Any(endpoint => IsNamed(endpoint, options)) || endpoints.Any(endpoint => IsListenedAt(endpoint, options));

    private static bool IsNamed(SourceEndpoint endpoint, TenetOptions options)
    {
        if (options.ListenClientUrls.Count == 0)
            return false;
        SourceEndpoint[] forClients = [.. options.ListenClientUrls.Select(static url => url.Text).Concat(options.Member.AdvertiseClientUrls).Select(SourceEndpoint.Parse)];
        IEnumerable<SourceEndpoint> all = forClients.Concat(options.Member.AdvertisePeerUrls.Select(SourceEndpoint.Parse));
        return forClients.Any(own => own.Port == endpoint.Port) && all.Any(own => own.Host == endpoint.Host);
    }

    private static bool IsListenedAt(SourceEndpoint endpoint, TenetOptions options)
    {
        IPAddress[] listened = [.. options.ListenClientUrls.Where(url => !url.IsSocketFile && url.PortNumber() == endpoint.Port).SelectMany(AddressesOf)];
        return listened.Length > 0 && Resolve(endpoint.Host).Intersect(listened).Any();
    }

    private static IEnumerable<IPAddress> AddressesOf(EtcdUrl url)
    {
        IPAddress address = IPAddress.TryParse(url.Host, out IPAddress? literal) ? literal : IPAddress.Loopback;
        if (!address.Equals(IPAddress.Any) && !address.Equals(IPAddress.IPv6Any))
            return [address];
        return NetworkInterface.GetAllNetworkInterfaces().SelectMany(static one => one.GetIPProperties().UnicastAddresses).Select(static one => one.Address);
    }

    private static IPAddress[] Resolve(string host)
    {
        try
        {
            return Dns.GetHostAddressesAsync(host).WaitAsync(LookupMax).GetAwaiter().GetResult();
        }
        catch (Exception failure) when (failure is SocketException or TimeoutException or ArgumentException)
        {
            return [];
        }
    }
}
