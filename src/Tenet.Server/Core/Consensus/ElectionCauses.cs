using Tenet.Raft;
using Tenet.Server.Messages;

namespace Tenet.Server.Consensus;

/// <summary>Tells the elections that trouble has caused from planned hand-overs, and notes them in <see cref="LostLeaders"/> (docs/spec/fitness.md).</summary>
/// <remarks>
/// A leader that crashes forgets, and only a leader knows why it hands over. So the messages of an election carry what their sender knows.
/// Belongs to the consensus loop.
/// </remarks>
internal sealed class ElectionCauses(LostLeaders lost, FitnessMeter own)
{
    private (ulong Id, ulong Term) _leader;

    public static bool Concerns(Message message) => message is VoteRequest or VoteResponse or TimeoutNow;

    /// <summary>Called whenever Raft has news.</summary>
    public void OnLeader(ulong id, ulong term) => _leader = id == 0 ? _leader : (id, term);

    public void OnReceived(Message message)
    {
        lost.Add(message switch
        {
            VoteRequest request => request.LostLeaders,
            VoteResponse response => response.LostLeaders,
            TimeoutNow order => order.LostLeaders,
            _ => [],
        });
        if (EndsLeadership(message))
            NoteLoss();
    }

    /// <returns>The message with what this member knows.</returns>
    public Message OnSending(Message message)
    {
        if (EndsLeadership(message) || (message is TimeoutNow && own.OwnStall() is not null))
            NoteLoss();
        return (message, lost.Recent()) switch
        {
            (VoteRequest request, [_, ..] recent) => request with { LostLeaders = recent },
            (VoteResponse response, [_, ..] recent) => response with { LostLeaders = recent },
            (TimeoutNow order, [_, ..] recent) => order with { LostLeaders = recent },
            _ => message,
        };
    }

    /// <summary>Only the next term tells how a leadership has ended. A later one may follow a hand-over that this member has missed.</summary>
    private bool EndsLeadership(Message message) => message is VoteRequest { PreVote: false, Transfer: false } && _leader.Id != 0 && message.Term == _leader.Term + 1;

    private void NoteLoss() => lost.Add(new LostLeader(_leader.Id, _leader.Term, AgeSeconds: 0));
}
