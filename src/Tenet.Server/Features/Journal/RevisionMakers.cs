using Tenet.Protocol.Etcdserverpb;
using Tenet.Raft;
using Tenet.Server.Apply;
using Tenet.State.Mvcc;
using Tenet.State.Mvcc.Index;

namespace Tenet.Server.Features.Journal;

/// <summary>
/// Finds which entries made which revisions, where the database is ahead of the journal. Such entries are not executed again, and any of them may have
/// been refused. So each revision is matched with the earliest and with the latest entry that can have made it. Its maker is certain if both agree.
/// </summary>
internal static class RevisionMakers
{
    /// <param name="store">The state after the entries.</param>
    /// <param name="before">The revision before them.</param>
    /// <param name="entries">The entries.</param>
    /// <returns>The certain makers, in order; null if these entries cannot have led to the state.</returns>
    public static List<(Entry Entry, long Revision)>? Find(MvccStore store, long before, Entry[] entries)
    {
        long count = store.CurrentRevision - before;
        if (count < 0 || count > entries.Length)
            return null;
        long[] revisions = [.. Enumerable.Range(1, (int)count).Select(offset => before + offset)];
        List<Entry> earliest = Match(store, revisions, entries);
        if (earliest.Count < count)
            return null;
        List<Entry> latest = Match(store, Enumerable.Reverse(revisions), Enumerable.Reverse(entries));
        return [.. earliest.Zip(revisions).Where((pair, i) => pair.First.Index == latest[^(i + 1)].Index)];
    }

    private static List<Entry> Match(MvccStore store, IEnumerable<long> revisions, IEnumerable<Entry> entries)
    {
        List<Entry> makers = [];
        using IEnumerator<Entry> next = entries.GetEnumerator();
        foreach (MvccEvent? change in revisions.Select(store.FirstEventOf))
        {
            do
            {
                if (!next.MoveNext())
                    return makers;
            }
            while (!CanMake(EntryRequests.Of(next.Current), change));
            makers.Add(next.Current);
        }

        return makers;
    }

    /// <summary>A compacted change is null, and any write can have made it.</summary>
    private static bool CanMake(object? request, MvccEvent? change) => request switch
    {
        InternalRaftRequest entry => CanMake(entry.Put ?? entry.DeleteRange ?? entry.Txn ?? (object?)entry.LeaseRevoke, change),
        TxnRequest txn => txn.Success.Concat(txn.Failure).Any(each => CanMake(each.RequestPut ?? each.RequestDeleteRange ?? (object?)each.RequestTxn, change)),
        not null when change is null => true,
        PutRequest put => !change.IsDelete && put.Key.Span.SequenceEqual(change.Key.Span) && (put.IgnoreValue || put.Value == change.ToKeyValue().Value),
        DeleteRangeRequest deletion => change.IsDelete && KeyRange.Of(deletion.Key.Span, deletion.RangeEnd.Span).Contains(change.Key.Span),
        LeaseRevokeRequest => change.IsDelete,
        _ => false,
    };
}
