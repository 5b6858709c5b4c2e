using Google.Protobuf;
using Tenet.Foundation.Binary;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.State.Mvcc;

/// <summary>Encodes a response together with the records that it lacks. The bytes are those of the complete message: fields in the order of their numbers.</summary>
internal sealed class ResponseLayout(List<RecordList> lists)
{
    private const byte ResponsesTag = 0x1a;

    private readonly Dictionary<object, RecordList> _lists = lists.ToDictionary<RecordList, object>(static list => list.Owner, ReferenceEqualityComparer.Instance);
    private readonly Dictionary<object, long> _transactionSizes = new(ReferenceEqualityComparer.Instance);

    public long SizeOf(IMessage message)
    {
        if (message is not TxnResponse transaction)
            return message.CalculateSize() + (_lists.GetValueOrDefault(message)?.Length ?? 0);
        if (_transactionSizes.TryGetValue(transaction, out long size))
            return size;
        size = WithoutResponses(transaction).CalculateSize();
        foreach (ResponseOp operation in transaction.Responses)
            size += SizeOfField(SizeOf(operation));
        return _transactionSizes[transaction] = size;
    }

    public IEnumerable<ReadStep> Write(IMessage message, RecordSink sink, PinnedView view) =>
        message is TxnResponse transaction ? Write(transaction, sink, view) : WriteOperation(message, sink, view);

    private static long SizeOfField(long length) => 1 + Varint.SizeOf((ulong)length) + length;

    private static TxnResponse WithoutResponses(TxnResponse transaction) => new() { Header = transaction.Header, Succeeded = transaction.Succeeded };

    private static IMessage? ContentOf(ResponseOp operation) =>
        operation.ResponseRange ?? operation.ResponsePut ?? operation.ResponseDeleteRange ?? (IMessage?)operation.ResponseTxn;

    private static IEnumerable<ReadStep> Move(ChunkedBuffer kept, RecordSink sink)
    {
        while (kept.Length > 0)
        {
            sink.Added(kept.MoveFirst(sink.Output!));
            yield return default;
        }
    }

    private long SizeOf(ResponseOp operation) => ContentOf(operation) is { } content ? SizeOfField(SizeOf(content)) : 0;

    private IEnumerable<ReadStep> Write(TxnResponse transaction, RecordSink sink, PinnedView view)
    {
        sink.AddFields(WithoutResponses(transaction));
        foreach (ResponseOp operation in transaction.Responses)
        {
            sink.AddHead(ResponsesTag, SizeOf(operation));
            if (ContentOf(operation) is { } content)
            {
                // The cases of a oneof are its field numbers.
                sink.AddHead((byte)((int)operation.ResponseCase << 3 | 2), SizeOf(content));
                foreach (ReadStep step in Write(content, sink, view))
                    yield return step;
            }

            yield return new ReadStep(1);
        }
    }

    private IEnumerable<ReadStep> WriteOperation(IMessage message, RecordSink sink, PinnedView view)
    {
        RecordList? list = _lists.GetValueOrDefault(message);
        // Only in a range do fields follow the records.
        RangeResponse? range = list is null ? null : message as RangeResponse;
        sink.AddFields(range is null ? message : new RangeResponse { Header = range.Header });
        if (list is null)
            yield break;
        sink.Tag = list.Tag;
        foreach (ReadStep step in list.Kept is { } kept ? Move(kept, sink) : list.Scan.Run(view, sink))
            yield return step;
        if (range is not null)
            sink.AddFields(new RangeResponse { More = range.More, Count = range.Count });
    }
}
