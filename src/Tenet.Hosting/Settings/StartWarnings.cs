using Tenet.Foundation.Logging;

namespace Tenet.Hosting.Settings;

/// <summary>Logs etcd's warnings at start, and warnings about old names of flags.</summary>
internal static class StartWarnings
{
    public static void Write(FlagValues flags, ILog log)
    {
        if (flags.Text("listen-client-http-urls").Length == 0)
            log.Warn("Running http and grpc server on single port. This is not recommended for production.");
        if (flags.Text("name") == "default")
        {
            log.Warn(
                "it isn't recommended to use default name, please set a value for --name. Note that etcd might run into issue when multiple members have the same default name",
                new LogField("name", "default"));
        }

        foreach (string note in OfOldFlags(flags).Concat(flags.Notes))
            log.Warn(note);
        if (!flags.AreFromFile)
        {
            RaisedTimeout(flags, "raft-read-timeout", log);
            RaisedTimeout(flags, "raft-write-timeout", log);
        }
    }

    /// <summary>Gets the warnings about flags that are renamed or have no effect. A .NET host gets these too.</summary>
    public static IEnumerable<string> OfOldFlags(FlagValues flags)
    {
        if (flags.IsGiven("max-snapshots"))
            yield return "--max-snapshots is deprecated in 3.6 and will be decommissioned in 3.8.";
        if (flags.IsGiven("v2-deprecation") && !FlagOptions.DropsV2Keys(flags))
            yield return "--v2-deprecation is deprecated and scheduled for removal in v3.8. The default value is enforced, ignoring user input.";
        foreach (Flag old in flags.OldNames)
        {
            string now = old.AliasOf is { } flag ? $"--{flag}" : $"--feature-gates={old.Gate}=true|false";
            string version = old.AliasOf == "warning-unary-request-duration" ? "3.6" : "3.5";
            yield return $"--{old.Name} is the name in etcd {version}, which etcd 3.7 does not accept. Use {now}.";
        }

        foreach (Flag retired in FlagTable.All.Where(flag => flag.Standing == FlagStanding.Retired && flags.IsGiven(flag.Name)))
            yield return StartChecks.RefusalOfRetired(flags, retired.Name) ?? $"--{retired.Name} is a flag of etcd 3.5 and has no effect: {retired.Help}";
        if (flags.Text("discovery-fallback") == "proxy")
            yield return "--discovery-fallback=proxy has no effect: only exit is supported";
    }

    private static void RaisedTimeout(FlagValues flags, string name, ILog log)
    {
        if (flags.Duration(name) < FlagOptions.ShortestPeerTimeout)
            log.Info($"{name} increased to minimum value: {GoDuration.Format(FlagOptions.ShortestPeerTimeout)}");
    }
}
