using Google.Protobuf.Collections;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.State.Mvcc;

/// <summary>
/// Checks that a branch puts no key twice and does not delete a key that it puts (docs/spec/api.md, 2.2, Txn, interval rule). Nested
/// transactions are processed in order, so a deletion conflicts with puts of later siblings and not of earlier ones, as in etcd.
/// </summary>
internal sealed class TxnIntervals
{
    private static readonly Comparer<ReadOnlyMemory<byte>> ByBytes =
        Comparer<ReadOnlyMemory<byte>>.Create((left, right) => left.Span.SequenceCompareTo(right.Span));

    private readonly SortedSet<ReadOnlyMemory<byte>> _puts = new(ByBytes);
    private readonly KeyIntervals _deletes = new();

    /// <summary>Gets the error for a duplicate key; null if there is none.</summary>
    public static EtcdError? Check(RepeatedField<RequestOp> operations)
    {
        if (WritesOnlyAscendingPuts(operations))
            return null;
        return new TxnIntervals().TryCollect(operations) ? null : EtcdErrors.DuplicateKey;
    }

    /// <summary>Such a branch cannot have a duplicate, so it needs no sets. An update of Kubernetes is one, and so is a sorted import.</summary>
    private static bool WritesOnlyAscendingPuts(RepeatedField<RequestOp> operations)
    {
        ReadOnlySpan<byte> last = [];
        for (int i = 0; i < operations.Count; i++)
        {
            RequestOp operation = operations[i];
            if (operation.RequestCase == RequestOp.RequestOneofCase.RequestRange)
                continue;
            if (operation.RequestCase != RequestOp.RequestOneofCase.RequestPut)
                return false;
            ReadOnlySpan<byte> key = operation.RequestPut.Key.Span;
            if (key.SequenceCompareTo(last) <= 0)
                return false;
            last = key;
        }

        return true;
    }

    private bool TryCollect(RepeatedField<RequestOp> operations)
    {
        foreach (RequestOp operation in operations)
        {
            if (operation.RequestCase == RequestOp.RequestOneofCase.RequestDeleteRange)
                _deletes.Add(operation.RequestDeleteRange.Key.Memory, operation.RequestDeleteRange.RangeEnd.Memory);
        }

        foreach (RequestOp operation in operations)
        {
            if (operation.RequestCase == RequestOp.RequestOneofCase.RequestTxn && !TryCollect(operation.RequestTxn))
                return false;
        }

        foreach (RequestOp operation in operations)
        {
            if (operation.RequestCase != RequestOp.RequestOneofCase.RequestPut)
                continue;
            ReadOnlyMemory<byte> key = operation.RequestPut.Key.Memory;
            if (_deletes.Contains(key.Span) || !_puts.Add(key))
                return false;
        }

        return true;
    }

    private bool TryCollect(TxnRequest nested)
    {
        TxnIntervals then = new();
        TxnIntervals otherwise = new();
        if (!then.TryCollect(nested.Success) || !otherwise.TryCollect(nested.Failure))
            return false;
        foreach (ReadOnlyMemory<byte> key in then._puts)
        {
            if (_deletes.Contains(key.Span) || !_puts.Add(key))
                return false;
        }

        foreach (ReadOnlyMemory<byte> key in otherwise._puts)
        {
            // Only one of the two branches is executed.
            if (_deletes.Contains(key.Span) || (!_puts.Add(key) && !then._puts.Contains(key)))
                return false;
        }

        _deletes.AddAll(then._deletes);
        _deletes.AddAll(otherwise._deletes);
        return true;
    }
}
