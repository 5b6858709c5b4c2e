using Tenet.Foundation.Randomness;
using Tenet.Simulation.Features;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Faults;

/// <summary>A fault under which members go on answering heartbeats. One strike lasts at a time, often for longer than probes may take to notice it.</summary>
internal abstract class GrayFault(World world, SeededRandom random, FaultKind kind) : Fault(world, random, kind, TimeSpan.FromSeconds(7))
{
    private Action? _mend;

    protected sealed override void Strike()
    {
        if (_mend is not null || (Random.Chance(0.4) ? Leader() : PickRunning()) is not { } victim)
            return;
        _mend = Strike(victim);
        Later(TimeSpan.FromSeconds(0.2), 1.7 * TimeSpan.FromTicks(ProbeChecker.DetectionTicks(victim.Options)), TakeBack);
    }

    /// <returns>What mends it; null if nothing was done.</returns>
    protected abstract Action? Strike(SimMember victim);

    protected sealed override void TakeBack()
    {
        if (_mend is null)
            return;
        Tell(null, $"no more {Kind}");
        _mend();
        _mend = null;
    }
}

/// <summary>Two machines do not reach each other, and both reach all others.</summary>
internal sealed class BrokenLink(World world, SeededRandom random) : GrayFault(world, random, FaultKind.BrokenLink)
{
    protected override Action? Strike(SimMember victim)
    {
        if (Pick(machine => machine != victim && machine.IsWanted) is not { } other)
            return null;
        Tell(victim, $"has no link to {other.Name}");
        World.Network.Cut(victim, other);
        World.Network.Cut(other, victim);
        return () =>
        {
            World.Network.Heal(victim, other);
            World.Network.Heal(other, victim);
        };
    }
}

/// <summary>A firewall lets a machine only dial, or only be dialled: for all its peers, or for some.</summary>
internal sealed class OneWayDialling(World world, SeededRandom random) : GrayFault(world, random, FaultKind.OneWayDialling)
{
    protected override Action? Strike(SimMember victim)
    {
        bool isInbound = Random.Chance(0.6);
        bool isForAll = Random.Chance(0.6);
        foreach (SimMember other in World.Members.Where(other => other != victim && (isForAll || Random.Chance(0.5))))
        {
            (SimMember from, SimMember to) = isInbound ? (other, victim) : (victim, other);
            Tell(from, $"cannot dial {to.Name}");
            World.Network.BlockDials(from, to);
        }

        return World.Network.AllowDials;
    }
}

/// <summary>New connections take long, as with TLS between continents. At times a machine loses the ones that it has.</summary>
internal sealed class SlowHandshakes(World world, SeededRandom random) : GrayFault(world, random, FaultKind.SlowHandshakes)
{
    protected override Action? Strike(SimMember victim)
    {
        World.Network.HandshakeMax = TimeSpan.FromMilliseconds(Random.Logarithmic(200, 3_000));
        Tell(null, $"handshakes take up to {World.Network.HandshakeMax.TotalSeconds:F1} s");
        if (Random.Chance(0.5))
        {
            Tell(victim, "loses its connections");
            World.Network.Reconnect(victim);
        }

        return () => World.Network.HandshakeMax = TimeSpan.Zero;
    }
}

/// <summary>A disk takes no writes: on one machine, on some, on all others, or on all. Where the log has its own disk, only one of the two freezes.</summary>
internal sealed class FrozenDisk(World world, SeededRandom random) : GrayFault(world, random, FaultKind.FrozenDisk)
{
    protected override Action? Strike(SimMember victim)
    {
        Volumes volume = Random.Chance(0.5) ? Volumes.Log : Volumes.Data;
        SimMember[] machines = Random.Next(5) switch
        {
            0 => [.. World.Members],
            1 => [.. World.Members.Where(machine => machine != victim)],
            2 => [.. World.Members.Where(machine => machine == victim || Random.Chance(0.4))],
            _ => [victim],
        };
        foreach (SimMember machine in machines)
        {
            machine.Freeze(volume);
            Tell(machine, $"has a frozen disk ({machine.Frozen})");
        }

        return () => Array.ForEach(machines, static machine => machine.Thaw());
    }
}

/// <summary>The thread pool of a process runs nothing, while its loops go on.</summary>
internal sealed class StarvedPool(World world, SeededRandom random) : GrayFault(world, random, FaultKind.StarvedPool)
{
    protected override Action? Strike(SimMember victim)
    {
        Tell(victim, "has a starved pool");
        victim.Process!.StarvePool();
        return victim.Process.FeedPool;
    }
}

/// <summary>Other programs take a part of the reserve on one or several machines. Unlike <see cref="FullDisk"/>, they leave enough for a member to run on.</summary>
internal sealed class OtherPrograms(World world, SeededRandom random) : GrayFault(world, random, FaultKind.OtherPrograms)
{
    public static long DrawLeft(SeededRandom random) => random.Logarithmic(256 << 10, FeaturePlan.DiskReserve);

    protected override Action? Strike(SimMember victim)
    {
        Volumes volume = Random.Chance(0.2) ? Volumes.Log : Volumes.Data;
        double others = Random.Chance(0.6) ? 0 : 0.6;
        SimMember[] machines = [.. World.Members.Where(machine => machine == victim || Random.Chance(others))];
        foreach (SimMember machine in machines)
        {
            long left = DrawLeft(Random);
            machine.FillDisk(volume, left);
            Tell(machine, $"other programs leave {left} bytes of disk");
        }

        return () => Array.ForEach(machines, static machine => machine.FreeDisks());
    }
}
