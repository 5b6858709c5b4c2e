using Google.Protobuf;
using Tenet.Client.Calls.Methods;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Mvccpb;
using Tenet.Proxy.Calls;
using Tenet.Proxy.Keys;

namespace Tenet.Proxy.Owning;

/// <summary>
/// Reads and writes with etcd's leasing protocol. A read of a single key makes this proxy the owner of the key, and later reads are
/// answered from its cache as long as it is the owner. A write is executed only if no other client owns a key that it changes; before that,
/// the owners are asked to release them. Only callers without credentials get cached responses, and only responses to such callers are
/// cached.
/// </summary>
/// <param name="upstream">The etcd servers.</param>
/// <param name="keys">Converts keys to leasing keys.</param>
/// <param name="owned">The keys that this proxy owns.</param>
/// <param name="store">The owners recorded in etcd.</param>
/// <param name="log">Receives failures to release keys.</param>
/// <param name="stopping">Cancelled when the proxy stops.</param>
internal sealed class LeasingKv(Upstream upstream, LeasingKeys keys, OwnedKeys owned, LeasingStore store, ILog log, CancellationToken stopping)
{
    /// <summary>Reads a key that this proxy owns or can acquire; null if the read must be forwarded to the servers.</summary>
    public async ValueTask<RangeResponse?> RangeAsync(RangeRequest request, Caller caller, CancellationToken cancellation)
    {
        if (!MayOwn(request, caller))
            return null;
        if (owned.Find(request.Key) is { } kept)
            return Shape(kept, request);
        if (request.Serializable || owned.Ask(request.Key, out OwnedKey? removed) is not { } question)
            return null;
        if (removed is not null)
            Release([removed]);
        try
        {
            TxnResponse response = question.Revision == 0
                ? await store.AcquireAsync(request.Key, question.Lease, cancellation)
                : await store.ReadAsync(request.Key, question.Revision, cancellation);
            RangeResponse answer = response.Responses[0].ResponseRange;
            answer.Header = response.Header;
            StoreAnswer(question, response, answer);
            return Shape(answer, request);
        }
        catch (RefusalException refusal)
        {
            owned.NotAnswered(question);
            log.Debug("failed to acquire a key", new LogField("error", refusal.Message));
            return null;
        }
        catch
        {
            owned.NotAnswered(question);
            throw;
        }
    }

    public async ValueTask<PutResponse> PutAsync(PutRequest request, Caller caller, CallAccount? account, CancellationToken cancellation)
    {
        TxnResponse done = await WriteAsync(
            [new KeyRange(request.Key, ByteString.Empty)], new TxnRequest { Success = { new RequestOp { RequestPut = request } } }, caller, account, cancellation);
        PutResponse response = done.Responses[0].ResponsePut;
        response.Header = done.Header;
        return response;
    }

    public async ValueTask<DeleteRangeResponse> DeleteRangeAsync(DeleteRangeRequest request, Caller caller, CallAccount? account, CancellationToken cancellation)
    {
        TxnResponse done = await WriteAsync(
            [new KeyRange(request.Key, request.RangeEnd)], new TxnRequest { Success = { new RequestOp { RequestDeleteRange = request } } }, caller, account, cancellation);
        DeleteRangeResponse response = done.Responses[0].ResponseDeleteRange;
        response.Header = done.Header;
        return response;
    }

    /// <param name="request">The transaction.</param>
    /// <param name="written">The ranges that it may change; at least one.</param>
    /// <param name="caller">The caller's credentials.</param>
    /// <param name="account">Is charged for a large answer.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public async ValueTask<TxnResponse> TxnAsync(TxnRequest request, IReadOnlyList<KeyRange> written, Caller caller, CallAccount? account, CancellationToken cancellation)
    {
        // If the transaction has no conditions, the ownership conditions are added to it directly, which leaves more space for operations.
        if (request.Compare.Count == 0)
            return await WriteAsync(written, new TxnRequest { Success = { request.Success } }, caller, account, cancellation);
        TxnResponse done = await WriteAsync(written, new TxnRequest { Success = { new RequestOp { RequestTxn = request } } }, caller, account, cancellation);
        TxnResponse response = done.Responses[0].ResponseTxn;
        response.Header = done.Header;
        return response;
    }

    /// <summary>Discards the cached values, because permissions or unknown keys may have changed.</summary>
    public void Forget() => owned.Forget();

