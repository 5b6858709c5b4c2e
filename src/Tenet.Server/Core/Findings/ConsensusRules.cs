using Tenet.Protocol.Findings;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.State.Members;

namespace Tenet.Server.Findings;

/// <summary>Whether the member has a leader, does its work, and reaches its peers.</summary>
internal sealed class ConsensusRules(LocalMember member, IEngineView state, IPeerTransport peers, MemberStore members) : IFindingRules
{
    /// <summary>Three election timeouts, after which a member would call itself stalled.</summary>
    private const int LogDelayMax = 3 * Successor.StalledDelay;

    /// <summary>Longer than an ordinary restart of a peer, or a burst of writes.</summary>
    private static readonly TimeSpan MinDuration = TimeSpan.FromSeconds(15);

    /// <summary>A learner holds no election, so it remembers a leader that is long gone.</summary>
    private bool IsAbandonedLearner => members.Current.Find(member.MemberId) is { IsLearner: true } && peers.ConnectedSince(state.Lead) is null;

    public IEnumerable<Symptom> Look()
    {
        if (state.Lead == 0 || IsAbandonedLearner)
            yield return new(CommonFindings.NoLeader()) { IsPublic = true };
        Fitness fitness = state.Fitness;
        if (fitness.Stall is { } stall)
            yield return new(Stalled(stall)) { IsPublic = true };
        if (fitness.OneWayPeers.Select(members.Current.Find).OfType<ClusterMember>().ToArray() is [_, ..] lockedOut)
            yield return new(NotDialled(lockedOut)) { IsPublic = true };
        ulong committed = state.CommittedIndex;
        if (CommonFindings.Behind(member.Options.Name, committed - Math.Min(committed, state.AppliedIndex)) is { } behind)
            yield return new(behind) { IsPublic = true, MinDuration = MinDuration };

        // A fork is shut out on purpose, and has a finding of its own.
        foreach (ClusterMember peer in members.Current.Members.Where(other => other.Id != member.MemberId && !state.Forks.Contains(other.Id)))
        {
            if (peers.ConnectedSince(peer.Id) is null)
                yield return new(Unreachable(peer)) { IsPublic = true, MinDuration = MinDuration };
            else if (fitness.Successors.Any(voter => voter.Id == peer.Id && voter is { AwaitsSnapshot: false, LogDelay: > LogDelayMax }))
                yield return new(StoresNothing(peer)) { IsPublic = true, MinDuration = MemberFindings.Interval };
        }
    }

    public void Describe(MemberReport report)
    {
        IEnumerable<ulong> heard = state.IsLeader ? state.Fitness.Successors.Where(static voter => voter.Answers).Select(static voter => voter.Id) : [state.Lead.Value];
        report.HeardIds.AddRange(heard.Where(id => peers.ConnectedSince(id) is not null));
    }

    public static string NameOf(ClusterMember peer) => peer.Name.Length > 0 ? peer.Name : peer.HexId;

    private static Finding Unreachable(ClusterMember peer) => Finding.Of(
        "peer-unreachable", Levels.Warning, $"No connection to {NameOf(peer)}",
        $"{NameOf(peer)} cannot be reached at {string.Join(", ", peer.PeerUrls)}.",
        "Check that it runs. Then check the network, the firewall and the certificates between the peer URLs.",
        peer.HexId);

    private static Finding StoresNothing(ClusterMember peer) => Finding.Of(
        "peer-stalled", Levels.Warning, $"{NameOf(peer)} does not store entries",
        $"{NameOf(peer)} is connected to the leader, but does not confirm new entries in time. So it adds nothing to the quorum.",
        "Check its disk, and read its log.",
        peer.HexId);

    private static Finding Stalled(Stall stall) => Finding.Of(
        "stalled", stall.BlocksCalls ? Levels.Critical : Levels.Warning, "Work stands still", Phrases.Sentence(stall.Reason), Phrases.Sentence(stall.Advice), stall.Work.ToString());

    private Finding NotDialled(ClusterMember[] lockedOut) => Finding.Of(
        "peer-one-way", Levels.Warning, $"{member.Options.Name} cannot be dialled",
        $"It reaches {Phrases.Listed(lockedOut.Select(NameOf))}, but no connection comes back. So it gets no snapshot from there, and as leader no renewals of leases.",
        "Check the firewall, the DNS name and the certificate of its peer URL. If its log has lines `rejected connection`, the peer's own certificate is at fault.",
        member.MemberId.ToString());
}
