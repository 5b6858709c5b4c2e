using Tenet.Protocol.Etcdserverpb;

namespace Tenet.State.Mvcc;

/// <summary>The parts of a transaction at every depth and in both branches, in no particular order.</summary>
internal static class TxnTree
{
    /// <summary>The transaction and all that are nested in it.</summary>
    public static IEnumerable<TxnRequest> Transactions(TxnRequest root)
    {
        Stack<TxnRequest> rest = new([root]);
        while (rest.TryPop(out TxnRequest? transaction))
        {
            yield return transaction;
            foreach (RequestOp operation in transaction.Success.Concat(transaction.Failure))
            {
                if (operation.RequestTxn is { } nested)
                    rest.Push(nested);
            }
        }
    }

    public static IEnumerable<RequestOp> Operations(TxnRequest root) => Transactions(root).SelectMany(static transaction => transaction.Success.Concat(transaction.Failure));

    /// <summary>
    /// The transaction with 0 for each negative revision. Both mean the present, but within a transaction every member takes a negative one for a
    /// compacted one.
    /// </summary>
    public static TxnRequest WithoutNegativeRevisions(TxnRequest request)
    {
        if (!Operations(request).Any(IsNegative))
            return request;
        TxnRequest copy = request.Clone();
        foreach (RequestOp operation in Operations(copy).Where(IsNegative))
            operation.RequestRange.Revision = 0;
        return copy;

        static bool IsNegative(RequestOp operation) => operation.RequestRange is { Revision: < 0 };
    }
}
