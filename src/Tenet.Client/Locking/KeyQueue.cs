using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Tenet.Client.Calls;
using Tenet.Client.Routing;

namespace Tenet.Client;

/// <summary>
/// The queue of clients that wait for a lock or an election. Each has a key with its lease, and the order of creation is the order of the
/// queue. <see cref="QueueRule"/> defines which keys a client waits for.
/// </summary>
internal sealed class KeyQueue(TenetClient client, TimeSpan callTimeout, ILogger log)
{
    /// <summary>How long a client that gives up waits until its key is deleted. After that it is deleted in the background.</summary>
    private static readonly TimeSpan s_leaveLimit = TimeSpan.FromSeconds(1);

    private static readonly RangeOptions s_count = new() { CountOnly = true };

    /// <summary>How long the cluster may take for its last answer after a timeout. It covers an election, or leaving a frozen member.</summary>
    private static readonly TimeSpan s_answerLimit = TimeSpan.FromSeconds(5);

    /// <summary>Adds a key to the queue and returns when it has its turn.</summary>
    public async Task<HeldKey> EnterAsync(QueueRule rule, ByteString value, LockOptions options, CancellationToken cancellation) =>
        (await QueueAsync(rule, value, options, timeout: CancellationToken.None, cancellation).ConfigureAwait(false))!;

