using Google.Protobuf;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Mvccpb;

namespace Tenet.State.Mvcc;

/// <summary>The records that a response lacks: those of a range, or the previous values of a put or a deletion.</summary>
/// <param name="owner">The response that they belong to.</param>
/// <param name="scan">Finds them.</param>
internal sealed class RecordList(IMessage owner, RangeScan scan)
{
    private const byte PreviousKvsTag = 0x1a;

    public IMessage Owner => owner;

    public RangeScan Scan => scan;

    /// <summary>The tag of their field: number 3 in DeleteRangeResponse, and 2 in the others.</summary>
    public byte Tag => owner is DeleteRangeResponse ? PreviousKvsTag : RangeResult.KvTag;

    /// <summary>Their encoded size.</summary>
    public long Length { get; set; }

    /// <summary>The encoded records; null if they have to be read again.</summary>
    public ChunkedBuffer? Kept { get; set; }

    /// <summary>Parses the kept records into the response.</summary>
    public void Fill()
    {
        List<KeyValue> previous = [];
        RecordSink.Parse(Kept!, (ICollection<KeyValue>?)((owner as RangeResponse)?.Kvs ?? (owner as DeleteRangeResponse)?.PrevKvs) ?? previous);
        if (owner is PutResponse put)
            put.PrevKv = previous.FirstOrDefault();
    }
}
