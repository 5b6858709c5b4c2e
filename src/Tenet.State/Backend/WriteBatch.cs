using System.Collections.Immutable;
using Tenet.Foundation;
using Tenet.Foundation.Binary;

namespace Tenet.State.Backends;

/// <summary>
/// The open batch. Bucket <c>key</c> only grows in ascending order, so its records are kept in a list that readers share without copies.
/// The other buckets change rarely and are kept in immutable dictionaries.
/// </summary>
/// <param name="memory">Holds the records of bucket <c>key</c>.</param>
/// <param name="expected">The expected number of records of bucket <c>key</c>.</param>
internal sealed class WriteBatch(BatchMemory memory, int expected = 0)
{
    private static readonly Comparer<byte[]> ByBytes = Comparer<byte[]>.Create((left, right) => left.AsSpan().SequenceCompareTo(right));
    private static readonly ImmutableSortedDictionary<byte[], byte[]?> NoChanges = ImmutableSortedDictionary.Create<byte[], byte[]?>(ByBytes);

    private LogRecord[] _log = [];
    private int _logCount;
    private StoredRevision[] _deleted = [];
    private ImmutableSortedDictionary<byte[], byte[]?>?[] _others = new ImmutableSortedDictionary<byte[], byte[]?>?[BucketNames.Count];

    /// <summary>The number of puts and deletes.</summary>
    public int Operations { get; private set; }

    /// <summary>The size of keys and values in bytes.</summary>
    public long Bytes { get; private set; }

    /// <summary>The size of the new records of bucket <c>key</c> in bytes.</summary>
    public long HistoryBytes { get; private set; }

    /// <summary>The pages that a commit decodes for the deletions in bucket <c>key</c>.</summary>
    public long DecodedPages { get; private set; }

    /// <summary>True if the batch changes more than keys and leases: members, users, alarms, versions or the state of a compaction.</summary>
    public bool HasMetadata { get; private set; }

    public BatchMemory Memory => memory;

    public BatchView View() => new(_log, _logCount, _deleted, _others) { Memory = _logCount > 0 ? memory : null };

    public void Append(StoredRevision key, ReadOnlyMemory<byte> value, uint checksum)
    {
        Invariant.That(_logCount == 0 || key.Revision > _log[_logCount - 1].Key.Revision, $"revision {key.Revision} is written out of order");
        if (_logCount == _log.Length)
            LargeArrays.Grow(ref _log, Math.Max(64, Math.Max(expected, _logCount * 2)));
        _log[_logCount++] = new LogRecord(key, value, checksum);
        HistoryBytes += key.KeyLength + value.Length;
        Count(1, key.KeyLength + value.Length);
    }

    /// <summary>Deletes records of bucket <c>key</c>, in ascending order.</summary>
    public void Delete(ReadOnlySpan<StoredRevision> keys, long decodedPages)
    {
        StoredRevision[] merged = _deleted;
        LargeArrays.Grow(ref merged, _deleted.Length + keys.Length);
        keys.CopyTo(merged.AsSpan(_deleted.Length));
        if (_deleted.Length > 0 && keys.Length > 0 && keys[0].CompareTo(_deleted[^1]) < 0)
            Array.Sort(merged);
        _deleted = merged;
        DecodedPages += decodedPages;
        Count(keys.Length, keys.Length * (long)Mvcc.Revision.TombstoneKeyLength);
    }

    /// <summary>Puts or deletes (null) a record in a bucket other than <c>key</c>.</summary>
    public void Set(Bucket bucket, byte[] key, byte[]? value)
    {
        // A new array each time, because existing views keep the old one.
        var others = (ImmutableSortedDictionary<byte[], byte[]?>?[])_others.Clone();
        others[(int)bucket] = (others[(int)bucket] ?? NoChanges).SetItem(key, value);
        _others = others;
        HasMetadata |= bucket != Bucket.Lease;
        Count(1, key.Length + (value?.Length ?? 0));
    }

    private void Count(int operations, long bytes)
    {
        Operations += operations;
        Bytes += bytes;
    }
}
