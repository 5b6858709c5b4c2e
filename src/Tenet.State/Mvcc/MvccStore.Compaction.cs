using Tenet.Foundation;
using Tenet.Protocol.Errors;
using Tenet.State.Backends;
using Tenet.State.Mvcc.Index;

namespace Tenet.State.Mvcc;

/// <content>Compaction (docs/spec/storage.md, 6.3): accepted at once, then done in batches whose size and timing the owner chooses.</content>
public sealed partial class MvccStore
{
    // Held during a batch, so that none is incomplete when a leader's snapshot replaces its data. Taken before all other locks.
    private readonly Lock _compactionRun = new();

    // Protects the queue, which the apply thread fills and the compaction loop empties.
    private readonly Lock _compactionGate = new();
    private readonly Queue<CompactionJob> _compactions = new();
    private readonly CompactionHashes _hashes = new();
    private long _recordsCompacted;

    /// <summary>The hashes of the last finished compactions (at most 10), ordered by revision.</summary>
    public IReadOnlyList<HashKvResult> CompactionHashes => _hashes.All();

    /// <summary>The number of records that compactions have removed since the start.</summary>
    public long RecordsCompacted => Interlocked.Read(ref _recordsCompacted);

    /// <summary>True if <see cref="RunCompactionBatch"/> has work to do.</summary>
    public bool HasCompactionWork
    {
        get
        {
            lock (_compactionGate)
                return _compactions.Count > 0;
        }
    }

    /// <summary>True if the next batch prunes the index, false if it removes records.</summary>
    public bool IsPruningIndex
    {
        get
        {
            lock (_compactionGate)
                return _compactions.TryPeek(out CompactionJob? job) && job.NextKey != null;
        }
    }

    /// <summary>
    /// Accepts a compaction: earlier revisions become unreadable at once, and <see cref="RunCompactionBatch"/> removes them later. Apply
    /// thread.
    /// </summary>
    /// <returns>Null if it was accepted.</returns>
    public EtcdError? StartCompaction(long revision)
    {
        if (revision <= _compactRevision)
            return EtcdErrors.Compacted;
        if (revision > _currentRevision)
            return EtcdErrors.FutureRevision;
        bool previousFinished = IsPreviousFinished();
        long previous = _compactRevision;
        _indexLock.EnterWriteLock();
        try
        {
            Volatile.Write(ref _compactRevision, revision);
        }
        finally
        {
            _indexLock.ExitWriteLock();
        }

        PutMetaRevision(MetaKeys.ScheduledCompactRevision, revision);
        lock (_compactionGate)
            _compactions.Enqueue(new CompactionJob(revision, previous, previousFinished));
        return null;
    }

    /// <summary>
    /// Compacts about <paramref name="limit"/> keys or records. Does nothing while the backend is being defragmented. Removed records
    /// disappear from the file with the next commit. Any thread, but only one at a time.
    /// </summary>
    /// <returns>True if work remains. It may have to wait because a reader still needs the data.</returns>
    public bool RunCompactionBatch(int limit)
    {
        Invariant.That(limit > 0, $"a compaction batch of {limit} would never end");
        lock (_compactionRun)
            return _backend.IsDefragmenting ? HasCompactionWork : RunBatchNeedsRun(limit);
    }

    /// <summary>
    /// Starts a defragmentation of the backend's file, unless a compaction has work to do: it has priority, because it frees the space that
    /// a defragmentation returns. Later compactions wait for the end of the defragmentation. Any thread.
    /// </summary>
    /// <returns>The defragmentation, which the caller runs and disposes; null if a compaction has priority.</returns>
    /// <exception cref="IOException">The copy cannot be created.</exception>
    public BackendDefragmentation? TryBeginDefragmentation()
    {
        lock (_compactionRun)
            return HasCompactionWork ? null : _backend.BeginDefragmentation();
    }

    /// <summary>The views that the next compaction waits for. Disposing one revokes it. Any thread.</summary>
    internal List<PinnedView> ViewsInTheWay()
    {
        CompactionJob? job;
        lock (_compactionGate)
            _compactions.TryPeek(out job);
        return job is null ? [] : _pins.ViewsBefore(job.Revision);
    }

    private bool RunBatchNeedsRun(int limit)
    {
        CompactionJob? job;
        lock (_compactionGate)
        {
            if (!_compactions.TryPeek(out job))
                return false;
        }

        if (job.NextKey != null)
        {
            PruneIndex(job, limit);
            if (job.NextKey == null && !KeepsAny(_index, job.Revision))
                job.RequestedHash = HistoryHash.Empty;
            return true;
        }

        if (!DeleteRecords(job, limit))
            return true;
        if (job.KeepsHash)
            _hashes.Add(HashKvResult.Of(job.Hash.Value, job.PreviousRevision, job.Revision) with { Equivalent = job.RequestedHash?.Value });
        lock (_compactionGate)
        {
            _compactions.Dequeue();
            return _compactions.Count > 0;
        }
    }

