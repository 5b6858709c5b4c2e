using Tenet.Foundation;
using Tenet.Protocol.Errors;
using Tenet.State.Backends;

namespace Tenet.State.Mvcc;

/// <content>Compaction (docs/spec/storage.md, 6.3): accepted at once, then done in batches whose size and timing the owner chooses.</content>
public sealed partial class MvccStore
{
    // So many blocks or records are hashed in the time that one record is deleted.
    private const long HashedPerRecord = 32;

    // Held during a batch, so that none is incomplete when a leader's snapshot replaces its data. Taken before all other locks.
    private readonly Lock _compactionRun = new();

    // Protects the queue, which the apply thread fills and the compaction loop empties.
    private readonly Lock _compactionGate = new();
    private readonly Queue<CompactionJob> _compactions = new();
    private readonly CompactionHashes _hashes = new();
    private long _recordsCompacted;
    private List<StoredRevision> _repeatedDeletions = [];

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
    /// Compacts about <paramref name="limit"/> keys or records, or fewer if the backend then wants a commit. Does nothing while the backend
    /// is being defragmented. Removed records disappear from the file with the next commit. Any thread, but only one at a time.
    /// </summary>
    /// <returns>True if work remains. It may have to wait because a reader still needs the data.</returns>
    public bool RunCompactionBatch(int limit)
    {
        Invariant.That(limit > 0, $"a compaction batch of {limit} would never end");
        lock (_compactionRun)
            return _backend.HoldsCompactions ? HasCompactionWork : RunBatchNeedsRun(limit);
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
    internal List<PinnedView> ViewsInTheWay() => NextCompaction() is { } job ? _pins.ViewsBefore(job.Revision) : [];

    private CompactionJob? NextCompaction()
    {
        lock (_compactionGate)
            return _compactions.TryPeek(out CompactionJob? job) ? job : null;
    }

    private bool RunBatchNeedsRun(int limit)
    {
        if (NextCompaction() is not { } job)
            return false;
        if (job.NextKey != null)
        {
            PruneIndex(job, limit);
            if (job.NextKey == null)
                job.EndPruning(hasLiveKey: KeepsAny(_index, job.Revision));
            return true;
        }

        if (!job.TryFinishHash(limit * HashedPerRecord))
            return true;
        DeleteRecords(job, limit);
        if (job.HasDeletions)
            return true;
        PutMetaRevision(MetaKeys.FinishedCompactRevision, job.Revision);
        if (job.Hash is { } hash)
            _hashes.Add(hash);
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
        job.Dropped ??= RepeatedDeletionsUpTo(job.Revision);
        List<StoredRevision> dropped = [];
        for (int left = limit; left > 0 && job.NextKey != null; left -= SliceKeys)
        {
            _indexLock.EnterWriteLock();
            try
            {
                if (_pins.AnyBefore(job.Revision))
                    return;
                (bool anyKept, long bytesBefore) = (job.AnyKept, _index.Bytes);
                job.NextKey = _index.Compact(job.NextKey, job.Revision, Math.Min(left, SliceKeys), ref anyKept, dropped);
                job.AnyKept = anyKept;
                job.RecordsLeft += dropped.Count;
                Volatile.Write(ref _prunedBytes, _prunedBytes + bytesBefore - _index.Bytes);
            }
            finally
            {
                _indexLock.ExitWriteLock();
            }

            job.Dropped.Add(dropped, job.Revision);
            dropped.Clear();
        }
    }

    private RecordSet RepeatedDeletionsUpTo(long revision)
    {
        using BackendRead read = _backend.OpenRead();
        RecordSet records = new(read.Records.All());
        records.Add(_repeatedDeletions, revision);
        return records;
    }

    private void DeleteRecords(CompactionJob job, int limit)
    {
        StoredRevision[] records = job.NextDeletions(limit);

        // The commit needs these pages. Reading them here makes a slow disk delay the compaction instead of the writes of clients.
        // Damage is found here too, before anything has changed.
        int count;
        long pages;
        using (BackendRead read = _backend.OpenRead())
            (count, pages) = read.Load(records, _backend.DecodedPagesLeft);
        _backend.DeleteRecords(records.AsSpan(0, count), pages);
        job.OnDeleted(count);
        Volatile.Write(ref _prunedBytes, job.HasDeletions ? (long)((double)_prunedBytes * job.RecordsLeft / (job.RecordsLeft + count)) : 0);
        Interlocked.Add(ref _recordsCompacted, count);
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
