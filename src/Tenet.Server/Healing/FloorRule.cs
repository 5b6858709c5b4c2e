using Tenet.Foundation;
using Tenet.Raft;
using Tenet.Server.Peers;
using Tenet.State.Members;

namespace Tenet.Server.Healing;

/// <summary>The rule by which a member that has forgotten keeps its ID (docs/adr/0014). <c>tests/models</c> checks it: change the model first.</summary>
internal static class FloorRule
{
    /// <param name="facts">What the member knows.</param>
    /// <param name="peers">What the members of its history have said since the loss.</param>
    /// <returns>Null if no floor is safe now.</returns>
    public static Floor? Take(StartFacts facts, PeerSurvey peers)
    {
        // A change that is not applied may have added a voter whom nobody lists yet.
        PeerStanding[] knowing = [.. peers.Standings.Where(static peer => peer.Remembers)];
        if (knowing.Any(static peer => peer.Position?.ChangeIndex > peer.AppliedIndex))
            return null;
        ClusterMember[] voters = [.. knowing.SelectMany(static peer => peer.Members).Where(static listed => !listed.IsLearner).DistinctBy(static listed => listed.Id)];
        List<LogPosition> positions = [];
        List<ulong> remembering = [];
        bool trustsLeader = false;

        // Every voter must answer, because only the candidate may know of a forgotten vote.
        foreach (ClusterMember voter in voters.Where(voter => voter.Id != facts.Own.MemberId))
        {
            PeerStanding? peer = peers.Of(voter);
            if (peer is { Position: { } position } && peer.MemberId == voter.Id && (peer.Remembers || (peer.HasForgotten && facts.ForgetfulPeers.Contains(voter.Id))))
                positions.Add(position);
            else if (peer is { Position: null, Remembers: true } && voter.Id == facts.Own.Leader && facts.LeaderTerm != 0)
                trustsLeader = true;
            else if (peer is not null || !facts.LostPeers.Contains(voter.Name))
                return null;
            if (peer is { Remembers: true })
                remembering.Add(voter.Id);
        }

        // With too few, a member that still led after the loss has every write of which a copy is left.
        if (remembering.Count == 0 || !(knowing.All(peer => MeetsEveryQuorum(remembering, peer.Members)) || remembering.Contains(facts.Own.Leader)))
            return null;
        ulong term = positions.Select(static position => position.Term).Append(facts.LeaderTerm).Max();
        ulong[] members = [.. knowing.SelectMany(static peer => peer.Members).Select(static listed => listed.Id).Distinct().Order()];
        if (!trustsLeader)
            return new Floor(term, Floor.Best(positions.Select(static position => position.Last))) { Members = members };

        // etcd and older versions do not say where their log ends, and send confirmed entries again only in a new term.
        return term == facts.LeaderTerm ? new Floor(term + 1, new EntryId(term + 1, 0), facts.Own.Leader) { Members = members } : null;
    }

    private static bool MeetsEveryQuorum(List<ulong> ids, IReadOnlyList<ClusterMember> members) =>
        2 * members.Count(listed => !listed.IsLearner && ids.Contains(listed.Id)) >= members.Count(static listed => !listed.IsLearner);
}
