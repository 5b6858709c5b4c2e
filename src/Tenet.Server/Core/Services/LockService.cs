using Google.Protobuf;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.V3lockpb;
using Tenet.Server.Services.Recipes;

namespace Tenet.Server.Services.Locks;

/// <summary>
/// v3lockpb.Lock (docs/spec/api.md, 2.8): the recipe that client libraries follow too, so that both exclude each other. A lock is held as
/// long as its key is there: until it is unlocked, or its lease ends.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class LockService
{
    private readonly Func<CallContext, RecipeCall> _begin;

    internal LockService(Func<CallContext, RecipeCall> begin) => _begin = begin;

    /// <summary>
    /// Completes when the caller holds the lock. If the call ends earlier, its key is deleted, even if an earlier call with the same lease created it.
    /// A caller that already holds the lock with the same lease is answered at once.
    /// </summary>
    public async ValueTask<LockResponse> Lock(LockRequest request, CallContext context)
    {
        RecipeCall calls = _begin(context);
        try
        {
            long lease = await calls.LeaseAsync(request.Lease);
            ByteString key = RecipeCall.OwnKey(request.Name, lease);
            TxnResponse txn = await calls.TxnAsync(Contention(request.Name, key, lease));
            long revision = txn.Succeeded ? txn.Header.Revision : txn.Responses[0].ResponseRange.Kvs[0].CreateRevision;
            RangeResponse oldest = txn.Responses[1].ResponseRange;
            ResponseHeader header = oldest.Kvs.Count == 0 || oldest.Kvs[0].CreateRevision == revision
                ? txn.Header
                : await WaitAsync(calls, request.Name, key, revision);
            return new LockResponse { Header = header, Key = key };
        }
        catch (RefusalException refusal)
        {
            throw RecipeErrors.ToCaller(refusal);
        }
    }

    /// <summary>Gives a lock back. No failure if it is not held (any more).</summary>
    public async ValueTask<UnlockResponse> Unlock(UnlockRequest request, CallContext context)
    {
        try
        {
            return new UnlockResponse { Header = (await _begin(context).DeleteAsync(request.Key)).Header };
        }
        catch (RefusalException refusal)
        {
            throw RecipeErrors.ToCaller(refusal);
        }
    }

    /// <summary>Creates the key unless it exists, and reads the oldest key, so that an uncontended lock needs only one operation.</summary>
    private static TxnRequest Contention(ByteString name, ByteString key, long lease)
    {
        RequestOp oldest = new() { RequestRange = RecipeCall.Oldest(name) };
        return new TxnRequest
        {
            Compare = { RecipeCall.CreatedAt(key, 0) },
            Success = { new RequestOp { RequestPut = new PutRequest { Key = key, Lease = lease } }, oldest },
            Failure = { new RequestOp { RequestRange = new RangeRequest { Key = key } }, oldest },
        };
    }

    private static async ValueTask<ResponseHeader> WaitAsync(RecipeCall calls, ByteString name, ByteString key, long revision)
    {
        ResponseHeader? header;
        try
        {
            header = await calls.WaitForTurnAsync(name, key, revision);
        }
        catch
        {
            // A caller that stops waiting must not block those behind it.
            await calls.CleanUpAsync(async late => await late.DeleteAsync(key));
            throw;
        }

        return header ?? throw RecipeErrors.SessionExpired.ToException();
    }
}