    /// <summary>Gets a turn within <see cref="LockOptions.TryTimeout"/>; null only if the cluster has said that others are ahead.</summary>
    public async Task<HeldKey?> TryEnterAsync(QueueRule rule, ByteString value, LockOptions options, CancellationToken cancellation)
    {
        using CancellationTokenSource timeout = new(options.TryTimeout, client.TimeProvider);
        using CancellationTokenSource deadline = new(DeadlineOf(options.TryTimeout), client.TimeProvider);
        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation, deadline.Token);
        while (true)
        {
            try
            {
                return options.TryTimeout == TimeSpan.Zero
                    ? await EnterIfFreeAsync(rule, value, options, limit.Token).ConfigureAwait(false)
                    : await QueueAsync(rule, value, options, timeout.Token, limit.Token).ConfigureAwait(false);
            }
            catch (OwnershipLostException lost)
            {
                log.LogDebug("{Reason}; queueing again", lost.Message);
            }
            catch (OperationCanceledException)
            {
                cancellation.ThrowIfCancellationRequested();
                throw FailureKinds.Typed(CallStatus.DeadlineExceeded(client.Invoker.Pool.Problem));
            }
        }
    }

    private TimeSpan DeadlineOf(TimeSpan timeout)
    {
        if (timeout == Timeout.InfiniteTimeSpan)
            return timeout;
        if (timeout == TimeSpan.Zero)
            return callTimeout;
        bool isShort = callTimeout != Timeout.InfiniteTimeSpan && callTimeout < s_answerLimit;
        return timeout + (isShort ? callTimeout : s_answerLimit);
    }

    private async Task<HeldKey?> QueueAsync(QueueRule rule, ByteString value, LockOptions options, CancellationToken timeout, CancellationToken cancellation)
    {
        KeptLease lease = await client.Leases.HoldAsync(options.TimeToLive, CallOptions.Waiting, cancellation).ConfigureAwait(false);
        return await HoldWithAsync(lease, rule, token => WaitForTurnAsync(rule, value, lease, timeout, token), cancellation).ConfigureAwait(false);
    }

    /// <summary>Adds a key only if it has its turn at once, so it never delays others.</summary>
    private async Task<HeldKey?> EnterIfFreeAsync(QueueRule rule, ByteString value, LockOptions options, CancellationToken cancellation)
    {
        Epoch epoch = client.Invoker.Pool.History!.Current;
        if (await FindFreeAsync(rule, cancellation).ConfigureAwait(false) is not { } free)
            return null;
        KeptLease lease = await client.Leases.HoldAsync(options.TimeToLive, cancellation).ConfigureAwait(false);

        // A revision from before a restore proves nothing. With 0 the range must be empty, or it is read again.
        long asOf = lease.Epoch == epoch ? free : 0;
        return await HoldWithAsync(lease, rule, token => TakeFreeAsync(rule, value, lease, asOf, token), cancellation).ConfigureAwait(false);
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
            throw LeaseLost(lease, rule, failure);
        }
        catch (CallException refusal) when (refusal.Reason == Reason.LeaseNotFound)
        {
            throw LeaseLost(lease, rule, refusal);
        }
        finally
        {
            // Revoking the lease removes the key from the queue.
            if (held is null)
                await ((Task)lease.DisposeAsync().AsTask().WaitAsync(s_leaveLimit, client.TimeProvider, CancellationToken.None)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private Exception LeaseLost(KeptLease lease, QueueRule rule, Exception? cause)
    {
        if (client.Invoker.IsDisposed)
            return FailureKinds.Disposed(cause);

        // Acquiring again would not help.
        if (lease is { Epoch.End: null, Denial: { } denial })
            return new AccessDeniedException(denial.Code, denial.Message, cause).Explained(client.Invoker.Caller, request: null);
        string reason = lease.Epoch.End?.ToString() ?? lease.LossReason ?? "it has expired";
        return new OwnershipLostException($"the lease was lost while waiting for {rule.Name}: {reason}", cause);
    }

    /// <summary>The answers that gave a key its turn count only if its lease has lasted until now, in one history.</summary>
    private HeldKey Hold(QueueRule rule, KeptLease lease, long created, long asOf) =>
        lease.IsHeld ? new HeldKey(rule.KeyOf(lease.Id), created, asOf, lease, client, log) : throw LeaseLost(lease, rule, null);

    private async Task<HeldKey?> WaitForTurnAsync(QueueRule rule, ByteString value, KeptLease lease, CancellationToken timeout, CancellationToken cancellation)
    {
        ByteString key = rule.KeyOf(lease.Id);
        TxnResult entered = await PutOnceAsync(rule, key, value, lease.Id, [], cancellation).ConfigureAwait(false);
        long created = CreateRevision(entered) ?? throw new OwnershipLostException($"the key of {rule.Name} vanished");
        if (entered.Succeeded && entered.Results[0].Range.Count < rule.Places)
            return Hold(rule, lease, created, entered.Revision);
        if (!await WaitForOlderAsync(rule, created, timeout, cancellation).ConfigureAwait(false))
            return null;
        RangeResult own = await client.WaitingKv.RangeAsync(KeyRange.Single(key.Memory), null, cancellation).ConfigureAwait(false);
        if (own.Items.Count == 0 || own.Items[0].CreateRevision != created)
            throw lease.IsHeld ? new OwnershipLostException($"the key of {rule.Name} was deleted while it waited") : LeaseLost(lease, rule, null);
        return Hold(rule, lease, created, own.Revision);
    }

    private async Task<HeldKey?> TakeFreeAsync(QueueRule rule, ByteString value, KeptLease lease, long free, CancellationToken cancellation)
    {
        ByteString key = rule.KeyOf(lease.Id);
        for (long? asOf = free; asOf is { } revision; asOf = await FindFreeAsync(rule, cancellation).ConfigureAwait(false))
        {
            Condition stillFree = Condition.CreateRevision(rule.Ahead, Comparison.Less, revision + 1);
            TxnResult entered = await PutOnceAsync(rule, key, value, lease.Id, [stillFree], cancellation).ConfigureAwait(false);
            if (CreateRevision(entered) is { } created)
                return Hold(rule, lease, created, entered.Revision);
        }

        return null;
    }

    /// <summary>Gets a revision at which a client would have had its turn at once; null if it has to wait.</summary>
    private async Task<long?> FindFreeAsync(QueueRule rule, CancellationToken cancellation)
    {
        RangeResult count = await client.Kv.RangeAsync(rule.Ahead, s_count, cancellation).ConfigureAwait(false);
        if (count.Count < rule.Places)
            return count.Revision;
        (IReadOnlyList<KeyValue> keys, long revision) = await new QueueReader(client.Kv, rule, cancellation).NewestAsync().ConfigureAwait(false);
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
            catch (CallException failure) when (failure is UnavailableException or OutcomeUnknownException)
            {
                await StreamEnds.PauseAsync(failures, client.TimeProvider, cancellation).ConfigureAwait(false);
            }
        }
    }

    private static long? CreateRevision(TxnResult entered) => entered.Succeeded ? entered.Revision : entered.Results[0].Value?.CreateRevision;

    /// <summary>Waits until few enough keys are older. False if a read after the timeout still finds too many.</summary>
    private async Task<bool> WaitForOlderAsync(QueueRule rule, long created, CancellationToken timeout, CancellationToken cancellation)
    {
        using CancellationTokenSource either = CancellationTokenSource.CreateLinkedTokenSource(timeout, cancellation);
        while (true)
        {
            (IReadOnlyList<KeyValue> older, long revision) = await new QueueReader(client.WaitingKv, rule, cancellation).NewestAsync(before: created).ConfigureAwait(false);
            if (older.Count < rule.Places)
                return true;
            if (timeout.IsCancellationRequested)
                return false;
            try
            {
                await DeletedAsync(rule, older, revision + 1, either.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                // A quiet watch does not show that the cluster is still there. One more read does.
            }
        }
    }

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
