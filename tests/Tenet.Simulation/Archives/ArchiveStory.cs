using Tenet.Foundation.Randomness;
using Tenet.Simulation.Planted;
using Tenet.Simulation.Worlds;

namespace Tenet.Simulation.Archives;

/// <summary>
/// The life of one archive, to which several clusters write: the first, those that are restored from it, and a rival with the same ID. Each is a
/// <see cref="World"/> of real members. They share only the archive, and take turns in short slices of time.
/// </summary>
internal sealed class ArchiveStory
{
    private const long Slice = 20 * TimeSpan.TicksPerMillisecond;
    private const int SkewMaxMilliseconds = 200;

    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(90);
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromSeconds(3);

    private readonly SeededRandom _random;
    private readonly Func<PlantedBug>? _planted;
    private readonly List<World> _worlds = [];
    private readonly Dictionary<World, ArchiveChecker> _checkers = [];
    private readonly bool _hasSkew;
    private World? _rival;

    public ArchiveStory(ulong seed, Action<string>? echo = null, Func<PlantedBug>? planted = null)
    {
        _random = new SeededRandom(seed);
        _planted = planted;
        _hasSkew = _random.Chance(0.3);
        Plan = new StoryPlan(seed);
        Archive = new SimArchive(Plan.Archive, _random.Fork());
        Trace = new Trace(World.EventsKept, echo);
    }

    public StoryPlan Plan { get; }

    public SimArchive Archive { get; }

    public Trace Trace { get; }

    public long Now { get; private set; }

    public void Run()
    {
        World cluster = Add(Plan.DrawCluster(1, Now), new ArchiveModel());
        bool isOnlyLine = true;
        for (int generation = 1; ; generation++)
        {
            bool isLast = generation == Plan.Generations;
            Live(cluster, meetsRival: isLast && Plan.HasRival);
            if (Archive.IsContested(cluster.Model!.Cluster))
            {
                Archive.Counts.Add(ArchiveEvent.RivalsThatWrote);
                break;
            }

            _checkers[cluster].RequireNewest(mayAsk: !isOnlyLine);

            // After a drill the parent lives on beside the restored cluster.
            bool livesOn = !isLast && _random.Chance(0.2);
            isOnlyLine &= !livesOn;
            if (!livesOn)
                End(cluster);
            if (isLast)
                break;
            cluster = Restore(cluster, generation + 1, livesOn);
        }

        foreach (World world in _worlds)
            world.Load.ThrowIfFailed();
    }

    /// <summary>A cluster serves, suffers its faults, and recovers. Restores are tried all the while.</summary>
    private void Live(World cluster, bool meetsRival)
    {
        ArchiveChecker checker = _checkers[cluster];
        if (meetsRival && Plan.HasTwin && cluster.Model!.Origin is null)
            Serve(_rival = Add(Plan.DrawRival(cluster.Plan, Now), new ArchiveModel()));
        Serve(cluster);
        Pass(ProbeInterval + ProbeInterval * _random.NextDouble());
        Phase("faults");
        Archive.IsFaulty = true;
        cluster.FaultMix.Begin();
        long rivalAt = meetsRival && _rival is null ? Now + (long)(_random.NextDouble() * 0.6 * cluster.Plan.FaultPhase.Ticks) : long.MaxValue;
        for (long end = Now + cluster.Plan.FaultPhase.Ticks; Now < end;)
        {
            if (_rival is null && Now >= rivalAt)
                StartRival(cluster);
            else if (_rival is not null && _random.Chance(0.3))
                Kill(_rival);
            if (_random.Chance(0.1))
                cluster.Load.RestsUntil = Now + SomeSeconds(1, 6);
            Pass(ProbeInterval * (0.5 + _random.NextDouble()));
            checker.Probe(2);
        }

        Phase("healing");
        Archive.IsFaulty = false;
        cluster.FaultMix.End();
        if (_rival is not null)
            Kill(_rival);
        Wait("a cluster that serves again", () => IsWhole(cluster) && Now > Math.Max(Archive.QuietAt, cluster.ArchiveAwayUntil));
        Pass(2 * ArchivePlan.Interval);
        if (!Archive.IsContested(cluster.Model!.Cluster))
            AwaitRestorable(cluster);
        checker.Probe(8);
        if (Plan.IsCalm && _rival is null)
            checker.RequireAllTimes(10);
    }

    private void AwaitRestorable(World cluster)
    {
        long revision = cluster.Model!.Keys.Revision;
        for (long end = Now + WaitMax.Ticks; Now < end && !_checkers[cluster].Gives(revision);)
            Pass(ArchivePlan.Interval);
        _checkers[cluster].Require(revision, "after the faults");
    }

