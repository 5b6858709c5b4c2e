namespace Tenet.App.Kubernetes;

/// <summary>
/// Turns the upkeep on for a new installation, and leaves an upgraded one as it is. A template cannot tell them apart, so the founder writes the answer into
/// the mark. The kubelet passes it on in variables, because a member with data must start without the API server.
/// </summary>
internal static class ChartUpkeep
{
    /// <summary>What the chart renders unless its value is <c>auto</c>. An older image thus still compacts.</summary>
    private const string OneHour = "--auto-compaction-retention=1h";

    private const string DataFlag = "--data-dir=";

    public static bool IsNewInstallation(string[] flags, Func<string, string?> variable)
    {
        if (variable("FOUNDED_CLUSTER") is not null)
            return variable("FOUNDED_UPKEEP") == "auto";
        string? data = flags.LastOrDefault(static flag => flag.StartsWith(DataFlag, StringComparison.Ordinal));
        return data is not null && !Directory.Exists(Path.Combine(data[DataFlag.Length..], "member"));
    }

    /// <summary>The flags of a new installation. Those of <c>extraArgs</c> come later, and win.</summary>
    public static string[] TurnOn(string[] flags, Func<string, string?> variable)
    {
        bool isDecided = variable("DEFAULT_UPKEEP") != "new" || variable("ETCD_UPKEEP") is not null || flags.Any(static flag => flag.StartsWith("--upkeep", StringComparison.Ordinal));
        int place = Array.IndexOf(flags, OneHour);
        return isDecided || place < 0 ? flags : [.. flags[..place], "--upkeep=auto", .. flags[(place + 1)..]];
    }
}
