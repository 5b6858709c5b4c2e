namespace Tenet.Server.Peers;

/// <summary>A member whose data is damaged or lost, and that asks to be replaced.</summary>
/// <param name="Id">Its id; 0 if it does not know it.</param>
/// <param name="ClusterId">The cluster that it belongs to; 0 if it does not know it.</param>
/// <param name="PeerUrls">The peer URLs that it advertises.</param>
/// <param name="WasAsked">Ignored. Only the cluster's own record of a replacement lets a removed member come back.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LostMember(ulong Id, ulong ClusterId, IReadOnlyList<string> PeerUrls, bool WasAsked)
{
    /// <summary>Ignored. The cluster knows whether it was a learner.</summary>
    public bool IsLearner { get; init; }

    /// <summary>True if it has no log at all. Then it may become a member that was added at its URLs and has not started.</summary>
    internal bool IsEmpty { get; init; }

    /// <summary>The number that its process shows at its peer URLs (<see cref="PeerStanding.Process"/>); 0 from an older version.</summary>
    internal ulong Process { get; init; }
}
