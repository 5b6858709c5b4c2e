using Tenet.Foundation;
using Tenet.State.Backends;
using Tenet.State.Mvcc.Index;

namespace Tenet.State.Mvcc;

/// <summary>
/// Rebuilds the key index from the stored history (docs/spec/storage.md, 6.4). One part of it is read while the one before is sorted by key, and
/// the one before that is added to the index. Key order is faster, because neighbouring keys are close together in memory.
/// </summary>
internal sealed class HistoryRestore(Backend backend, IParallelRunner runner)
{
    private const int AttachedAtOnce = 4_096;

    private readonly SortedDictionary<byte[], long> _leases = new(Comparer<byte[]>.Create((left, right) => left.AsSpan().SequenceCompareTo(right)));

    /// <summary>The restore gives up at this size, before the heap ends under some other thread.</summary>
    public long BytesMax { get; init; } = long.MaxValue;

    public KeyIndex Index { get; } = new();

    public RecordTable Records { get; } = new();

    /// <summary>Deletions of keys that were deleted already. They are the only records that the index does not refer to.</summary>
    public List<StoredRevision> RepeatedDeletions { get; } = [];

    public long CurrentRevision { get; private set; }

    /// <summary>The last finished compaction; −1 if there was none.</summary>
    public long FinishedCompaction { get; private set; } = -1;

    /// <summary>The last accepted compaction; −1 if there was none.</summary>
    public long ScheduledCompaction { get; private set; } = -1;

    public void Run()
    {
        using BackendRead read = backend.OpenRead();
        FinishedCompaction = ReadMetaRevision(read, MetaKeys.FinishedCompactRevision);
        ScheduledCompaction = ReadMetaRevision(read, MetaKeys.ScheduledCompactRevision);

        // The scheduled compaction counts too: if the newest record was a deletion that got compacted, nothing else remembers the revision.
        CurrentRevision = Math.Max(1, Math.Max(FinishedCompaction, ScheduledCompaction));
        RestoreRecords(new HistorySummaries(backend, read));
    }

    /// <summary>Attaches keys to their leases. Missing leases are skipped: their revocation deletes the keys.</summary>
    public void AttachLeases(ILeaseAttachments leases)
    {
        // The lessor copies each key. Both sets together would need more memory than the member had when it accepted them.
        while (_leases.Count > 0)
        {
            foreach ((byte[] key, long lease) in _leases.Take(AttachedAtOnce).ToArray())
            {
                leases.Attach(lease, key);
                _leases.Remove(key);
            }
        }
    }

    private void RestoreRecords(HistorySummaries summaries)
    {
        (RestorePart reading, RestorePart sorting, RestorePart indexing) = (new(), new(), new());
        Action[] stages = [() => AddToIndex(indexing), () => sorting.SortByKey(), () => Read(summaries, reading)];
        do
        {
            runner.Run(stages.Length, stage => stages[stage]());
            (reading, sorting, indexing) = (indexing, reading, sorting);
            if (Index.Bytes + Records.Blocks.Bytes > BytesMax)
                throw new InsufficientMemoryException("the key index does not fit into the heap");
        }
        while (sorting.Count + indexing.Count > 0);
    }

    private void Read(HistorySummaries summaries, RestorePart part)
    {
        while (!part.IsFull && summaries.TryRead(out RecordSummary summary))
        {
            AddToTable(new RecordRow(summary.Revision, summary.Length, summary.Checksum));
            part.Add(summary);
            CurrentRevision = Math.Max(CurrentRevision, summary.Revision.Revision.Main);
        }
    }

    private void AddToTable(in RecordRow row)
    {
        if (row.Revision <= Records.Last)
            throw new CorruptionException(backend.Path, 0, $"a record after revision {Records.Last.Main}_{Records.Last.Sub}", row.ToString());
        Records.Add(row);
    }

    private void AddToIndex(RestorePart part)
    {
        for (int i = 0; i < part.Count; i++)
        {
            ref readonly RestoredRecord record = ref part.InKeyOrder(i);
            ReadOnlySpan<byte> key = part.KeyOf(record);
            Index.Restore(key, record.Version, record.IsTombstone);
            if (record.IsTombstone && !Index.Holds(key, record.Version.Modified))
                RepeatedDeletions.Add(new StoredRevision(record.Version.Modified, IsTombstone: true));
            if (record.Lease != 0 && !record.IsTombstone)
                _leases[key.ToArray()] = record.Lease;
            else if (_leases.Count > 0)
                _leases.Remove(key.ToArray());
        }

        part.Clear();
    }

    private long ReadMetaRevision(BackendRead read, ReadOnlySpan<byte> key)
    {
        if (!read.TryGet(Bucket.Meta, key, out ReadOnlySpan<byte> stored))
            return -1;
        return Revision.TryRead(stored, out Revision revision, out _)
            ? revision.Main
            : throw new CorruptionException(backend.Path, 0, $"a revision at meta/{System.Text.Encoding.ASCII.GetString(key)}", Convert.ToHexString(stored));
    }
}
