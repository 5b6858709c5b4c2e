using Tenet.State.Backends;
using Tenet.State.Mvcc.Index;

namespace Tenet.State.Mvcc;

/// <summary>
/// One range of keys while the index is rebuilt (docs/spec/storage.md, 6.4, step 3): its leaves so far, and the runs of later records. A merge makes
/// new leaves of both. Shards share nothing, so they merge in parallel.
/// </summary>
/// <param name="start">Separates it from the shard before.</param>
internal sealed class IndexShard(byte[] start)
{
    // A step ends after so many records or new bytes. Its caller then checks the memory, and may rest.
    private const int StepRecords = 16 * 1024;
    private const int StepBytes = 512 * 1024;

    private readonly List<SortedRun> _runs = [];
    private LeafPacker _packer = new(start);
    private KeyMerge? _merge;

    // The lease that is noted for the last key; null if only a search would tell.
    private long? _lease;

    public ReadOnlySpan<byte> Start => start;

    /// <summary>The result of the last merge.</summary>
    public PackedLeaves Leaves { get; private set; } = new();

    public LeasedKeys Leased { get; } = new();

    /// <inheritdoc cref="HistoryRestore.RepeatedDeletions"/>
    public List<StoredRevision> RepeatedDeletions { get; } = [];

    /// <summary>The memory of its runs; 0 if there is nothing to merge.</summary>
    public long RunBytes { get; private set; }

    /// <summary>The memory of its leaves, also during a merge.</summary>
    public long LeafBytes => Leaves.Bytes + _packer.Bytes;

    /// <summary>Adds later records. No merge may be under way.</summary>
    public void Add(SortedRun run)
    {
        _runs.Add(run);
        RunBytes += run.Bytes;
    }

    public void MergeSome()
    {
        KeyMerge merge = _merge ??= new KeyMerge([new LeafSource(Leaves), .. _runs]);
        long bytesMax = _packer.PackedBytes + StepBytes;
        for (int i = 0; i < StepRecords && merge.HasCurrent && _packer.PackedBytes < bytesMax; i++)
        {
            if (merge.Current is SortedRun run)
                AddRecord(run, merge.Shared);
            else
                AddKey((LeafSource)merge.Current, merge.Shared);
            merge.MoveNext();
        }

        if (!merge.HasCurrent)
            EndMerge();
    }

    private void EndMerge()
    {
        Leaves = _packer.Finish();
        _runs.Clear();
        (_packer, _merge, RunBytes) = (new LeafPacker(start), null, 0);
    }

    private void AddKey(LeafSource source, int shared)
    {
        _packer.Add(source.Key, shared, source.Entry);
        _lease = null;
    }

    /// <summary>A key that is known takes only the revision, and counts on from its own version. If a deletion comes first, its puts were compacted.</summary>
    private void AddRecord(SortedRun record, int shared)
    {
        bool isNewKey = shared < record.Key.Length || _packer.IsEmpty;
        if (isNewKey)
        {
            _packer.Add(record.Key, shared, new KeyEntry(record.Version, record.IsTombstone, older: null));
            _lease = 0;
        }
        else if (!record.IsTombstone)
        {
            _packer.Last.Put(record.Version.Modified);
        }
        else if (!_packer.Last.Delete(record.Version.Modified))
        {
            RepeatedDeletions.Add(new StoredRevision(record.Version.Modified, IsTombstone: true));
        }

        if (record.Lease != _lease)
            Leased.Set(record.Key, record.Lease);
        _lease = record.Lease;
    }
}
