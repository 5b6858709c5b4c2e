using Tenet.Server;
using Tenet.Server.Loops;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Planted;

/// <summary>Readiness asks only for a quorum of heartbeats, which wait for no disk.</summary>
internal sealed class ReadyByHeartbeats : PlantedBug
{
    public override void AfterTurn(Member member, ITurn turn) => member.Engine.State.Fitness = member.Engine.State.Fitness with { Stall = null, ValidUntil = long.MaxValue };
}

/// <summary>A member takes every peer for connected both ways, so a priority makes a leader of one that others cannot reach.</summary>
internal sealed class ConnectionsAssumed : PlantedBug
{
    public override MemberEnvironment Decorate(MemberEnvironment environment)
    {
        ((SimTransport)environment.Peers).AssumesConnections = true;
        return environment;
    }
}
