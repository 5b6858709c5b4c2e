using Google.Protobuf;
using Tenet.Foundation;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Mvccpb;
using Tenet.State.Backends;
using Tenet.State.Mvcc.Index;

namespace Tenet.State.Mvcc;

/// <summary>
/// Collects the reads of a request while it is executed. A few small keys are read at once. All other records are read afterwards, from a pinned
/// view, so that neither the time nor the memory of the apply thread depends on them. A damaged record is left for afterwards too, where it fails only the call.
/// </summary>
/// <param name="store">The store.</param>
/// <param name="view">The view of a read-only transaction; null on the apply thread.</param>
/// <param name="reads">Which reads are wanted.</param>
internal struct AnswerDraft(MvccStore store, PinnedView? view, WantedReads reads)
{
    private List<RecordList>? _lists;
    private long _lowestRevision = long.MaxValue;
    private int _bytesRead;

    /// <summary>False if ranges are skipped, because nobody waits for them.</summary>
    public readonly bool ReadsRanges => reads == WantedReads.All;

    /// <summary>Adds the results of a range to its response, now or later. Call it only if <see cref="ReadsRanges"/>.</summary>
    /// <param name="response">The response.</param>
    /// <param name="request">The request, whose revision has been checked.</param>
    /// <param name="position">The position of the transaction in the history.</param>
    public void AddRange(RangeResponse response, RangeRequest request, Revision position)
    {
        Revision before = request.Revision > 0 ? MvccStore.EndOf(request.Revision) : position;
        if (!request.RangeEnd.IsEmpty || request.KeysOnly || request.CountOnly || RangeReader.HasFilters(request) || !TryRead(request.Key.Span, before, out KeyValue? found))
        {
            Defer(response, request, before);
        }
        else if (found is not null)
        {
            response.Kvs.Add(found);
            response.Count = 1;
        }
    }

    /// <summary>Adds the value that a put is about to replace.</summary>
    public void AddPrevious(PutResponse response, ByteString key, Revision position)
    {
        if (reads == WantedReads.None)
            return;
        if (TryRead(key.Span, position, out KeyValue? found))
            response.PrevKv = found;
        else
            Defer(response, new RangeRequest { Key = key }, position);
    }

    /// <summary>Adds the values that a deletion is about to remove.</summary>
    public void AddPrevious(DeleteRangeResponse response, DeleteRangeRequest request, Revision position)
    {
        if (reads == WantedReads.None)
            return;
        if (!request.RangeEnd.IsEmpty || !TryRead(request.Key.Span, position, out KeyValue? found))
            Defer(response, new RangeRequest { Key = request.Key, RangeEnd = request.RangeEnd }, position);
        else if (found is not null)
            response.PrevKvs.Add(found);
    }

    /// <summary>Gets what is left to read; null if the response is complete. On the apply thread, call it before the next entry.</summary>
    public readonly PendingAnswer? Finish(IMessage response) => _lists is null ? null : new PendingAnswer(response, _lists, view ?? store.Pin(_lowestRevision), store.Limits);

    /// <returns>False if the key has to be read later.</returns>
    private bool TryRead(ReadOnlySpan<byte> key, Revision before, out KeyValue? found)
    {
        found = null;
        if (_bytesRead > store.Limits.SmallBytes)
            return false;
        if (!store.TryFind(view, key, before, out KeyVersion version))
            return true;
        try
        {
            using BackendRead read = store.OpenRead(view);
            if (read.IsLonger(version.Modified, store.Limits.SmallBytes - _bytesRead))
                return false;
            ReadOnlySpan<byte> record = store.LoadRecord(read, version.Modified);
            _bytesRead += record.Length;
            if (_bytesRead > store.Limits.SmallBytes)
                return false;
            found = KeyValue.Parser.ParseChecked(record);
            return true;
        }
        catch (Exception damage) when (damage is CorruptionException or InvalidProtocolBufferException)
        {
            // The later read meets the damage again, and reports it.
            return false;
        }
    }

    private void Defer(IMessage response, RangeRequest request, Revision before)
    {
        _lowestRevision = Math.Min(_lowestRevision, before.Main - 1);
        long total = store.CountSlice(view, KeyRange.Of(request.Key.Span, request.RangeEnd.Span), before).Total;
        (_lists ??= []).Add(new RecordList(response, new RangeScan(store, request, before, total)));
    }
}

/// <summary>Which of a request's reads somebody waits for.</summary>
internal enum WantedReads
{
    /// <summary>Ranges and previous values.</summary>
    All,

    /// <summary>Previous values only.</summary>
    Previous,

    /// <summary>Nothing: another member answers the request.</summary>
    None,
}
