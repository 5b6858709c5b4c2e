using Tenet.Foundation.Randomness;
using Tenet.Server;
using Tenet.Simulation.Checking;
using Tenet.Simulation.Planted;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.BadDays;

/// <summary>How an incident has ended, from worst to best.</summary>
internal enum Recovery
{
    /// <summary>A write was lost, reads differed, or a lease ended early.</summary>
    Harmed,

    Down,

    /// <summary>The cluster takes writes, but a member or a step of the runbook is missing.</summary>
    Partly,

    /// <summary>A majority had forgotten, and the operator has forced a cluster from a member that had not.</summary>
    Forced,

    /// <summary>All members serve, after the operator has restarted them.</summary>
    Restarted,

    Recovered,
}

/// <summary>The end of an incident in one run, with what went wrong if anything did.</summary>
internal sealed record Ending(Incident Incident, Recovery Recovery, Violation? Problem);

/// <summary>One run of a <see cref="DayPlan"/>: as shipped, or plain, without healing and fast failover.</summary>
internal sealed class BadDay
{
    private readonly DayPlan _plan;
    private readonly Site _site;
    private readonly RestoreRunbook _restore;
    private readonly MemberRunbooks _members;
    private readonly CommonFaults _faults;

    public BadDay(DayPlan plan, bool isShipped, Action<string>? echo, Func<PlantedBug>? planted)
    {
        _plan = plan;
        World = new World(plan.WorldOf(isShipped), echo, planted) { Supervisor = OnExit };
        Promises promises = new(World);
        _site = new Site(World, new DayLoad(World, promises, new SeededRandom(~World.Plan.Seed)), promises);
        _restore = new RestoreRunbook(_site);
        _members = new MemberRunbooks(_site);
        _faults = new CommonFaults(_site, _members);
    }

    public World World { get; }

    public IReadOnlyList<string> Steps => _site.Steps;

    /// <summary>The day ends with the first incident after which not all members serve.</summary>
    public List<Ending> Endings { get; } = [];

    /// <summary>The first exit of a member that was neither a refusal nor a failure of its disk, such as a broken invariant.</summary>
    public Violation? Crash { get; private set; }

    public void Run()
    {
        _site.StartEach(_site.Roster, 0.2);
        _site.AwaitWhole();
        _site.Load.Begin();
        foreach (Incident incident in _plan.Incidents)
        {
            try
            {
                Endings.Add(GoThrough(incident));
            }
            catch (CheckFailedException harm)
            {
                Endings.Add(new Ending(incident, Recovery.Harmed, harm.Violation));
            }

            if (Endings[^1].Recovery < Recovery.Restarted)
                break;
        }

        World.Load.ThrowIfFailed();
    }

    private Ending GoThrough(Incident incident)
    {
        _site.Tell(null, $"{incident} begins");
        _site.RestartedFor = null;
        try
        {
            _members.Resize(DayPlan.VotersFor(incident, _site.Roster.Count));
            _site.Pass(2, 4);
            ScriptOf(incident)();
            _site.AwaitWhole();

            // The recovery must last, and leases from before it must reach their end.
            _site.Pass(2, 4);
            _site.AwaitWhole();
            if (_site.RestartedFor is { } missing)
                return Lacking(_site.HadToForce ? Recovery.Forced : Recovery.Restarted, missing);
            return new Ending(incident, Recovery.Recovered, null);
        }
        catch (StuckException stuck)
        {
            return Lacking(_site.Roster.Exists(_site.Serves) ? Recovery.Partly : Recovery.Down, stuck.Message);
        }

        Ending Lacking(Recovery recovery, string what) => new(incident, recovery, new Violation(CheckerNames.Recovery, $"the operator waited in vain for {what}"));
    }

    private Action ScriptOf(Incident incident) => incident switch
    {
        Incident.RestoreAtOnce => () => _restore.Once(oneByOne: false),
        Incident.RestoreOneByOne => () => _restore.Once(oneByOne: true),
        Incident.RestoreTwice => _restore.Twice,
        Incident.RestoreWithOlderFile => _restore.WithOlderFile,
        Incident.RestoreBesideOldDisk => _restore.BesideOldDisk,
        Incident.ForceCluster => () => _members.Force(fromLearner: false),
        Incident.ForceFromLearner => () => _members.Force(fromLearner: true),
        Incident.Grow => _members.Grow,
        Incident.Shrink => _members.Shrink,
        Incident.Replace => _members.Replace,
        Incident.AllDisksSlow => _faults.SlowDisks,
        Incident.AllDisksFull => _faults.FullDisks,
        Incident.PowerLossOfAll => _faults.PowerLoss,
        Incident.LeaderCutOff => _faults.CutOffLeader,
        Incident.FollowersRolledBack => () => _faults.RollBack(sparesLeader: true),
        Incident.VolumesRolledBack => () => _faults.RollBack(sparesLeader: false),
        Incident.VolumesWiped or Incident.OneOfTwoWiped => _faults.Wipe,
        Incident.RolledBackAcrossChange => _faults.RollBackAcrossChange,
        Incident.StruckWhileGrowing => _faults.StrikeWhileGrowing,
        _ => throw new ArgumentOutOfRangeException(nameof(incident)),
    };

    private void OnExit(SimMember machine, Exception failure)
    {
        if (failure is not (MemberStartException or MemberRemovedException or HealingRestartException or IOException))
            Crash ??= new Violation(CheckerNames.Running, $"{machine.Name} crashed at {World.Time}: {failure}");
    }
}
