using Tenet.Hosting.Settings;

namespace Tenet.App.CommandLine;

/// <summary>A key of the configuration file: the value of a flag, or a map with its own keys.</summary>
/// <param name="Name">The key.</param>
/// <param name="Flag">The flag; null for a map, and for a key without a flag.</param>
internal sealed record ConfigurationKey(string Name, Flag? Flag)
{
    /// <summary>The keys of a map.</summary>
    public ConfigurationKey[] Below { get; init; } = [];

    /// <summary>True if the value may be a YAML list as well as a comma-separated text.</summary>
    public bool IsList { get; init; }

    /// <summary>
    /// For a key without an effect: the values that are accepted because they match Tenet's behaviour. Null for other keys.
    /// </summary>
    public string[]? HarmlessValues { get; init; }

    /// <summary>For a key that etcd 3.5 ignores and that existing files contain: the setting to use instead. Null for other keys.</summary>
    public string? Instead { get; init; }
}

/// <summary>
/// The keys of the configuration file (docs/spec/api.md, 6.4). They are the names of the flags, except for those that etcd puts into maps
/// and those without a key.
/// </summary>
internal static class ConfigurationKeys
{
    private static readonly string[] Lists =
    [
        "cipher-suites", "log-outputs", "discovery-endpoints", "client-cert-allowed-cn", "client-cert-allowed-hostname", "peer-cert-allowed-cn", "peer-cert-allowed-hostname",
    ];

    /// <summary>Flags without a key.</summary>
    private static readonly string[] FlagsOnly = ["config-file", "version", "help"];

    private static readonly ConfigurationKey[] Maps =
    [
        Map(
            "client-transport-security",
            Of("cert-file"), Of("key-file"), Of("client-cert-file"), Of("client-key-file"), Of("client-cert-auth"), Of("trusted-ca-file"), Of("auto-tls"),
            Of("allowed-hostname", "client-cert-allowed-hostname"),
            Of("allowed-cn", "client-cert-allowed-cn"),
            Without("skip-client-san-verification", "false", "true"),
            Retired("ca-file", "use trusted-ca-file")),
        Map(
            "peer-transport-security",
            Of("cert-file", "peer-cert-file"), Of("key-file", "peer-key-file"), Of("client-cert-file", "peer-client-cert-file"), Of("client-key-file", "peer-client-key-file"),
            Of("client-cert-auth", "peer-client-cert-auth"), Of("trusted-ca-file", "peer-trusted-ca-file"), Of("auto-tls", "peer-auto-tls"),
            Of("allowed-cn", "peer-cert-allowed-cn"), Of("allowed-hostname", "peer-cert-allowed-hostname"),
            Of("skip-client-san-verification", "peer-skip-client-san-verification"),
            Retired("ca-file", "use trusted-ca-file"), Retired("peer-client-cert-auth", "use client-cert-auth")),
        Map(
            "discovery-config",
            Of("token", "discovery-token"),
            Map(
                "client",
                Of("endpoints", "discovery-endpoints"), Of("request-timeout", "discovery-request-timeout"), Of("dial-timeout", "discovery-dial-timeout"),
                Of("keepalive-time", "discovery-keepalive-time"), Of("keepalive-timeout", "discovery-keepalive-timeout"),
                Without("max-request-bytes", "0"), Without("max-recv-bytes", "0"),
                Map(
                    "secure",
                    Of("cert", "discovery-cert"), Of("key", "discovery-key"), Of("cacert", "discovery-cacert"), Without("server-name", ""),
                    Of("insecure-transport", "discovery-insecure-transport"), Of("insecure-skip-tls-verify", "discovery-insecure-skip-tls-verify")),
                Map("auth", Of("username", "discovery-user"), Of("password", "discovery-password"), Without("token", "")))),
        Map("socket-options", Of("reuse-port", "socket-reuse-port"), Of("reuse-address", "socket-reuse-address")),
    ];

    /// <summary>Keys of etcd 3.4 and older.</summary>
    private static readonly ConfigurationKey[] Old =
    [
        Retired("debug", "use log-level"), Retired("log-package-levels", "use log-level"), Retired("log-output", "use log-outputs"),
        Retired("next-cluster-version-compatible", "it was used for the upgrade from etcd 3.4 to 3.5"),
    ];

    /// <summary>The top-level keys. Upper and lower case are not distinguished, as in etcd.</summary>
    public static IReadOnlyList<ConfigurationKey> Top { get; } = [.. FlagKeys(), .. Maps, .. Old];

    private static IEnumerable<ConfigurationKey> FlagKeys()
    {
        HashSet<string> elsewhere = new(FlagsOnly, StringComparer.Ordinal);
        foreach (ConfigurationKey map in Maps)
            AddFlags(map, elsewhere);
        return FlagTable.All.Where(flag => (flag.Standing != FlagStanding.Ignored || flag.Help.Length > 0) && !elsewhere.Contains(flag.Name))
            .Select(flag => Of(flag.Name))
            // In etcd 3.5 this key is spelled differently from its flag.
            .Append(Of("experimental-snapshot-catch-up-entries", "experimental-snapshot-catchup-entries"))
            .Append(Retired("grpc-additional-server-options", "it is for Go programs that embed etcd"));
    }

    private static void AddFlags(ConfigurationKey key, HashSet<string> flags)
    {
        if (key.Flag is not null)
            flags.Add(key.Flag.Name);
        foreach (ConfigurationKey below in key.Below)
            AddFlags(below, flags);
    }

    private static ConfigurationKey Map(string name, params ConfigurationKey[] below) => new(name, null) { Below = below };

    private static ConfigurationKey Of(string name, string? flag = null) => new(name, FlagTable.Find(flag ?? name)!) { IsList = Lists.Contains(flag ?? name) };

    private static ConfigurationKey Without(string name, params string[] harmless) => new(name, null) { HarmlessValues = harmless };

    private static ConfigurationKey Retired(string name, string instead) => new(name, null) { Instead = instead };
}
