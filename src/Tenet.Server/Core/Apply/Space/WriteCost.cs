using Tenet.Protocol.Etcdserverpb;
using Tenet.State.Apply;
using Tenet.State.Mvcc;

namespace Tenet.Server.Apply;

/// <summary>What a request adds to each member. A request that only frees or reads costs nothing, so no limit refuses it.</summary>
/// <param name="QuotaBytes">The new data, as etcd's quota counts it.</param>
/// <param name="DeletedKeys">The keys that it may delete. Each leaves a record until the next compaction.</param>
/// <param name="RecordBytes">The records that are not in the request: those of deletions, and values that are written again.</param>
/// <param name="ApplyBytes">The memory that applying it takes until the next commit, beyond the size of the request.</param>
internal readonly record struct WriteCost(long QuotaBytes, long DeletedKeys = 0, long RecordBytes = 0, long ApplyBytes = 0)
{
    public const int KeyCopies = 3;

    /// <summary>The memory that deleting a key takes until the next commit: its history in the index, its record, and its place in a page.</summary>
    private const int DeletionBytes = 340;

    /// <summary>The part of that which stays until a compaction.</summary>
    private const int DeletedKeyBytes = 80;

    private const int TombstoneBytes = 40;

    /// <summary>A new password replaces one of the same size, and a full member must still take it. Only a client's own hash can be longer.</summary>
    private const int PasswordHashBytesMax = 256;

    /// <summary>What its deletions add to the state. The memory of new data is covered by the budget of the clients, who hold the requests.</summary>
    public long MemoryBytes => DeletedKeys * DeletedKeyBytes;

    /// <summary>Pages can be half empty.</summary>
    public long DiskBytes => 2 * (QuotaBytes + RecordBytes);

    public static WriteCost Of(InternalRaftRequest request, MvccStore store) => request switch
    {
        { Put: { } put } => new(KvValidation.QuotaCost(put), RecordBytes: KeptValueBytes(put, store)),
        { Txn: { } txn } => Of(txn, store),
        { DeleteRange: { } deletion } => Of(deletion, store),
        { LeaseGrant: not null } => new(Quota.LeaseCost),
        { AuthUserAdd: not null } or { AuthRoleAdd: not null } or { AuthUserGrantRole: not null } or { AuthRoleGrantPermission: not null }
            or { AuthUserChangePassword.HashedPassword.Length: > PasswordHashBytesMax } => new(request.CalculateSize()),
        _ => default,
    };

    private static long KeptValueBytes(PutRequest put, MvccStore store) => put.IgnoreValue ? store.SizeOfRecord(put.Key.Span) : 0;

    private static WriteCost Of(DeleteRangeRequest request, MvccStore store)
    {
        if (request.RangeEnd.IsEmpty)
            return new(0, 1, TombstoneBytes + request.Key.Length);
        long keys = store.CountLive(request.Key.Span, request.RangeEnd.Span);
        return keys == 0 ? default : OfDeleting(keys, keys * store.AverageKeyLength(request.Key.Span, request.RangeEnd.Span));
    }

    private static WriteCost OfDeleting(long keys, long keyBytes) => new(0, keys, keys * TombstoneBytes + keyBytes, keys * DeletionBytes + KeyCopies * keyBytes);

    private static WriteCost Of(TxnRequest request, MvccStore store)
    {
        (WriteCost deletions, long copied) = (default, 0);
        Collect(request, store, ref deletions, ref copied);

        // Deletions can overlap, and no key is deleted twice.
        if (deletions.ApplyBytes > 0 && OfDeleting(store.KeyCount, store.IndexKeyBytes) is var all && all.ApplyBytes < deletions.ApplyBytes)
            deletions = all;
        return new(KvValidation.QuotaCost(request), deletions.DeletedKeys, deletions.RecordBytes + copied, deletions.ApplyBytes + 2 * copied);
    }

    private static void Collect(TxnRequest request, MvccStore store, ref WriteCost deletions, ref long copied)
    {
        for (int i = 0; i < request.Success.Count + request.Failure.Count; i++)
        {
            RequestOp operation = i < request.Success.Count ? request.Success[i] : request.Failure[i - request.Success.Count];
            if (operation.RequestDeleteRange is { } deletion)
                deletions = deletions.With(Of(deletion, store));
            else if (operation.RequestPut is { } put)
                copied += KeptValueBytes(put, store);
            else if (operation.RequestTxn is { } nested)
                Collect(nested, store, ref deletions, ref copied);
        }
    }

    private WriteCost With(WriteCost more) => new(0, DeletedKeys + more.DeletedKeys, RecordBytes + more.RecordBytes, ApplyBytes + more.ApplyBytes);
}
