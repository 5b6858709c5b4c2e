using Google.Protobuf.Collections;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using static Tenet.Protocol.Etcdserverpb.Compare.Types;

namespace Tenet.State.Mvcc;

/// <summary>
/// Checks requests before they are proposed, in etcd's order (docs/spec/api.md, 2.2). Null means that the request is valid.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class KvValidation
{
    private const long PutOverhead = 256;

    /// <summary>Checks a range.</summary>
    public static EtcdError? Check(RangeRequest request)
    {
        if (request.Key.IsEmpty)
            return EtcdErrors.EmptyKey;
        bool known = request.SortOrder is >= RangeRequest.Types.SortOrder.None and <= RangeRequest.Types.SortOrder.Descend
            && request.SortTarget is >= RangeRequest.Types.SortTarget.Key and <= RangeRequest.Types.SortTarget.Value;
        return known ? null : EtcdErrors.InvalidSortOption;
    }

    /// <summary>Checks a streamed range.</summary>
    public static EtcdError? CheckStream(RangeRequest request)
    {
        if (Check(request) is { } error)
            return error;
        if (!RangeReader.IsInKeyOrder(request))
            return EtcdErrors.RangeStreamSort;
        return RangeReader.HasFilters(request) ? EtcdErrors.RangeStreamFilters : null;
    }

    /// <summary>Checks a put.</summary>
    public static EtcdError? Check(PutRequest request)
    {
        if (request.Key.IsEmpty)
            return EtcdErrors.EmptyKey;
        if (request.IgnoreValue && !request.Value.IsEmpty)
            return EtcdErrors.ValueIsProvided;
        return request.IgnoreLease && request.Lease != 0 ? EtcdErrors.LeaseIsProvided : null;
    }

    /// <summary>Checks a deletion.</summary>
    public static EtcdError? Check(DeleteRangeRequest request) => request.Key.IsEmpty ? EtcdErrors.EmptyKey : null;

    /// <summary>Checks a transaction: its size, each of its parts, and that no key is put twice, or put and deleted.</summary>
    public static EtcdError? Check(TxnRequest request, int maxTxnOps) =>
        CheckOperations(request, maxTxnOps) ?? TxnIntervals.Check(request.Success) ?? TxnIntervals.Check(request.Failure);

    /// <summary>True if all top-level operations of both branches are reads, so that nothing is replicated.</summary>
    public static bool IsReadOnly(TxnRequest request) => AllRanges(request.Success, serializable: false) && AllRanges(request.Failure, serializable: false);

    /// <summary>
    /// True if the transaction needs no ReadIndex: it has only reads, and they ask to be serializable. A compare cannot ask for that. An empty
    /// transaction reads nothing, and clients probe a member with it.
    /// </summary>
    public static bool IsSerializable(TxnRequest request) => request.Success.Count + request.Failure.Count == 0
        ? request.Compare.Count == 0
        : AllRanges(request.Success, serializable: true) && AllRanges(request.Failure, serializable: true);

    /// <summary>True if a read in it asks for a specific revision, which may be compacted or in the future.</summary>
    public static bool AsksForRevision(TxnRequest request) => AsksForRevision(request.Success) || AsksForRevision(request.Failure);

    /// <summary>The cost of a put for the quota, in bytes (docs/spec/api.md, 2.6).</summary>
    public static long QuotaCost(PutRequest request) => PutOverhead + request.Key.Length + request.Value.Length;

    /// <summary>The cost of a transaction for the quota, in bytes; 0 if it puts nothing.</summary>
    public static long QuotaCost(TxnRequest request) => Math.Max(QuotaCost(request.Success), QuotaCost(request.Failure));

    private static bool AsksForRevision(RepeatedField<RequestOp> operations)
    {
        foreach (RequestOp operation in operations)
        {
            if (operation.RequestCase == RequestOp.RequestOneofCase.RequestRange && operation.RequestRange.Revision != 0)
                return true;
            if (operation.RequestCase == RequestOp.RequestOneofCase.RequestTxn && AsksForRevision(operation.RequestTxn))
                return true;
        }

        return false;
    }

    private static long QuotaCost(RepeatedField<RequestOp> operations)
    {
        long cost = 0;
        foreach (RequestOp operation in operations)
        {
            cost += operation.RequestCase switch
            {
                RequestOp.RequestOneofCase.RequestPut => QuotaCost(operation.RequestPut),
                RequestOp.RequestOneofCase.RequestTxn => QuotaCost(operation.RequestTxn),
                _ => 0,
            };
        }

        return cost;
    }

    private static bool AllRanges(RepeatedField<RequestOp> operations, bool serializable)
    {
        foreach (RequestOp operation in operations)
        {
            if (operation.RequestCase != RequestOp.RequestOneofCase.RequestRange || (serializable && !operation.RequestRange.Serializable))
                return false;
        }

        return true;
    }

    /// <summary>Every member would let an unknown result hold, and would compare with zero in place of a value for another target.</summary>
    private static EtcdError? Check(Compare compare) => compare switch
    {
        { Key.IsEmpty: true } => EtcdErrors.EmptyKey,
        { Target: < CompareTarget.Version or > CompareTarget.Lease } or { Result: < CompareResult.Equal or > CompareResult.NotEqual } => ArgumentErrors.UnknownCompare,
        { Version: not 0, Target: not CompareTarget.Version } or { CreateRevision: not 0, Target: not CompareTarget.Create } or { ModRevision: not 0, Target: not CompareTarget.Mod }
            or { Value.IsEmpty: false, Target: not CompareTarget.Value } or { Lease: not 0, Target: not CompareTarget.Lease } => ArgumentErrors.CompareLacksTarget,
        _ => null,
    };

    private static EtcdError? CheckOperations(TxnRequest request, int budget)
    {
        int widest = Math.Max(request.Compare.Count, Math.Max(request.Success.Count, request.Failure.Count));
        if (widest > budget)
            return EtcdErrors.TooManyOps;
        foreach (Compare compare in request.Compare)
        {
            if (Check(compare) is { } error)
                return error;
        }

        return CheckBranch(request.Success, budget - widest) ?? CheckBranch(request.Failure, budget - widest);
    }

    private static EtcdError? CheckBranch(RepeatedField<RequestOp> operations, int budget)
    {
        foreach (RequestOp operation in operations)
        {
            EtcdError? error = operation.RequestCase switch
            {
                RequestOp.RequestOneofCase.RequestRange => Check(operation.RequestRange),
                RequestOp.RequestOneofCase.RequestPut => Check(operation.RequestPut),
                RequestOp.RequestOneofCase.RequestDeleteRange => Check(operation.RequestDeleteRange),
                RequestOp.RequestOneofCase.RequestTxn => CheckOperations(operation.RequestTxn, budget),
                _ => EtcdErrors.KeyNotFound,
            };
            if (error != null)
                return error;
        }

        return null;
    }
}
