namespace Tenet.State.Mvcc;

/// <summary>
/// The bytes by which the existing keys of a full prefix may still grow, because Kubernetes writes to an object before it deletes it. It lies on top of
/// the limit, or of what an overfull prefix had without it. The apply thread writes; any thread reads.
/// </summary>
/// <remarks>It follows applied writes and not admitted ones, so a client gains nothing by calling another member.</remarks>
internal sealed class PrefixReserve(PrefixFill fill, long limit)
{
    private const int WriteBytesMax = 4 << 10;
    private const int OrdinaryBytesMin = 64 << 10;
    private const int TerminatingBytesMin = 1 << 20;

    private (long Revision, long UsedBefore, long Keys, long Bytes) _write;
    private long _used;

    /// <summary>True if a write that adds so much is of the kind that may use the reserve.</summary>
    public static bool IsFor(long keys, long bytes) => keys <= 0 && bytes <= WriteBytesMax;

    /// <summary>Objects that are being deleted get more, so that other writes cannot use up the way out.</summary>
    public bool Fits(long more, bool isTerminating)
    {
        long bytes = fill.Bytes;
        long start = Math.Max(limit, bytes - Volatile.Read(ref _used));
        long size = isTerminating ? Math.Max(start / 2, TerminatingBytesMin) : Math.Max(limit / 10, OrdinaryBytesMin);
        return bytes + more - start <= size;
    }

    /// <summary>Called after the fill has counted a change. The changes of a revision count with their sum, as they were admitted.</summary>
    public void OnChanged(long revision, int keys, long bytes)
    {
        if (_write.Revision != revision)
            _write = (revision, _used, 0, 0);
        _write.Keys += keys;
        _write.Bytes += bytes;

        // Any further growth is the overshoot of concurrent writers, which must leave the reserve free.
        long taken = Math.Min(_write.Bytes, _write.Keys > 0 ? 0 : WriteBytesMax);
        long excess = fill.IsCounted ? Math.Max(0, fill.Bytes - limit) : 0;
        Volatile.Write(ref _used, Math.Clamp(_write.UsedBefore + taken, 0, excess));
    }
}
