using Tenet.State.Backends;

namespace Tenet.State.Mvcc;

/// <summary>An accepted compaction and its progress. It prunes the index, then computes its hash, then deletes what the index has dropped.</summary>
/// <param name="revision">The revision to compact at.</param>
/// <param name="previousRevision">The previous compact revision; −1 if there was none.</param>
/// <param name="keepsHash">True if the compaction before it was finished, so that this one sees all records that its hash needs.</param>
internal sealed class CompactionJob(long revision, long previousRevision, bool keepsHash)
{
    private readonly Queue<MarkedBlock> _deletions = new();
    private int _takenOfFirst;
    private TableHash? _hash;
    private TableHash? _requestedHash;

    public long Revision => revision;

    /// <summary>The key at which pruning the index continues; null when it is done.</summary>
    public byte[]? NextKey { get; set; } = [];

    /// <summary>True if pruning the index kept any revision.</summary>
    public bool AnyKept { get; set; }

    /// <summary>What pruning the index has dropped so far; null before and after it.</summary>
    public RecordSet? Dropped { get; set; }

    /// <summary>Its hash; null until it is computed, or if it keeps none.</summary>
    public HashKvResult? Hash { get; private set; }

    /// <summary>About the number of records that pruning has dropped, and that are not deleted yet.</summary>
    public long RecordsLeft { get; set; }

    public bool HasDeletions => _deletions.Count > 0;

    /// <summary>Gets the records that the index has dropped and that may still be stored. Only pruning changes the result.</summary>
    public MarkedBlock[] Undeleted() => [.. Dropped?.InOrder() ?? _deletions];

    /// <param name="hasLiveKey">True if a key exists at the revision. If not, there is a <see cref="HashKvResult.Equivalent"/> hash.</param>
    public void EndPruning(bool hasLiveKey)
    {
        RecordSet dropped = Dropped!;
        Dropped = null;
        foreach (MarkedBlock marked in dropped.InOrder())
            _deletions.Enqueue(marked);
        if (!keepsHash)
            return;
        _hash = new TableHash(dropped.Table, AnyKept ? dropped : null, previousRevision, revision);
        _requestedHash = hasLiveKey ? null : new TableHash(dropped.Table, dropped: null, previousRevision, revision);
    }

    /// <inheritdoc cref="TableHash.TryFinish"/>
    public bool TryFinishHash(long limit)
    {
        if (_hash is null)
            return true;
        if (!_hash.TryFinish(limit))
            return false;
        Hash = HashKvResult.Of(_hash.Finish(), previousRevision, revision) with { Equivalent = _requestedHash?.Finish() };

        // They hold the table as it was, whose blocks the deletions replace.
        (_hash, _requestedHash) = (null, null);
        return true;
    }

    /// <summary>Gets the oldest records to delete. So a key's puts go before its deletion, and a crash in between cannot bring it back.</summary>
    public StoredRevision[] NextDeletions(int limit) => [.. _deletions.SelectMany(static block => block.Records()).Skip(_takenOfFirst).Take(limit)];

    public void OnDeleted(int records)
    {
        RecordsLeft = Math.Max(0, RecordsLeft - records);
        _takenOfFirst += records;
        while (_deletions.TryPeek(out MarkedBlock? first) && first.Count <= _takenOfFirst)
        {
            _takenOfFirst -= first.Count;
            _deletions.Dequeue();
        }
    }
}