    /// <summary>Starts copies of all disks, as in a drill with snapshots of the machines.</summary>
    private void StartRival(World original)
    {
        Phase("rival");
        _rival = Add(Plan.DrawRival(original.Plan, Now), original.Model!.Copy());
        foreach (SimMember machine in _rival.Members)
        {
            machine.UseDisk(original.Members[machine.Index].Disk.Clone());
            machine.Start();
        }

        _rival.Load.Begin();

        // A rival is let in only as long as the archive ends with entries that it has.
        if (_random.Chance(0.5))
            original.Load.RestsUntil = Now + SomeSeconds(2, 8);
        else if (_random.Chance(0.8))
            original.ArchiveAwayUntil = Now + SomeSeconds(2, 8);
    }

    /// <summary>The cluster ends under load, with a healthy store. All that it has acknowledged must be in the archive, and durable.</summary>
    private void End(World cluster)
    {
        cluster.Load.RestsUntil = 0;
        Wait("a leader", () => IsWhole(cluster));
        Pass(ArchivePlan.Interval * (1 + _random.NextDouble()));
        _checkers[cluster].RequireWhole();
        bool losesMajority = cluster.Members.Count > 1 && _random.Chance(0.5);
        string when = losesMajority ? "after the leader has lost its majority" : "after a clean stop";
        Phase(losesMajority ? "lost majority" : "clean stop");
        SimMember? leader = cluster.Leader();
        foreach (SimMember machine in cluster.Members)
        {
            if (!losesMajority)
                machine.Stop();
            else if (machine != leader)
                machine.Kill();
        }

        Pass(losesMajority ? 2 * ArchivePlan.Interval : TimeSpan.FromSeconds(0.1));
        Archive.CutPower();
        Archive.Counts.Add(losesMajority ? ArchiveEvent.LostMajorities : ArchiveEvent.CleanStops);
        _checkers[cluster].Require(cluster.HighestRevision, when);
        Kill(cluster);
        _checkers[cluster].Probe(2);
    }

    private World Restore(World parent, int generation, bool parentLives)
    {
        Phase("restore");
        Archive.Counts.Add(ArchiveEvent.RestoredClusters);
        WorldPlan plan = Plan.DrawCluster(generation, Now);
        ClusterRestore restore = new(Archive, parent.Model!, plan, _random);
        World restored = Add(plan, restore.Model);
        foreach (SimMember machine in restored.Members)
        {
            // The last member may be restored when the others have begun the new timeline. A living parent might let the state expire meanwhile.
            if (machine.Index == 2 && !parentLives && _random.Chance(0.5))
                Pass(3 * ArchivePlan.Interval);
            restore.Prepare(machine, Now);
            machine.Start();
        }

        return restored;
    }

    private World Add(WorldPlan plan, ArchiveModel model)
    {
        World world = new(plan, Trace, _planted, Archive, model);
        foreach (SimMember machine in world.Members.Where(_ => _hasSkew))
            machine.Clock.WallOffset = TimeSpan.FromMilliseconds(_random.Next(-SkewMaxMilliseconds, SkewMaxMilliseconds));
        Trace.Note(Now, "", plan);
        _worlds.Add(world);
        _checkers[world] = new ArchiveChecker(world, _random.Fork());
        return world;
    }

    private void Serve(World cluster)
    {
        foreach (SimMember machine in cluster.Members)
            machine.Start();
        cluster.Load.Begin();
        if (cluster != _rival)
            Wait("a cluster that serves", () => IsWhole(cluster));
    }

    private static bool IsWhole(World cluster) => cluster.Members.All(static machine => machine.IsServing) && cluster.Leader() is not null;

    private static void Kill(World cluster)
    {
        cluster.Load.Stop();
        foreach (SimMember machine in cluster.Members)
        {
            machine.IsWanted = false;
            if (machine.Process is not null)
                machine.Kill();
        }
    }

    private void Wait(string what, Func<bool> condition)
    {
        for (long end = Now + WaitMax.Ticks; !condition(); Pass(TimeSpan.FromTicks(Slice)))
        {
            if (Now > end)
                throw new SimulationFailedException($"after {WaitMax.TotalSeconds:F0} s there is not yet {what}");
        }
    }

    private void Pass(TimeSpan time)
    {
        for (long end = Now + time.Ticks; Now < end;)
        {
            Now = Math.Min(end, Now + Slice);
            foreach (World world in _worlds)
                world.RunUntil(Now);
        }
    }

    private long SomeSeconds(double low, double high) => (long)((low + _random.NextDouble() * (high - low)) * TimeSpan.TicksPerSecond);

    private void Phase(string name) => Trace.Add(Now, TraceKind.Phase, "", 0, 0, name);
}
