using Google.Protobuf;

namespace Tenet.Client;

/// <summary>Reads the keys of a queue. Its range may also hold any amount of the application's data, which is not downloaded.</summary>
internal sealed class QueueReader(Kv kv, QueueRule rule, CancellationToken cancellation)
{
    private const int PageKeys = 16, LeasedPageKeys = 256;

    private static readonly RangeOptions s_lastKey = new() { Descending = true, Limit = 1, KeysOnly = true };

    /// <summary>Gets the newest keys that were created before a revision, at most as many as the queue has places.</summary>
    /// <returns>The keys, and the revision at which the read began.</returns>
    public async Task<(IReadOnlyList<KeyValue> Keys, long Revision)> NewestAsync(long before = long.MaxValue)
    {
        // Values are read too, because members may leave out the lease otherwise.
        RangeOptions newest = new() { Sort = SortBy.CreateRevision, Descending = true, Limit = rule.Places, MaxCreateRevision = before - 1 };
        RangeResult found = await kv.RangeAsync(rule.Ahead, newest, cancellation).ConfigureAwait(false);
        IEnumerable<KeyValue> keys = IsCrowdedOut(found) ? await SearchAsync().ConfigureAwait(false) : found.Items.Where(rule.Counts);
        return ([.. keys.Where(key => key.CreateRevision < before).OrderByDescending(static key => key.CreateRevision).Take(rule.Places)], found.Revision);
    }

    /// <summary>Gets the oldest key, or null, and a revision from which on a watch sees what changes that.</summary>
    public async Task<(KeyValue? Key, long Revision)> OldestAsync()
    {
        while (true)
        {
            RangeResult found = await kv.RangeAsync(rule.Ahead, new RangeOptions { Sort = SortBy.CreateRevision, Limit = 1 }, cancellation).ConfigureAwait(false);
            if (!IsCrowdedOut(found))
                return (found.Items.FirstOrDefault(rule.Counts), found.Revision);
            if ((await SearchAsync().ConfigureAwait(false)).MinBy(static key => key.CreateRevision) is not { } oldest)
                return (null, found.Revision);

            // The search is not atomic. Its result is the oldest key if it existed before the search and still exists after it.
            RangeResult now = await kv.RangeAsync(KeyRange.Single(oldest.Key), null, cancellation).ConfigureAwait(false);
            if (now.Items is [var same] && same.CreateRevision <= found.Revision)
                return (same, now.Revision);
        }
    }

    /// <summary>Gets a key above <paramref name="low"/> and at most <paramref name="high"/>, about halfway between them.</summary>
    private static byte[] Middle(ReadOnlySpan<byte> low, ReadOnlySpan<byte> high)
    {
        int common = low.CommonPrefixLength(high);
        int from = common < low.Length ? low[common] + 1 : 0;
        return [.. high[..common], (byte)((from + high[common]) / 2)];
    }

    /// <summary>True if keys that are not part of this queue have used up the limit.</summary>
    private bool IsCrowdedOut(RangeResult found) => found.More && !found.Items.All(rule.Counts);

    /// <summary>
    /// Finds every key of the queue that exists during the whole search. A range cannot filter by lease, but a condition tells whether a range
    /// has any lease. So the search halves the range, and drops each half without one.
    /// </summary>
    private async Task<List<KeyValue>> SearchAsync()
    {
        List<KeyValue> keys = [];
        Stack<(KeyRange Range, int Limit)> open = new([(rule.Ahead, PageKeys)]);
        while (open.TryPop(out (KeyRange Range, int Limit) part))
        {
            TxnResult read = await kv.Txn()
                .If(Condition.NoLeases(part.Range))
                .Else(Operation.Range(part.Range, new RangeOptions { Limit = part.Limit }), Operation.Range(part.Range, s_lastKey))
                .CommitAsync(cancellation).ConfigureAwait(false);
            if (read.Succeeded)
                continue;
            RangeResult page = read.Results[0].Range;
            keys.AddRange(page.Items.Where(rule.Counts));
            if (!page.More)
                continue;

            // Data with leases cannot be skipped, so it is read in larger pages.
            int limit = page.Items.All(static item => item.LeaseId != 0) ? LeasedPageKeys : PageKeys;
            KeyRange rest = part.Range.After(Bytes.Of(page.Items[^1].Key));
            ByteString middle = ByteString.CopyFrom(Middle(page.Items[^1].Key.Span, read.Results[1].Range.Items[0].Key.Span));
            open.Push((KeyRange.Between(middle.Memory, rest.End.Memory), limit));
            if (middle != rest.Key)
                open.Push((rest.Before(middle), limit));
        }

        return keys;
    }
}
