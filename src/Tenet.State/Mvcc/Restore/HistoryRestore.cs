using Tenet.Foundation;
using Tenet.State.Backends;
using Tenet.State.Mvcc.Index;

namespace Tenet.State.Mvcc;

/// <summary>
/// Rebuilds the key index from the stored history with a merge sort (docs/spec/storage.md, 6.4). One part of the history is read while the one
/// before is sorted into runs. Whenever the runs have used up their memory, they are merged with the leaves so far. The branches come last.
/// </summary>
internal sealed class HistoryRestore(Backend backend, IParallelRunner runner, RestoreMemory memory)
{
    /// <summary>It does not follow the number of cores, so that a history gives the same index everywhere.</summary>
    private const int ShardsMax = 4;

    private IndexShard[] _shards = [];

    public KeyIndex Index { get; } = new();

    public RecordTable Records { get; } = new();

    /// <summary>Deletions of keys that were deleted already. They are the only records that the index does not refer to.</summary>
    public List<StoredRevision> RepeatedDeletions { get; } = [];

    public long CurrentRevision { get; private set; }

    /// <summary>The last finished compaction; −1 if there was none.</summary>
    public long FinishedCompaction { get; private set; } = -1;

    /// <summary>The last accepted compaction; −1 if there was none.</summary>
    public long ScheduledCompaction { get; private set; } = -1;

    /// <summary>True if <see cref="AttachLeases"/> has skipped a key.</summary>
    public bool NamesMissingLease { get; private set; }

    private long LeafBytes => _shards.Sum(static shard => shard.LeafBytes);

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
        foreach (IndexShard shard in _shards)
            NamesMissingLease |= !shard.Leased.MoveTo(leases);
    }

    private void RestoreRecords(HistorySummaries summaries)
    {
        (RestorePart reading, RestorePart sorting) = (new(memory.PartBytes), new(memory.PartBytes));
        Action[] stages = [() => Read(summaries, reading), () => AddRuns(sorting)];
        Read(summaries, sorting);
        while (sorting.Count > 0)
        {
            runner.Run(stages.Length, stage => stages[stage]());
            (reading, sorting) = (sorting, reading);
            RequireSpace(LeafBytes);
            if (AreRunsFull())
                MergeRuns();
        }

        MergeRuns();
        Index.Load(_shards.SelectMany(static shard => shard.Leaves.TakeAll()));
        RepeatedDeletions.AddRange(_shards.SelectMany(static shard => shard.RepeatedDeletions));
        RequireSpace(Index.Bytes);
    }

    /// <summary>The first part decides the shards. If later keys are unlike its own, fewer cores have work.</summary>
    private void AddRuns(RestorePart part)
    {
        part.Sort();
        if (_shards.Length == 0)
            _shards = [.. part.Divide(part.IsFull ? ShardsMax : 1).Select(static start => new IndexShard(start))];
        part.MoveTo(_shards);
    }

    private bool AreRunsFull()
    {
        long stateBytes = LeafBytes + Records.Blocks.Bytes + _shards.Sum(static shard => shard.Leased.Bytes);
        return _shards.Sum(static shard => shard.RunBytes) >= memory.RunBytesBeside(stateBytes);
    }

    private void MergeRuns()
    {
        while (Array.FindAll(_shards, static shard => shard.RunBytes > 0) is { Length: > 0 } merging)
        {
            runner.Run(merging.Length, shard => merging[shard].MergeSome());
            RequireSpace(LeafBytes);
        }
    }

    private void RequireSpace(long indexBytes)
    {
        if (indexBytes + Records.Blocks.Bytes > memory.BytesMax)
            throw new InsufficientMemoryException("the key index does not fit into the heap");
    }

    private void Read(HistorySummaries summaries, RestorePart part)
    {
        while (!part.IsFull && summaries.TryRead(out RecordSummary summary))
        {
            AddToTable(new RecordRow(summary.Revision, summary.Length, summary.Checksum));
            AddToSample(summary);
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

    /// <summary>The sample is even only if it is taken in the order of revisions.</summary>
    private void AddToSample(in RecordSummary summary)
    {
        long revision = summary.Revision.Revision.Main;
        bool endsVersion = summary.Revision.IsTombstone || summary.Version > 1;
        if (endsVersion && revision > FinishedCompaction)
            Index.Sample.Add(revision);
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
