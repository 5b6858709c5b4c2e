using Tenet.Raft;
using Tenet.Server.Messages;
using Tenet.Server.Peers;

namespace Tenet.Server.Consensus;

/// <summary>
/// Tells a new leader whether another member may still take itself for the leader, and renew leases without asking a majority (docs/adr/0003).
/// Any voter may: this member may have missed whole terms, and cannot see whether its voters have waited for an election timeout.
/// </summary>
/// <remarks>Belongs to the consensus loop.</remarks>
internal sealed class FormerLeaders(EngineState state, IPeerTransport peers, RaftNode node)
{
    private readonly HashSet<ulong> _unheard = [];
    private ulong _term;

    // It may have been removed since, and the transport forgets removed members.
    private ulong? _lastUnconfirmedLeader;

    /// <summary>The role or the leader has changed. Called before that is published.</summary>
    public void OnSoftState(SoftState softState, ConfState configuration)
    {
        if (softState.Role == RaftRole.Leader)
            Begin(configuration);
        if (softState.Lead != 0)
            _lastUnconfirmedLeader = RenewsUnconfirmed(softState.Lead) ? softState.Lead : null;
    }

    /// <summary>A member that has answered in this term leads no earlier one, whatever its vote.</summary>
    public void OnVote(VoteResponse vote, ConfState configuration)
    {
        if (vote.PreVote || vote.Term != node.Term)
            return;
        Begin(configuration);
        _unheard.Remove(vote.From);
        state.FormerLeaderMayRenew = _unheard.Count > 0;
    }

    private void Begin(ConfState configuration)
    {
        if (_term == node.Term)
            return;
        _term = node.Term;
        _unheard.Clear();
        _unheard.UnionWith(configuration.Voters.Where(RenewsUnconfirmed));
        if (_lastUnconfirmedLeader is { } last)
            _unheard.Add(last);
        state.FormerLeaderMayRenew = _unheard.Count > 0;
    }

    private bool RenewsUnconfirmed(ulong id) => id != node.Id && !peers.ConfirmsRenewals(id);
}
