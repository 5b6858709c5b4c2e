using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Client.Past.Changes;
using Tenet.Client.Past.Moments;
using Tenet.Client.Past.Selecting;
using Tenet.Protocol.Etcdserverpb;
using Pair = Tenet.Protocol.Mvccpb.KeyValue;

namespace Tenet.Client.Past.Reading;

/// <summary>Two states, and each selected key that either has, in order.</summary>
internal sealed record Compared(ResponseHeader Header, PastState From, PastState To, IAsyncEnumerable<Change> Keys);

/// <summary>Compares keys at both ends of a period. The work depends on the number of keys, and not on the number of changes in between.</summary>
internal static class StateComparison
{
    private const int AttemptsMax = 5;

    /// <summary>Has the keys of both states taken. After a compaction in the middle it begins again, so a result has each state whole.</summary>
    /// <param name="link">The cluster.</param>
    /// <param name="selection">The keys and the period.</param>
    /// <param name="take">Reads all keys. It must keep nothing of a call that fails.</param>
    /// <exception cref="UndoException">A state is not known or cannot be read.</exception>
    /// <exception cref="CallException">A call failed.</exception>
    public static async Task<T> RunAsync<T>(ClusterLink link, Selection selection, Func<Compared, Task<T>> take)
    {
        KeySelector keys = selection.Keys;
        await RequireReadableAsync(link, keys);
        ResponseHeader began = await link.HeaderAsync(keys);
        (PastPoint from, PastPoint end) = await new PointFinder(link, keys, began).FindPeriodAsync(selection);
        using StateReader first = new(link, keys, from.Revision);
        using StateReader? second = selection.End is null ? null : new(link, keys, end.Revision);
        for (int attempt = 1; attempt <= AttemptsMax; attempt++)
        {
            await first.ReachAsync();
            await (second?.ReachAsync() ?? Task.CompletedTask);

            // The archive may have taken long, so the present is read after it.
            ResponseHeader now = await link.HeaderAsync(keys);
            if (now.Revision < began.Revision)
                throw new UndoException("the endpoints belong to two clusters, or the cluster has just been restored. Name the members of one, and try again");
            PastPoint to = second is null ? await new PointFinder(link, keys, now).FindAsync(null) : end;
            using StateReader present = new(link, keys, now.Revision);
            StateReader last = second ?? present;
            (PastState before, PastState after) = (await PastState.OfAsync(link, from, first.IsArchived), await PastState.OfAsync(link, to, last.IsArchived));
            try
            {
                return await take(new Compared(now, before, after, Merge(first.ReadAsync(), last.ReadAsync())));
            }
            catch (RevisionCompactedException)
            {
                // The next attempt finds out which state is gone.
            }
        }

        throw new UndoException($"the cluster was compacted while the keys were read, {AttemptsMax} times in a row. Choose a longer prefix, or compact less often");
    }

    /// <summary>A missing permission is named before any time is looked up.</summary>
    private static async Task RequireReadableAsync(ClusterLink link, KeySelector keys)
    {
        foreach (KeySpan range in keys.Ranges)
            await link.CallAsync(KvMethods.Range, new() { Key = range.Key, RangeEnd = range.End, Limit = 1, KeysOnly = true });
    }

    private static async Task<Pair?> NextAsync(IAsyncEnumerator<Pair> keys) => await keys.MoveNextAsync() ? keys.Current : null;

    private static int Order(Pair? one, Pair? other) => (one, other) switch
    {
        (null, _) => 1,
        (_, null) => -1,
        _ => KeySpan.Order.Compare(one.Key, other.Key),
    };

    private static async IAsyncEnumerable<Change> Merge(IAsyncEnumerable<Pair> from, IAsyncEnumerable<Pair> to)
    {
        await using IAsyncEnumerator<Pair> befores = from.GetAsyncEnumerator();
        await using IAsyncEnumerator<Pair> afters = to.GetAsyncEnumerator();
        (Pair? before, Pair? after) = (await NextAsync(befores), await NextAsync(afters));
        while (before is not null || after is not null)
        {
            int order = Order(before, after);
            yield return new Change(order <= 0 ? before : null, order >= 0 ? after : null);
            if (order <= 0)
                before = await NextAsync(befores);
            if (order >= 0)
                after = await NextAsync(afters);
        }
    }
}
