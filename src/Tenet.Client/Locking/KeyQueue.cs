using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Tenet.Client.Calls;
using Tenet.Client.Routing;
using Tenet.Protocol.Errors;

namespace Tenet.Client;

/// <summary>
/// The queue of clients that wait for a lock or an election. Each has a key with its lease, and the order of creation is the order of the
/// queue. <see cref="QueueRule"/> defines which keys a client waits for.
/// </summary>
internal sealed class KeyQueue(TenetClient client, ClientInvoker invoker, ILogger log)
{
    /// <summary>How long a client that gives up waits until its key is deleted. After that it is deleted in the background.</summary>
    private static readonly TimeSpan s_leaveLimit = TimeSpan.FromSeconds(1);

    private static readonly RangeOptions s_count = new() { CountOnly = true };

    /// <summary>Reads keys of a queue.</summary>
    public static async Task<(IReadOnlyList<KeyValue> Keys, long Revision)> ReadAsync(Kv kv, QueueRule rule, RangeOptions options, CancellationToken cancellation)
    {
        RangeResult found = await kv.RangeAsync(rule.Ahead, options, cancellation).ConfigureAwait(false);
        // Keys that are not part of this queue used up the limit.
        if (found.More && !found.Items.All(rule.Counts))
            found = await kv.RangeAsync(rule.Ahead, options with { Limit = 0 }, cancellation).ConfigureAwait(false);
        return ([.. found.Items.Where(rule.Counts)], found.Revision);
    }

    /// <summary>Adds a key to the queue and returns when it has its turn.</summary>
    public async Task<HeldKey> EnterAsync(QueueRule rule, ByteString value, LockOptions options, CancellationToken cancellation)
    {
        KeptLease lease = await client.Leases.HoldAsync(options.TimeToLive, CallOptions.None, cancellation).ConfigureAwait(false);
        return (await HoldWithAsync(lease, rule, token => WaitForTurnAsync(rule, value, lease, token), cancellation).ConfigureAwait(false))!;
    }

    /// <summary>
    /// Adds a key to the queue if it has its turn at once; returns null otherwise. Then it has changed nothing, so it never delays others.
    /// </summary>
    public async Task<HeldKey?> TryEnterAsync(QueueRule rule, ByteString value, LockOptions options, CancellationToken cancellation)
    {
        if (await FindFreeAsync(rule, cancellation).ConfigureAwait(false) is not { } free)
            return null;
        KeptLease lease = await client.Leases.HoldAsync(options.TimeToLive, cancellation).ConfigureAwait(false);
        return await HoldWithAsync(lease, rule, token => TakeFreeAsync(rule, value, lease, free, token), cancellation).ConfigureAwait(false);
    }

