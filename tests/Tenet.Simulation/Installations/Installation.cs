using Tenet.Foundation.Files;
using Tenet.Foundation.Files.Simulation;
using Tenet.Foundation.Randomness;
using Tenet.Server;
using Tenet.Server.Plans;
using Tenet.Simulation.Archives;
using Tenet.Simulation.BadDays;
using Tenet.Simulation.Calls;
using Tenet.Simulation.Checking;
using Tenet.Simulation.Faults;
using Tenet.Simulation.Planted;
using Tenet.Simulation.Worlds;
using Tenet.State.Auth;

namespace Tenet.Simulation.Installations;

/// <summary>Members that follow a plan, started and stopped as the pods of a StatefulSet are. Its methods run the world.</summary>
internal sealed class Installation
{
    private static readonly TimeSpan StopMax = TimeSpan.FromSeconds(60);

    private readonly HashSet<SimProcess> _stopping = [];
    private readonly string[] _waitsFor = new string[ControlPlane.Machines];

    public Installation(ulong seed, Action<string>? echo, Func<PlantedBug>? planted)
    {
        SeededRandom random = new(seed ^ 0x706f_6473);
        MemberSettings settings = new(random.Fork(), TimeSpan.FromSeconds(1));
        WorldPlan plan = WorldPlan.Draw(seed) with
        {
            Members = ControlPlane.Machines,
            Settings = settings.With(settings.Options with { ArchiveInterval = ArchivePlan.Interval, StrictReconfigCheck = true }),
            MountTimeout = TimeSpan.FromSeconds(random.Next(1, 6)),

            // The world's own faults and clients never begin.
            Faults = [FaultKind.Damage],
            Calls = CallPlan.Plain,
            Archive = null,
            WithChecks = false,
        };
        World = new World(plan, echo, planted) { Supervisor = OnExit, Equip = Equip };
        Ledger = new Ledger(World, Plane, random.Fork());
        Troubles = new Troubles(World, Plane, random.Fork());
        World.After(0, KeepPods);
    }

    public World World { get; }

    public ControlPlane Plane { get; } = new();

    public Ledger Ledger { get; }

    public Troubles Troubles { get; }

    public IEnumerable<SimMember> Planned => World.Members.Take(Plane.Size);

    public void Resize(int size)
    {
        Plane.Size = size;
        foreach (SimMember machine in World.Members)
        {
            machine.IsWanted = machine.Index < size;

            // A surplus member is removed, and may then give up its log.
            machine.Injury.ToLog |= !machine.IsWanted && machine.Lives > 0;
        }
    }

    public static void Wipe(SimMember machine)
    {
        machine.Injury.ToLog = machine.Injury.WasEverStruck = true;
        machine.UseDisk(new SimFileSystem());
    }

    public void Pass(double seconds) => RunUntil(World.Now + TimeSpan.FromSeconds(seconds).Ticks, static () => false);

    /// <summary>Tries a condition twice a second.</summary>
    public bool Within(int seconds, Func<bool> condition)
    {
        for (long end = World.Now + seconds * TimeSpan.TicksPerSecond; World.Now < end; Pass(0.5))
        {
            if (condition())
                return true;
        }

        return false;
    }

    /// <summary>Runs clients' code to its end.</summary>
    public T Await<T>(Func<Task<T>> call)
    {
        var task = (Task<T>)World.Load.Start(call);
        RunUntil(long.MaxValue, () => task.IsCompleted);
        return task.GetAwaiter().GetResult();
    }

    /// <summary>True if exactly the planned members run, and each of them votes, is ready, has the users, and takes a write.</summary>
    public bool IsAsPlanned()
    {
        bool Looks() => World.Members.All(machine => machine.IsWanted ? IsAsPlanned(machine) : machine.Process is null);
        return Looks() && Planned.All(machine => Await(() => Ledger.WriteAsync(machine))) && Looks();
    }

