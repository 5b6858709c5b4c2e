using Tenet.Protocol.Space;
using Tenet.Protocol.Tenetpb;
using Tenet.Protocol.Wire;

namespace Tenet.State.Mvcc;

/// <summary>
/// Counts keys, bytes and writes below a prefix at one revision, in steps. The index has the revisions of each key, and the file has their sizes, so
/// writes keep no numbers for it. It pins the whole history until it is disposed.
/// </summary>
internal sealed class SpaceScan(MvccStore store, SpaceQuery query) : IDisposable
{
    private readonly SpaceTally _tally = new(query);

    /// <summary>The most memory of a slice.</summary>
    public static long SliceBytesMax => 1 << 20;

    public PinnedView View { get; } = store.Pin(revision: 1);

    /// <summary>The keys with a query's prefix. An empty end means no limit.</summary>
    public static (byte[] Start, byte[] End) IntervalOf(SpaceQuery query) =>
        (query.Prefix.IsEmpty ? [0] : query.Prefix.ToByteArray(), PrefixRange.EndOf(query.Prefix).ToByteArray() is not [0] and var end ? end : []);

    /// <summary>Counts parts of the query's interval, which must be in order.</summary>
    public IEnumerable<ReadStep> Run(IEnumerable<(byte[] Start, byte[] End)> intervals)
    {
        SpaceSlice slice = new(View);
        foreach ((byte[] start, byte[] end) in intervals)
        {
            for (byte[]? next = start; next is not null;)
            {
                next = store.FillSlice(View, next, end, slice);
                while (!slice.IsMeasured)
                    yield return slice.Measure(store);
                yield return slice.Drain(_tally);
            }
        }
    }

    /// <summary>Gets the result after the last step. Its header has only the revision.</summary>
    public SpaceResponse Finish()
    {
        SpaceResponse response = _tally.Finish();
        response.Header = new() { Revision = View.CurrentRevision };
        response.CompactRevision = Math.Max(0, View.CompactRevision);
        return response;
    }

    public void Dispose() => View.Dispose();
}
