using Google.Protobuf.Collections;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Findings;
using Tenet.Protocol.Tenetpb;
using Tenet.Server.Apply;
using Tenet.Server.Messages;
using Tenet.Server.Requests;
using Tenet.Server.Telemetry;
using Tenet.State.Mvcc;

namespace Tenet.Server.Features.Quotas;

/// <summary>
/// Refuses a write that would grow a prefix beyond its quota. That happens before the proposal, because etcd members would apply the entry. So writes that
/// are in flight do not count yet.
/// </summary>
internal sealed class PrefixAdmission(MemberData data, LinearizableReads reads, SteppedReads stepped) : IWriteGuard
{
    private long _refusals;

    public long Refusals => Interlocked.Read(ref _refusals);

    /// <summary>The quick test, which reads no key: false if the request fits even if all its puts are new keys below one prefix.</summary>
    public bool MayExceed(InternalRaftRequest request)
    {
        CountedPrefixes prefixes = data.Store.Prefixes;
        if (prefixes.Limited.Count == 0)
            return false;
        (long Keys, long Bytes) sum = default;
        return MayExceed(prefixes, request.Put, request.Txn, ref sum);
    }

    /// <summary>The exact test. It tells about stored keys, so the caller's permissions come first.</summary>
    /// <exception cref="RefusalException">A prefix is full.</exception>
    public async ValueTask RequireSpaceAsync(InternalRaftRequest request, CallContext context)
    {
        TxnRequest transaction = request.Txn ?? new() { Success = { new RequestOp { RequestPut = request.Put } } };
        if (await CheckAsync(transaction, context) is null)
            return;

        // Another member may have acknowledged a deletion or a larger quota that this one has not applied yet.
        await reads.WaitAsync(context.Cancellation);
        if (await CheckAsync(transaction, context) is not { } refusal)
            return;
        Interlocked.Increment(ref _refusals);
        throw refusal.ToException();
    }

    /// <summary>At the last put below a prefix, the sum includes all puts below it.</summary>
    private static bool MayExceed(CountedPrefixes prefixes, PutRequest? put, TxnRequest? transaction, ref (long Keys, long Bytes) sum)
    {
        if (transaction is not null)
            return MayExceed(prefixes, transaction.Success, ref sum) || MayExceed(prefixes, transaction.Failure, ref sum);
        if (put is null)
            return false;
        sum = (sum.Keys + 1, sum.Bytes + put.Key.Length + put.Value.Length + PrefixGrowth.RecordOverhead);
        for (CountedPrefix? prefix = prefixes.InnermostOf(put.Key.Span); prefix is not null; prefix = prefix.Outer)
        {
            if (prefix.ExceedsKeys(sum.Keys) || prefix.ExceedsBytes(sum.Bytes))
                return true;
        }

        return false;
    }

    private static bool MayExceed(CountedPrefixes prefixes, RepeatedField<RequestOp> operations, ref (long Keys, long Bytes) sum)
    {
        for (int i = 0; i < operations.Count; i++)
        {
            if (MayExceed(prefixes, operations[i].RequestPut, operations[i].RequestTxn, ref sum))
                return true;
        }

        return false;
    }

    private static EtcdError RefusalOf(PrefixExcess excess)
    {
        PrefixQuota quota = excess.Prefix.Quota;
        string name = NameText.Of(quota.Prefix);
        (long most, string unit, string flag) = excess.ByKeys ? (quota.Keys, "keys", "--keys COUNT") : (quota.Bytes, "bytes", "--bytes SIZE");
        (string limit, string arguments) = ($"{most} {unit}", $"{Phrases.Argument(name, "PREFIX")} {flag}");
        if (excess.IsReserveUsedUp)
            return QuotaErrors.PrefixReserveUsedUp(name, limit, arguments);
        return excess.Added > most ? QuotaErrors.PrefixTooSmall(name, limit, arguments) : QuotaErrors.PrefixFull(name, limit, arguments);
    }

    private async ValueTask<EtcdError?> CheckAsync(TxnRequest transaction, CallContext context)
    {
        PinnedView view = data.Store.Pin(revision: 0);
        using TxnExecution execution = new(data.Executor, data.Store, transaction, view) { Reader = context.Account };
        await stepped.RunAsync(execution.Decide(), context);
        PrefixGrowth growth = new(data.Store, view);
        await stepped.RunAsync(growth.Run(execution.ChosenOperations()), context);
        return growth.Exceeded is { } excess ? RefusalOf(excess) : null;
    }
}
