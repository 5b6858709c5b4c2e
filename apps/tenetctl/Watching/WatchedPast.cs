using Tenet.Client.Past.Changes;
using Tenet.Client.Past.Reading;
using Tenet.Client.Past.Selecting;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Keys;
using Tenet.Ctl.Times;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Mvccpb;

namespace Tenet.Ctl.Watching;

/// <summary>The start of <c>watch --since</c>.</summary>
internal static class WatchedPast
{
    /// <summary>Prints the changes that a watch can no longer get, from the archive, and sets the revision at which the watch goes on.</summary>
    /// <exception cref="CommandException">The time is not known, or its changes cannot be read.</exception>
    public static async Task<WatchOrder> CatchUpAsync(Session session, WatchOrder order, WatchPrinter printer)
    {
        if (order.Since is null)
            return order;
        KeySelector keys = new(new KeySpan(order.Request.Key.IsEmpty ? KeyRanges.Zero : order.Request.Key, order.Request.RangeEnd));
        long reached = (await session.AnnounceAsync(keys, order.Since)).Revision;
        while (true)
        {
            // They are fetched whole, because the user's command for each event may take any time.
            using ChangeSpool events = new();
            if (await session.ReadPastAsync(link => FetchIfCompactedAsync(link, keys, reached, events)) is not { } header)
                break;
            foreach (List<Event> revision in ByRevision(events, order.Request.PrevKv))
                await printer.ShowAsync(order, new WatchNews(header, revision));
            reached = header.Revision;
        }

        order.Request.StartRevision = reached + 1;
        return order;
    }

    private static async Task<ResponseHeader?> FetchIfCompactedAsync(ClusterLink link, KeySelector keys, long after, ChangeSpool events)
    {
        using StateReader start = new(link, keys, after);
        if (!await start.IsCompactedAsync())
            return null;
        ResponseHeader now = await link.HeaderAsync(keys);
        await new ChangeReader(link, keys).ReadAsync(
            new() { AfterRevision = after, UntilRevision = now.Revision, ValuesUntilRevision = now.Revision }, (_, change) => events.Add(new Change(change.PrevKv, change.Kv)));
        events.Flush();
        return now;
    }

    private static IEnumerable<List<Event>> ByRevision(ChangeSpool events, bool withPrevious)
    {
        List<Event> revision = [];
        foreach ((KeyValue? previous, KeyValue? pair) in events.Read())
        {
            if (revision.Count > 0 && revision[0].Kv.ModRevision != pair!.ModRevision)
            {
                yield return revision;
                revision = [];
            }

            // Only a deletion has version 0.
            revision.Add(new() { Type = pair!.Version == 0 ? Event.Types.EventType.Delete : Event.Types.EventType.Put, Kv = pair, PrevKv = withPrevious ? previous : null });
        }

        if (revision.Count > 0)
            yield return revision;
    }
}
