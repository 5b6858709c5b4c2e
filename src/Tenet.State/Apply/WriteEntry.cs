using Google.Protobuf;
using Tenet.Foundation.Binary;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.State.Apply;

/// <summary>
/// Decodes the entry of a put or a transaction without copying its values. Only the way to the values is read here. Every other field goes to the
/// generated code in its order, so the request is the one that <see cref="EntryDecoder"/> gives.
/// </summary>
internal static class WriteEntry
{
    public const byte PutTag = (InternalRaftRequest.PutFieldNumber << 3) | 2;
    public const byte TxnTag = (InternalRaftRequest.TxnFieldNumber << 3) | 2;

    private const uint HeaderTag = (InternalRaftRequest.HeaderFieldNumber << 3) | 2;
    private const uint SuccessTag = (TxnRequest.SuccessFieldNumber << 3) | 2;
    private const uint RequestPutTag = (RequestOp.RequestPutFieldNumber << 3) | 2;
    private const uint ValueTag = (PutRequest.ValueFieldNumber << 3) | 2;

    /// <summary>Decodes an entry. The values of the request refer to <paramref name="data"/>, which must not change.</summary>
    /// <returns>Null if the entry is of another kind, is malformed, or has an unusual form.</returns>
    public static InternalRaftRequest? Read(ReadOnlyMemory<byte> data) => TryRead(data, ReadEntry);

    /// <returns>Null if <paramref name="read"/> fails. The usual parser allows deeper nesting, and says what is wrong.</returns>
    public static T? TryRead<T>(ReadOnlyMemory<byte> data, Func<ReadOnlyMemory<byte>, T?> read)
        where T : class
    {
        try
        {
            return read(data);
        }
        catch (Exception failure) when (failure is InvalidProtocolBufferException || MessageParsing.IsOutOfBounds(failure))
        {
            return null;
        }
    }

    public static TxnRequest ReadTxn(ReadOnlyMemory<byte> data)
    {
        TxnRequest txn = new();
        ProtobufReader fields = new(data.Span);
        int merged = 0;
        for (int start = 0; fields.Next(); start = fields.End)
        {
            ProtobufReader operation = new(fields.Bytes);
            bool isOnePut = fields.Tag == SuccessTag && operation.Next() && operation is { Tag: RequestPutTag, IsAtEnd: true };
            if (!isOnePut)
                continue;
            Merge(txn, data.Span[merged..start]);
            txn.Success.Add(new RequestOp { RequestPut = ReadPut(data[fields.Range][operation.Range]) });
            merged = fields.End;
        }

        Merge(txn, data.Span[merged..]);
        return txn;
    }

    public static PutRequest ReadPut(ReadOnlyMemory<byte> data)
    {
        PutRequest put = new();
        ProtobufReader fields = new(data.Span);
        int merged = 0;
        for (int start = 0; fields.Next(); start = fields.End)
        {
            if (fields.Tag != ValueTag)
                continue;
            Merge(put, data.Span[merged..start]);
            put.Value = UnsafeByteOperations.UnsafeWrap(data[fields.Range]);
            merged = fields.End;
        }

        Merge(put, data.Span[merged..]);
        return put;
    }

    private static InternalRaftRequest? ReadEntry(ReadOnlyMemory<byte> data)
    {
        ProtobufReader fields = new(data.Span);
        if (!fields.Next() || fields.Tag is not (PutTag or TxnTag))
            return null;
        bool isPut = fields.Tag == PutTag;
        ReadOnlyMemory<byte> write = data[fields.Range];
        if (!fields.Next() || fields.Tag != HeaderTag || !AreNotes(data.Span[fields.End..]))
            return null;
        RequestHeader header = RequestHeader.Parser.ParseFrom(fields.Bytes);
        return isPut ? new() { Header = header, Put = ReadPut(write) } : new() { Header = header, Txn = ReadTxn(write) };
    }

    private static bool AreNotes(ReadOnlySpan<byte> rest)
    {
        for (ProtobufReader fields = new(rest); !fields.IsAtEnd;)
        {
            if (!fields.Next() || fields.Tag is not (AuthorNote.Tag or WriteNote.Tag))
                return false;
        }

        return true;
    }

    private static void Merge(IMessage message, ReadOnlySpan<byte> fields)
    {
        if (!fields.IsEmpty)
            message.MergeFrom(fields);
    }
}
