using Tenet.Foundation;
using Tenet.Protocol.Errors;
using Tenet.Raft;
using Tenet.Server.Errors;
using Tenet.Server.Messages;

namespace Tenet.Server.Consensus;

/// <summary>Sends this member's bound proposals, and finds those that will never be applied, so that they can be proposed again.</summary>
/// <remarks>
/// <para>
/// The rule: a request is proposed again only after this member has applied every entry at which its last proposal could stand. Had the request been
/// there, the apply loop would have answered it. So it takes effect once, and no waiting time has a part in that.
/// </para>
/// <para>
/// Two things end the stretch of the log at which a proposal could stand. One is its term: only the leader of that term appends it, and nobody passes it
/// on, so it cannot follow an entry of a later term. The other is a receipt: the leader takes each sender's proposals only in the order of their numbers,
/// and a receipt names the last number that it has taken and the end of its log. A proposal without entries asks for one, and so shuts out all earlier
/// ones that are still on their way. That covers a message that is lost while the leader stays.
/// </para>
/// <para>
/// A snapshot skips entries, so after one it stays unknown what became of the proposals before it. tests/models checks the rule, and docs/spec/writes.md
/// has the messages. Belongs to the consensus loop.
/// </para>
/// </remarks>
internal sealed class BoundProposals(LocalMember member, EngineState state, RaftNode node, PendingRequests pending, ProposalIntake intake)
{
    /// <summary>Asking costs one small message, and proposes nothing again that has arrived. So it may be early.</summary>
    private readonly long _askAfter = member.Clock.TimestampsOf(2 * member.Options.HeartbeatInterval);

    /// <summary>Begins above the numbers of earlier starts, unless the clock has gone back. A receipt corrects that.</summary>
    private ulong _number = (ulong)Math.Max(0, member.Clock.GetUtcNow().ToUnixTimeMilliseconds()) << 10;

    /// <summary>Waits until its index is applied.</summary>
    private ProposalReceipt? _receipt;

    private ulong _appliedTerm;
    private long _nextAskAt = long.MinValue;
    private List<PendingRequest>? _dead;

    /// <summary>Sends the leader a proposal. That may be this member.</summary>
    /// <param name="entries">The entries; none to ask for a receipt.</param>
    /// <param name="checkedIndex">See <see cref="Proposal.CheckedIndex"/>.</param>
    /// <returns>Its number; 0 if this member leads and takes none now.</returns>
    public ulong Send(Entry[] entries, ulong checkedIndex)
    {
        Proposal proposal = new(node.Lead, node.Id, entries) { Term = node.Term, Number = ++_number, CheckedIndex = checkedIndex };
        if (node.Role == RaftRole.Leader)
            return Take(proposal) == StepResult.Accepted ? proposal.Number : 0;
        node.Send(proposal);
        return proposal.Number;
    }

    /// <summary>Handles a bound proposal of any member.</summary>
    public StepResult Take(Proposal proposal)
    {
        StepResult result = intake.Take(proposal, out ProposalReceipt? receipt);
        if (receipt?.To == node.Id)
            OnReceipt(receipt);
        else if (receipt is not null)
            node.Send(receipt);
        return result;
    }

    /// <summary>A receipt is true whenever it arrives, also if it was meant for an earlier start.</summary>
    public void OnReceipt(ProposalReceipt receipt)
    {
        if (receipt.Term != node.Term)
            return;
        _number = Math.Max(_number, receipt.Number);

        // If each newer one replaced it, a member that lags would never reach the index.
        if (_receipt?.Term != receipt.Term)
            _receipt = receipt;
    }

    /// <summary>Asks for a receipt if a proposal has waited for a while.</summary>
    public void OnTick(long now)
    {
        if (pending.Count == 0 || node.Lead == 0 || _receipt?.Term == node.Term || now < _nextAskAt)
            return;
        if (Bound(request => request.ProposedInTerm == node.Term && now - request.ProposedAt >= _askAfter).Count == 0)
            return;
        _nextAskAt = now + _askAfter;
        Send([], checkedIndex: 0);
    }

    /// <summary>Must be called before the applied index reaches the snapshot.</summary>
    public void OnSnapshot(ulong term) => Bound(request => request.ProposedInTerm <= term).ForEach(static request => request.MayBeInSnapshot = true);

    /// <summary>An entry or a snapshot of this term has been applied.</summary>
    public void OnTermApplied(ulong term)
    {
        if (term <= _appliedTerm)
            return;
        _appliedTerm = term;
        Settle(Bound(request => request.ProposedInTerm < term), hasTermEnded: true);
    }

    /// <summary>The requests to propose again, in their first order; null if there are none.</summary>
    public List<PendingRequest>? TakeDead()
    {
        if (_receipt is { } receipt && receipt.Index <= state.AppliedIndex)
        {
            _receipt = null;
            Settle(Bound(request => request.ProposedInTerm == receipt.Term && request.ProposalNumber <= receipt.Number), hasTermEnded: false);
        }

        List<PendingRequest>? dead = _dead;
        _dead = null;
        dead?.Sort(static (one, other) => one.Id.CompareTo(other.Id));
        return dead;
    }

    private List<PendingRequest> Bound(Func<PendingRequest, bool> condition) => pending.Proposed(request => request.ProposalNumber != 0 && condition(request));

    private void Settle(List<PendingRequest> unanswered, bool hasTermEnded)
    {
        foreach (PendingRequest request in unanswered)
        {
            (request.ProposedInTerm, request.ProposalNumber) = (0, 0);
            if (RefusalOf(request, hasTermEnded) is not { } refusal)
                (_dead ??= []).Add(request);
            else if (pending.Refuse(request.Id, refusal))
                member.Metrics.ProposalsFailed.Increment();
        }
    }

    /// <summary>A change of membership is not proposed again, because its checks were made for the cluster as it was.</summary>
    private static EtcdError? RefusalOf(PendingRequest request, bool hasTermEnded)
    {
        if (request is { MayBeInSnapshot: false, Change: null })
            return null;
        if (hasTermEnded)
            return EtcdErrors.TimeoutDueToLeaderFail;
        return request.MayBeInSnapshot ? EtcdErrors.Timeout : MemberErrors.ProposalDropped;
    }
}
