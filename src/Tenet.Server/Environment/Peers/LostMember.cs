namespace Tenet.Server.Peers;

/// <summary>A member whose data is damaged or lost, and that asks to be replaced.</summary>
/// <param name="Id">Its id; 0 if it does not know it.</param>
/// <param name="ClusterId">The cluster that it belongs to; 0 if it does not know it.</param>
/// <param name="PeerUrls">The peer URLs that it advertises.</param>
/// <param name="WasAsked">True if it has asked before and had no answer. It may have been removed then without being added again.</param>
public sealed record LostMember(ulong Id, ulong ClusterId, IReadOnlyList<string> PeerUrls, bool WasAsked)
{
    /// <summary>True if it was a learner, as far as it knows. Used only if it has been removed already.</summary>
    public bool IsLearner { get; init; }
}
