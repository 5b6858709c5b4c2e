using Tenet.Raft;

namespace Tenet.Server.Consensus;

/// <summary>
/// Starts an election at once when the process of the leader has ended (docs/adr/0003), instead of after an election timeout. The followers
/// forget the leader, so they grant pre-votes, and ask for them one after another. If the leader is alive after all, the others do not
/// grant them: the term stays, and the followers accept its next heartbeat.
/// </summary>
/// <remarks>Belongs to the consensus loop.</remarks>
/// <param name="node">The member's consensus core.</param>
/// <param name="usesPreVote">Whether it asks for pre-votes; without them a mistake would depose a healthy leader, so nothing is done.</param>
/// <param name="heartbeatInterval">In ticks of the member's clock.</param>
internal sealed class LeaderLoss(RaftNode node, bool usesPreVote, long heartbeatInterval)
{
    private ulong _term;

    /// <summary>When <see cref="Run"/> has something to do, as a timestamp.</summary>
    public long WakeAt { get; private set; } = long.MaxValue;

    /// <summary>The process of a member has ended.</summary>
    public void OnMemberEnded(ulong memberId, IReadOnlyList<ulong> voters, long now)
    {
        if (!usesPreVote || memberId == 0 || node.Role != RaftRole.Follower || node.Lead != memberId || !voters.Contains(node.Id))
            return;
        node.ForgetLeader();
        _term = node.Term;
        WakeAt = now + heartbeatInterval / 2 + Rank(memberId, voters) * heartbeatInterval;
    }

    /// <summary>Campaigns when its time has come, unless there is a leader or another candidate by then.</summary>
    public bool Run(long now)
    {
        if (now < WakeAt)
            return false;
        WakeAt = long.MaxValue;
        if (node.Role != RaftRole.Follower || node.Lead != 0 || node.Term != _term)
            return false;
        node.Campaign();
        return true;
    }

    /// <summary>The position of this member among the remaining voters, ordered by id, starting after the id of the lost leader.</summary>
    private int Rank(ulong lost, IReadOnlyList<ulong> voters)
    {
        int rank = 0;
        foreach (ulong voter in voters)
        {
            if (voter != lost && unchecked(voter - lost) < unchecked(node.Id - lost))
                rank++;
        }

        return rank;
    }
}
