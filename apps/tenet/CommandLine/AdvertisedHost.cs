using System.Net.NetworkInformation;
using System.Net.Sockets;
using Tenet.Hosting.Settings;

namespace Tenet.App.CommandLine;

/// <summary>
/// If a member listens on all addresses and would be announced as localhost, it is announced with the machine's own address, as in etcd.
/// Other machines and containers could not reach it otherwise.
/// </summary>
internal static class AdvertisedHost
{
    private const string AllAddresses = "0.0.0.0";

    /// <summary>Replaces advertised URLs that others could not reach.</summary>
    public static void Complete(FlagValues flags, Func<string?> findHost)
    {
        Replace(flags, "listen-client-urls", "advertise-client-urls", findHost);
        if (!IsListedAsLocalhost(flags))
            Replace(flags, "listen-peer-urls", "initial-advertise-peer-urls", findHost);
    }

    /// <summary>Gets the address of the network interface with a gateway, IPv4 before IPv6; null if it cannot tell.</summary>
    public static string? Find()
    {
        if (RoutedAddresses(AddressFamily.InterNetwork) is [var first, ..])
            return first;

        // Of several IPv6 addresses, some may be temporary.
        return RoutedAddresses(AddressFamily.InterNetworkV6) is [var only] ? only : null;
    }

    private static string[] RoutedAddresses(AddressFamily family) => [.. NetworkInterface.GetAllNetworkInterfaces()
        .Where(static one => one.OperationalStatus == OperationalStatus.Up)
        .Select(static one => one.GetIPProperties())
        .Where(one => one.GatewayAddresses.Any(gateway => gateway.Address.AddressFamily == family))
        .SelectMany(static one => one.UnicastAddresses)
        .Where(one => one.Address.AddressFamily == family && !one.Address.IsIPv6LinkLocal)
        .Select(static one => one.Address.ToString())];

    private static void Replace(FlagValues flags, string listening, string advertised, Func<string?> findHost)
    {
        Flag flag = FlagTable.Find(advertised)!;
        if (flags.Text(advertised) == flag.Default && flags.Urls(listening) is [{ Host: AllAddresses } first, ..] && findHost() is { } host)
            flags.Set(flag, $"http://{(host.Contains(':') ? $"[{host}]" : host)}:{first.Port}");
    }

    /// <summary>True if the initial cluster lists this member as localhost. Another URL would contradict it, which etcd refuses.</summary>
    private static bool IsListedAsLocalhost(FlagValues flags)
    {
        string name = flags.Text("name");
        bool isNamedInList = flags.Text("initial-cluster").Length > 0 || name == FlagOptions.DefaultName;
        return isNamedInList && !FlagOptions.IsDiscovered(flags) && FlagOptions.InitialCluster(flags).Any(
            founder => founder.Name == name && founder.PeerUrls.Contains(FlagTable.Find("initial-advertise-peer-urls")!.Default));
    }
}
