using Tenet.Server.Peers;
using Tenet.State.Members;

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

    /// <summary>
    /// True if a majority of the voters has run without this member's number, and so can have taken writes of its own. It may have no number at all:
    /// a cluster draws one only when all members answer.
    /// </summary>
    public static bool HasMajority(PeerSurvey survey, Lineage own, IReadOnlyList<ClusterMember> members)
    {
        ClusterMember[] voters = [.. members.Where(static member => !member.IsLearner)];
        int without = voters.Count(voter => survey.Of(voter) is { } peer && HasRun(peer) && peer.History != own.SharedHistory);
        return own.SharedHistory != 0 && without > voters.Length / 2;
    }

    public static string Advice(MemberOptions options) =>
        "the other members have another history with the same cluster ID: the cluster was founded or restored again without this member's data. "
        + "Keep this member stopped until you have chosen one. "
        + "To go back to this data, stop the others, and start them with their earlier disks or this member with --force-new-cluster. "
        + $"To go on with theirs, move {options.MemberDirectory} elsewhere and start this member again; if they were restored, first restore it in the same way";

    /// <summary>A member has client URLs once its cluster has committed an entry. An empty one that waits for its peers has none, and needs this member.</summary>
    private static bool HasRun(PeerStanding peer) =>
        peer is { Heals: true, IsDamaged: false } && peer.Members.Any(listed => listed.Id == peer.MemberId && listed.ClientUrls.Count > 0);
}
