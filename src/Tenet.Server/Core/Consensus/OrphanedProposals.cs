using Tenet.Foundation;
using Tenet.Protocol.Errors;
using Tenet.Raft;
using Tenet.Server.Messages;

namespace Tenet.Server.Consensus;

/// <summary>
/// Answers the plain proposals that went to a leader which has been replaced, so that their callers do not wait for the request timeout. Only a leader
/// that is etcd or an earlier release gets plain ones.
/// </summary>
/// <remarks>
/// Such a proposal is never proposed again, and its refusal is a timeout, which leaves the outcome open: a former leader that wakes up passes
/// what it has received on to its successor. A leader that hands over does so at once, and those proposals must succeed. So they get half an
/// election timeout to reach this member's log, and then as long as it takes to apply that log. Belongs to the consensus loop.
/// </remarks>
internal sealed class OrphanedProposals(LocalMember member, EngineState state, RaftNode node, PendingRequests pending)
{
    private readonly long _grace = member.Clock.TimestampsOf(member.Options.ElectionTimeout / 2);
    private ulong _term;
    private long _graceEndsAt = long.MaxValue;
    private ulong? _lastChance;

    /// <summary>The first entry of a term has been applied, and with it all entries of earlier terms that will ever be committed.</summary>
    public void OnTermOpened(ulong term, long now)
    {
        if (term <= _term)
            return;
        _term = term;
        _graceEndsAt = now + _grace;
        _lastChance = null;
    }

    public void OnTick(long now)
    {
        if (now < _graceEndsAt)
            return;
        _lastChance ??= node.LastIndex;
        if (state.AppliedIndex < _lastChance)
            return;
        _graceEndsAt = long.MaxValue;
        foreach (PendingRequest request in pending.Proposed(request => request.ProposalNumber == 0 && request.ProposedInTerm < _term))
        {
            if (pending.Refuse(request.Id, EtcdErrors.TimeoutDueToLeaderFail))
                member.Metrics.ProposalsFailed.Increment();
        }
    }
}
