using Tenet.Raft;
using Tenet.Server;
using Tenet.Server.Loops;

namespace Tenet.Simulation.Planted;

/// <summary>A leader takes a configuration of one voter for its own, also when that voter is the other member and it was removed itself.</summary>
internal sealed class RemovedLeaderAnswersAlone : PlantedBug
{
    public override void AfterTurn(Member member, ITurn turn)
    {
        RaftNode node = member.Engine.Node;
        if (node.Role == RaftRole.Leader && node.Status.ConfState is { Voters: [var only], VotersOutgoing.Count: 0 } && only != node.Id)
            member.Engine.State.LeadsAlone = true;
    }
}
