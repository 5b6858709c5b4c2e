using Tenet.Foundation;
using Tenet.Raft;
using Tenet.Server.Messages;

namespace Tenet.Server.Consensus;

/// <summary>Finds the messages that prove that this ID has run with more of a log than it has now. Raft must not see them.</summary>
/// <remarks>Belongs to the consensus loop.</remarks>
internal sealed class LossDetection(MemberOptions options, EngineState state, IHealing healing, RaftNode node)
{
    /// <returns>True if the message is such a proof, or may be one. The healing has been told then.</returns>
    public bool Proves(Message message, ConfState configuration)
    {
        // The election of a member that was down while a restore was confirmed would undo that restore.
        if (message is VoteRequest { LogTerm: > 1 } && node.LastIndex == healing.Log.BlankIndex && healing.Log.ReportUsedCandidate())
            return true;
        if (!options.SelfHeal || EvidenceIn(message, configuration) is not { } evidence)
            return false;
        healing.Log.ReportLoss(evidence);
        return true;
    }

    private LossEvidence? EvidenceIn(Message message, ConfState configuration)
    {
        // Nobody else can lead a cluster of one. The messages of removed members do not get here.
        bool leadsAlone = state.LeadsAlone && configuration.Voters is [var only] && only == node.Id;

        // Before its first election, the founder of a cluster of one has only the entry that adds itself. Nobody can know of it yet.
        bool foundsAlone = node is { Term: 1, LastIndex: 1 };
        if ((foundsAlone || (leadsAlone && message is Heartbeat or AppendEntries)) && message.From != node.Id && message.Term != 0)
            return new LossEvidence($"member {new MemberId(message.From)} is in a cluster with the same ID, of which this member knows nothing", IsFoundedAgain: true);

        // A heartbeat's commit index is never beyond what its receiver has confirmed.
        if (message is not Heartbeat heartbeat || heartbeat.Term < node.Term || heartbeat.Commit <= node.LastIndex || node.HasForgotten)
            return null;
        return new LossEvidence($"this member has confirmed entry {heartbeat.Commit} to the leader, but its log ends at entry {node.LastIndex}")
        {
            Leader = (heartbeat.From, heartbeat.Term),
        };
    }
}
