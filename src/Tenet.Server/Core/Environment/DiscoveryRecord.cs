namespace Tenet.Server.Bootstrap;

/// <summary>A key of the discovery service.</summary>
/// <param name="Key">The key.</param>
/// <param name="Value">Its value.</param>
/// <param name="CreateRevision">The revision at which the key was created. It gives the order of registration.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record DiscoveryRecord(string Key, string Value, long CreateRevision);
