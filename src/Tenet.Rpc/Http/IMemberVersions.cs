namespace Tenet.Rpc.Http;

/// <summary>The versions that <c>/version</c> shows.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IMemberVersions
{
    /// <summary>The version of the program.</summary>
    string Server { get; }

    /// <summary>The cluster version, or null while it is undecided.</summary>
    string? Cluster { get; }

    /// <summary>The storage version, or null while it is unknown.</summary>
    string? Storage { get; }
}
