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

    /// <summary>Gets the address of the network interface with a gateway; null if there is none.</summary>
    public static string? Find() => NetworkInterface.GetAllNetworkInterfaces()
        .Where(static one => one.OperationalStatus == OperationalStatus.Up)
        .Select(static one => one.GetIPProperties())
        .Where(static one => one.GatewayAddresses.Any(static gateway => gateway.Address.AddressFamily == AddressFamily.InterNetwork))
        .SelectMany(static one => one.UnicastAddresses)
        .FirstOrDefault(static one => one.Address.AddressFamily == AddressFamily.InterNetwork)?.Address.ToString();

    private static void Replace(FlagValues flags, string listening, string advertised, Func<string?> findHost)
    {
        Flag flag = FlagTable.Find(advertised)!;
        if (flags.Text(advertised) == flag.Default && flags.Urls(listening) is [{ Host: AllAddresses } first, ..] && findHost() is { } host)
            flags.Set(flag, $"http://{host}:{first.Port}");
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
