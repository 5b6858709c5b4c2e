using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Client.Calls;

/// <summary>What a request for keys or leases needs from the cluster, and what it does there.</summary>
internal static class RequestKinds
{
    /// <summary>True if only a member with a leader can answer, and the answer includes all earlier writes.</summary>
    public static bool IsLinearizable(object? request) => request switch
    {
        RangeRequest range => !range.Serializable,
        TxnRequest txn => Any(txn, static operation => operation.RequestRange is not { Serializable: true }),
        _ => request is PutRequest or DeleteRangeRequest or LeaseGrantRequest or LeaseRevokeRequest or AuthenticateRequest,
    };

    /// <summary>True for a transaction that has ranges and no other operations.</summary>
    public static bool IsReadingTxn(object? request) =>
        request is TxnRequest txn && txn.Success.Count + txn.Failure.Count > 0 && !Any(txn, static operation => operation.RequestRange is null);

    /// <summary>True for a transaction that has a put or a deletion, in any branch and at any depth.</summary>
    public static bool ChangesKeys(TxnRequest txn) =>
        Any(txn, static operation => operation.RequestPut is not null || operation.RequestDeleteRange is not null || (operation.RequestTxn is { } inner && ChangesKeys(inner)));

    private static bool Any(TxnRequest txn, Func<RequestOp, bool> test) => txn.Success.Any(test) || txn.Failure.Any(test);
}
