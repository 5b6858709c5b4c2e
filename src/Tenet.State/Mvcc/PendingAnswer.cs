using Google.Protobuf;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.State.Mvcc;

/// <summary>
/// A response of the KV service whose records are not read yet. A write has been applied by now; its reads see the positions that they had in it.
/// While memory is plentiful, measuring keeps the records, so that an answer of ordinary size is read only once.
/// </summary>
/// <param name="response">The response without these records.</param>
/// <param name="lists">The records that it lacks.</param>
/// <param name="view">Keeps them readable.</param>
/// <param name="limits">Decide what is small, and what is kept.</param>
internal sealed class PendingAnswer(IMessage response, List<RecordList> lists, PinnedView view, ReadLimits limits) : PiecewiseMessage
{
    /// <summary>The memory of its caller above which an answer keeps nothing.</summary>
    private const long CallerHeldMax = 64 << 20;

    private const int ListBytes = 256;
    private const int LargeRecordBytes = 4 * 1024;

    private readonly RecordSink _sink = new() { StepBytesMax = limits.StepBytes };
    private ResponseLayout? _layout;
    private CallAccount? _account;
    private long _charged;
    private long _chargedForLists;
    private bool _keeps = true;

    public IMessage Response => response;

    /// <summary>The number of records. Known after measuring.</summary>
    public long RecordCount => lists.Sum(static list => (long)list.Scan.Found);

    public bool IsSmall => _keeps && _sink.Length <= limits.SmallBytes;

    /// <summary>The header must be complete when this is first read.</summary>
    public override long Length => Layout.SizeOf(response);

    public override int LargestPart => Math.Max(_sink.Largest, _keeps ? ChunkedBuffer.ChunkMax : 0) + limits.SmallBytes;

    public override bool IsInMemory => _keeps;

    private ResponseLayout Layout => _layout ??= new ResponseLayout(lists);

    public override IEnumerable<ReadStep> Measure(CallAccount account) => Read(account);

    /// <summary>Reads and keeps all records, whatever their size.</summary>
    public IEnumerable<ReadStep> Keep() => Read(account: null);

    /// <summary>Puts the kept records into <see cref="Response"/>.</summary>
    public void Fill() => lists.ForEach(static list => list.Fill());

    /// <summary>Moves the kept records of a range request into a result.</summary>
    public RangeResult ToRangeResult()
    {
        var range = (RangeResponse)response;
        RecordList list = lists[0];
        RangeResult result = new(list.Kept!) { Header = range.Header, Revision = view.CurrentRevision, Count = range.Count, More = range.More, KvCount = list.Scan.Found };
        list.Kept = null;
        return result;
    }

    public override IEnumerable<ReadStep> Write(RecordSink sink) => Layout.Write(response, sink, view);

    public override void Dispose()
    {
        view.Dispose();
        DropKept();
        _account?.Charge(-_chargedForLists);
        _chargedForLists = 0;
    }

    private IEnumerable<ReadStep> Read(CallAccount? account)
    {
        view.Reader = _account = account;
        // A transaction can have very many operations.
        if (lists.Count > 8)
            _chargedForLists = (long)lists.Count * ListBytes;
        account?.Charge(_chargedForLists);
        foreach (RecordList list in lists)
        {
            long start = _sink.Length;
            (_sink.Tag, _sink.Output) = (list.Tag, list.Kept = _keeps ? new ChunkedBuffer() : null);
            foreach (ReadStep step in list.Scan.Run(view, _sink))
            {
                list.Length = _sink.Length - start;
                if (account is not null && _sink.Length > LengthMax)
                    yield break;
                if (_keeps && account is not null && (IsBetterStreamed(list) || !MayKeep(account)))
                    DropKept();
                yield return step;
            }

            if (list.Owner is RangeResponse range)
                (range.Count, range.More) = (list.Scan.Total, list.Scan.More);
        }

        if (_keeps)
            view.Dispose();
    }

    /// <summary>
    /// The table of records has the sizes, so an answer that is not kept costs only a second walk of the index. For many large records that is less
    /// than to hold them until they have left the CPU's caches.
    /// </summary>
    private bool IsBetterStreamed(RecordList list)
    {
        RangeScan scan = list.Scan;
        if (scan.Found == 0 || scan.Found == scan.FoundMax || !scan.IsPlain)
            return false;
        long usual = list.Length / scan.Found;
        return usual >= LargeRecordBytes && usual * scan.FoundMax > limits.KeptBytesMax / 4;
    }

    private bool MayKeep(CallAccount account)
    {
        long more = _sink.Length - _charged;
        if (_sink.Length <= limits.SmallBytes || more == 0)
            return true;
        if (_sink.Length > limits.KeptBytesMax || account.Caller.Held > CallerHeldMax || !account.TryChargeSpare(more))
            return false;
        _charged += more;
        return true;
    }

    private void DropKept()
    {
        foreach (RecordList list in lists)
        {
            list.Kept?.Dispose();
            list.Kept = null;
        }

        _account?.Charge(-_charged);
        (_keeps, _charged, _sink.Output) = (false, 0, null);
    }
}
