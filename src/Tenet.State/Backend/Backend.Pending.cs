namespace Tenet.State.Backends;

/// <content>What waits for a commit, and the sizes that include it.</content>
public sealed partial class Backend
{
    /// <summary>What a change takes on the heap beside its bytes, in the batch and in the pages of its commit.</summary>
    private const int OperationBytes = 160;

    /// <summary>
    /// The pages that a commit decodes for deletions may be so many times <see cref="BatchBytes"/>. A page of the smallest records takes about its own
    /// size on the heap, and twice that if it is merged with a neighbour. It costs the same to delete one record of it or many.
    /// </summary>
    private const int DecodedFactor = 2;

    /// <summary>How many more pages the deletions of the open batch may decode. At 0 or less, the next ones should wait for its commit.</summary>
    internal long DecodedPagesLeft => Math.Max(1, DecodedFactor * BatchBytes / PageSize) - _open.DecodedPages;

    /// <summary>True if the open batch has used up its memory. Small records take several times their size.</summary>
    internal bool IsBatchFull => _open.Bytes + (long)_open.Operations * OperationBytes >= BatchBytes;

    internal int PageSize => Volatile.Read(ref _database).PageSize;

    /// <summary>The bytes of keys and values in the open batch.</summary>
    internal long PendingBytes => _open.Bytes;

    /// <inheritdoc cref="WriteBatch.HasMetadata"/>
    internal bool HasPendingMetadata => _open.HasMetadata;

    /// <summary>The bytes in use of <see cref="Expected"/>, without the freed pages that a snapshot or another reader still holds. Any thread.</summary>
    internal long NeededBytes
    {
        get
        {
            long held = Volatile.Read(ref _database).PendingPageBytes;
            return Math.Max(0, Expected.InUse - held);
        }
    }

    /// <summary>
    /// <see cref="Size"/> and <see cref="SizeInUse"/> with the whole pages that the new revisions in the batches will fill. Free pages are taken
    /// first. Any thread.
    /// </summary>
    internal (long Size, long InUse) Expected
    {
        get
        {
            lock (_gate)
            {
                // The file has a sealed batch a moment before that is dropped, and it must not count twice.
                long inUse = _sealed is null ? SizeInUse : Math.Min(SizeInUse, _sealed.InUseBefore) + _sealed.HistoryBytes;
                inUse += _open.HistoryBytes;
                inUse -= inUse % _database.PageSize;
                return (Math.Max(Size, inUse), inUse);
            }
        }
    }
}
