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

    private static bool IsShared(Flag flag, string value) =>
        !IsAmong(OfOneMachine, flag) || (flag.Name == "listen-metrics-urls" && value.Contains("://0.0.0.0:", StringComparison.Ordinal));

    private static bool IsAmong(string[] beginnings, Flag flag) => beginnings.Any(beginning => flag.Name.StartsWith(beginning, StringComparison.Ordinal));
}
