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
        long keys = CountLive(KeyRange.Of(request.Key.Span, request.RangeEnd.Span));
        return limit > 0 ? Math.Min(limit, keys) : keys;
    }

    /// <summary>Estimates the same for a read-only transaction: the larger of its two branches.</summary>
    public long KeysToVisit(TxnRequest request) => Math.Max(KeysToVisit(request.Success), KeysToVisit(request.Failure));

    /// <summary>The length of all keys in the index.</summary>
    internal long IndexKeyBytes => Volatile.Read(ref _index).KeyBytes;

    /// <summary>Counts the existing keys of a range, with the changes of an open write. Any thread.</summary>
    internal int CountLive(KeyRange range)
    {
        _indexLock.EnterReadLock();
        try
        {
            return _index.CountLive(range);
        }
        finally
        {
            _indexLock.ExitReadLock();
        }
    }

    /// <summary>Estimates the average length of the keys in a range, from its first keys and from the whole index. Any thread.</summary>
    internal long AverageKeyLength(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end)
    {
        (long keys, long bytes) = (0, 0);
        _indexLock.EnterReadLock();
        try
        {
            for (IndexCursor cursor = _index.Scan(KeyRange.Of(start, end)); keys < SliceKeys && cursor.MoveNext(); keys++)
                bytes += cursor.Key.Length;
            long sampled = bytes / Math.Max(1, keys);
            return keys < SliceKeys ? sampled : Math.Max(sampled, _index.AverageKeyLength);
        }
        finally
        {
            _indexLock.ExitReadLock();
        }
    }

    /// <summary>The size of a key's current record; 0 if there is none. Any thread.</summary>
    internal int SizeOfRecord(ReadOnlySpan<byte> key)
    {
        FindNow(key, revision: 0, out FoundKey found);
        using Backends.BackendRead? read = found.Read;
        return read is null ? 0 : read.Records.SizeOf(found.Version.Modified);
    }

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
