using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using Tenet.Client.Calls;
using Tenet.Client.Routing;

namespace Tenet.Client;

/// <summary>
/// Watches keys for changes. A watch survives restarts, leader changes, lost connections and expired tokens, if needed at another endpoint;
/// every change is delivered once, in order. Each watch has its own stream and reads it only as fast as it is enumerated, so a slow reader
/// delays no other watch and nothing accumulates in memory.
/// </summary>
public sealed class Watch
{
    private readonly ClientInvoker _invoker;
    private readonly ClusterHistory _history;
    private readonly ILogger _log;

    internal Watch(ClientInvoker invoker, ClusterHistory history, ILogger log) => (_invoker, _history, _log) = (invoker, history, log);

    /// <summary>Yields the changes of a range one by one.</summary>
    /// <exception cref="CompactedException">The watch cannot continue without a gap.</exception>
    /// <exception cref="HistoryChangedException">The cluster was restored or replaced.</exception>
    /// <exception cref="CallException">The server refuses the watch, for example because of missing permissions.</exception>
    public async IAsyncEnumerable<WatchEvent> EventsAsync(KeyRange range, WatchOptions? options = null, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        IAsyncEnumerator<WatchBatch> batches = BatchesAsync(range, options, cancellation).GetAsyncEnumerator(cancellation);
        try
        {
            while (await batches.MoveNextAsync().ConfigureAwait(false))
            {
                foreach (WatchEvent change in batches.Current.Events)
                    yield return change;
            }
        }
        finally
        {
            await batches.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Yields the changes of a range in the batches in which they arrive.</summary>
    /// <inheritdoc cref="EventsAsync"/>
    public async IAsyncEnumerable<WatchBatch> BatchesAsync(KeyRange range, WatchOptions? options = null, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        while (true)
        {
            WatchReader reader = new(_invoker, range, options ?? WatchOptions.Default, _log, cancellation);
            await using (reader.ConfigureAwait(false))
            {
                while (await reader.NextAsync().ConfigureAwait(false) is { } batch)
                    yield return batch;
            }
        }
    }

    /// <summary>
    /// Yields all keys of a range in a batch with <see cref="WatchBatch.IsSnapshot"/>, and then its changes. After a compaction or a restore it
    /// yields a new snapshot, so a copy that is built from the batches always catches up with the cluster. It waits through outages.
    /// </summary>
    /// <exception cref="CallException">The server refuses the read or the watch, or the client was disposed.</exception>
    public async IAsyncEnumerable<WatchBatch> FollowAsync(KeyRange range, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        while (true)
        {
            Epoch epoch = _history.Current;
            RangeResult now = await new Kv(_invoker, CallOptions.Waiting).RangeAsync(range, null, cancellation).ConfigureAwait(false);
            if (epoch.HasEnded)
                continue;
            WatchEvent[] keys = [.. now.Items.Select(static item => new WatchEvent(WatchEventKind.Put, item, null))];
            KnownContent known = new(keys.MaxBy(static key => key.Item.ModRevision), keys.Length);
            WatchOptions next = new() { StartRevision = now.Revision + 1, Epoch = epoch, Known = known, ReadAt = _invoker.Time.Milliseconds() };
            yield return new WatchBatch(now.Revision, keys) { IsSnapshot = true };
            IAsyncEnumerator<WatchBatch> batches = BatchesAsync(range, next, cancellation).GetAsyncEnumerator(cancellation);
            await using (batches.ConfigureAwait(false))
            {
                while (await NextWithoutGapAsync(batches).ConfigureAwait(false) is { } batch)
                    yield return batch;
            }
        }
    }

    /// <summary>Gets the next batch or event; null if the range must be read again.</summary>
    internal static async ValueTask<T?> NextWithoutGapAsync<T>(IAsyncEnumerator<T> watch)
        where T : class
    {
        try
        {
            return await watch.MoveNextAsync().ConfigureAwait(false) ? watch.Current : null;
        }
        catch (CompactedException)
        {
            return null;
        }
    }
}
