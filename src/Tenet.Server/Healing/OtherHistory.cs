using Tenet.Server.Peers;

namespace Tenet.Server.Healing;

/// <summary>
/// Tells a member's data from that of a cluster with the same IDs that was founded or restored again. Such data is not damaged, however much it
/// differs, and may be the only copy of its writes.
/// </summary>
internal static class OtherHistory
{
    /// <summary>True if peers that keep a history number have answered, and none of them has this member's.</summary>
    public static bool IsIn(PeerSurvey survey, Lineage own)
    {
        PeerStanding[] healers = [.. survey.Standings.Where(static peer => peer.Heals)];
        return own.SharedHistory != 0 && healers.Length > 0 && healers.All(peer => peer.History != own.SharedHistory);
    }

    public static string Advice(MemberOptions options) =>
        "the other members have another history with the same cluster ID: the cluster was founded or restored again without this member's data. "
        + "To go back to this data, stop the others and start them with their earlier disks. "
        + $"To go on with theirs, move {options.MemberDirectory} elsewhere and start this member again";
}
