using Tenet.Foundation.Randomness;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Faults;

/// <summary>A disk has little space left, for a while.</summary>
internal sealed class FullDisk(World world, SeededRandom random) : Fault(world, random, FaultKind.FullDisk, TimeSpan.FromSeconds(8))
{
    protected override void Strike()
    {
        if (PickRunning() is not { } member)
            return;
        long left = Random.Next(64 * 1024);
        Tell(member, $"{left} bytes of disk are left");
        member.FillDisk(member.Disks.Log is not null && Random.Chance(0.5) ? Volumes.Log : Volumes.Data, left);
        Later(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(8), member.FreeDisks);
    }
}
