using Tenet.App.CommandLine;
using Tenet.Hosting.Settings;

namespace Tenet.App.Machines;

/// <summary>Says which keys of a configuration file a new member takes over from the member that admits it.</summary>
internal static class SharedSettings
{
    /// <summary>The beginnings of the keys that a plan replaces, or that are meant for a single start.</summary>
    private static readonly string[] Replaced = ["initial-cluster", "discovery", "force-new-cluster", "pki-dir", "backup-key-file", "read-only", "unsafe-"];

    private static readonly string[] OfOneMachine =
        ["name", "data-dir", "wal-dir", "listen-", "advertise-", "initial-advertise-", "distributed-tracing-instance-id", "leader-priority", "standby"];

    /// <summary>Any other text may name a file, a key, a host or the cluster itself.</summary>
    private static readonly string[] PlainTexts = ["memory-limit", "auto-compaction-", "backend-", "cipher-suites", "tls-m", "feature-gates", "metrics", "log-level", "log-format"];

    /// <summary>The switches that need such a text.</summary>
    private static readonly string[] OfOutputs = ["audit-log", "enable-log-rotation", "enable-distributed-tracing"];

    /// <summary>The flags that <c>tenet init</c> and <c>tenet join</c> can write into the file.</summary>
    public static IEnumerable<Flag> Writable => ConfigurationKeys.Top
        .Select(static key => key.Flag)
        .OfType<Flag>()
        .Where(static flag => flag is { Standing: FlagStanding.Served, AliasOf: null, Gate: null } && !IsAmong(Replaced, flag));

    public static Dictionary<string, string> Of(FlagValues flags) =>
        Writable.Where(flag => flags.IsGiven(flag.Name) && IsShared(flag, flags.Text(flag.Name))).ToDictionary(static flag => flag.Name, flag => flags.Text(flag.Name));

    /// <summary>Leaves out what this version does not know, or does not share.</summary>
    public static IEnumerable<KeyValuePair<string, string>> Known(IEnumerable<KeyValuePair<string, string>> received) =>
        received.Where(static setting => Writable.Any(flag => flag.Name == setting.Key && IsShared(flag, setting.Value)));

    /// <summary>True for a setting that cannot point at anything of the original cluster.</summary>
    public static bool FitsCopy(string name) => FlagTable.Find(name) is { } flag && (flag.Kind is FlagKind.Text or FlagKind.Urls ? IsAmong(PlainTexts, flag) : !IsAmong(OfOutputs, flag));

    private static bool IsShared(Flag flag, string value) =>
        !IsAmong(OfOneMachine, flag) || (flag.Name == "listen-metrics-urls" && value.Contains("://0.0.0.0:", StringComparison.Ordinal));

    private static bool IsAmong(string[] beginnings, Flag flag) => beginnings.Any(beginning => flag.Name.StartsWith(beginning, StringComparison.Ordinal));
}
