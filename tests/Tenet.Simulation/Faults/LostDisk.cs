using Tenet.Foundation.Randomness;
using Tenet.Server;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Faults;

/// <summary>
/// A machine loses its disk and starts again with an empty one. The others have to replace it before the next disk may be lost: until then, a second loss could
/// take the last copy of an acknowledged write.
/// </summary>
internal sealed class LostDisk(World world, SeededRandom random) : Fault(world, random, FaultKind.LostDisk, TimeSpan.FromSeconds(6))
{
    private const int MembersMin = 3;

    private SimMember? _last;

    protected override void Strike()
    {
        bool isReplaced = _last is null or { IsRunning: true, Member.Ready.IsCompleted: true };
        if (World.Plan.Members < MembersMin || !isReplaced || Pick(static member => member is { IsRunning: true, Member.Ready.IsCompleted: true }) is not { } member)
            return;
        Tell(member, "loses its disk");
        _last = member;
        member.Options = member.Options with { InitialClusterState = InitialClusterState.Existing };
        member.Wipe();
        World.FaultMix.StartLater(member);
    }
}
