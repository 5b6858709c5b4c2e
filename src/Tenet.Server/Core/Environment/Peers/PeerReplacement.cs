using Tenet.State.Members;

namespace Tenet.Server.Peers;

/// <summary>The new member in the place of a <see cref="LostMember"/>.</summary>
/// <param name="MemberId">Its id.</param>
/// <param name="ClusterId">Its cluster.</param>
/// <param name="Members">The members of the cluster, with the new one.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PeerReplacement(ulong MemberId, ulong ClusterId, IReadOnlyList<ClusterMember> Members);
