using System.Runtime.CompilerServices;
using Google.Protobuf;
using Tenet.Client.Routing;

namespace Tenet.Client;

/// <summary>
/// Leader elections between processes and machines. Candidates of <c>etcdctl elect</c>, etcd's Election service and Go's
/// <c>concurrency.Election</c> take part in the same elections.
/// </summary>
public sealed class Elections
{
    private readonly KeyQueue _queue;
    private readonly TenetClient _client;
    private readonly ClusterHistory _history;

    internal Elections(KeyQueue queue, TenetClient client, ClusterHistory history) => (_queue, _client, _history) = (queue, client, history);

    /// <summary>Waits until this candidate is the leader. Cancelling withdraws the candidate.</summary>
    /// <param name="name">The name of the election.</param>
    /// <param name="value">The value that observers see, such as the leader's address.</param>
    /// <param name="options">Settings of the lease behind the leadership; null for the defaults.</param>
    /// <param name="cancellation">Withdraws the candidate.</param>
    /// <exception cref="OwnershipLostException">The candidate's lease or key was lost while it waited.</exception>
    /// <exception cref="AccessDeniedException">The cluster refused the user or its permission, at the start or while waiting.</exception>
    public Task<Leadership> CampaignAsync(string name, string value, LockOptions? options = null, CancellationToken cancellation = default) =>
        CampaignAsync(name, Bytes.Of(value), options, cancellation);

    /// <inheritdoc cref="CampaignAsync(string, string, LockOptions?, CancellationToken)"/>
    public Task<Leadership> CampaignAsync(string name, ReadOnlyMemory<byte> value, LockOptions? options = null, CancellationToken cancellation = default) =>
        CampaignAsync(name, Bytes.Of(value), options, cancellation);

    /// <summary>Gets the leader's key and value; null if there is no leader.</summary>
    public async Task<KeyValue?> LeaderAsync(string name, CancellationToken cancellation = default) =>
        (await new QueueReader(_client.Kv, QueueRule.Exclusive(name), cancellation).OldestAsync().ConfigureAwait(false)).Key;

    /// <summary>
    /// Yields the current leader, then each change: a new leader, or a new value of the same leader. Runs until it is cancelled,
    /// through outages, compactions and restores.
    /// </summary>
    public async IAsyncEnumerable<KeyValue> ObserveAsync(string name, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        QueueRule candidates = QueueRule.Exclusive(name);
        KeyValue? told = null;
        while (true)
        {
            Epoch epoch = _history.Current;
            (KeyValue? leader, long revision) = await new QueueReader(_client.WaitingKv, candidates, cancellation).OldestAsync().ConfigureAwait(false);
            if (epoch.HasEnded)
                continue;
            if (leader is not null && !(leader.ModRevision == told?.ModRevision && leader.Key.Span.SequenceEqual(told.Key.Span)))
            {
                told = leader;
                yield return leader;
            }

            KnownContent known = new(leader is null ? null : new WatchEvent(WatchEventKind.Put, leader, null), keys: null);
            IAsyncEnumerator<WatchEvent> changes = _client.Watch
                .EventsAsync(candidates.Ahead, new WatchOptions { StartRevision = revision + 1, Epoch = epoch, Known = known }, cancellation).GetAsyncEnumerator(cancellation);
            try
            {
                while (await Watch.NextWithoutGapAsync(changes).ConfigureAwait(false) is { } change)
                {
                    bool isLeader = leader is not null && change.Item.Key.Span.SequenceEqual(leader.Key.Span);
                    if (leader is null && candidates.Counts(change.Item))
                        break;
                    if (isLeader && change.Kind == WatchEventKind.Delete)
                        break;
                    if (isLeader)
                    {
                        told = change.Item;
                        yield return change.Item;
                    }
                }
            }
            finally
            {
                await changes.DisposeAsync().ConfigureAwait(false);
            }
        }
    }

    private async Task<Leadership> CampaignAsync(string name, ByteString value, LockOptions? options, CancellationToken cancellation) =>
        new(await _queue.EnterAsync(QueueRule.Exclusive(name), value, options ?? LockOptions.Default, cancellation).ConfigureAwait(false), _client);
}
