using Tenet.Protocol.Findings;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Messages;
using Tenet.Server.Peers;
using Tenet.State.Members;

namespace Tenet.Server.Findings;

/// <summary>Whether the member has a leader, does its work, and reaches its peers.</summary>
internal sealed class ConsensusRules(LocalMember member, EngineState state, IPeerTransport peers, MemberStore members) : IFindingRules
{
    /// <summary>Longer than an ordinary restart of a peer, or a burst of writes.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(15);

    public IEnumerable<Symptom> Look()
    {
        if (state.Lead == 0)
            yield return new(CommonFindings.NoLeader()) { IsPublic = true };
        ulong committed = state.CommittedIndex;
        if (CommonFindings.Behind(member.Options.Name, committed - Math.Min(committed, state.AppliedIndex)) is { } behind)
            yield return new(behind) { IsPublic = true, Patience = Patience };

        // A fork is shut out on purpose, and has a finding of its own.
        foreach (ClusterMember peer in members.Current.Members.Where(other => other.Id != member.MemberId && !state.Forks.Contains(other.Id)))
        {
            if (peers.ConnectedSince(peer.Id) is null)
                yield return new(Unreachable(peer)) { IsPublic = true, Patience = Patience };
        }
    }

    private static string NameOf(ClusterMember peer) => peer.Name.Length > 0 ? peer.Name : peer.HexId;

    private static Finding Unreachable(ClusterMember peer) => Finding.Of(
        "peer-unreachable", Levels.Warning, $"No connection to {NameOf(peer)}",
        $"No messages of Raft pass to or from {NameOf(peer)} at {string.Join(", ", peer.PeerUrls)}.",
        "Check that it runs. Then check the network, the firewall and the certificates between the peer URLs.",
        peer.HexId);
}
