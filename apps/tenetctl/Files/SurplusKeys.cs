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

/// <summary>Plans the deletion of keys that the cluster has and a file does not. No file of settings has the keys of locks or of Data Protection, so those stay.</summary>
internal sealed class SurplusKeys(Session session, ChangePlan plan, IEnumerable<KeyFileEntry> entries)
{
    private readonly HashSet<ByteString> _inFile = [.. entries.Select(static entry => UnsafeByteOperations.UnsafeWrap(entry.Key))];
    private readonly ClusterLink _link = new(session.Calls, session.Bounded, session.Cancellation);
    private readonly KeyNote _kept = new("not_pruned", "Kept, because they belong to locks, elections or Data Protection");

    /// <param name="ranges">Where the file says what there is. They do not overlap.</param>
    /// <exception cref="CallException">A range cannot be read.</exception>
    public async Task DeleteAsync(IEnumerable<KeySpan> ranges)
    {
        plan.Notes.Insert(0, _kept);
        foreach (KeySpan[] some in ranges.Chunk(_link.ReadsAtOnce))
        {
            // Few ranges have any. Those are read again one by one, so that the plan's order is the same each time.
            bool[] hasAny = await Task.WhenAll(some.Select(range => WithinAsync(range).AnyAsync(session.Cancellation).AsTask()));
            foreach (KeySpan range in some.Where((_, at) => hasAny[at]))
            {
                await foreach (KeyValue live in WithinAsync(range))
                    Add(live);
            }
        }
    }

    private void Add(KeyValue live)
    {
        if (LockKey.Is(live) || ProtectionKey.Is(live.Key.Span, live.Value.Span))
            _kept.Add(live.Key);
        else
            plan.Add(live, wanted: null);
    }

    /// <summary>Each page is of the present. The plan has each key's mod revision, so it needs no common one.</summary>
    private async IAsyncEnumerable<KeyValue> WithinAsync(KeySpan range)
    {
        await foreach (RangeResponse page in new KeyPages(_link, range).ReadPagesAsync(new()))
        {
            ImportPlanner.RequireCluster(plan.ClusterId, page.Header);
            foreach (KeyValue live in page.Kvs.Where(live => !_inFile.Contains(live.Key)))
                yield return live;
        }
    }
}
