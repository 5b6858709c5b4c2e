using Tenet.Protocol.Findings;

namespace Tenet.Hosting.Settings;

/// <summary>The flags as a bug report may have them. Free text is hidden unless it is listed here, so a new flag leaks nothing.</summary>
internal static class ShownSettings
{
    private static readonly string[] HarmlessEndings = ["-file", "-dir", "-urls"];

    private static readonly string[] Harmless =
    [
        "name", "cluster-name", "initial-cluster", "initial-cluster-state", "cluster-version", "memory-limit", "auto-compaction-mode", "auto-compaction-retention", "feature-gates",
        "cipher-suites", "tls-min-version", "tls-max-version", "metrics", "log-level", "log-format", "log-outputs", "audit-log",
    ];

    /// <summary>NAME=VALUE for each flag that is set.</summary>
    public static string[] Of(FlagValues flags) =>
        [.. FlagTable.All.Where(flag => flag.AliasOf is null && flags.IsGiven(flag.Name)).Select(flag => $"{flag.Name}={ValueOf(flag, flags)}").Order(StringComparer.Ordinal)];

    private static string ValueOf(Flag flag, FlagValues flags) => IsHarmless(flag) ? Phrases.WithoutUrlSecrets(flags.Text(flag.Name)) : "***";

    private static bool IsHarmless(Flag flag) =>
        flag.Kind != FlagKind.Text || Harmless.Contains(flag.Name) || HarmlessEndings.Any(ending => flag.Name.EndsWith(ending, StringComparison.Ordinal));
}
