using Tenet.Foundation;
using Tenet.Foundation.Threads;
using Tenet.Raft;
using Tenet.Server.Messages;
using Tenet.Server.Telemetry;
using Tenet.Server.Threads;
using Tenet.Wal;

namespace Tenet.Server.Consensus;

/// <summary>
/// Owns the write-ahead log. All waiting appends are written with one sync, and only then reported to the consensus loop. A failed write or sync throws
/// and stops the member, because the content of the disk is then unknown.
/// </summary>
internal sealed class LogLoop(WriteAheadLog log, SnapshotFiles snapshotFiles, LogInbox inbox, ConsensusInbox consensus, WakeSignal upkeep, TimeProvider clock, EntryTimes times) : ISharedTurn
{
    /// <summary>A guest reads nothing while it syncs. With slower syncs than this, a follower would learn too late what is committed.</summary>
    private static readonly TimeSpan BriefSync = TimeSpan.FromMilliseconds(1);

    /// <summary>The newest sync counts for one part in so many of the usual time.</summary>
    private const int Smoothing = 16;

    private readonly long _briefSync = clock.TimestampsOf(BriefSync);
    private readonly List<Entry> _gathered = [];
    private ulong _recordedIndex;
    private long _usualSync;

    public string Name => "log";

    public long WakeAt => long.MaxValue;

    public ErrandKinds Kind => ErrandKinds.Log;

    public bool IsBrief() => _usualSync < _briefSync;

    public bool RunTurn()
    {
        // Snapshots are dequeued first and recorded last: the commit index that covers a snapshot was posted before it, so it is among the appends
        // below. Without that commit index the record would be ignored after a crash, while the log before it may be deleted.
        List<WalSnapshot> snapshots = inbox.Snapshots.TakeAll();
        List<LogFlush> flushes = inbox.Flushes.TakeAll();
        List<StorageAppend> appends = inbox.Appends.TakeAll();
        int from = 0;
        for (int i = 0; i < appends.Count; i++)
        {
            if (appends[i].Snapshot is not { } snapshot)
                continue;
            Save(appends, from, i);
            Install(appends[i], snapshot);
            from = i + 1;
        }

        Save(appends, from, appends.Count);
        if (appends.Exists(static append => append.SyncsCommit))
            log.Sync();
        bool worked = appends.Count > 0;
        foreach (StorageAppend append in appends)
            consensus.Persisted.TryPost(append);

        // A segment was finished: the next one is made ready elsewhere, so that no append has to wait for it.
        if (worked && log.NeedsNextSegment)
            upkeep.Set();
        worked |= Flush(flushes);
        return Record(snapshots) || worked;
    }

    private bool Flush(List<LogFlush> flushes)
    {
        if (flushes.Count == 0)
            return false;
        if (flushes.Contains(LogFlush.Sync))
            log.Sync();
        else
            log.Write();
        return true;
    }

    /// <summary>
    /// Saves several appends in one write: their entries in order, then the last hard state. None of them has been acknowledged yet.
    /// </summary>
    private void Save(List<StorageAppend> appends, int from, int to)
    {
        if (from == to)
            return;
        HardState? hardState = appends[to - 1].HardState;
        IReadOnlyList<Entry> entries = appends[to - 1].Entries;
        if (to - from > 1)
        {
            _gathered.Clear();
            for (int i = from; i < to; i++)
            {
                IReadOnlyList<Entry> part = appends[i].Entries;
                for (int j = 0; j < part.Count; j++)
                    _gathered.Add(part[j]);
                hardState = appends[i].HardState ?? hardState;
            }

            entries = _gathered;
        }

        long startedAt = clock.GetTimestamp();
        log.Save(hardState, entries);
        if (entries.Count == 0)
            return;
        long endedAt = clock.GetTimestamp();
        _usualSync += (Math.Min(endedAt - startedAt, 4 * _briefSync) - _usualSync) / Smoothing;
        if (RequestSpans.AreHeard)
            times.Synced(entries[^1].Index, startedAt, endedAt);
    }

    /// <summary>
    /// Saves a leader's snapshot, whose database is already next to the backend's file. The order is: snapshot file, log record, hard state. The hard
    /// state's commit index makes the record valid (docs/spec/storage.md, 2.7). After a crash in between, the member starts with its previous state.
    /// </summary>
    private void Install(StorageAppend append, Snapshot snapshot)
    {
        snapshotFiles.Save(snapshot);
        log.SaveSnapshot(WalSnapshot.Of(snapshot));
        log.Save(append.HardState, append.Entries);
        log.Sync();
        log.ReleaseLocksTo(snapshot.Index);
        _recordedIndex = snapshot.Index;
    }

    private bool Record(List<WalSnapshot> snapshots)
    {
        foreach (WalSnapshot snapshot in snapshots)
        {
            // A leader's snapshot is newer. If this one were recorded after it, it would count as the newest, and the log has a gap after it.
            if (snapshot.Index <= _recordedIndex)
                continue;
            log.SaveSnapshot(snapshot);
            _recordedIndex = snapshot.Index;

            // A start can take its commit index from the database, and then posts none. Until the log has it, a restart needs the older segments.
            if (log.CommitIndex >= snapshot.Index)
                log.ReleaseLocksTo(snapshot.Index);
        }

        return snapshots.Count > 0;
    }
}
