using System.Globalization;
using Google.Protobuf;
using Tenet.Foundation.Logging;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Mvccpb;
using Tenet.Protocol.Wire;
using Tenet.Server.Gate;
using Tenet.Server.Messages;
using Tenet.Server.Threads;
using Tenet.State.Mvcc;

namespace Tenet.Server.Services.Recipes;

/// <summary>
/// One call of a recipe (docs/spec/api.md, 2.8): a sequence of ordinary operations on this member, with the caller's permissions. Each contender for a
/// name has a key under that name, derived from its lease. The contender with the oldest key holds the lock or the leadership.
/// </summary>
internal sealed class RecipeCall(LocalMember member, Completions completions, KvService kv, LeaseService leases, WatchService watches, CallContext call)
{
    /// <summary>The time to live of the lease that is granted to a caller without one. Only the caller keeps it alive.</summary>
    private const long SessionSeconds = 60;

    private const int ReadsMax = 5;

    /// <summary>The prefix of all contenders' keys for a name.</summary>
    public static ByteString Prefix(ByteString name) => Append(name, "/");

    /// <summary>The key of the contender with this lease.</summary>
    public static ByteString OwnKey(ByteString name, long lease)
    {
        // Hexadecimal with a sign, as Go prints a signed number.
        ulong size = lease < 0 ? 0 - (ulong)lease : (ulong)lease;
        return Append(name, (lease < 0 ? "/-" : "/") + size.ToString("x", CultureInfo.InvariantCulture));
    }

    /// <summary>A comparison that is true if the key was created at this revision; with 0, if the key does not exist.</summary>
    public static Compare CreatedAt(ByteString key, long revision) => new()
    {
        Key = key,
        Target = Compare.Types.CompareTarget.Create,
        Result = Compare.Types.CompareResult.Equal,
        CreateRevision = revision,
    };

    /// <summary>A request for the oldest contender's key.</summary>
    public static RangeRequest Oldest(ByteString name)
    {
        ByteString prefix = Prefix(name);
        return new RangeRequest
        {
            Key = prefix,
            RangeEnd = PrefixRange.EndOf(prefix),
            Limit = 1,
            SortOrder = RangeRequest.Types.SortOrder.Ascend,
            SortTarget = RangeRequest.Types.SortTarget.Create,
        };
    }

    /// <summary>The caller's lease, or a new one for a caller without.</summary>
    public async ValueTask<long> LeaseAsync(long lease) =>
        lease != 0 ? lease : (await leases.LeaseGrant(new LeaseGrantRequest { TTL = SessionSeconds }, call)).ID;

    public ValueTask<TxnResponse> TxnAsync(TxnRequest request) => kv.Txn(request, call);

    public ValueTask<DeleteRangeResponse> DeleteAsync(ByteString key) => kv.DeleteRange(new DeleteRangeRequest { Key = key }, call);

    public async ValueTask<RangeResponse> RangeAsync(RangeRequest request)
    {
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                using RangeResult found = await kv.Range(request, call);
                return found.ToResponse();
            }
            catch (RefusalException refusal) when (refusal.Error == EtcdErrors.AuthOldRevision && attempt < ReadsMax)
            {
                // Some user has changed during the read. That must not cost this caller its place in the queue.
            }
        }
    }

    /// <summary>Watches until <paramref name="take"/> returns true or the watcher is cancelled. The callback also gets the cancellation.</summary>
    public ValueTask WatchAsync(WatchCreateRequest create, Func<WatchResponse, ValueTask<bool>> take) =>
        LocalWatch.RunAsync(member.Clock, completions, watches, create, take, call);

    /// <summary>Watches the keys of all contenders for a name.</summary>
    public ValueTask WatchNameAsync(ByteString name, long fromRevision, Func<WatchResponse, ValueTask<bool>> take)
    {
        ByteString prefix = Prefix(name);
        return WatchAsync(new WatchCreateRequest { Key = prefix, RangeEnd = PrefixRange.EndOf(prefix), StartRevision = fromRevision }, take);
    }

    /// <summary>
    /// Waits until all contenders' keys that were created before a revision are deleted. Only the newest of them is watched at a time, so that a
    /// deletion wakes one caller and not all.
    /// </summary>
    /// <returns>
    /// The header of a read in which the caller's key is the oldest. Null if that key has been deleted meanwhile, as by the end of its lease: another
    /// contender may have the turn then.
    /// </returns>
    public async ValueTask<ResponseHeader?> WaitForTurnAsync(ByteString name, ByteString key, long createRevision)
    {
        ByteString prefix = Prefix(name);
        RangeRequest youngest = new()
        {
            Key = prefix,
            RangeEnd = PrefixRange.EndOf(prefix),
            Limit = 1,
            SortOrder = RangeRequest.Types.SortOrder.Descend,
            SortTarget = RangeRequest.Types.SortTarget.Create,
            MaxCreateRevision = createRevision - 1,
        };
        while (await RangeAsync(youngest) is { Kvs: [var older] } found)
            await WaitForDeletionAsync(older.Key, found.Header.Revision);
        RangeResponse own = await RangeAsync(new RangeRequest { Key = key });
        return own.Kvs is [var pair] && pair.CreateRevision == createRevision ? own.Header : null;
    }

    /// <summary>
    /// Runs an operation that cleans up after a call that has ended early, although its caller has gone. If it is refused, the lease will
    /// end and delete the key.
    /// </summary>
    public async ValueTask CleanUpAsync(Func<RecipeCall, ValueTask> work)
    {
        try
        {
            await work(new RecipeCall(member, completions, kv, leases, watches, new ConditionalCallContext(call, member.StoppingToken)));
        }
        catch (Exception failure) when (failure is RefusalException or OperationCanceledException)
        {
            member.Log.Debug("failed to remove the key of a call that ended", new LogField("method", call.Method), new LogField("error", failure.Message));
        }
    }

    private async ValueTask WaitForDeletionAsync(ByteString key, long fromRevision)
    {
        EtcdError? refusal = null;
        await WatchAsync(
            new WatchCreateRequest { Key = key, StartRevision = fromRevision },
            response =>
            {
                if (response.Canceled)
                    refusal = response.CompactRevision != 0 ? EtcdErrors.Compacted : RecipeErrors.WatchCanceled(response.CancelReason);
                return new(response.Canceled || response.Events.Any(static change => change.Type == Event.Types.EventType.Delete));
            });
        if (refusal is not null)
            throw refusal.ToException();
    }

    private static ByteString Append(ByteString name, string text)
    {
        byte[] joined = new byte[name.Length + text.Length];
        name.CopyTo(joined, 0);
        for (int i = 0; i < text.Length; i++)
            joined[name.Length + i] = (byte)text[i];
        return UnsafeByteOperations.UnsafeWrap(joined);
    }
}
