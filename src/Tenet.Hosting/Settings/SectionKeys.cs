using System.Text.RegularExpressions;
using static Tenet.Hosting.Settings.FlagKind;

namespace Tenet.Hosting.Settings;

/// <summary>A key of a member's section in a .NET host: the value of a flag, or a group with its own keys.</summary>
/// <param name="Name">The key.</param>
/// <param name="Flag">The flag; null for a group. What only a host can set has a flag outside the table, named by the key's path.</param>
internal sealed record SectionKey(string Name, Flag? Flag)
{
    /// <summary>The keys of a group.</summary>
    public SectionKey[] Below { get; init; } = [];

    /// <summary>True if hints and the schema offer the key.</summary>
    public bool IsOffered => Flag is null or { Standing: FlagStanding.Served, AliasOf: null, Gate: null, InsteadInHost: null };
}

/// <summary>The keys of a member's section: every flag, and the names that <see cref="TenetServerOptions"/> has beside them.</summary>
internal static partial class SectionKeys
{
    public const string InMemory = nameof(TenetServerOptions.InMemory);
    public const string JoinExisting = nameof(TenetServerOptions.JoinExisting);

    /// <summary>The section of Tenet.Client, beside the keys of the member without a key.</summary>
    public const string Client = "Client";

    public static SectionKey ClientTls { get; } = Tls(nameof(ClientTls), files: "", checks: "client-");

    public static SectionKey PeerTls { get; } = Tls(nameof(PeerTls), files: "peer-", checks: "peer-");

    /// <summary>Of two names for a flag, messages prefer the first.</summary>
    public static IReadOnlyList<SectionKey> Top { get; } =
    [
        Of(nameof(TenetServerOptions.DataDirectory), "data-dir"),
        Of(nameof(TenetServerOptions.AdvertisePeerUrls), "initial-advertise-peer-urls"),
        new(InMemory, new(InMemory, Switch, "false", "Keep all data in memory, and listen only on URLs that are set. For tests and development.")),
        new(JoinExisting, new(JoinExisting, Switch, "false", "Join an existing cluster. The same as --initial-cluster-state=existing.")),
        ClientTls,
        PeerTls,
        .. FlagTable.All.Where(static flag => flag.Standing != FlagStanding.Ignored).Select(static flag => new SectionKey(flag.Setting, flag)),
    ];

    /// <summary>Finds a key in any spelling; null if there is none.</summary>
    public static SectionKey? Find(string name, IEnumerable<SectionKey> keys)
    {
        string letters = Letters(name);
        return keys.FirstOrDefault(key => key.Name.Equals(letters, StringComparison.OrdinalIgnoreCase));
    }

    /// <summary>Finds the key that a misspelt name means; null if none is near.</summary>
    public static SectionKey? FindMisspelt(string name, IReadOnlyList<SectionKey> keys)
    {
        IEnumerable<string> offered = keys.Where(static key => key.IsOffered).Select(static key => key.Name);
        return NearestName.FindMisspelt(Letters(name), offered) is { } meant ? Find(meant, keys) : null;
    }

    /// <summary>Replaces each <c>--flag</c> in a text by the name of its setting.</summary>
    /// <param name="text">A message or a help text.</param>
    /// <param name="written">The keys that the user wrote, by flag.</param>
    public static string Reword(string text, IReadOnlyDictionary<string, string>? written = null) => FlagInText().Replace(text, match =>
    {
        string flag = match.Value[2..];
        return written?.GetValueOrDefault(flag) ?? Top.FirstOrDefault(key => key.Flag?.Name == flag)?.Name ?? match.Value;
    });

    [GeneratedRegex("(?<=^|[ (])--[a-z0-9-]+")]
    private static partial Regex FlagInText();

    private static string Letters(string name) => name.Replace("-", "").Replace("_", "");

    private static SectionKey Of(string name, string flag) => new(name, FlagTable.Find(flag)!);

    /// <summary>The members of <c>TlsSettings</c>. etcd's flags for files and those for checks of the other side have different prefixes.</summary>
    private static SectionKey Tls(string group, string files, string checks)
    {
        SectionKey Own(string name, FlagKind kind, string help) => new(name, new($"{group}:{name}", kind, "", help));
        SectionKey Like(string name, string flag) => new(name, FlagTable.Find(flag)! with { Name = $"{group}:{name}" });
        return new(group, null)
        {
            Below =
            [
                Of("CertFile", files + "cert-file"),
                Of("KeyFile", files + "key-file"),
                Of("ClientCertFile", files + "client-cert-file"),
                Of("ClientKeyFile", files + "client-key-file"),
                Of("TrustedCaFile", files + "trusted-ca-file"),
                Of("ClientCertAuth", files + "client-cert-auth"),
                Of("UriIsName", checks + "cert-uri-identity"),
                Of("CrlFile", checks + "crl-file"),
                Of("AllowedCommonNames", checks + "cert-allowed-cn"),
                Of("AllowedHostnames", checks + "cert-allowed-hostname"),
                group == nameof(PeerTls)
                    ? Of("SkipClientSanVerification", "peer-skip-client-san-verification")
                    : Own("SkipClientSanVerification", Switch, "Accept client certificates from any address."),
                Own("ServerName", Text, "Name that a server's certificate must be valid for; empty means the host that was connected to."),
                Own("SkipServerVerification", Switch, "Accept any server certificate."),
                Like("CipherSuites", "cipher-suites"),
                Like("MinVersion", "tls-min-version"),
                Like("MaxVersion", "tls-max-version"),
            ],
        };
    }
}
