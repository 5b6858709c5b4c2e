using Tenet.Bolt;
using Tenet.State.Mvcc;

namespace Tenet.State.Backends;

/// <summary>
/// A consistent view of the backend: the committed content of the file together with the batches that were not committed at that moment.
/// Only one thread at a time may use it. Spans are valid until it is disposed.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class BackendRead : IDisposable
{
    // For a revision at most this far ahead, the cursor's next position is tried before a search.
    private const ulong NearRevisions = 16;

    /// <summary>From this length, a search in the table costs little beside a checksum.</summary>
    private const int LargeRecordBytes = 4 * 1024;

    private readonly CommittedState _committed;
    private readonly BatchView _sealed;
    private readonly BatchView _open;
    private BoltCursor? _records;
    private RecordBlock? _block;
    private bool _recordsAtLast;
    private long _lastMain;
    private bool _disposed;

    internal BackendRead(CommittedState committed, BatchView sealedView, BatchView open)
    {
        _committed = committed;
        _sealed = sealedView;
        _open = open;
        sealedView.Memory?.Acquire();
        open.Memory?.Acquire();
    }

    /// <summary>What bucket <c>key</c> must contain in this view.</summary>
    internal RecordView Records { get; init; }

    /// <summary>Gets the value of a key.</summary>
    public bool TryGet(Bucket bucket, ReadOnlySpan<byte> key, out ReadOnlySpan<byte> value)
    {
        value = default;
        if (bucket == Bucket.Key)
        {
            return Revision.TryRead(key, out Revision revision, out _) && !IsDeleted(revision)
                && TryGetRecord(new StoredRevision(revision, key.Length == Revision.TombstoneKeyLength), out value);
        }

        if (_open.Changes(bucket) is { } open && open.TryGetValue(key.ToArray(), out byte[]? changed))
        {
            value = changed;
            return changed != null;
        }

        if (_sealed.Changes(bucket) is { } waiting && waiting.TryGetValue(key.ToArray(), out changed))
        {
            value = changed;
            return changed != null;
        }

        return _committed.Bucket(bucket) is { } stored && stored.TryGet(key, out value);
    }

    /// <summary>The records of a bucket from <paramref name="start"/> on, in key order.</summary>
    public BackendCursor Scan(Bucket bucket, ReadOnlySpan<byte> start) => Scan(bucket, start, isCompared: false);

    /// <summary>The same, with checks.</summary>
    /// <param name="bucket">The bucket.</param>
    /// <param name="start">The first key. For a comparison it must be empty or a revision.</param>
    /// <param name="isCompared">True to compare the records of the history with the table.</param>
    /// <param name="beforeRead">See <see cref="BoltCursor.BeforeRead"/>.</param>
    internal BackendCursor Scan(Bucket bucket, ReadOnlySpan<byte> start, bool isCompared, Action<long, int>? beforeRead = null)
    {
        BoltCursor? stored = _committed.Bucket(bucket)?.Cursor();
        stored?.BeforeRead = beforeRead;
        bool hasDeletions = bucket == Bucket.Key && _open.Deleted.Length + _sealed.Deleted.Length > 0;
        return new BackendCursor(Overlay(_open, bucket, start), Overlay(_sealed, bucket, start), stored, start, hasDeletions ? IsDeleted : null)
        {
            Comparison = isCompared && bucket == Bucket.Key ? ComparisonFrom(start) : null,
        };
    }

    /// <summary>Brings the pages that the deletion of some ascending records needs into memory, until it would decode so many of them.</summary>
    /// <returns>How many of the records that covers, which is at least one, and the pages that their deletion decodes.</returns>
    internal (int Records, long Pages) Load(StoredRevision[] records, long pagesMax) =>
        _committed.Bucket(Bucket.Key) is { } stored ? Committed.PrefetchOf(stored).Fetch(new RecordKeys(records), pagesMax) : (records.Length, 0);

    /// <summary>Gets the record of a revision, even if it was deleted since the last commit: the key index decides what exists.</summary>
    internal bool TryGetRecord(StoredRevision key, out ReadOnlySpan<byte> value)
    {
        if (_open.TryGetLogged(key.Revision, out ReadOnlyMemory<byte> logged) || _sealed.TryGetLogged(key.Revision, out logged))
        {
            value = logged.Span;
            return true;
        }

        if (TryGetLarge(key, out value))
            return true;
        Span<byte> bytes = stackalloc byte[Revision.TombstoneKeyLength];
        bytes = bytes[..key.Write(bytes)];
        value = default;
        if (_committed.Bucket(Bucket.Key) is not { } stored || !stored.TryGet(bytes, out value))
            return false;
        Compare(key, value);
        return true;
    }

    /// <summary>
    /// Same as <see cref="TryGetRecord"/>, optimised for many records in a row: keys that were written together are neighbours in the file,
    /// so the next record is often at the cursor's next position. So many positions as <paramref name="triesMax"/> are tried before a search.
    /// </summary>
    internal bool TryGetNextRecord(StoredRevision key, out ReadOnlySpan<byte> value, int triesMax = 1)
    {
        if (_open.TryGetLogged(key.Revision, out ReadOnlyMemory<byte> logged) || _sealed.TryGetLogged(key.Revision, out logged))
        {
            value = logged.Span;
            return true;
        }

        if (TryGetLarge(key, out value))
            return true;
        if (!TryGetNextStored(key, out value, triesMax))
            return false;
        Compare(key, value);
        return true;
    }

    /// <summary>Gets the size of a put's record without reading it; null if the table lacks it.</summary>
    internal int? FindSize(Revision revision) => Records.Find(revision, ref _block)?.Length - Revision.KeyLength;

    /// <summary>True if a put's record is known to be longer than this. A store of small records spares the search.</summary>
    internal bool IsLonger(Revision revision, int bytes) => Records.Table?.LongestLength > bytes && FindSize(revision) > bytes;

    internal BoltReadTransaction Committed => _committed.Transaction;

    /// <inheritdoc/>
    public void Dispose()
    {
        if (_disposed)
            return;
        _disposed = true;
        _sealed.Memory?.Release();
        _open.Memory?.Release();
        _committed.Release();
    }

    /// <summary>
    /// Verifies a large record with its own checksum from the table. That of its page would cover its neighbours too. False leaves the record to the
    /// usual search, which says where any damage is.
    /// </summary>
    private bool TryGetLarge(StoredRevision key, out ReadOnlySpan<byte> value)
    {
        value = default;
        if (Records.Table is not { LongestLength: >= LargeRecordBytes } || _committed.UnverifiedRecords is not { } stored)
            return false;
        if (Records.Find(key.Revision, ref _block) is not { Length: >= LargeRecordBytes } row)
            return false;
        Span<byte> bytes = stackalloc byte[Revision.TombstoneKeyLength];
        return stored.TryGet(bytes[..key.Write(bytes)], out value) && RecordRow.Of(key, value) == row;
    }

    private bool TryGetNextStored(StoredRevision key, out ReadOnlySpan<byte> value, int triesMax)
    {
        Span<byte> bytes = stackalloc byte[Revision.TombstoneKeyLength];
        bytes = bytes[..key.Write(bytes)];
        value = default;
        if (_committed.Bucket(Bucket.Key) is not { } stored)
            return false;
        bool isNear = (ulong)(key.Revision.Main - _lastMain) <= NearRevisions;
        _lastMain = key.Revision.Main;
        if (!isNear)
        {
            _recordsAtLast = false;
            return stored.TryGet(bytes, out value);
        }

        _records ??= stored.Cursor();
        _recordsAtLast = (_recordsAtLast && TryAdvance(_records, bytes, triesMax))
            || (_records.Seek(bytes) && _records.Key.SequenceEqual(bytes));
        if (_recordsAtLast)
            value = _records.Value;
        return _recordsAtLast;
    }

    private bool IsDeleted(Revision revision) => _open.Deletes(revision) || _sealed.Deletes(revision);

    private void Compare(StoredRevision key, ReadOnlySpan<byte> value)
    {
        if (Records.IsUnprotected(key.Revision) && Records.Packed.TryFind(key.Revision, ref _block, out int index))
            RecordComparison.RequireEqual(_block[index], RecordRow.Of(key, value), _committed.Path);
    }

    private RecordComparison? ComparisonFrom(ReadOnlySpan<byte> start)
    {
        Revision from = Revision.TryRead(start, out Revision revision, out _) ? revision : default;
        return Records.Table is null ? null : new RecordComparison(Records.All().From(from).GetEnumerator(), _committed.Path);
    }

    private static bool TryAdvance(BoltCursor cursor, ReadOnlySpan<byte> key, int triesMax)
    {
        for (int tries = 0; tries < triesMax && cursor.Next(); tries++)
        {
            if (cursor.Key.SequenceEqual(key))
                return true;
        }

        return false;
    }

    private static IOverlayCursor? Overlay(BatchView view, Bucket bucket, ReadOnlySpan<byte> start)
    {
        if (bucket == Bucket.Key)
            return view.LogCount == 0 ? null : new LogCursor(view, start);
        return view.Changes(bucket) is { } changes ? new ChangesCursor(changes, start) : null;
    }
}
