namespace Tenet.Client;

/// <summary>How bad a <see cref="ClusterFinding"/> is. Higher is worse.</summary>
public enum FindingLevel
{
    /// <summary>It is worth knowing, and no problem.</summary>
    Info,

    /// <summary>Something could not be checked.</summary>
    Unknown,

    /// <summary>The cluster works, but needs a person soon.</summary>
    Warning,

    /// <summary>Clients are refused, or data is in danger.</summary>
    Critical,
}
