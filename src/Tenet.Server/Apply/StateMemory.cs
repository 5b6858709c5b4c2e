using Google.Protobuf;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.State.Leases;
using Tenet.State.Mvcc;

namespace Tenet.Server.Apply;

/// <summary>The memory that grows with the data: the key index and the leases. What they leave is the budget of the clients.</summary>
internal sealed class StateMemory(ILog log, MemoryBudget budget, MemoryPlan plan, DefaultShare share, MvccStore store, Lessor lessor)
{
    /// <summary>The memory that deleting a key takes until the next commit: its history in the index, its record, and its place in a page.</summary>
    private const int DeletionBytes = 340;

    private const int KeyCopies = 3;
    private const long StepBytes = 256 * 1024;

    /// <summary>The key of the transaction that kube-apiserver needs to commit before it compacts.</summary>
    private static readonly ByteString KubernetesCompactionKey = ByteString.CopyFromUtf8("compact_rev_key");

    private long _bytes;
    private long _revocationBytes;
    private long _fullLease;
    private long _budgetedBytes;
    private long _budgetedHeap = plan.FirstHeapBytes;
    private bool _hasWarned;

    public MemoryPlan Plan => plan;

    /// <summary>An estimate, as of the last applied entries. Any thread.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    public bool IsFull => Bytes > plan.StateBytesMax;

    /// <summary>The most that one request can get.</summary>
    public long Free => plan.FreeBeside(Bytes);

    /// <summary>Refuses growth if the state is full. The expiry of a lease cannot be refused, so the memory to delete its keys stays free too.</summary>
    public EtcdError? CheckGrowth() => IsFull || Volatile.Read(ref _revocationBytes) > Free ? LimitErrors.StateIsFull : null;

    public EtcdError? CheckGrowth(PutRequest put) => CheckGrowth() ?? (put.Lease != 0 && put.Lease == Volatile.Read(ref _fullLease) ? LimitErrors.LeaseIsFull : null);

    /// <summary>Checks a transaction that puts keys.</summary>
    public EtcdError? CheckGrowth(TxnRequest request)
    {
        if (CheckGrowth() is { } full)
            return AnnouncesCompaction(request) && Bytes < plan.StateBytesMax / 10 * 11 ? null : full;
        return Volatile.Read(ref _fullLease) is not 0 and long lease && PutsOn(lease, request) ? LimitErrors.LeaseIsFull : null;
    }

    /// <summary>Called by the apply loop after each of its turns, which also follow compactions.</summary>
    public void Update()
    {
        long bytes = store.MemoryBytes + lessor.MemoryBytes;
        Volatile.Write(ref _bytes, bytes);
        bool hasChanged = Math.Abs(bytes - _budgetedBytes) >= StepBytes || plan.HeapBytes != _budgetedHeap;
        if (hasChanged || _fullLease != 0)
            UpdateLargestLease();
        if (!hasChanged)
            return;
        (_budgetedBytes, _budgetedHeap) = (bytes, plan.HeapBytes);
        share.OnGrown(plan, bytes);
        budget.Share = plan.BudgetBeside(bytes);
        long most = plan.StateBytesMax;
        if (!_hasWarned && bytes > most / 4 * 3)
        {
            log.Warn(
                "keys, revisions and leases use most of the memory limit; new ones will be refused",
                new LogField("bytes", bytes),
                new LogField("refused-above-bytes", most),
                new LogField("advice", "compact the history, delete keys, or raise the memory limit of all members"));
        }

        _hasWarned = bytes > (_hasWarned ? most / 2 : most / 4 * 3);
    }

    /// <summary>Estimates the memory that every member needs to apply a deletion.</summary>
    public long ToApply(DeleteRangeRequest request) => request.RangeEnd.IsEmpty ? 0 : ToDelete(request);

    /// <summary>Estimates the memory that every member needs to apply a transaction, beyond the size of the request.</summary>
    public long ToApply(TxnRequest request)
    {
        (long deleted, long copied) = (0, 0);
        List<PutRequest>? keepingValues = null;
        Collect(request, ref deleted, ref keepingValues);
        // Such a put writes the key's value again. A few of them are no larger than a request can be.
        if (keepingValues is { Count: > 4 })
            copied = keepingValues.Sum(put => (long)store.SizeOfRecord(put.Key.Span));
        // Deletions can overlap, and no key is deleted twice.
        return Math.Min(deleted, store.KeyCount * (long)DeletionBytes + KeyCopies * store.IndexKeyBytes) + 2 * copied;
    }

    private static bool AnnouncesCompaction(TxnRequest request) =>
        request is { Success: [{ RequestPut: { Lease: 0 } put }], Failure: [] or [{ RequestRange: not null }] } && put.Key.Equals(KubernetesCompactionKey);

    private static bool PutsOn(long lease, TxnRequest request) =>
        request.Success.Concat(request.Failure).Any(operation => operation.RequestPut?.Lease == lease || (operation.RequestTxn is { } nested && PutsOn(lease, nested)));

    /// <summary>One lease is stopped at half of the free memory, so that other clients can still write.</summary>
    private void UpdateLargestLease()
    {
        (long id, long attachedBytes) = lessor.Largest();
        // This covers DeletionBytes too, because an attachment has more than a third of them.
        long revocationBytes = KeyCopies * attachedBytes;
        Volatile.Write(ref _revocationBytes, revocationBytes);
        Volatile.Write(ref _fullLease, revocationBytes > Free / 2 ? id : 0);
    }

    private long ToDelete(DeleteRangeRequest request)
    {
        long keys = store.KeysToVisit(new RangeRequest { Key = request.Key, RangeEnd = request.RangeEnd });
        return keys == 0 ? 0 : keys * (DeletionBytes + KeyCopies * store.AverageKeyLength(request.Key.Span, request.RangeEnd.Span));
    }

    private void Collect(TxnRequest request, ref long deleted, ref List<PutRequest>? keepingValues)
    {
        for (int i = 0; i < request.Success.Count + request.Failure.Count; i++)
        {
            RequestOp operation = i < request.Success.Count ? request.Success[i] : request.Failure[i - request.Success.Count];
            if (operation.RequestDeleteRange is { RangeEnd.IsEmpty: false } deletion)
                deleted += ToDelete(deletion);
            else if (operation.RequestPut is { IgnoreValue: true } put)
                (keepingValues ??= []).Add(put);
            else if (operation.RequestTxn is { } nested)
                Collect(nested, ref deleted, ref keepingValues);
        }
    }
}
