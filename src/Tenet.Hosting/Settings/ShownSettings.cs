using System.Text.RegularExpressions;
using Tenet.Protocol.Findings;

namespace Tenet.Hosting.Settings;

/// <summary>
/// The settings as logs, errors and bug reports may have them. Free text is hidden unless it is listed here, so a new flag leaks nothing.
/// Nothing shows the arguments themselves: they may have a join token, or belong to a host program.
/// </summary>
internal static partial class ShownSettings
{
    public const string Hidden = "***";

    private static readonly string[] HarmlessEndings = ["-file", "-dir", "-urls"];

    private static readonly string[] Harmless =
    [
        "name", "cluster-name", "initial-cluster", "initial-cluster-state", "cluster-version", "memory-limit", "auto-compaction-mode", "auto-compaction-retention", "feature-gates",
        "cipher-suites", "tls-min-version", "tls-max-version", "metrics", "logger", "log-level", "log-format", "log-outputs", "audit-log", "host-whitelist",
        "discovery-endpoints", "discovery-cert", "discovery-key", "discovery-cacert", "discovery-srv", "discovery-srv-name", "distributed-tracing-address",
        "listen-addr", "endpoints", "insecure-discovery", "retry-delay",
    ];

    /// <summary>What the debug pages have in place of a command line.</summary>
    public static string Program => AppDomain.CurrentDomain.FriendlyName;

    /// <summary>NAME=VALUE for each flag that is set.</summary>
    public static string[] Of(FlagValues flags) =>
        [.. Given(flags).Select(name => $"{name}={Value(name, flags.Text(name))}").Order(StringComparer.Ordinal)];

    /// <summary>The value of a flag of the member or of the gateway.</summary>
    public static string Value(string name, string value) =>
        value.Length == 0 || value == FlagTable.Find(name)?.Default || IsHarmless(name) ? Phrases.WithoutUrlSecrets(OtherSetting().Replace(value, Hidden)) : Hidden;

    /// <summary>A word that stands where a name belongs. A value may follow the name after a wrong separator.</summary>
    public static string Name(string word) => AfterName().Replace(word, "$1" + Hidden);

    /// <summary>A value that was refused. It may be another setting that has slipped here, a token, or a URL with a password.</summary>
    public static string Refused(string value) => value.Contains('@') ? Hidden : AfterValue().Replace(value, "$1" + Hidden);

    /// <summary>The reason why a value was refused, which may quote it or the items of its list.</summary>
    public static string Reason(string reason, string value) => value.Contains('@') && reason.Contains('@')
        ? "a value with @ is not valid here. A URL takes no user and password"
        : value.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            .Where(static item => Refused(item) != item)
            .Aggregate(reason, static (text, item) => text.Replace(item, Refused(item), StringComparison.OrdinalIgnoreCase));

    /// <summary>The message of a check, which may quote a flag, an item of its list, or one side of such an item.</summary>
    public static string Message(string message, FlagValues flags)
    {
        foreach (string name in Given(flags).Where(IsHarmless))
        {
            (string value, string shown) = (flags.Text(name), Value(name, flags.Text(name)));
            foreach (string part in value.Split([',', '='], StringSplitOptions.TrimEntries).Prepend(value).Where(part => !shown.Contains(part, StringComparison.Ordinal)))
                message = message.Replace(part, part == value ? shown : Hidden, StringComparison.Ordinal);
        }

        return message;
    }

    private static IEnumerable<string> Given(FlagValues flags) => FlagTable.All.Where(flag => flag.AliasOf is null && flags.IsGiven(flag.Name)).Select(static flag => flag.Name);

    private static bool IsHarmless(string name) => FlagTable.Find(name) is var flag && (flag is { Kind: not FlagKind.Text } || Harmless.Contains(flag?.AliasOf ?? name)
        || HarmlessEndings.Any(ending => name.EndsWith(ending, StringComparison.Ordinal)));

    /// <summary>A missing quote or line break puts the next flag or variable into a value. A key may be given in place of its path.</summary>
    [GeneratedRegex(@"(\s+[A-Z_]+=|(^|\s+)--).*", RegexOptions.Singleline)]
    private static partial Regex OtherSetting();

    [GeneratedRegex(@"([^-\w.]).+", RegexOptions.Singleline)]
    private static partial Regex AfterName();

    [GeneratedRegex(@"(?<=\S)([\s=?#]).+", RegexOptions.Singleline)]
    private static partial Regex AfterValue();
}