    /// <summary>
    /// True for a read of a single key at the current revision by a caller without credentials that does not require a leader.
    /// </summary>
    private bool MayOwn(RangeRequest request, Caller caller) =>
        caller == default && !request.Key.IsEmpty && request.RangeEnd.IsEmpty && request.Revision == 0
        && request.MinModRevision == 0 && request.MaxModRevision == 0 && request.MinCreateRevision == 0 && request.MaxCreateRevision == 0
        && request.SortOrder == RangeRequest.Types.SortOrder.None && request.SortTarget == RangeRequest.Types.SortTarget.Key
        && !keys.All.Contains(request.Key);

    /// <summary>Creates a copy that may be changed.</summary>
    private static RangeResponse Shape(RangeResponse answer, RangeRequest request)
    {
        RangeResponse shaped = new() { Header = answer.Header, Count = answer.Count };
        if (request.CountOnly)
            return shaped;
        foreach (KeyValue pair in answer.Kvs)
        {
            KeyValue copy = pair.Clone();
            if (request.KeysOnly)
                copy.Value = ByteString.Empty;
            shaped.Kvs.Add(copy);
        }

        return shaped;
    }

    private void StoreAnswer(KeyRequest question, TxnResponse response, RangeResponse answer)
    {
        if (response.Succeeded)
        {
            owned.Answered(question, question.Revision == 0 ? response.Header.Revision : question.Revision, answer);
            return;
        }

        if (question.Revision > 0)
        {
            owned.Lost(question.Owned);
            return;
        }

        owned.NotAnswered(question);
        // This session has an unknown leasing key: an earlier request to acquire the key was executed after it had been cancelled.
        if (response.Responses[1].ResponseRange.Kvs is [{ } mine] && mine.Lease == question.Lease)
            ReleaseWritten([(mine.Key, mine.CreateRevision)]);
    }

    /// <summary>Executes a write after all other owners have released its keys.</summary>
    private async Task<TxnResponse> WriteAsync(IReadOnlyList<KeyRange> written, TxnRequest write, Caller caller, CallAccount? account, CancellationToken cancellation)
    {
        while (true)
        {
            PendingWrite pending = owned.BeginWrite(written);
            bool isCertain = false;
            TxnResponse response;
            try
            {
                TxnRequest guarded = new() { Compare = { pending.Guards }, Success = { write.Success } };
                Answer<TxnResponse> answer = await upstream.BeginAsync(KvMethods.Txn, guarded, caller, account, cancellation);

                // If a guard fails, the answer is small.
                if (answer.Cursor is not null)
                    account?.Effect = CallEffect.Executed;
                response = await Upstream.WholeAsync(answer, KvMethods.Txn.ResponseCodec, account, cancellation);
                isCertain = true;
            }
            finally
            {
                Release(owned.EndWrite(pending, isCertain));
            }

            if (response.Succeeded)
                return response;
            foreach (KeyRange range in written)
                await FreeAsync(range, caller, cancellation);
        }
    }

    /// <summary>Asks the owners to release a range of keys, and waits until they have.</summary>
    private async Task FreeAsync(KeyRange range, Caller caller, CancellationToken cancellation)
    {
        RangeResponse listed = await store.ListAsync(range, caller, cancellation);
        List<(ByteString, long)> own = [];
        List<(ByteString, long)> others = [];
        foreach (KeyValue leasing in listed.Kvs)
        {
            ByteString key = keys.KeyOf(leasing.Key);
            if (!owned.IsOwn(leasing.Lease))
            {
                others.Add((leasing.Key, leasing.CreateRevision));
            }
            else if (!range.IsSingle || !owned.Owns(key, leasing.CreateRevision))
            {
                owned.Release(key, leasing.CreateRevision);
                own.Add((leasing.Key, leasing.CreateRevision));
            }
        }

        await store.DeleteAsync(own, caller, cancellation);
        if (others.Count == 0)
            return;
        await store.RequestReleaseAsync(others, caller, cancellation);
        await store.WaitAsync(range, [.. others.Select(static other => other.Item1)], listed.Header.Revision, caller, cancellation);
    }

    private void Release(IReadOnlyList<OwnedKey> lost) => ReleaseWritten([.. lost.Select(key => (keys.Of(key.Key), key.Revision))]);

    /// <summary>
    /// Deletes the leasing keys of keys that are no longer cached. It is not awaited: clients that need such a key ask for its release if
    /// the leasing key still exists.
    /// </summary>
    private void ReleaseWritten(IReadOnlyList<(ByteString LeasingKey, long Revision)> leasing)
    {
        if (leasing.Count > 0)
            _ = HandBackAsync();

        async Task HandBackAsync()
        {
            try
            {
                await store.DeleteAsync(leasing, default, stopping);
            }
            catch (Exception failure) when (failure is RefusalException or OperationCanceledException)
            {
                log.Debug("failed to release a key", new LogField("error", failure.Message));
            }
        }
    }
}
