using Tenet.Raft;

namespace Tenet.Simulation.Planted;

/// <summary>A leader takes itself and one follower for a majority, however many voters there are.</summary>
internal class ShortReadWithoutMajority : MessageBug
{
    public override Message Receives(Message message)
    {
        if (message is ReadIndexRequest read && Node is { Role: RaftRole.Leader } leader && read.AskedInTerm == leader.Term && leader.IdOf(leader.Commit).Term == leader.Term)
            Transport.Send([new ReadIndexResponse(read.From, leader.Id, leader.Term, leader.Commit, read.Entries)]);
        return message;
    }
}

/// <summary>
/// A follower asks its former leader, and vouches for that one's term. The leader answers on arrival, as in the base class. Among three
/// voters, that alone is right.
/// </summary>
internal sealed class ShortReadInStaleTerm : ShortReadWithoutMajority
{
    private (ulong Lead, ulong Term) _present;
    private (ulong Lead, ulong Term) _former;

    public override Message Sends(Message message)
    {
        if (message is not ReadIndexRequest read || read.AskedInTerm != Node?.Term)
            return message;
        if (read.AskedInTerm != _present.Term)
            (_former, _present) = (_present, (read.To, read.AskedInTerm));
        return _former.Lead != 0 ? read with { To = _former.Lead, AskedInTerm = _former.Term } : message;
    }

    public override Message Receives(Message message) =>
        message is ReadIndexResponse answer && answer.Term == _former.Term ? answer with { From = _present.Lead, Term = _present.Term } : base.Receives(message);
}
