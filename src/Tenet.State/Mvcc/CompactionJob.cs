namespace Tenet.State.Mvcc;

/// <summary>An accepted compaction and its progress.</summary>
/// <param name="revision">The revision to compact at.</param>
/// <param name="previousRevision">The previous compact revision; −1 if there was none.</param>
/// <param name="keepsHash">True if the compaction before it was finished, so that this one sees all records that its hash needs.</param>
internal sealed class CompactionJob(long revision, long previousRevision, bool keepsHash)
{
    public long Revision => revision;

    public long PreviousRevision => previousRevision;

    public bool KeepsHash => keepsHash;

    /// <summary>The key at which pruning the index continues; null when it is done.</summary>
    public byte[]? NextKey { get; set; } = [];

    /// <summary>True if pruning the index kept any revision.</summary>
    public bool AnyKept { get; set; }

    /// <summary>What pruning the index has kept. It is created on first use, because many compactions can wait.</summary>
    public KeptRevisions Kept => field ??= new KeptRevisions();

    /// <summary>The revision at which deleting records continues.</summary>
    public Revision NextRecord { get; set; }

    /// <summary>The hash of the records passed so far.</summary>
    public HistoryHash Hash { get; set; } = HistoryHash.Empty;

    /// <summary>The hash that a request before this compaction gets, if no key is live at its revision (<see cref="HashKvResult.Equivalent"/>).</summary>
    public HistoryHash? RequestedHash { get; set; }
}
