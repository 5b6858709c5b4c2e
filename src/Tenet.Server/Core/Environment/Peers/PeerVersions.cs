namespace Tenet.Server.Peers;

/// <summary>The versions that a peer reports.</summary>
/// <param name="Server">Its own, for example 3.5.30.</param>
/// <param name="Cluster">The one in force; null while not decided.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PeerVersions(Version Server, Version? Cluster);
