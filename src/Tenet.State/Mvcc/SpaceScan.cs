using Tenet.Foundation;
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
    private const long SlicesBytesMax = 2 << 20;
    private const long ReadAheadBytesMax = RecordSizes.RecordBytes << 20;

    private readonly SpaceTally _tally = new(query);

    public PinnedView View { get; } = store.Pin(revision: 1);

    /// <summary>The keys with a query's prefix. An empty end means no limit.</summary>
    public static (byte[] Start, byte[] End) IntervalOf(SpaceQuery query) =>
        (query.Prefix.IsEmpty ? [0] : query.Prefix.ToByteArray(), PrefixRange.EndOf(query.Prefix).ToByteArray() is not [0] and var end ? end : []);

    /// <summary>The memory for a count: what makes it fastest, but for reading ahead no more than <paramref name="readAheadMax"/>.</summary>
    public static (long Total, long ReadAhead) MemoryFor(MvccStore store, SpaceQuery query, long readAheadMax)
    {
        // A record takes at least a third as much memory in the index as here.
        long readAhead = Math.Min(3 * store.IndexBytes, Math.Min(readAheadMax, ReadAheadBytesMax));
        return (query.MemoryMax + SlicesBytesMax + readAhead, readAhead);
    }

    /// <summary>Counts parts of the query's interval, which must be in order.</summary>
    public IEnumerable<ReadStep> Run(IReadOnlyList<(byte[] Start, byte[] End)> intervals, long readAheadBytes = ReadAheadBytesMax)
    {
        // Two walks see the same records, because they are pinned. The one ahead only collects revisions, so no keys have to be kept.
        using IEnumerator<SpaceSlice> ahead = Walk(intervals).GetEnumerator();
        RecordSizes sizes = new();
        foreach (SpaceSlice slice in Walk(intervals))
        {
            while (!slice.TryMeasure(sizes))
            {
                foreach (ReadStep step in ReadAhead(ahead, sizes, readAheadBytes / RecordSizes.RecordBytes))
                    yield return step;
            }

            slice.AddTo(_tally);
            yield return slice.Step;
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

    private IEnumerable<ReadStep> ReadAhead(IEnumerator<SpaceSlice> ahead, RecordSizes sizes, long records)
    {
        sizes.Clear();
        while (sizes.Count <= records && ahead.MoveNext())
        {
            ahead.Current.Request(sizes);
            yield return ahead.Current.Step;
        }

        Invariant.That(sizes.Count > 0, $"a pinned history has grown");
        foreach (ReadStep step in sizes.Read(store, View))
            yield return step;
    }

    /// <summary>Returns one slice again and again, with the next records.</summary>
    private IEnumerable<SpaceSlice> Walk(IReadOnlyList<(byte[] Start, byte[] End)> intervals)
    {
        SpaceSlice slice = new(View);
        foreach ((byte[] start, byte[] end) in intervals)
        {
            for (byte[]? next = start; next is not null;)
            {
                next = store.FillSlice(View, next, end, slice);
                yield return slice;
            }
        }
    }
}
