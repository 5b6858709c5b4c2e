using Tenet.Foundation.Files.Simulation;
using Tenet.Foundation.Randomness;
using Tenet.Server;
using Tenet.Simulation.Archives;
using Tenet.Simulation.Calls;
using Tenet.Simulation.Faults;
using Tenet.Simulation.Features;
using Tenet.Simulation.Worlds;
using Tenet.State.Apply;

namespace Tenet.Simulation.Years;

/// <summary>A year of <see cref="YearLoad"/> with crashes and lost disks, under all checkers. Nobody steps in: only a supervisor starts the members again.</summary>
internal sealed class Year
{
    public const long QuotaBytes = 2 << 20;

    public static readonly TimeSpan Day = TimeSpan.FromSeconds(4);

    /// <summary>From a fault until all members serve again, at most.</summary>
    private static readonly TimeSpan Recovery = TimeSpan.FromSeconds(40);

    private static readonly int[] RetentionDays = [1, 3, 7];

    private readonly World _world;
    private readonly SeededRandom _script;
    private readonly SimMember[] _machines;
    private readonly List<TimeSpan> _faults = [];
    private bool _wasDefragmenting;

    /// <summary>Without upkeep, members still compact by age, and the runaway still has its quota.</summary>
    public Year(ulong seed, bool hasUpkeep, Action<string>? echo = null)
    {
        _script = new SeededRandom(seed ^ 0x7965_6172);
        MemberSettings settings = new(_script.Fork(), TimeSpan.FromSeconds(1));
        MemberOptions options = new()
        {
            Name = "",
            DataDirectory = settings.Options.DataDirectory,
            SnapshotCount = 500,
            SnapshotCatchUpEntries = 100,
            BcryptCost = settings.Options.BcryptCost,
            ClientCertAuth = true,
        };
        WorldPlan plan = WorldPlan.Draw(seed) with
        {
            Members = seed % 4 == 0 ? 5 : 3,
            Settings = settings.With(options),
            MountTimeout = TimeSpan.FromSeconds(2),

            // The world's own faults never begin. Its clients do little, but give each checker something to check.
            Faults = [FaultKind.Damage],
            Clients = 2,
            ClientPause = Day / 2,
            Watchers = 2,
            Imports = [],
            Calls = CallPlan.Plain with { HasUsers = true, Lockers = 2 },
            Features = FeaturePlan.Draw(seed) with { On = [Feature.Quotas, Feature.AuditLog, Feature.Journal], ClientsCompact = false, Thinning = 1 },
            Archive = ArchivePlan.Draw(seed) with { CopyInterval = 7 * Day, Retention = 14 * Day, HasOutages = false, HasHangingUploads = false, Faults = [] },
        };
        SimArchive archive = new(plan.Archive, _script.Fork());
        _world = new World(plan, new Trace(World.EventsKept, echo), planted: null, archive, new ArchiveModel { KeepsEntries = false })
        {
            Equip = static (_, environment) => environment with { WalSegmentBytes = 1 << 20 },
        };
        _machines = [.. _world.Members];
        foreach (SimMember machine in _machines)
        {
            machine.Options = machine.Options with
            {
                QuotaBackendBytes = QuotaBytes,
                AutoCompaction = AutoCompactionMode.Periodic,
                AutoCompactionPeriod = Day * RetentionDays[seed % 3],
                Upkeep = hasUpkeep,
                QuotaMode = hasUpkeep ? QuotaMode.InUse : QuotaMode.File,
            };
        }

        Load = new YearLoad(_world);
    }

    public YearLoad Load { get; }

    public int Defragmentations { get; private set; }

    public int LostDisks { get; private set; }

    /// <summary>The application's failed writes that no fault explains.</summary>
    public IEnumerable<string> UnexplainedFailures => Load.Failures
        .Where(failure => !_faults.Exists(at => failure.To >= at && failure.From <= at + Recovery))
        .Select(static failure => $"{failure.From}: {failure.Error.Message}");

    /// <summary>Throws if a checker fails, or if two members defragment at once.</summary>
    public void Run(int days = 365)
    {
        SynchronizationContext.SetSynchronizationContext(null);
        _world.Begin();
        if (!Await(Load.LimitRunawayAsync))
            throw new SimulationFailedException("the quota was not set");
        int faultDay = _script.Next(5, 30);
        for (int day = 0; day < days; day++)
        {
            Load.PlanDay(day);
            if (day == faultDay)
            {
                new ArchiveChecker(_world, _script.Fork()).Probe(1);
                Strike();
                faultDay += _script.Next(15, 45);
            }

            Pass(Day);
        }

        Pass(Recovery);
        foreach (SimMember machine in _machines)
        {
            if ((machine.IsServing ? Await(() => Load.CheckAsync(machine.Index)) : "it does not serve") is { } problem)
                throw new SimulationFailedException($"{machine.Name}: {problem}");
        }

        _world.FaultMix.End();
        _world.Finish();
    }

    public override string ToString() =>
        $"{Load.Writes} writes ({Load.WrittenBytes / QuotaBytes} quotas), {Load.Failures.Count} failed, {Load.RunawayRefusals} of the runaway refused; "
        + $"{_faults.Count} faults with {LostDisks} lost disks; {Defragmentations} defragmentations";

    /// <summary>In turn: a kill, a lost disk, a power loss of one, and one of all.</summary>
    private void Strike()
    {
        _faults.Add(_world.Time);
        SimMember victim = _machines[_script.Next(_machines.Length)];
        int kind = _faults.Count % 4;
        foreach (SimMember machine in kind == 0 ? _machines : [victim])
        {
            if (kind == 1)
                machine.Kill();
            else if (kind == 2)
                LoseDisk(machine);
            else
                machine.CutPower();
            _world.After(Day * _script.NextDouble(), machine.Start);
        }
    }

    private void LoseDisk(SimMember machine)
    {
        LostDisks++;
        machine.Injury.ToLog = machine.Injury.WasEverStruck = true;
        machine.Injury.FirstLifeAfter = machine.Lives;
        machine.UseDisk(new SimFileSystem());
    }

    private void Pass(TimeSpan time) => _world.RunUntil(_world.Now + time.Ticks, () =>
    {
        int count = _machines.Count(static machine => machine.IsRunning && machine.Member!.Engine.Data.Backend.IsDefragmenting);
        if (count > 1)
            throw new SimulationFailedException($"{count} members defragment at {_world.Time}");
        if (count == 1 && !_wasDefragmenting)
            Defragmentations++;
        _wasDefragmenting = count == 1;
        return false;
    });

    private T Await<T>(Func<Task<T>> call)
    {
        var task = (Task<T>)_world.Load.Start(call);
        _world.RunUntil(long.MaxValue, () => task.IsCompleted);
        return task.GetAwaiter().GetResult();
    }
}
