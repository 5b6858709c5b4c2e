using Tenet.Foundation.Files;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Text;
using Tenet.State.Alarms;
using Tenet.State.Backends;
using Tenet.State.Leases;
using Tenet.State.Mvcc;

namespace Tenet.Offline.Snapshots;

/// <summary>
/// Makes a replayed database fit to serve. A replay repeats the file's growth but no defragmentation, and its alarms name members that no longer exist.
/// </summary>
internal sealed class RestoreCleanup(IFileSystem files, ILog log)
{
    private const int CompactionBatch = 10_000;

    /// <param name="path">The new member's database.</param>
    /// <param name="isMarkedCompacted">True if the member would delete the history at its start. The file would not shrink then.</param>
    public void Run(string path, bool isMarkedCompacted)
    {
        using Backend backend = Backend.Open(files, path, new BackendOptions());
        long replayed = backend.Size;
        DropAlarms(backend);
        if (isMarkedCompacted)
            FinishCompaction(backend);
        backend.CommitNow();
        backend.Defragment();
        log.Info($"wrote a compact database of {ByteCounts.Format(backend.Size)}, without alarms", new LogField("replayed-size", ByteCounts.Format(replayed)));
    }

    private void DropAlarms(Backend backend)
    {
        AlarmStore alarms = new(backend);
        foreach (Alarm alarm in alarms.All)
        {
            alarms.Deactivate(alarm);
            log.Warn($"dropped the alarm {alarm.Type.ToString().ToUpperInvariant()} of the old member {HexId.Text(alarm.MemberId)}");
        }
    }

    private static void FinishCompaction(Backend backend)
    {
        using MvccStore keys = MvccStore.Restore(backend, new Lessor(backend, new LessorOptions()), SequentialRunner.Instance);
        while (keys.RunCompactionBatch(CompactionBatch))
        {
            if (backend.WantsCommit)
                backend.CommitNow();
        }
    }
}