    private async Task<HeldKey?> HoldWithAsync(KeptLease lease, QueueRule rule, Func<CancellationToken, Task<HeldKey?>> take, CancellationToken cancellation)
    {
        HeldKey? held = null;
        using CancellationTokenSource either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, lease.Lost);
        try
        {
            held = await take(either.Token).ConfigureAwait(false);
            return held;
        }
        catch (OperationCanceledException failure) when (lease.Lost.IsCancellationRequested && !cancellation.IsCancellationRequested)
        {
            throw new OwnershipLostException($"the lease was lost while waiting for {rule.Name}", failure);
        }
        finally
        {
            // Revoking the lease removes the key from the queue.
            if (held is null)
                await ((Task)lease.DisposeAsync().AsTask().WaitAsync(s_leaveLimit, invoker.Time, CancellationToken.None)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task<HeldKey?> WaitForTurnAsync(QueueRule rule, ByteString value, KeptLease lease, CancellationToken cancellation)
    {
        ByteString key = rule.KeyOf(lease.Id);
        TxnResult entered = await PutOnceAsync(rule, key, value, lease.Id, [], cancellation).ConfigureAwait(false);
        long created = CreateRevision(entered) ?? throw new OwnershipLostException($"the key of {rule.Name} vanished");
        if (entered.Succeeded && entered.Results[0].Range.Count < rule.Places)
            return new HeldKey(key, created, entered.Revision, lease, client, log);
        await WaitForOlderAsync(rule, created, cancellation).ConfigureAwait(false);
        RangeResult own = await client.WaitingKv.RangeAsync(KeyRange.Single(key.Memory), null, cancellation).ConfigureAwait(false);
        if (own.Items.Count == 0 || own.Items[0].CreateRevision != created)
            throw new OwnershipLostException($"the key of {rule.Name} was deleted while it waited");
        return new HeldKey(key, created, own.Revision, lease, client, log);
    }

    private async Task<HeldKey?> TakeFreeAsync(QueueRule rule, ByteString value, KeptLease lease, long free, CancellationToken cancellation)
    {
        ByteString key = rule.KeyOf(lease.Id);
        for (long? asOf = free; asOf is { } revision; asOf = await FindFreeAsync(rule, cancellation).ConfigureAwait(false))
        {
            Condition stillFree = Condition.CreateRevision(rule.Ahead, Comparison.Less, revision + 1);
            TxnResult entered = await PutOnceAsync(rule, key, value, lease.Id, [stillFree], cancellation).ConfigureAwait(false);
            if (CreateRevision(entered) is { } created)
                return new HeldKey(key, created, entered.Revision, lease, client, log);
        }

        return null;
    }

    /// <summary>Gets a revision at which a client would have had its turn at once; null if it has to wait.</summary>
    private async Task<long?> FindFreeAsync(QueueRule rule, CancellationToken cancellation)
    {
        RangeResult count = await client.Kv.RangeAsync(rule.Ahead, s_count, cancellation).ConfigureAwait(false);
        if (count.Count < rule.Places)
            return count.Revision;
        (IReadOnlyList<KeyValue> keys, long revision) = await ReadAsync(client.Kv, rule, Ordered(rule), cancellation).ConfigureAwait(false);
        return keys.Count < rule.Places ? revision : null;
    }

    /// <summary>
    /// Creates the key, or finds that an earlier attempt created it whose answer was lost. Therefore it is safe to repeat. The first result
    /// is the number of keys ahead, or the key that exists.
    /// </summary>
    private async Task<TxnResult> PutOnceAsync(QueueRule rule, ByteString key, ByteString value, long leaseId, Condition[] conditions, CancellationToken cancellation)
    {
        for (int failures = 0; ; failures++)
        {
            try
            {
                return await client.Kv.Txn()
                    .If([Condition.Missing(key.Memory), .. conditions])
                    .Then(Operation.Range(rule.Ahead, s_count), Operation.Put(key.Memory, value.Memory, new PutOptions { LeaseId = leaseId }))
                    .Else(Operation.Get(key.Memory))
                    .CommitAsync(cancellation).ConfigureAwait(false);
            }
            catch (CallException failure) when (StreamEnds.MayReopen(failure, invoker) || failure.Code == StatusCode.DeadlineExceeded)
            {
                await StreamEnds.PauseAsync(failures, invoker.Time, cancellation).ConfigureAwait(false);
            }
        }
    }

    private static long? CreateRevision(TxnResult entered) => entered.Succeeded ? entered.Revision : entered.Results[0].Value?.CreateRevision;

    /// <summary>Waits until few enough keys are older.</summary>
    private async Task WaitForOlderAsync(QueueRule rule, long created, CancellationToken cancellation)
    {
        while (true)
        {
            RangeOptions before = Ordered(rule) with { MaxCreateRevision = created - 1 };
            (IReadOnlyList<KeyValue> older, long revision) = await ReadAsync(client.WaitingKv, rule, before, cancellation).ConfigureAwait(false);
            if (older.Count < rule.Places)
                return;
            await DeletedAsync(rule, older, revision + 1, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// The options for reading the newest keys first. With one place, a single older key is enough to wait for. Values are read too, because members
    /// may leave out the lease otherwise.
    /// </summary>
    private static RangeOptions Ordered(QueueRule rule) => new() { Sort = SortBy.CreateRevision, Descending = true, Limit = rule.Places == 1 ? 1 : 0 };

    /// <summary>Waits until enough of these keys are deleted to free a place.</summary>
    private async Task DeletedAsync(QueueRule rule, IReadOnlyList<KeyValue> keys, long from, CancellationToken cancellation)
    {
        HashSet<ByteString> left = [.. keys.Select(static item => Bytes.Of(item.Key))];
        // A client that waits for one key watches only that key, however long the queue is.
        KeyRange watched = left.Count == 1 ? KeyRange.Single(keys[0].Key) : rule.Ahead;
        IAsyncEnumerator<WatchEvent> deletions = client.Watch
            .EventsAsync(watched, new WatchOptions { StartRevision = from, WithoutPuts = true }, cancellation).GetAsyncEnumerator(cancellation);
        try
        {
            while (left.Count >= rule.Places && await deletions.MoveNextAsync().ConfigureAwait(false))
                left.Remove(Bytes.Of(deletions.Current.Item.Key));
        }
        catch (CompactedException)
        {
            // The read that follows sees everything that was missed.
            log.LogDebug("the watch of older keys starts again because its revision was compacted");
        }
        finally
        {
            await deletions.DisposeAsync().ConfigureAwait(false);
        }
    }
}
