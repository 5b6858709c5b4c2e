using Google.Protobuf;
using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.Client.Past.Plans;
using Tenet.Client.Past.Reading;
using Tenet.Client.Past.Selecting;
using Tenet.Ctl.Connection;
using Tenet.KeyFiles;
using Tenet.Protocol.Etcdserverpb;
using KeyValue = Tenet.Protocol.Mvccpb.KeyValue;

namespace Tenet.Ctl.Files;

/// <summary>Finds the keys that the cluster has and a file does not.</summary>
internal sealed class SurplusKeys(Session session, ChangePlan plan, IEnumerable<KeyFileEntry> entries)
{
    private const int ReadsAtOnce = 16;

    private readonly HashSet<ByteString> _inFile = [.. entries.Select(static entry => UnsafeByteOperations.UnsafeWrap(entry.Key))];
    private readonly ClusterLink _link = new(session.Calls, session.Bounded, session.Cancellation);

    /// <summary>Adds their deletion to the plan. No file of settings has the keys of locks or of Data Protection, so those stay.</summary>
    /// <exception cref="CallException">The prefix cannot be read.</exception>
    public async Task PruneAsync(ByteString prefix)
    {
        KeyNote kept = new("not_pruned", "Kept, because they belong to locks, elections or Data Protection");
        plan.Notes.Insert(0, kept);
        await foreach (KeyValue live in BelowAsync(prefix))
        {
            if (IsData(live))
                plan.Add(new() { Key = live.Key, ModRevision = live.ModRevision, Lease = live.Lease }, wanted: null);
            else
                kept.Add(live.Key);
        }
    }

    /// <summary>Names those that still count as items of the file's arrays, or as parts of items.</summary>
    /// <returns>Their number.</returns>
    /// <exception cref="CallException">A read failed.</exception>
    public async Task<long> NameLeftoversAsync(IEnumerable<ByteString> arrays)
    {
        KeyNote leftovers = new("leftover_items", "Left over from arrays or sections that the file has shortened or emptied. They stay in force; --prune deletes them");
        KeyNote unread = new("arrays_not_read", "Arrays that may have further items, which this user may not read");
        plan.Notes.InsertRange(0, [leftovers, unread]);
        foreach (ByteString[] some in arrays.Chunk(ReadsAtOnce))
        {
            // Few arrays have any. Those are read again one by one, so that the order is the file's.
            foreach ((ByteString array, bool? hasAny) in some.Zip(await Task.WhenAll(some.Select(HasDataAsync))))
            {
                if (hasAny is null)
                    unread.Add(array);
                if (hasAny != true)
                    continue;
                await foreach (KeyValue live in BelowAsync(array).Where(IsData))
                    leftovers.Add(live.Key);
            }
        }

        return leftovers.Count;
    }

    private static bool IsData(KeyValue live) => !LockKey.Is(live) && !ProtectionKey.Is(live.Key.Span, live.Value.Span);

    /// <returns>Null if the user may not read the prefix. The import itself needs only the keys of the file.</returns>
    private async Task<bool?> HasDataAsync(ByteString prefix)
    {
        try
        {
            return await BelowAsync(prefix).AnyAsync(IsData, session.Cancellation);
        }
        catch (AccessDeniedException)
        {
            return null;
        }
    }

    /// <summary>Each page is of the present. The plan has each key's mod revision, so it needs no common one.</summary>
    private async IAsyncEnumerable<KeyValue> BelowAsync(ByteString prefix)
    {
        await foreach (RangeResponse page in new KeyPages(_link, KeySpan.Prefix(prefix)).ReadPagesAsync(new()))
        {
            ImportPlanner.RequireCluster(plan.ClusterId, page.Header);
            foreach (KeyValue live in page.Kvs.Where(live => !_inFile.Contains(live.Key)))
                yield return live;
        }
    }
}
