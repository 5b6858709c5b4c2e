using Tenet.Foundation.Files.Simulation;
using Tenet.Foundation.Randomness;
using Tenet.Server;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.BadDays;

/// <summary>The machines as an operator has them: services to start and stop, directories to delete, and a timeout for each step. Its methods run the world.</summary>
internal sealed class Site(World world, DayLoad load, Promises promises)
{
    private static readonly TimeSpan StopMax = TimeSpan.FromSeconds(10);

    public World World => world;

    public DayLoad Load => load;

    public Promises Promises => promises;

    /// <summary>The machines that should be members.</summary>
    public List<SimMember> Roster { get; } = [.. world.Members.Where(static machine => machine.IsWanted)];

    /// <summary>Decides the script. No draw depends on what members do, so both runs get the same numbers.</summary>
    public SeededRandom Script { get; } = new(world.Plan.Seed ^ 0x7363_7269_7074);

    /// <summary>What the operator waited for in vain before restarting all members; null if that was not needed in this incident.</summary>
    public string? RestartedFor { get; set; }

    /// <summary>True if a fault has ended only with a forced cluster.</summary>
    public bool HadToForce { get; set; }

    /// <summary>What was done so far, for the report of a failure.</summary>
    public List<string> Steps { get; } = [];

    public TimeSpan Election => world.Plan.Settings.Options.ElectionTimeout;

    private TimeSpan StepTimeout => TimeSpan.FromSeconds(30) + 15 * Election;

    /// <summary>The revision that a machine has applied; 0 if its member does not run.</summary>
    public static long RevisionOf(SimMember machine) => machine.Member?.Engine.Data.Store.CurrentRevision ?? 0;

    public void Tell(SimMember? machine, string what)
    {
        Steps.Add($"{world.Time} {machine?.Name}{(machine is not null && machine == world.Leader() ? " (leader)" : "")} {what}");
        world.Trace.Add(world.Now, TraceKind.Fault, machine?.Name ?? "", 0, 0, what);
    }

    /// <summary>Lets between <paramref name="low"/> and <paramref name="high"/> election timeouts pass.</summary>
    public void Pass(double low, double high) => world.RunUntil(world.Now + (Election * (low + (high - low) * Script.NextDouble())).Ticks);

    /// <summary>The members in any order. The two runs may have different leaders, so the script decides the leader's place.</summary>
    public List<SimMember> Shuffled(bool leaderLast = false)
    {
        SimMember? leader = world.Leader();
        List<SimMember> order = [];
        foreach (SimMember machine in Roster.OrderBy(machine => machine == leader))
            order.Insert(Script.Next(order.Count + 1), machine);
        return [.. order.OrderBy(machine => leaderLast && machine == leader)];
    }

    /// <summary>Starts the service. It is restarted whenever it ends.</summary>
    public static void Start(SimMember machine)
    {
        machine.IsWanted = true;
        machine.Start();
    }

    /// <summary>Starts one after the other, up to <paramref name="gap"/> election timeouts apart.</summary>
    public void StartEach(IEnumerable<SimMember> machines, double gap)
    {
        foreach (SimMember machine in machines)
        {
            Pass(0, gap);
            Start(machine);
        }
    }

    /// <summary>Stops services as systemd does: SIGTERM, and SIGKILL if that takes too long.</summary>
    public void Stop(params IReadOnlyList<SimMember> machines)
    {
        foreach (SimMember machine in machines)
        {
            machine.IsWanted = false;
            if (machine is { Process: not null, Member: null })
                machine.Kill();
            machine.Stop();
        }

        world.RunUntil(world.Now + StopMax.Ticks, () => machines.All(static machine => machine.Process is null));
        foreach (SimMember machine in machines.Where(static machine => machine.Process is not null))
            machine.Kill();
    }

    public static void PowerOff(SimMember machine)
    {
        machine.IsWanted = false;
        machine.CutPower();
    }