    private bool IsPreviousFinished()
    {
        using BackendRead read = _backend.OpenRead();
        bool scheduled = read.TryGet(Bucket.Meta, MetaKeys.ScheduledCompactRevision, out ReadOnlySpan<byte> scheduledAt);
        bool finished = read.TryGet(Bucket.Meta, MetaKeys.FinishedCompactRevision, out ReadOnlySpan<byte> finishedAt);
        return scheduled == finished && scheduledAt.SequenceEqual(finishedAt);
    }

    private void PutMetaRevision(ReadOnlySpan<byte> key, long revision)
    {
        Span<byte> stored = stackalloc byte[Revision.KeyLength];
        new Revision(revision, 0).Write(stored);
        _backend.Put(Bucket.Meta, key, stored);
    }

    // In slices, so that other threads wait for at most one. A put takes as long as a few dozen keys here.
    private void PruneIndex(CompactionJob job, int limit)
    {
        for (int left = limit; left > 0 && job.NextKey != null; left -= SliceKeys)
        {
            _indexLock.EnterWriteLock();
            try
            {
                if (_pins.AnyBefore(job.Revision))
                    return;
                bool anyKept = job.AnyKept;
                job.NextKey = _index.Compact(job.NextKey, job.Revision, Math.Min(left, SliceKeys), ref anyKept);
                job.AnyKept = anyKept;
            }
            finally
            {
                _indexLock.ExitWriteLock();
            }
        }
    }

    private bool DeleteRecords(CompactionJob job, int limit)
    {
        using BackendRead read = _backend.OpenRead();
        var start = new byte[Revision.KeyLength];
        if (job.NextRecord != default)
            job.NextRecord.Write(start);
        BackendCursor cursor = read.Scan(Bucket.Key, start);
        List<StoredRevision> gone = [];
        HistoryHash hash = job.Hash;
        bool ended = true;
        for (int scanned = 0; cursor.MoveNext(); scanned++)
        {
            (Revision revision, bool tombstone) = ReadStoredRevision(cursor.Key);
            if (revision.Main > job.Revision)
                break;
            if (scanned == limit)
            {
                ended = false;
                break;
            }

            bool isReferred = true;
            bool kept = job.Kept.Contains(job.Revision - revision.Main, revision.Sub) || IsKept(ReadUserKey(cursor.Value, revision), revision, job.Revision, out isReferred);
            hash = hash.Add(cursor.Key, cursor.Value, revision, tombstone, job.PreviousRevision, isDropped: job.AnyKept && !kept);
            job.RequestedHash = job.RequestedHash?.Add(cursor.Key, cursor.Value, revision, tombstone, job.PreviousRevision, isDropped: false);
            if (!isReferred)
                gone.Add(new StoredRevision(revision, tombstone));
            job.NextRecord = revision with { Sub = revision.Sub + 1 };
        }

        job.Hash = hash;
        _backend.DeleteRecords(gone.ToArray());
        Interlocked.Add(ref _recordsCompacted, gone.Count);
        if (ended)
            PutMetaRevision(MetaKeys.FinishedCompactRevision, job.Revision);
        return ended;
    }

    // "Kept" follows the rule of 6.2, which defines the hash. A record is deleted only if the index does not refer to it either: a transaction that
    // deletes a key and puts it again has two revisions with the same main part, and the rule covers only the first.
    private bool IsKept(ReadOnlySpan<byte> key, Revision revision, long at, out bool isReferred)
    {
        _indexLock.EnterReadLock();
        try
        {
            bool kept = _index.TryChoose(key, at, out CompactionChoice choice) && choice.HasKept && choice.Kept == revision;
            isReferred = kept || _index.Holds(key, revision);
            return kept;
        }
        finally
        {
            _indexLock.ExitReadLock();
        }
    }

    internal (Revision Revision, bool Tombstone) ReadStoredRevision(ReadOnlySpan<byte> key) =>
        Revision.TryRead(key, out Revision revision, out bool tombstone)
            ? (revision, tombstone)
            : throw new CorruptionException(_backend.Path, 0, "a revision as key in bucket key", Convert.ToHexString(key));

    private ReadOnlySpan<byte> ReadUserKey(ReadOnlySpan<byte> record, Revision revision) => FieldsOf(record, revision).Key;

    internal KeyValueFields FieldsOf(ReadOnlySpan<byte> record, Revision revision)
    {
        if (!KeyValueRecord.TryRead(record, out KeyValueFields fields))
            throw new CorruptionException(_backend.Path, 0, $"a key-value at revision {revision.Main}_{revision.Sub}", "bytes that are none");
        return fields;
    }
}
