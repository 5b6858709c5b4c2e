namespace Tenet.Client;

/// <summary>The verdict on a cluster or its archive.</summary>
public enum HealthState
{
    /// <summary>No problem was found, but something could not be checked.</summary>
    Unknown,

    /// <summary>No member has a problem.</summary>
    Well,

    /// <summary>There is a problem that needs a person.</summary>
    Impaired,
}
