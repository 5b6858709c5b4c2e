using Tenet.Foundation.Guests;
using Tenet.Server.Apply;
using Tenet.Server.Findings;
using Tenet.Server.Messages;
using Tenet.Server.Requests;
using Tenet.Server.Threads;
using Tenet.Wal;

namespace Tenet.Server.Tasks;

/// <summary>The background tasks of a member, and their threads. Features add theirs before the first turn.</summary>
internal sealed class MemberTasks
{
    private readonly LocalMember _member;
    private readonly bool _hasDatabase;
    private readonly List<TaskThread> _threads = [];

    public MemberTasks(
        LocalMember member,
        MemberEnvironment environment,
        EngineState state,
        IHealing healing,
        MemberData data,
        SpaceMeter space,
        MemberRequests requests,
        WriteAheadLog log,
        Inboxes inboxes,
        FeatureHooks hooks)
    {
        (_member, _hasDatabase) = (member, healing.Database.IsOpen);
        Failures = new TaskFailures(member.Log, member.Clock);
        TaskThread defragmenting = NewThread("tenet defragment", new WakeSignal());
        NewThread("tenet watch", inboxes.WatchSignal).Add(new WatchLoop(member.Clock, data.Watches));
        Timers = NewThread("tenet upkeep", inboxes.TimersSignal);
        Disk = NewThread("tenet purge", new WakeSignal());
        Checks = NewThread("tenet healing", inboxes.HealingSignal);

        Defragmentation = new DefragmentationLoop(
            member, healing.Database.ReportDamage, environment.Completions, environment.DefragmentStepRecords, data.Store, data.Backend, defragmenting.Signal)
        {
            Switched = space.OnDefragmented,
            Clients = new ClientActivity(member, state),
            ApplyWaits = inboxes.ApplyWaits,
        };
        defragmenting.Add(Defragmentation);

        Leases = new LeaseClock(member, state, data.Lessor, requests.Proposals);
        state.LeaseExpiry.IsOverdue = Leases.IsOverdue;
        CompactionPace pace = new(member.Options, data, space, requests.Commits, new ClientActivity(member, state), inboxes.ApplyWaits);
        Compaction = new CompactionLoop(member, healing, environment.Completions, data.Store, data.Backend, pace, inboxes);
        Versions = new VersionLoop(
            member, state, healing, environment.Files, environment.Peers, environment.Questions, data.Members, data.StorageVersion, requests.Proposals, inboxes.Apply, Timers.Signal);
        LeaderWatch = new LeaderWatch(member, state, new PeersAhead(member, state, environment.Questions, data.Members), environment.Completions);
        Timers.Add(Leases);
        Timers.Add(Compaction);
        Timers.Add(Versions);
        Timers.Repeat(LeaderWatch.Chore);
        if (member.Options.AutoCompaction != AutoCompactionMode.Off)
            Timers.Repeat(new AutoCompactor(member, state, healing, data.Store, data.Compactions, requests.Proposals).Chore);

        UnlinkedFiles = new UnlinkedFiles(Disk.Signal);
        data.Backend.TakesReplaced = UnlinkedFiles.Add;
        log.RemoveLeftovers();
        LogSpace logSpace = new(member.Options, environment, log, data, space, hooks, inboxes.Apply);
        logSpace.PublishAtStart();
        Disk.Add(new PurgeLoop(member.Options, environment, log, UnlinkedFiles, logSpace), needsDatabase: false);

        // The first heartbeat must not say that a full member has space.
        SpareSpace spare = new(member, state, data, space);
        spare.Measure();
        Disk.Repeat(new Chore("spare space", spare.NextInterval, spare.Measure));
        NoSpaceAlarm alarm = new(member, state, data, space, spare, new DiskAlarmMark(member, environment.Files), requests.Proposals);
        Disk.Repeat(new Chore("space", spare.NextInterval, alarm.RunAsync));

        foreach (Chore check in new CorruptionCheck(member, state, healing, environment.Questions, data, requests).Chores())
            Checks.Repeat(check);
    }

    /// <summary>For short work in memory. Leases expire on this thread, so nothing may wait for the disk here.</summary>
    public TaskThread Timers { get; }

    /// <summary>For work that waits for the member's disk.</summary>
    public TaskThread Disk { get; }

    /// <summary>For work that reads the whole database. News of damage wakes it.</summary>
    public TaskThread Checks { get; }

    public TaskFailures Failures { get; }

    public LeaseClock Leases { get; }

    public CompactionLoop Compaction { get; }

    public DefragmentationLoop Defragmentation { get; }

    public VersionLoop Versions { get; }

    public LeaderWatch LeaderWatch { get; }

    /// <summary>Deleted files whose space is freed in steps.</summary>
    public UnlinkedFiles UnlinkedFiles { get; }

    /// <summary>Run after the last commit of a member that has not failed, the latest first. The argument is false if a caller runs the turns.</summary>
    public Stack<Action<bool>> AtStop { get; } = new();

    /// <summary>Run at every end of the member, before its files are closed.</summary>
    public Stack<Action> AtClose { get; } = new();

    public IEnumerable<LoopShell> Shells => _threads.Select(static thread => thread.Shell).Where(static shell => shell.Turns.Count > 0);

    /// <summary>Makes a thread that may wait for a sink without end. A stop leaves it behind after the timeout.</summary>
    /// <param name="sink">The sink.</param>
    /// <param name="signal">Wakes the thread.</param>
    /// <param name="stopTimeout">How long a stop waits for its turn.</param>
    /// <param name="job">Tells several threads of one sink apart.</param>
    public TaskThread NewThread(Sink sink, WakeSignal signal, TimeSpan stopTimeout, string job = "") =>
        NewThread(new LoopShell($"{sink.Thread} {job}".TrimEnd(), signal, []) { StopTimeout = stopTimeout });

    private TaskThread NewThread(string name, WakeSignal signal) => NewThread(new LoopShell(name, signal, []));

    private TaskThread NewThread(LoopShell shell)
    {
        _threads.Add(new TaskThread(_member, shell, Failures, _hasDatabase));
        return _threads[^1];
    }
}
