using System.Globalization;
using System.Net;
using System.Net.NetworkInformation;

namespace Tenet.Foundation.Net.Names;

/// <summary>The settings of resolv.conf(5), with its defaults and limits.</summary>
internal sealed record ResolverSettings(IReadOnlyList<IPEndPoint> Servers, TimeSpan Timeout)
{
    private const int Port = 53;
    private static readonly TimeSpan StandardTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The search domains, tried in this order.</summary>
    public IReadOnlyList<string> Search { get; init; } = [];

    /// <summary>The number of dots from which a name is first tried without a search domain.</summary>
    public int Dots { get; init; } = 1;

    /// <summary>The number of rounds in which all servers are asked.</summary>
    public int Attempts { get; init; } = 2;

    /// <summary>True if each query starts with another server.</summary>
    public bool Rotates { get; init; }

    /// <summary>True if servers are asked over TCP only.</summary>
    public bool UsesTcp { get; init; }

    /// <summary>Reads the settings of the system from the file, or else the servers of its network interfaces.</summary>
    public static ResolverSettings OfSystem(string file)
    {
        ResolverSettings settings = Parse(SystemFile.ReadLines(file));
        if (settings.Servers.Count > 0)
            return settings;
        IPEndPoint[] servers = File.Exists(file) ? [] : OfInterfaces();
        return settings with { Servers = servers.Length > 0 ? servers : [new IPEndPoint(IPAddress.Loopback, Port)] };
    }

    public static ResolverSettings Parse(IEnumerable<string> lines)
    {
        List<IPEndPoint> servers = [];
        ResolverSettings settings = new(servers, StandardTimeout);
        foreach (string line in lines)
        {
            string[] words = line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
            if (words.Length < 2 || words[0][0] is '#' or ';')
                continue;
            settings = words[0] switch
            {
                "search" => settings with { Search = words[1..] },
                "domain" => settings with { Search = [words[1]] },
                "options" => words[1..].Aggregate(settings, WithOption),
                _ => settings,
            };
            if (words[0] == "nameserver" && IPAddress.TryParse(words[1], out IPAddress? address))
                servers.Add(new IPEndPoint(address, Port));
        }

        return settings;
    }

    /// <summary>The full names to try for a name, in this order.</summary>
    public IEnumerable<string> NamesOf(string name)
    {
        if (name.EndsWith('.'))
            return [name];
        IEnumerable<string> within = Search.Select(domain => $"{name}.{domain.Trim('.')}".TrimEnd('.') + ".");
        return name.Count(static one => one == '.') >= Dots ? within.Prepend(name + ".") : within.Append(name + ".");
    }

    private static ResolverSettings WithOption(ResolverSettings settings, string option)
    {
        string[] parts = option.Split(':', 2);
        int value = parts.Length == 2 && int.TryParse(parts[1], NumberStyles.None, CultureInfo.InvariantCulture, out int number) ? number : -1;
        return (parts[0], value) switch
        {
            ("ndots", >= 0) => settings with { Dots = Math.Min(value, 15) },
            ("timeout", >= 0) => settings with { Timeout = TimeSpan.FromSeconds(Math.Clamp(value, 1, 30)) },
            ("attempts", >= 0) => settings with { Attempts = Math.Clamp(value, 1, 5) },
            ("rotate", _) => settings with { Rotates = true },
            ("use-vc" or "usevc" or "tcp", _) => settings with { UsesTcp = true },
            _ => settings,
        };
    }

    /// <summary>Gets the DNS servers of the network interfaces. Skips site-local addresses, which Windows lists if no server is set; they never answer.</summary>
    private static IPEndPoint[] OfInterfaces() =>
    [
        .. NetworkInterface.GetAllNetworkInterfaces().Where(static one => one.OperationalStatus == OperationalStatus.Up)
            .SelectMany(static one => one.GetIPProperties().DnsAddresses).Where(static address => !address.IsIPv6SiteLocal)
            .Distinct().Select(static address => new IPEndPoint(address, Port)),
    ];
}
