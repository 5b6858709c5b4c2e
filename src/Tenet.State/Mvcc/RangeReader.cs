using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.State.Backends;
using Tenet.State.Mvcc.Index;
using static Tenet.Protocol.Etcdserverpb.RangeRequest.Types;

namespace Tenet.State.Mvcc;

/// <summary>Begins range requests (docs/spec/api.md, 2.2, Range). One small key is read at once; everything else becomes a <see cref="PendingAnswer"/>.</summary>
internal sealed class RangeReader(MvccStore store)
{
    public static bool IsInKeyOrder(RangeRequest request) => request.SortTarget == SortTarget.Key && request.SortOrder != SortOrder.Descend;

    public static bool HasFilters(RangeRequest request) => RevisionFilter.Of(request) != default;

    /// <summary>Adds a stored record as the request wants it.</summary>
    public static void AddRecord(RecordSink sink, RangeRequest request, ReadOnlySpan<byte> record)
    {
        if (!request.KeysOnly)
        {
            sink.Add(record);
            return;
        }

        KeyValueRecord.TryRead(record, out KeyValueFields fields);
        fields.Value = [];
        sink.Add(fields);
    }

    /// <summary>Reads everything on this thread.</summary>
    public Outcome<RangeResult> Read(RangeRequest request, bool withTotal = true, long bytesMax = long.MaxValue)
    {
        if (TryReadKey(request, int.MaxValue) is { } read)
            return read;
        Outcome<PendingAnswer> opened = Open(request, withTotal, bytesMax);
        if (opened.IsRefused)
            return opened.Error;
        using PendingAnswer answer = opened.Response;
        return answer.Keep().Finish() is { } error ? error : answer.ToRangeResult();
    }

    /// <summary>Answers a request for one key; null if it asks for a range, or if the record is longer than <paramref name="bytesMax"/>.</summary>
    public Outcome<RangeResult>? TryReadKey(RangeRequest request, int bytesMax)
    {
        if (!request.RangeEnd.IsEmpty)
            return null;
        if (store.FindNow(request.Key.Span, request.Revision, out FoundKey found) is { } error)
        {
            store.Metrics?.AddReads(1);
            return (Outcome<RangeResult>)error;
        }

        using BackendRead? read = found.Read;
        bool isReturned = read is not null && !request.CountOnly && RevisionFilter.Of(request).Accepts(found.Version);
        if (isReturned && read!.IsLonger(found.Version.Modified, bytesMax))
            return null;
        ReadOnlySpan<byte> record = isReturned ? store.LoadRecord(read!, found.Version.Modified) : default;
        store.Metrics?.AddReads(1);
        ChunkedBuffer kvs = new();
        if (isReturned)
            AddRecord(new RecordSink { Output = kvs, Tag = RangeResult.KvTag }, request, record);
        return (Outcome<RangeResult>)new RangeResult(kvs)
        {
            Revision = found.CurrentRevision,
            Count = read is null ? 0 : 1,
            KvCount = isReturned ? 1 : 0,
            Header = new ResponseHeader { Revision = found.CurrentRevision },
        };
    }

    /// <summary>Pins the request's revision. Nothing is read yet.</summary>
    /// <param name="request">The request.</param>
    /// <param name="withTotal">False if the number of all keys in the range is not needed.</param>
    /// <param name="bytesMax">See <see cref="RangeScan.BytesMax"/>.</param>
    public Outcome<PendingAnswer> Open(RangeRequest request, bool withTotal = true, long bytesMax = long.MaxValue)
    {
        store.Metrics?.AddReads(1);
        PinnedView view = store.Pin(request.Revision, KeyRange.Of(request.Key.Span, request.RangeEnd.Span), counts: true, out long total);
        if (request.Revision > 0 && request.Revision != view.Revision)
        {
            view.Dispose();
            return request.Revision > view.CurrentRevision ? EtcdErrors.FutureRevision : EtcdErrors.Compacted;
        }

        // Any number above the limit spares the walk.
        if (!withTotal && !request.CountOnly && total < 0)
            total = int.MaxValue;
        RangeResponse response = new() { Header = new ResponseHeader { Revision = view.CurrentRevision } };
        RangeScan scan = new(store, request, MvccStore.EndOf(view.Revision), total) { BytesMax = bytesMax };
        return new PendingAnswer(response, [new RecordList(response, scan)], view, store.Limits);
    }
}
