using Tenet.Server;
using Tenet.Server.Loops;

namespace Tenet.Simulation.Planted;

/// <summary>Every member acts as the leader of a single-member cluster and answers linearizable reads without a read index round.</summary>
internal sealed class ReadWithoutRound : PlantedBug
{
    public override void AfterTurn(Member member, ITurn turn) => member.Engine.State.LeadsAlone = true;
}
