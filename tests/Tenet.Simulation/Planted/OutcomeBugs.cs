using System.Runtime.CompilerServices;
using Tenet.Server;
using Tenet.Server.Loops;
using Tenet.Server.Messages;

namespace Tenet.Simulation.Planted;

/// <summary>A full table of outcomes forgets without raising its horizon, so it takes a forgotten write for one that was never applied.</summary>
internal sealed class HorizonNotRaised : PlantedBug
{
    private ulong _horizon;

    public override void BeforeTurn(Member member, ITurn turn) => _horizon = HorizonOf(member.Engine.Data.Outcomes);

    public override void AfterTurn(Member member, ITurn turn)
    {
        if (turn.Name == "apply")
            HorizonOf(member.Engine.Data.Outcomes) = _horizon;
    }

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_horizon")]
    private static extern ref ulong HorizonOf(WriteOutcomes outcomes);
}

/// <summary>A member raises its horizon without a reason, so it cannot tell what it knows.</summary>
internal sealed class HorizonRaisedEarly : PlantedBug
{
    public override void AfterTurn(Member member, ITurn turn) => member.Engine.Data.Outcomes.StartAfter(member.Engine.State.AppliedIndex);
}
