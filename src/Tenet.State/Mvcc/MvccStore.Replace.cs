using Tenet.Foundation;

namespace Tenet.State.Mvcc;

/// <content>Replaces the store with a leader's snapshot (docs/spec/storage.md, 6.4).</content>
public sealed partial class MvccStore
{
    /// <summary>
    /// Replaces backend and index by a received database. Both are replaced in one step for readers. A pinned view continues on the new
    /// ones, which have the same history, unless its revision is compacted there. Apply thread, between entries.
    /// </summary>
    /// <param name="receivedPath">The received database in the directory of the backend's file. It must not be open.</param>
    /// <param name="restore">The index that was built from it.</param>
    internal void Replace(string receivedPath, HistoryRestore restore)
    {
        Invariant.That(!_write.IsOpen, $"the store is replaced within a write transaction");
        lock (_compactionRun)
        {
            _backend.Replace(receivedPath, exchange =>
            {
                _indexLock.EnterWriteLock();
                try
                {
                    exchange();
                    Take(restore);
                }
                finally
                {
                    _indexLock.ExitWriteLock();
                }
            });
        }

        Observer?.Replaced(restore.CurrentRevision);
    }

    // Applies everything from a restored history. An unfinished compaction is done again, and its hash is not kept, because it no longer
    // sees all records.
    private void Take(HistoryRestore restore)
    {
        Volatile.Write(ref _index, restore.Index);
        (_areLeasesAttached, _namesMissingLease) = (false, restore.NamesMissingLease);
        Volatile.Write(ref _prunedBytes, 0);
        _backend.Keep(restore.Records);
        _prefixes = new CountedPrefixes(this, _prefixes.All.Select(static counted => counted.Quota), earlier: null);
        _repeatedDeletions = restore.RepeatedDeletions;
        Volatile.Write(ref _currentRevision, restore.CurrentRevision);
        Volatile.Write(ref _compactRevision, Math.Max(restore.FinishedCompaction, restore.ScheduledCompaction));
        foreach (PinnedView view in _pins.ViewsBefore(_compactRevision).Where(static view => !view.IsOfHash))
            view.Dispose();
        _hashes.Clear();
        lock (_compactionGate)
        {
            _compactions.Clear();
            if (restore.ScheduledCompaction > restore.FinishedCompaction)
                _compactions.Enqueue(new CompactionJob(restore.ScheduledCompaction, restore.FinishedCompaction, keepsHash: false));
        }
    }
}