    /// <summary>The machine goes down and gets another volume.</summary>
    public void Exchange(SimMember machine, SimFileSystem volume, string what)
    {
        Tell(machine, what);
        machine.IsWanted = false;
        machine.Injury.ToLog = machine.Injury.WasEverStruck = true;
        machine.UseDisk(volume);
    }

    /// <summary>Deletes a stopped member's data. etcd keeps nothing beside <c>member</c>, so operators often delete only that.</summary>
    public void DeleteData(SimMember machine, bool onlyWithLog = false)
    {
        string directory = Script.Chance(0.7) ? machine.Options.MemberDirectory : machine.Options.DataDirectory;
        if (onlyWithLog && !machine.Disk.DirectoryExists(machine.Options.EffectiveWalDirectory))
            return;
        SimFileSystem volume = machine.Disk.Clone();
        volume.DeleteDirectory(directory);
        volume.MakeDurable();
        Exchange(machine, volume, $"{directory} is deleted");
    }

    /// <summary>Writes the present members into a machine's flags.</summary>
    public void Configure(SimMember machine, InitialClusterState state) => machine.Options = machine.Options with
    {
        InitialClusterState = state,
        InitialCluster = [.. Roster.Select(static member => new InitialMember(member.Name, [member.PeerUrl]))],
    };

    public void CutOff(SimMember machine)
    {
        Tell(machine, "is cut off from its peers");
        foreach (SimMember other in world.Members)
        {
            world.Network.Cut(machine, other);
            world.Network.Cut(other, machine);
        }
    }

    /// <summary>Now and then the power fails between two steps of a runbook.</summary>
    public void MayInterrupt(double chance = 0.08)
    {
        if (!Script.Chance(chance))
            return;
        Tell(null, "the power fails during the runbook");
        List<SimMember> started = [.. Shuffled().Where(static machine => machine.IsWanted)];
        started.ForEach(PowerOff);
        Pass(0, 1);
        started.ForEach(Start);
    }

    /// <summary>Runs clients' code to its end.</summary>
    public T Await<T>(Func<Task<T>> call)
    {
        var task = (Task<T>)world.Load.Start(call);
        world.RunUntil(long.MaxValue, () => task.IsCompleted);
        return task.GetAwaiter().GetResult();
    }

    public bool Serves(SimMember machine) => Await(() => load.WriteAsync(machine)) && Await(() => load.ReadAsync(machine));

    public void AwaitWhole() => Insist("a write and a read at every member", () => Roster.TrueForAll(DayLoad.Listens) && Roster.TrueForAll(Serves));

    /// <summary>Repeats a step until it succeeds. If nothing moves, the operator restarts all members, once in an incident.</summary>
    /// <exception cref="StuckException">That did not help.</exception>
    public void Insist(string what, Func<bool> step)
    {
        while (!Try(step))
        {
            string state = $"{what} ({string.Join("; ", Roster.Select(StateOf))})";
            if (RestartedFor is not null)
                throw new StuckException(state);
            RestartedFor = state;
            Tell(null, $"all are restarted, for lack of {state}");
            List<SimMember> started = Roster.FindAll(static machine => machine.IsWanted);
            Stop(started);
            started.ForEach(Start);
        }
    }

    private static string StateOf(SimMember machine) =>
        $"{machine.Name} {(machine.IsServing ? "serves" : machine.IsRunning ? $"runs, {machine.Member!.Engine.Healing.Step}" : $"is down: {machine.LastFailure}")}";

    private bool Try(Func<bool> step)
    {
        for (long end = world.Now + StepTimeout.Ticks; world.Now < end; world.RunUntil(world.Now + Election.Ticks / 2))
        {
            if (step())
                return true;
        }

        return false;
    }
}

/// <summary>The operator gives up. The message says what is missing.</summary>
internal sealed class StuckException(string message) : Exception(message);
