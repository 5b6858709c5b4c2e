using System.Net;
using Tenet.Foundation.Logging;
using Tenet.Hosting.Settings;
using Tenet.Server;

namespace Tenet.App.CommandLine;

/// <summary>The settings of a container image. They rank below flags and variables, and do not count beside a configuration file.</summary>
internal static class ImageDefaults
{
    private const string Listen = "listen-client-urls";
    private const string Advertise = "advertise-client-urls";

    /// <summary>Whoever sets one of these guards the member. A plain port on all addresses would bypass that.</summary>
    private static readonly string[] Guards =
    [
        "cert-file", "key-file", "trusted-ca-file", "client-cert-auth", "auto-tls", "client-crl-file", "client-cert-allowed-cn", "client-cert-allowed-hostname",
        "peer-cert-file", "peer-trusted-ca-file", "peer-client-cert-auth", "peer-auto-tls", "same-user-only", "host-whitelist", "listen-client-http-urls",
    ];

    public static void Apply(IReadOnlyDictionary<string, string> environment, FlagValues values, bool hasFlags, ILog log)
    {
        if (values.Text("data-dir").Length == 0 && environment.GetValueOrDefault("TENET_DEFAULT_DATA_DIR") is { Length: > 0 } directory)
            Set(values, "data-dir", directory);
        if (environment.GetValueOrDefault("TENET_DEFAULT_CLIENT_PORT") is not { Length: > 0 } port)
            return;
        if (!values.IsGiven(Listen))
        {
            if (ReasonToStayClosed(values, hasFlags) is { } flag)
            {
                log.Warn($"listening for clients on localhost only, because of --{flag}; set --{Listen} to be reached from outside the container");
                return;
            }

            Set(values, Listen, $"http://0.0.0.0:{port}");
        }

        if (!values.IsGiven(Advertise) && values.Urls(Listen).Any(url => url.Text == $"http://0.0.0.0:{port}" || url.Text == $"http://127.0.0.1:{port}"))
            Set(values, Advertise, $"http://127.0.0.1:{port}");
    }

    private static string? ReasonToStayClosed(FlagValues values, bool hasFlags)
    {
        // A run without flags and client URLs opens the port in every release.
        if (!values.IsGiven(Advertise))
            return hasFlags ? GuardOf(values) : null;
        IReadOnlyList<EtcdUrl> urls = values.Urls(Advertise);
        bool asksForPlainPort = !urls.Any(static url => url.IsSecure) && urls.Any(IsOutside);
        return asksForPlainPort ? GuardOf(values) : Advertise;
    }

    private static string? GuardOf(FlagValues values) => Array.Find(Guards, name => values.Text(name) != FlagTable.Find(name)!.Default);

    private static bool IsOutside(EtcdUrl url)
    {
        if (url.IsSocketFile || url.Host.Equals("localhost", StringComparison.OrdinalIgnoreCase))
            return false;
        return !IPAddress.TryParse(url.Host, out IPAddress? address) || !IPAddress.IsLoopback(address);
    }

    private static void Set(FlagValues values, string name, string value)
    {
        if (values.Set(FlagTable.Find(name)!, value) is { } problem)
            values.Refuse(null, new FlagsRefusedException($"invalid default \"{value}\" for --{name}: {problem}"));
    }
}
