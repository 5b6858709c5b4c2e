using Tenet.Protocol.Etcdserverpb;
using Tenet.State.Backends;
using Tenet.State.Mvcc.Index;

namespace Tenet.State.Mvcc;

/// <summary>
/// Measures how long a transaction may keep the apply thread, on which all other writes wait. The limit on operations does not bound that: each may
/// visit the whole index or read a large value. The state can change before the entry is applied, so every compare and both branches count. The unit is
/// a key that is visited in the index, also a deleted one. Any thread.
/// </summary>
internal sealed class TxnWork(MvccStore store, TxnRequest request)
{
    /// <summary>That takes somewhat less than a second to apply.</summary>
    public const long KeysMax = 5_000_000;

    /// <summary>A record costs as much as so many keys, and one more for each <see cref="BytesPerKey"/>.</summary>
    private const int RecordKeys = 4;

    private const int BytesPerKey = 256;

    /// <summary>So many compares of the largest values stay below the limit.</summary>
    private const int SmallComparesMax = 128;

    private long _keys;

    /// <summary>Known after <see cref="Measure"/>.</summary>
    public bool IsTooMuch => _keys > KeysMax;

    /// <summary>True for the usual transaction, which has only single keys and no nesting. It need not be measured.</summary>
    public static bool IsSmall(TxnRequest request)
    {
        bool isSmall = request.Compare.Count <= SmallComparesMax;
        for (int i = 0; isSmall && i < request.Compare.Count; i++)
            isSmall = request.Compare[i].RangeEnd.IsEmpty;
        for (int i = 0; isSmall && i < request.Success.Count + request.Failure.Count; i++)
        {
            RequestOp operation = i < request.Success.Count ? request.Success[i] : request.Failure[i - request.Success.Count];
            isSmall = operation is not ({ RequestTxn: not null } or { RequestDeleteRange.RangeEnd.IsEmpty: false } or { RequestRange.RangeEnd.IsEmpty: false });
        }

        return isSmall;
    }

    /// <summary>Ends as soon as the work is too much, so measuring is bounded too.</summary>
    public IEnumerable<ReadStep> Measure() => MeasureAll().TakeWhile(_ => !IsTooMuch);

    private IEnumerable<ReadStep> MeasureAll()
    {
        foreach (Compare compare in TxnTree.Transactions(request).SelectMany(static transaction => transaction.Compare))
        {
            bool readsRecords = compare.Target is Compare.Types.CompareTarget.Value or Compare.Types.CompareTarget.Lease;
            if (compare.RangeEnd.IsEmpty && !readsRecords)
                continue;
            foreach (ReadStep step in Visit(compare.Key.Memory, compare.RangeEnd.Memory, readsRecords))
                yield return step;
        }

        int puts = TxnTree.Operations(request).Count(static operation => operation.RequestPut is not null);
        foreach (RequestOp operation in TxnTree.Operations(request))
        {
            // The apply thread begins to count a range, and leaves the rest to the caller.
            if (operation.RequestRange is { RangeEnd.IsEmpty: false })
                _keys += MvccStore.SliceKeys;
            if (operation.RequestDeleteRange is not { RangeEnd.IsEmpty: false } deletion)
                continue;

            // The index does not have the transaction's own keys yet.
            _keys += puts;
            foreach (ReadStep step in Visit(deletion.Key.Memory, deletion.RangeEnd.Memory, readsRecords: false))
                yield return step;
        }
    }

    private IEnumerable<ReadStep> Visit(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> rangeEnd, bool readsRecords)
    {
        ReadOnlyMemory<byte> end = RangeScan.EndOf(key.Span, rangeEnd);
        for (byte[]? next = key.ToArray(); next is not null;)
            yield return VisitSlice(ref next, end.Span, readsRecords);
    }

    /// <summary>No revision is pinned. A record that a compaction removes meanwhile is not read by the transaction either.</summary>
    private ReadStep VisitSlice(ref byte[]? next, ReadOnlySpan<byte> end, bool readsRecords)
    {
        using RangeFindings findings = store.FindSlice(view: null, new RangeQuery { Range = KeyRange.Of(next, end), Before = MvccStore.EndOf(store.CurrentRevision) });
        using BackendRead? read = readsRecords ? store.OpenRead(view: null) : null;
        for (int i = 0; read is not null && i < findings.Count; i++)
            _keys += RecordKeys + (read.FindSize(findings.RevisionAt(i)) ?? 0) / BytesPerKey;
        _keys += findings.Visited;
        next = findings.Next;
        return new ReadStep(1 + findings.Visited);
    }
}
