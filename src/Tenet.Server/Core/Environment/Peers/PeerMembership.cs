using Tenet.State.Members;

namespace Tenet.Server.Peers;

/// <summary>The membership that a peer reports.</summary>
/// <param name="ClusterId">The cluster.</param>
/// <param name="Members">Its members.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PeerMembership(ulong ClusterId, IReadOnlyList<ClusterMember> Members);
