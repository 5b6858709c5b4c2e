using System.Globalization;
using System.Net;
using Tenet.Hosting.Settings;
using Tenet.Server;

namespace Tenet.App.Setup;

/// <summary>Applies <c>--host</c> and <c>--port</c> to the URLs of a configuration. Further URLs that the operator has added stay.</summary>
/// <param name="stored">The configuration.</param>
/// <param name="host">Null to keep it.</param>
/// <param name="port">Null to keep it.</param>
internal sealed class MachineUrls(FlagValues stored, string? host, int? port)
{
    public const int PortsUsed = 3;

    private const string Metrics = "listen-metrics-urls";

    private static readonly string[] Advertised = ["advertise-client-urls", "initial-advertise-peer-urls"];
    private static readonly string[] Listened = ["listen-client-urls", "listen-client-http-urls", "listen-peer-urls", Metrics];

    private IEnumerable<string> FormerHosts => Advertised.Select(FormerHost).OfType<string>();

    public static bool IsLoopback(string host) => host == "localhost" || (IPAddress.TryParse(host, out IPAddress? address) && IPAddress.IsLoopback(address));

    /// <param name="given">The settings that have flags of their own.</param>
    public Dictionary<string, string> Changed(IEnumerable<string> given) => Advertised.Concat(Listened).Except(given)
        .Where(name => !Moved(name).SequenceEqual(UrlsOf(name)))
        .ToDictionary(static name => name, name => string.Join(',', Moved(name).Select(static url => url.IsSocketFile ? url.Text : $"{url.Scheme}://{url.Address}").Distinct()));

    private IEnumerable<EtcdUrl> Moved(string name) => UrlsOf(name).Select(url => url.IsSocketFile ? url : url with { Host = HostOf(name, url.Host), Port = PortOf(url) });

    /// <summary>In the order of the file, whose first URL is the one that the setup wrote.</summary>
    private IEnumerable<EtcdUrl> UrlsOf(string name) => stored.Text(name).Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries).Select(EtcdUrl.Parse);

    private string? FormerHost(string name) =>
        host is null || UrlsOf(name).Any(url => url.Host.Equals(host, StringComparison.OrdinalIgnoreCase)) ? null : UrlsOf(name).FirstOrDefault(static url => !url.IsSocketFile)?.Host;

    private string HostOf(string name, string present)
    {
        if (host is null || !FormerHosts.Contains(present))
            return present;
        if (Advertised.Contains(name))
            return present == FormerHost(name) ? host : present;
        if (IsLoopback(host))
            return host;

        // Metrics have no login, so they stay on loopback.
        if (IsLoopback(present))
            return name == Metrics ? present : "0.0.0.0";
        return IPAddress.TryParse(host, out _) ? host : throw new IOException($"this machine listens only at {present}. With a DNS name as --host, also give --{name}");
    }

    private string PortOf(EtcdUrl url)
    {
        int[] clientPorts = [.. UrlsOf("listen-client-urls").Select(static listened => listened.PortNumber()).OfType<int>()];
        if (port is not { } first || clientPorts.Length == 0 || clientPorts.Contains(first))
            return url.Port;
        return url.PortNumber() - clientPorts[0] is int offset and >= 0 and < PortsUsed ? (first + offset).ToString(CultureInfo.InvariantCulture) : url.Port;
    }
}
