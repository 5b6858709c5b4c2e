using Tenet.Archive;
using Tenet.Server.Apply;
using Tenet.Server.Archiving;
using Tenet.Server.Loops;
using Tenet.Server.Messages;
using Tenet.Server.Requests;
using Tenet.Server.Threads;
using Tenet.Server.Times;
using Tenet.Wal;

namespace Tenet.Server.Tasks;

/// <summary>The background tasks of a member, and their threads.</summary>
internal sealed class MemberTasks
{
    public MemberTasks(
        LocalMember member,
        MemberEnvironment environment,
        EngineState state,
        IHealing healing,
        MemoryPlan plan,
        MemberData data,
        SpaceMeter space,
        MemberRequests requests,
        WriteAheadLog log,
        Inboxes inboxes,
        ArchiveObjects? archive)
    {
        WakeSignal upkeepSignal = new();
        WakeSignal defragmentationSignal = new();
        Leases = new LeaseClock(member, state, data.Lessor, requests.Proposals);
        CompactionPace pace = new(member.Options, data, space, requests.Commits);
        Compaction = new CompactionLoop(member, healing, environment.Completions, data.Store, data.Backend, pace, upkeepSignal, inboxes.ApplySignal.Set);
        Defragmentation = new DefragmentationLoop(
            member, healing.ReportDamage, environment.Completions, environment.DefragmentStepRecords, data.Store, data.Backend, defragmentationSignal)
        {
            Switched = space.OnDefragmented,
        };
        Versions = new VersionLoop(
            member, state, healing, environment.Files, environment.Questions, data.Members, data.StorageVersion, requests.Proposals, inboxes.Apply, upkeepSignal);
        LeaderWatch = new LeaderWatch(member, state, environment.Completions);
        Growth = new GrowthLoop(member, data, space);
        UnlinkedFiles = new UnlinkedFiles(PurgeSignal);
        data.Backend.TakesReplaced = UnlinkedFiles.Add;
        Archive = archive is null ? null : new MemberArchive(member, environment, state, healing, plan, archive, data, requests.Commits, UnlinkedFiles.Add);
        log.RemoveLeftovers();
        LogSpace logSpace = new(member.Options, environment, log, data, space, Archive, inboxes.Apply);
        logSpace.PublishAtStart();
        PurgeLoop purge = new(member.Options, environment, log, UnlinkedFiles, logSpace);
        Standby = member.Options.IsStandby ? new(member, environment, state, healing, data.Members, requests.Reads) : null;
        member.Metrics.Registry.Gauge(
            "tenet_standby_lag_seconds", "Age of the newest state that this standby is known to have; +Inf if it cannot tell, and 0 on other members.", () => Standby?.LagSeconds ?? 0);

        // The other tasks would take the stand-in for the member's state.
        if (!healing.HasDatabase)
        {
            Checks = [];
            Shells = [new("tenet purge", PurgeSignal, [purge])];
            return;
        }

        Checks = [new CorruptionLoop(member, state, healing, environment.Questions, data, requests, healing.Signal)];
        List<ITurn> upkeep = [Leases, Compaction, Versions, LeaderWatch, new AutoCompactionLoop(member, state, healing, data.Store, data.Compactions, requests.Proposals)];
        if (Archive is not null)
            upkeep.Add(Archive.Watchdog);
        List<ITurn> onDisk = [purge, Growth];
        NoSpaceAlarm alarm = new(member, state, data, space, requests.Proposals);
        onDisk.Add(new UpkeepLoop(member, "space", alarm.NextInterval, alarm.RunAsync));
        if (space.HasUpkeep)
        {
            EarlyCompaction early = new(member, state, healing, data, space, requests);
            DefragmentationTurn turn = new(member, environment.Questions, state, healing, data);
            AutoDefragmentation rewriting = new(member, environment.Random.Fork(), data, space, turn, Defragmentation);
            onDisk.Add(new UpkeepLoop(member, "early compaction", early.NextInterval, early.RunAsync));
            onDisk.Add(new UpkeepLoop(member, "auto defragmentation", rewriting.NextInterval, rewriting.RunAsync));
        }

        Times = data.Times is { } times ? new TimesLoop(member.Log, member.Clock, times) : null;
        if (Times is not null)
            onDisk.Add(Times);
        if (Standby is not null)
            onDisk.Add(Standby);
        Shells =
        [
            new("tenet defragment", defragmentationSignal, [Defragmentation]),
            new("tenet watch", inboxes.WatchSignal, [new WatchLoop(member.Clock, data.Watches)]),
            new("tenet upkeep", upkeepSignal, upkeep),

            // It waits for the disk, which must not delay the timers of the other tasks.
            new("tenet purge", PurgeSignal, onDisk),
            .. Archive?.Shells ?? [],
        ];
    }

    /// <summary>Tasks that read the whole database. They share the thread of the healing.</summary>
    public IReadOnlyList<ITurn> Checks { get; }

    /// <summary>Null without an archive.</summary>
    public MemberArchive? Archive { get; }

    /// <summary>Null if the member keeps no times of revisions.</summary>
    public TimesLoop? Times { get; }

    /// <summary>Null without <c>--standby</c>.</summary>
    public StandbyLoop? Standby { get; }

    public LeaseClock Leases { get; }

    public CompactionLoop Compaction { get; }

    public DefragmentationLoop Defragmentation { get; }

    public VersionLoop Versions { get; }

    public GrowthLoop Growth { get; }

    public LeaderWatch LeaderWatch { get; }

    /// <summary>Deleted files whose space is freed in steps.</summary>
    public UnlinkedFiles UnlinkedFiles { get; }

    /// <summary>Wakes the loop that prepares and removes files of the log.</summary>
    public WakeSignal PurgeSignal { get; } = new();

    public IReadOnlyList<LoopShell> Shells { get; }
}
