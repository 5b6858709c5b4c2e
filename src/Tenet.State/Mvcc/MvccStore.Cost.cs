using Google.Protobuf.Collections;
using Tenet.Protocol.Etcdserverpb;
using Tenet.State.Mvcc.Index;

namespace Tenet.State.Mvcc;

/// <content>Estimates the cost of reads.</content>
public sealed partial class MvccStore
{
    /// <summary>Estimates from the index how many keys a read has to visit. Any thread.</summary>
    public long KeysToVisit(RangeRequest request)
    {
        if (request.RangeEnd.IsEmpty)
            return 1;
        long limit = RangeReader.LimitOf(request);
        // Fast path: a page with a small limit.
        if (limit is > 0 and < SliceKeys)
            return limit;
        var range = KeyRange.Of(request.Key.Span, request.RangeEnd.Span);
        _indexLock.EnterReadLock();
        try
        {
            long keys = _index.CountLive(range);
            return limit > 0 ? Math.Min(limit, keys) : keys;
        }
        finally
        {
            _indexLock.ExitReadLock();
        }
    }

    /// <summary>Estimates the same for a read-only transaction: the larger of its two branches.</summary>
    public long KeysToVisit(TxnRequest request) => Math.Max(KeysToVisit(request.Success), KeysToVisit(request.Failure));

    private long KeysToVisit(RepeatedField<RequestOp> operations)
    {
        long keys = 0;
        foreach (RequestOp operation in operations)
        {
            keys += operation.RequestCase switch
            {
                RequestOp.RequestOneofCase.RequestRange => KeysToVisit(operation.RequestRange),
                RequestOp.RequestOneofCase.RequestTxn => KeysToVisit(operation.RequestTxn),
                _ => 0,
            };
        }

        return keys;
    }
}
