using Tenet.Raft;
using Tenet.Server;
using Tenet.Server.Loops;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Planted;

/// <summary>A bug that changes the messages which its member sends or receives.</summary>
internal abstract class MessageBug : PlantedBug
{
    protected SimTransport Transport { get; private set; } = null!;

    /// <summary>Null until the member has had a turn.</summary>
    protected RaftNode? Node { get; private set; }

    public sealed override MemberEnvironment Decorate(MemberEnvironment environment)
    {
        Transport = (SimTransport)environment.Peers;
        return environment;
    }

    public sealed override void BeforeTurn(Member member, ITurn turn) => Node = member.Engine.Node;
}
