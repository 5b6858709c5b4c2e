using Tenet.Server.Apply;
using Tenet.Server.Loops;
using Tenet.Server.Messages;
using Tenet.Server.Requests;
using Tenet.Server.Threads;
using Tenet.State.Apply;
using Tenet.Wal;

namespace Tenet.Server.Tasks;

/// <summary>The background tasks of a member, and their threads.</summary>
internal sealed class MemberTasks
{
    public MemberTasks(LocalMember member, MemberData data, MemberRequests requests, WriteAheadLog log, Inboxes inboxes)
    {
        WakeSignal upkeepSignal = new();
        WakeSignal defragmentationSignal = new();
        Leases = new LeaseClock(member, data.Lessor, requests.Proposals);
        Compaction = new CompactionLoop(member, data.Store, data.Backend, upkeepSignal, inboxes.ApplySignal.Set);
        Defragmentation = new DefragmentationLoop(member, data.Store, data.Backend, defragmentationSignal);
        Versions = new VersionLoop(member, data.Members, data.StorageVersion, requests.Proposals, inboxes.Apply, upkeepSignal);
        LeaderWatch = new LeaderWatch(member);
        UnlinkedFiles = new UnlinkedFiles(PurgeSignal);
        data.Backend.TakesReplaced = UnlinkedFiles.Add;
        ArchiveLoop? archive = member.Environment.Archive is { } store ? new ArchiveLoop(member, store, data.Marks!, data.Backend) : null;
        PurgeLoop purge = new(member.Options, member.Environment, log, UnlinkedFiles, archive);

        // The other tasks would take the stand-in for the member's state.
        if (!member.Healing.HasDatabase)
        {
            Checks = [];
            Shells = [new("tenet purge", PurgeSignal, [purge])];
            return;
        }

        Checks = [new CorruptionLoop(member, data, requests, member.Healing.Signal)];
        Shells =
        [
            new("tenet defragment", defragmentationSignal, [Defragmentation]),
            new("tenet watch", inboxes.WatchSignal, [new WatchLoop(member.Environment, data.Watches)]),
            new("tenet upkeep", upkeepSignal, [Leases, Compaction, Versions, LeaderWatch, new AutoCompactionLoop(member, data.Store, requests.Proposals)]),

            // It waits for the disk, which must not delay the timers of the other tasks.
            new("tenet purge", PurgeSignal, [purge, .. member.Options.QuotaMode == QuotaMode.InUse ? [new SpaceLoop(member, data, requests.Proposals)] : Array.Empty<ITurn>()]),

            // It waits for the archive store.
            .. archive is null ? Array.Empty<LoopShell>() : [new("tenet archive", new WakeSignal(), [archive])],
        ];
    }

    /// <summary>Tasks that read the whole database. They share the thread of the healing.</summary>
    public IReadOnlyList<ITurn> Checks { get; }

    public LeaseClock Leases { get; }

    public CompactionLoop Compaction { get; }

    public DefragmentationLoop Defragmentation { get; }

    public VersionLoop Versions { get; }

    public LeaderWatch LeaderWatch { get; }

    /// <summary>Deleted files whose space is freed in steps.</summary>
    public UnlinkedFiles UnlinkedFiles { get; }

    /// <summary>Wakes the loop that prepares and removes files of the log.</summary>
    public WakeSignal PurgeSignal { get; } = new();

    public IReadOnlyList<LoopShell> Shells { get; }
}
