using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Tenet.Client.Calls;

namespace Tenet.Client;

/// <summary>
/// The key behind a lock or a leadership: the oldest one under its name. It is watched to detect its deletion by another client. A put without its
/// lease counts as a deletion, because waiters ignore such a key.
/// </summary>
internal sealed class HeldKey : IAsyncDisposable
{
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);

    private readonly KeptLease _lease;
    private readonly TenetClient _client;
    private readonly ILogger _log;

    // Never disposed: that would wait for the callbacks of Lost, and one of them may be releasing the lock. They go with the lease.
    private readonly CancellationTokenSource _lost;
    private readonly CancellationTokenSource _guardStop;
    private readonly Task _guard;
    private int _disposed;

    /// <param name="key">The key.</param>
    /// <param name="createRevision">The revision at which the key was created.</param>
    /// <param name="asOf">The revision at which it was known to be the oldest.</param>
    /// <param name="lease">The lease that the key is attached to.</param>
    /// <param name="client">The client.</param>
    /// <param name="log">Receives a line when the key is lost.</param>
    public HeldKey(ByteString key, long createRevision, long asOf, KeptLease lease, TenetClient client, ILogger log)
    {
        (Key, CreateRevision, _lease, _client, _log) = (key, createRevision, lease, client, log);
        _guardStop = CancellationTokenSource.CreateLinkedTokenSource(lease.Lost);
        _lost = CancellationTokenSource.CreateLinkedTokenSource(lease.Lost);
        Lost = _lost.Token;
        _guard = GuardAsync(asOf + 1);
    }

    public ByteString Key { get; }

    public long CreateRevision { get; }

    public long LeaseId => _lease.Id;

    public CancellationToken Lost { get; }

    public bool IsHeld => _lease.IsHeld && !Lost.IsCancellationRequested;

    public Condition Condition => Condition.CreateRevision(KeyRange.Single(Key.Memory), Comparison.Equal, CreateRevision);

    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _disposed, 1) != 0)
            return;
        await _guardStop.CancelAsync().ConfigureAwait(false);
        await _guard.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        // Cancels Lost, then revokes the lease, which deletes the key.
        await _lease.DisposeAsync().ConfigureAwait(false);

        // The callbacks of a lost lease may not have reached this source yet.
        await _lost.CancelAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task GuardAsync(long from)
    {
        await WaitForDeletionAsync(from).ConfigureAwait(false);
        Lose("somebody deleted its key, or wrote it without its lease");

        // Deletes a key that was overwritten without its lease: conditions would still treat it as held, and Go's clients would wait for it forever.
        Task deletion = _client.Kv.Txn().If(Condition).Then(Operation.Delete(KeyRange.Single(Key.Memory))).CommitAsync(CancellationToken.None);
        await deletion.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task WaitForDeletionAsync(long from)
    {
        bool hasWarned = false;
        for (long? next = from; next is { } revision;)
        {
            try
            {
                next = await WatchAsync(revision).ConfigureAwait(false);
            }
            catch (CallException failure)
            {
                // The lease still reports a loss, and a permission may come back.
                if (!hasWarned && failure is not ClientDisposedException)
                    _log.LogWarning("{Key} is no longer watched: {Reason}", Key.ToStringUtf8(), failure.Message);
                hasWarned = true;
                await Task.Delay(s_pause, _client.TimeProvider, _guardStop.Token).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Watches the key. Returns null when it is lost, or the revision to watch from if the history was compacted.</summary>
    private async Task<long?> WatchAsync(long from)
    {
        KeyRange key = KeyRange.Single(Key.Memory);
        WatchOptions options = new() { StartRevision = from, Epoch = _lease.Epoch, Known = new(null, keys: 1) { IsCountOnly = true } };
        IAsyncEnumerator<WatchEvent> changes = _client.Watch.EventsAsync(key, options, _guardStop.Token).GetAsyncEnumerator(_guardStop.Token);
        try
        {
            while (await changes.MoveNextAsync().ConfigureAwait(false) && changes.Current.Item.LeaseId == LeaseId)
            {
                // The leader proclaims another value.
            }

            return null;
        }
        catch (HistoryChangedException)
        {
            // The lease reports this loss. The key stays until the holder has stopped its work.
            throw new OperationCanceledException();
        }
        catch (CompactedException)
        {
            RangeResult now = await _client.WaitingKv.RangeAsync(key, null, _guardStop.Token).ConfigureAwait(false);
            return now.Items is [var own, ..] && own.CreateRevision == CreateRevision && own.LeaseId == LeaseId ? now.Revision + 1 : null;
        }
        finally
        {
            await changes.DisposeAsync().ConfigureAwait(false);
        }
    }

    private void Lose(string reason)
    {
        _log.LogWarning("{Key} is lost: {Reason}", Key.ToStringUtf8(), reason);
        _ = _lost.CancelAsync();
    }
}
