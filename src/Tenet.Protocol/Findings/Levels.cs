namespace Tenet.Protocol.Findings;

/// <summary>How bad a finding is.</summary>
internal static class Levels
{
    /// <summary>Clients are refused, or data is in danger.</summary>
    public const string Critical = "critical";

    /// <summary>The cluster works, but needs a person soon.</summary>
    public const string Warning = "warning";

    /// <summary>Something could not be learned. Only an observer says this.</summary>
    public const string Unknown = "unknown";

    /// <summary>No problem.</summary>
    public const string Info = "info";

    /// <summary>The metric that has the <see cref="Rank"/> of each finding.</summary>
    public const string Metric = "tenet_finding_level";

    /// <summary>Higher is worse.</summary>
    public static int Rank(string level) => level switch
    {
        Info => 0,
        Unknown => 1,
        Critical => 3,
        _ => 2,
    };

    public static string OfRank(string rank) => rank switch
    {
        "0" => Info,
        "3" => Critical,
        _ => Warning,
    };
}
