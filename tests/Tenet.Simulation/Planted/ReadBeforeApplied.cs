using Tenet.Raft;
using Tenet.Server;
using Tenet.Server.Loops;

namespace Tenet.Simulation.Planted;

/// <summary>A leader that has just become the only member answers reads before it has applied the entries committed with the former members.</summary>
internal sealed class ReadBeforeApplied : PlantedBug
{
    /// <summary>Short turns leave more time between the removal and the entries after it.</summary>
    public override MemberEnvironment Decorate(MemberEnvironment environment) => environment with { ApplyStepEntries = 1 };

    public override void AfterTurn(Member member, ITurn turn)
    {
        RaftNode node = member.Engine.Node;
        if (node.Role == RaftRole.Leader && node.Status.ConfState is { Voters: [var only], VotersOutgoing.Count: 0, Learners.Count: 0 } && only == node.Id)
            member.Engine.State.LeadsAlone = true;
    }
}
