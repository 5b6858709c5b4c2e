using Tenet.Foundation;
using Tenet.Protocol.Etcdserverpb;
using Tenet.State.Backends;
using Tenet.State.Mvcc.Index;
using static Tenet.Protocol.Etcdserverpb.RangeRequest.Types;

namespace Tenet.State.Mvcc;

/// <summary>
/// One range request at one position of the history (docs/spec/api.md, 2.2, Range), carried out in steps. In key order, ascending or descending,
/// it remembers only the next key. It can run again, and gives the same records.
/// </summary>
/// <param name="store">The store.</param>
/// <param name="request">The request. Its revision is not used.</param>
/// <param name="before">The scan sees the changes before this position.</param>
/// <param name="total">The number of keys in the range; −1 if they have to be counted.</param>
internal sealed class RangeScan(MvccStore store, RangeRequest request, Revision before, long total)
{
    private readonly ReadOnlyMemory<byte> _end = EndOf(request.Key.Span, request.RangeEnd.Memory);
    private readonly bool _isDescending = request is { SortTarget: SortTarget.Key, SortOrder: SortOrder.Descend };

    /// <summary>The mean size of the last slice's records. A step looks for no more keys than it is likely to read.</summary>
    private long _usualBytes = 1;

    /// <summary>The number of keys in the range, regardless of limit and filters. Known after a run.</summary>
    public long Total { get; private set; } = total;

    /// <summary>True if the limit has excluded keys.</summary>
    public bool More { get; private set; }

    /// <summary>The number of records of the last run.</summary>
    public int Found { get; private set; }

    /// <summary>True if it gives whole records in key order, and leaves none out.</summary>
    public bool IsPlain => request is { SortTarget: SortTarget.Key, KeysOnly: false } && !RangeReader.HasFilters(request);

    /// <summary>The most records that a run can give, once it has given one.</summary>
    public long FoundMax => request.Limit > 0 ? Math.Min(request.Limit, Total) : Total;

    /// <summary>In key order, the scan also ends as at its limit when its records have this size.</summary>
    public long BytesMax { get; init; } = long.MaxValue;

    /// <summary>The end of a range that has the same keys as a request's, also if that names one key.</summary>
    public static ReadOnlyMemory<byte> EndOf(ReadOnlySpan<byte> key, ReadOnlyMemory<byte> rangeEnd) => rangeEnd.IsEmpty ? After(key) : rangeEnd;

    /// <summary>The smallest key after a key.</summary>
    public static byte[] After(ReadOnlySpan<byte> key) => [.. key, 0];

    public IEnumerable<ReadStep> Run(PinnedView? view, RecordSink sink)
    {
        if (Total < 0)
        {
            foreach (ReadStep step in Count(view))
                yield return step;
        }

        (Found, More) = (0, false);
        if (request.CountOnly || Total == 0)
            yield break;
        foreach (ReadStep step in request.SortTarget == SortTarget.Key ? InKeyOrder(view, sink) : Sorted(view, sink))
            yield return step;
    }

    private KeyRange From(ReadOnlySpan<byte> start) => KeyRange.Of(start, _end.Span);

    /// <summary>The keys that are left when a slice has ended at <paramref name="next"/>; all keys if that is null.</summary>
    private KeyRange Rest(byte[]? next)
    {
        KeyRange all = From(request.Key.Span);
        if (next is null)
            return all;
        return _isDescending ? all.Until(next) : all.From(next);
    }

    private RangeFindings FindSlice(PinnedView? view, byte[]? next, long limit, bool withDetails) => store.FindSlice(view, new RangeQuery
    {
        Range = Rest(next),
        Before = before,
        Limit = limit,
        Filter = RevisionFilter.Of(request),
        WithDetails = withDetails,
        WithLeases = request is { KeysOnly: true, SortTarget: SortTarget.Key },
        IsDescending = _isDescending,
    });

    /// <summary>Counts the range, or the keys by which a known range is larger.</summary>
    private IEnumerable<ReadStep> Count(PinnedView? view)
    {
        KnownCount? larger = FindLarger();
        long counted = 0;
        for (byte[]? next = larger?.Start ?? request.Key.ToByteArray(); next is not null;)
        {
            CountedSlice slice = store.CountSlice(view, larger is null ? From(next) : From(next).Until(request.Key.Span), before);
            counted += slice.Count;
            next = slice.Next;
            yield return new ReadStep(slice.Visited);
        }

        Total = larger is null ? counted : larger.Count - counted;
        store.RecentCounts.Add(before, request.Key.Span, _end.Span, Total);
    }

