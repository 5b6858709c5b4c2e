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
        ClusterMember[] voters = [.. knowing.SelectMany(static peer => peer.Voters).DistinctBy(static listed => listed.Id)];
        ClusterMember[] others = [.. voters.Where(voter => voter.Id != facts.Own.MemberId)];
        ulong[] remembering = [.. others.Where(other => peers.Of(other) is { Remembers: true }).Select(static other => other.Id)];

        // With too few, a member that still led after the loss has every write of which a copy is left.
        if (remembering.Length == 0 || !(knowing.All(peer => MeetsEveryQuorum(remembering, peer)) || remembering.Contains(facts.Own.Leader)))
            return null;
        LogPosition[] positions = [.. others.Select(other => PositionOf(other, facts, peers)).OfType<LogPosition>()];
        ulong term = positions.Select(static position => position.Term).Append(facts.LeaderTerm).Max();
        ulong[] members = [.. knowing.SelectMany(static peer => peer.Members).Select(static listed => listed.Id).Distinct().Order()];
        Floor floor = new(term, Floor.Best(positions.Select(static position => position.Last))) { Members = members };
        return others.Where(other => PositionOf(other, facts, peers) is null).ToArray() switch
        {
            // Every voter must answer, because only the candidate may know of a forgotten vote.
            [] => floor,

            // etcd and older versions do not say where their log ends, and send confirmed entries again only in a new term.
            [var leader] when leader.Id == facts.Own.Leader && peers.Of(leader) is { Position: null, Remembers: true } && term != 0 && term == facts.LeaderTerm =>
                floor with { Term = term + 1, Last = new EntryId(term + 1, 0), Trusted = leader.Id },

            // Two quorums of an even number of voters share two members, so a voter that was added and has not started may be silent. If it has just
            // begun to lead, the new term ends that.
            [{ Name: "" } added] when IsEvenAndAgreed(voters, knowing) && remembering.Count(id => id != added.Id) == voters.Length - 2 => floor with { Term = term + 1 },
            _ => null,
        };
    }

    /// <returns>Null if the voter has given no answer that counts.</returns>
    private static LogPosition? PositionOf(ClusterMember voter, StartFacts facts, PeerSurvey peers) => peers.Of(voter) switch
    {
        // A start that waits has no log, and may not know its ID.
        { Process: 0 } peer when peer.MemberId != voter.Id => null,
        { Remembers: true } peer => peer.Position,
        { HasForgotten: true } peer when facts.EarlierPeers?.Of(voter) is { HasForgotten: true } => peer.Position,
        _ => null,
    };

    private static bool MeetsEveryQuorum(ulong[] ids, PeerStanding peer) => 2 * peer.Voters.Count(voter => ids.Contains(voter.Id)) >= peer.Voters.Count();

    private static bool IsEvenAndAgreed(ClusterMember[] voters, PeerStanding[] knowing) => voters.Length % 2 == 0 && knowing.All(peer => peer.Voters.Count() == voters.Length);
}
