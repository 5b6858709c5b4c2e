using Tenet.Client.Calls;

namespace Tenet.Client;

/// <summary>
/// What the reader of a watch knows about its range. A restore may keep the cluster ID, and its revision may pass the watch's position
/// before the client is back. Then only the content shows that the history is another one.
/// </summary>
/// <param name="newest">The newest change that the reader knows. If any change was undone, this one was.</param>
/// <param name="keys">The number of keys, if the reader knows all of them.</param>
internal sealed class KnownContent(WatchEvent? newest, long? keys)
{
    /// <summary>True if the reader knows only the number of keys, and not their changes.</summary>
    public bool IsCountOnly { get; init; }

    public void Add(WatchBatch batch)
    {
        if (batch.Events.Count == 0)
            return;
        newest = batch.Events[^1];
        if (keys is not null)
            keys += batch.Events.Count(static change => change.Item.Version == 1) - batch.Events.Count(static change => change.Kind == WatchEventKind.Delete);
    }

    /// <summary>True if the cluster's history up to this revision is not the one that the reader has seen.</summary>
    public async Task<bool> DiffersAsync(Kv kv, KeyRange range, long revision, CancellationToken cancellation)
    {
        if (newest is not null && await TryReadAsync(KeyRange.Single(newest.Item.Key), new() { Revision = newest.Item.ModRevision }).ConfigureAwait(false) is { } then && !Shows(then, newest))
            return true;
        if (keys is null)
            return false;

        // The count of a range ignores the filter.
        RangeOptions newer = new() { Revision = revision, MinModRevision = (newest?.Item.ModRevision ?? 0) + 1, KeysOnly = true, Limit = 1 };
        return await TryReadAsync(range, newer).ConfigureAwait(false) is { } all && (all.Count != keys || (all.Items.Count > 0 && !IsCountOnly));

        async Task<RangeResult?> TryReadAsync(KeyRange part, RangeOptions options)
        {
            try
            {
                return await kv.RangeAsync(part, options, cancellation).ConfigureAwait(false);
            }
            catch (CallException refusal) when (!FailureKinds.IsTemporary(refusal))
            {
                // Usually that revision is compacted, which is no evidence.
                return null;
            }
        }
    }

    private static bool Shows(RangeResult stored, WatchEvent change) => change.Kind == WatchEventKind.Delete
        ? stored.Items.Count == 0
        : stored.Items is [var item] && item.ModRevision == change.Item.ModRevision && item.Value.Span.SequenceEqual(change.Item.Value.Span);
}
