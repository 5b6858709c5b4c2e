using Tenet.Foundation.Logging;
using Tenet.Hosting.Settings;

namespace Tenet.App.CommandLine;

/// <summary>Sets flags from <c>ETCD_*</c> environment variables (docs/spec/api.md, 6.1).</summary>
internal static class EnvironmentVariables
{
    /// <summary>Variables that etcd uses, but that are not flags.</summary>
    private static readonly string[] Known = ["ETCD_UNSUPPORTED_ARCH", "ETCD_CONFIG_FILE", Version];

    private const string Version = "ETCD_VERSION";

    /// <summary>
    /// Sets the flags that are not on the command line. Returns null, or an empty text if a flag and its variable are both set, which ends
    /// the start.
    /// </summary>
    public static string? Apply(IReadOnlyDictionary<string, string> environment, FlagValues values, ILog log)
    {
        // Container images set this variable to the version of the program.
        if (environment.TryGetValue(Version, out string? version) && version.Length > 0)
            log.Warn("cannot set special environment variable", new("key", Version), new("value", ShownSettings.Refused(version)));
        List<string> conflicts = [];
        HashSet<string> onCommandLine = [.. FlagTable.All.Where(flag => values.IsGiven(flag.Name)).Select(static flag => flag.Name)];
        // A flag's own variable comes after that of an older name, and overrides it.
        foreach (Flag flag in FlagTable.All.OrderBy(static flag => flag.AliasOf is null).ThenBy(static flag => flag.Name, StringComparer.Ordinal))
        {
            if (!environment.TryGetValue(flag.Variable, out string? value) || value.Length == 0 || flag.Name is "version" or "help")
                continue;
            if (onCommandLine.Contains(flag.Name))
            {
                conflicts.Add(flag.Variable);
                continue;
            }

            if (values.Set(flag, value) is { } problem)
            {
                values.Refuse(flag, new FlagsRefusedException($"invalid value \"{ShownSettings.Refused(value)}\" for {flag.Variable}: {problem}"));
                continue;
            }

            log.Info("recognized and used environment variable", new("variable-name", flag.Variable), new("variable-value", ShownSettings.Value(flag.Name, value)));
        }

        ImageDefaults.Apply(environment, values, hasFlags: onCommandLine.Count > 0, log);
        foreach (string name in environment.Keys.Where(IsUnknown).Order(StringComparer.Ordinal))
            log.Warn("unrecognized environment variable", new LogField("environment-variable", $"{name}={ShownSettings.Hidden}"));
        if (conflicts.Count == 0)
            return null;
        // It is unclear which of the two is meant, and etcd refuses this as well.
        if (Configuration.Refusal(values) is { } refused)
            log.Warn("failed to verify flags", new LogField("error", refused.Message));
        foreach (string variable in conflicts)
        {
            log.Fatal(
                "conflicting environment variable is shadowed by corresponding command-line flag (either unset environment variable or disable flag))",
                new LogField("environment-variable", variable));
        }

        return "";
    }

    private static bool IsUnknown(string name) =>
        name.StartsWith("ETCD_", StringComparison.Ordinal) && !Known.Contains(name) && !FlagTable.All.Any(flag => flag.Variable == name);
}