    /// <summary>Finds a known range around this one, unless the difference has more keys than this one.</summary>
    private KnownCount? FindLarger()
    {
        ReadOnlySpan<byte> start = request.Key.Span;
        if (store.RecentCounts.FindAround(before, start, _end.Span) is not { } larger)
            return null;
        return store.CountLive(From(larger.Start).Until(start)) <= store.CountLive(From(start)) ? larger : null;
    }

    private IEnumerable<ReadStep> InKeyOrder(PinnedView? view, RecordSink sink)
    {
        long first = sink.Length;
        byte[]? next = null;
        do
        {
            next = AddSlice(view, sink, next, first, out int visited, out long bytes);
            yield return new ReadStep(visited, bytes);
        }
        while (next is not null);
    }

    /// <returns>The key to go on at; null at the end.</returns>
    private byte[]? AddSlice(PinnedView? view, RecordSink sink, byte[]? next, long firstLength, out int visited, out long bytes)
    {
        // One key beyond the limit is looked for, to tell whether there are more.
        long left = request.Limit > 0 ? Math.Min(request.Limit, int.MaxValue) - Found : int.MaxValue;
        bool needsOnlySizes = sink.Output is null && !request.KeysOnly && !store.HasMetDamage;
        long fitting = needsOnlySizes ? left : sink.StepBytesMax / _usualBytes;
        using RangeFindings findings = FindSlice(view, next, Math.Min(left, fitting) + 1, withDetails: false);
        using BackendRead read = store.OpenRead(view);
        (visited, bytes) = (findings.Visited, 0);
        for (int i = 0; i < findings.Count; i++)
        {
            if (i == left || sink.Length - firstLength >= BytesMax)
            {
                More = true;
                return null;
            }

            Found++;
            if (needsOnlySizes && read.FindSize(findings.RevisionAt(i)) is { } size)
            {
                sink.Count(size);
                continue;
            }

            // A step counts what it reads, which for a list of keys may be more than it sends.
            long length = sink.Length;
            ReadOnlySpan<byte> record = AddFound(sink, read, findings, i);
            bytes += Math.Max(record.Length, sink.Length - length);
            _usualBytes = 1 + bytes / (i + 1);
            if (bytes >= sink.StepBytesMax && i + 1 < findings.Count)
            {
                ReadOnlySpan<byte> key = request.KeysOnly ? findings.KeyAt(i) : store.KeyOf(record, findings.RevisionAt(i));
                return _isDescending ? key.ToArray() : After(key);
            }
        }

        return findings.Next;
    }

    /// <returns>The record; empty if none was needed.</returns>
    private ReadOnlySpan<byte> AddFound(RecordSink sink, BackendRead read, RangeFindings findings, int index)
    {
        if (request.KeysOnly && findings.LeaseAt(index) is { } lease)
        {
            sink.Add(findings.FieldsAt(index) with { Lease = lease });
            return [];
        }

        ReadOnlySpan<byte> record = Load(read, findings.RevisionAt(index));
        RangeReader.AddRecord(sink, request, record);
        return record;
    }

    private ReadOnlySpan<byte> Load(BackendRead read, Revision revision)
    {
        try
        {
            return store.LoadNextRecord(read, revision);
        }
        catch (CorruptionException)
        {
            store.HasMetDamage = true;
            throw;
        }
    }

    private IEnumerable<ReadStep> Sorted(PinnedView? view, RecordSink sink)
    {
        KeySorter sorter = new(store, request, Total);
        yield return new ReadStep(0, Memory: sorter.Bytes);
        for (byte[]? start = request.Key.ToByteArray(); start is not null && sorter.Seen < Total;)
        {
            while (sorter.IsFull)
                yield return sorter.SortSome(view);
            using RangeFindings findings = FindSlice(view, start, Math.Min(sorter.SliceKeys, Total - sorter.Seen), withDetails: true);
            start = findings.Next;
            yield return sorter.Add(view, findings);
        }

        while (!sorter.IsSorted)
            yield return sorter.SortSome(view);
        More = sorter.Seen > sorter.Count;
        while (Found < sorter.Count)
            yield return AddSorted(view, sink, sorter);
        yield return new ReadStep(0, Memory: -sorter.Bytes);
    }

    private ReadStep AddSorted(PinnedView? view, RecordSink sink, KeySorter sorter)
    {
        using BackendRead read = store.OpenRead(view);
        int keys = 0;
        long bytes = 0;
        for (; Found < sorter.Count && bytes < sink.StepBytesMax && keys < MvccStore.SliceKeys; keys++)
        {
            ReadOnlySpan<byte> record = store.LoadNextRecord(read, sorter[Found++]);
            RangeReader.AddRecord(sink, request, record);
            bytes += record.Length;
        }

        return new ReadStep(keys, bytes);
    }
}
