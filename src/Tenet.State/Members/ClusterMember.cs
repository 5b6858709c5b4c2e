using Tenet.Foundation;

namespace Tenet.State.Members;

/// <summary>A member of the cluster, as all members know it.</summary>
/// <param name="Id">The member ID.</param>
/// <param name="PeerUrls">The URLs for other members.</param>
/// <param name="IsLearner">True if it is a learner, which has no vote.</param>
/// <param name="Name">The name; empty until its first start.</param>
/// <param name="ClientUrls">The URLs for clients; empty until its first start.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ClusterMember(ulong Id, IReadOnlyList<string> PeerUrls, bool IsLearner, string Name, IReadOnlyList<string> ClientUrls)
{
    /// <summary>The member ID as etcd prints it: lower-case hexadecimal without leading zeros.</summary>
    public string HexId => new MemberId(Id).ToString();

    /// <summary>True if both have the same values.</summary>
    public bool SameAs(ClusterMember other) =>
        Id == other.Id && IsLearner == other.IsLearner && Name == other.Name && PeerUrls.SequenceEqual(other.PeerUrls) && ClientUrls.SequenceEqual(other.ClientUrls);
}
