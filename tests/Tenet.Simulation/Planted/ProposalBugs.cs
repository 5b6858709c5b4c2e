using Tenet.Raft;
using Tenet.Server;
using Tenet.Server.Loops;
using Tenet.Server.Messages;

namespace Tenet.Simulation.Planted;

/// <summary>A proposal counts as dead as soon as a receipt covers it, before the member has applied what the leader had.</summary>
internal sealed class ProposedAgainTooEarly : MessageBug
{
    public override Message Receives(Message message) => message is ProposalReceipt receipt ? receipt with { Index = Math.Min(receipt.Index, 1) } : message;
}

/// <summary>A proposal counts as dead as soon as its member is in a later term, although the next leader may have it.</summary>
internal sealed class ProposedAgainAtNewTerm : PlantedBug
{
    public override void AfterTurn(Member member, ITurn turn)
    {
        foreach (PendingRequest request in member.Engine.Requests.Pending.Proposed(request => request.Change is null && request.ProposedInTerm < member.Engine.Node.Term))
        {
            request.ProposedInTerm = 0;
            member.Engine.Consensus.Proposals.TryPost(request);
        }
    }
}

/// <summary>A member takes its proposals for plain ones, and gives them up after a change of leader.</summary>
internal sealed class NeverProposedAgain : PlantedBug
{
    public override void AfterTurn(Member member, ITurn turn) => member.Engine.Requests.Pending.Proposed(static _ => true).ForEach(static request => request.ProposalNumber = 0);
}

/// <summary>A leader that hands over passes bound proposals on to its successor, as it does plain ones.</summary>
internal sealed class BoundProposalPassedOn : MessageBug
{
    public override Message Receives(Message message) =>
        message is Proposal { Number: not 0, Entries.Count: > 0 } bound && Node?.IsTransferring == true ? new Proposal(bound.To, bound.From, bound.Entries) : message;
}

/// <summary>A leader takes a bound proposal whose number it has seen.</summary>
internal sealed class BoundProposalTakenTwice : MessageBug
{
    private readonly HashSet<(ulong From, ulong Term, ulong Number)> _seen = [];

    public override Message Receives(Message message) =>
        message is Proposal { Number: not 0, Entries.Count: > 0 } bound && !_seen.Add((bound.From, bound.Term, bound.Number)) ? new Proposal(bound.To, bound.From, bound.Entries) : message;
}

/// <summary>A member never hears that its proposal was lost, so the caller waits until its time is over.</summary>
internal sealed class ReceiptsIgnored : MessageBug
{
    public override Message Receives(Message message) => message is ProposalReceipt receipt ? receipt with { Index = ulong.MaxValue } : message;
}