    public override string ToString() => string.Join('\n', World.Members.Select(machine => $"{machine.Name} {StateOf(machine)}"));

    private string StateOf(SimMember machine) => machine switch
    {
        { Member: { } member } => $"runs as {machine.MemberId:x} in {member.Status.ClusterId:x}, leader {member.Status.Leader}, {member.Engine.Healing.Step}, "
            + $"{member.Planner!.ReadinessProblem()}, with {string.Join(' ', member.Members.Select(static listed => $"{listed.Name}={listed.HexId}{(listed.IsLearner ? "(learner)" : "")}"))}",
        { Process: not null } => $"waits: {_waitsFor[machine.Index]}",
        _ => $"is down: {machine.LastFailure}",
    };

    private bool IsAsPlanned(SimMember machine) => machine is { IsServing: true, Member: { } member } && !_stopping.Contains(machine.Process!)
        && member.Planner!.ReadinessProblem() is null && member.Engine.Healing.Log.Loss is null && Plane.Mark?.ClusterId == member.Engine.Local.ClusterId
        && member.Members.Count == Plane.Size && Planned.All(other => member.Members.Any(listed => listed.Id == other.MemberId && !listed.IsLearner))
        && (Plane.Users is not { } users || HasUsers(member.Engine.Data.Auth.Current, users));

    private static bool HasUsers(AuthView view, IReadOnlyList<PlannedUser> users) => view.UserNames.Count() == users.Count + 1
        && users.All(user => view.FindUser(user.Name)?.Roles is [var role] && view.FindRole(role)?.KeyPermission is [var only] && only.Key.ToStringUtf8() == user.Permissions[0].Prefix);

    /// <summary>The ledger sees each member in the step in which its client port opens.</summary>
    private void RunUntil(long end, Func<bool> condition) => World.RunUntil(end, () =>
    {
        for (int i = 0; i < World.Members.Count; i++)
        {
            if (DayLoad.Listens(World.Members[i]))
                Ledger.Serves(World.Members[i]);
        }

        return condition();
    });

    private void KeepPods()
    {
        foreach (SimMember machine in World.Members)
        {
            if (machine.IsWanted && !Troubles.KeepsDown(machine))
                machine.Start();
            else if (!machine.IsWanted && machine.Process is { } process && _stopping.Add(process))
                Terminate(process);
        }

        World.Network.RefuseRemoved();
        World.After(TimeSpan.FromSeconds(0.5), KeepPods);
    }

    /// <summary>SIGTERM ends a start at once. A member that serves waits for the cluster to shrink.</summary>
    private void Terminate(SimProcess process)
    {
        bool serves = DayLoad.Listens(process.Machine);
        World.After(serves ? StopMax : TimeSpan.Zero, () => process.Run(process.Machine.Kill));
        if (serves)
            process.Run(() => _ = StopAsync(process));
    }

    private static async Task StopAsync(SimProcess process)
    {
        await process.Member!.Planner!.AwaitShrinkingAsync();
        await process.Member.HandOverAsync();
        process.Run(process.Machine.Stop);
    }

    private MemberEnvironment Equip(SimProcess process, MemberEnvironment environment)
    {
        if (Plane is { Restore.IsFromArchive: false, Snapshot: { } snapshot })
            process.Machine.WithoutFaults(disk => WholeFile.Write(disk, ControlPlane.SnapshotPath, snapshot));
        Troubles.Starts(process);
        ControlPort port = new(Plane, process);
        return environment with { Plan = port, Archive = Plane.Archive is null ? null : port, Waits = reason => _waitsFor[process.Machine.Index] = reason };
    }

    private void OnExit(SimMember machine, Exception failure)
    {
        if (failure is not (MemberStartException { HealsOnNextStart: true } or HealingRestartException) && failure.Message != MemberRemovedException.Line)
            World.Fail(new Violation(CheckerNames.Running, $"{machine.Name} has ended: {failure}"));
    }
}
