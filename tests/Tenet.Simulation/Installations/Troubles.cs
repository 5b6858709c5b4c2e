using Tenet.Foundation.Randomness;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Installations;

/// <summary>The faults of an installation that lose no data: power cuts, kills, partitions and outages.</summary>
internal sealed class Troubles(World world, ControlPlane plane, SeededRandom random)
{
    private readonly long[] _downUntil = new long[ControlPlane.Machines];
    private int _period;

    public bool AreOn { get; private set; }

    public void Begin()
    {
        AreOn = true;
        DrawOutages();
        Strike(++_period);
    }

    public void End()
    {
        AreOn = false;
        plane.Outages = Outages.None;
        world.Network.HealAll();
        foreach (SimMember machine in world.Members)
            machine.Process?.Disk.PowerCutIn = 0;
    }

    public bool KeepsDown(SimMember machine) => AreOn && world.Now < _downUntil[machine.Index];

    /// <summary>A start may lose power at any of its disk operations. A restore has the most.</summary>
    public void Starts(SimProcess process)
    {
        if (AreOn && random.Chance(0.6))
            process.Disk.PowerCutIn = random.Next(1, random.Chance(0.5) ? 60 : 250);
    }

    private void Strike(int period)
    {
        if (!AreOn || period != _period)
            return;
        SimMember machine = world.PickForClient(random);
        Action[] faults = [DrawOutages, DrawOutages, Partition, world.Network.HealAll, machine.Kill, () => SwitchOff(machine), () => machine.Process?.Disk.PowerCutIn = random.Next(1, 30)];
        faults[random.Next(faults.Length)]();
        world.After(TimeSpan.FromSeconds(4 * random.NextDouble()), () => Strike(period));
    }

    private void SwitchOff(SimMember machine)
    {
        _downUntil[machine.Index] = world.Now + random.Next(15) * TimeSpan.TicksPerSecond;
        machine.CutPower();
    }

    private void DrawOutages()
    {
        plane.Outages = Enum.GetValues<Outages>().Where(_ => random.Chance(0.2)).Aggregate(Outages.None, static (all, each) => all | each);
        world.Trace.Add(world.Now, TraceKind.Fault, "", 0, 0, $"outages: {plane.Outages}");
    }

    private void Partition()
    {
        SimMember[] side = [.. world.Members.Where(_ => random.Chance(0.3))];
        bool isOneWay = random.Chance(0.2);
        world.Trace.Add(world.Now, TraceKind.Fault, "", 0, 0, $"partition: {string.Join(' ', side.Select(static machine => machine.Name))}");
        world.Network.HealAll();
        foreach (SimMember inside in side)
        {
            foreach (SimMember outside in world.Members.Except(side))
            {
                world.Network.Cut(inside, outside);
                if (!isOneWay)
                    world.Network.Cut(outside, inside);
            }
        }
    }
}
