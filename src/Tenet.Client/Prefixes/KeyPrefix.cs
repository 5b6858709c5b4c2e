using Event = Tenet.Protocol.Mvccpb.Event;
using Google.Protobuf;
using Google.Protobuf.Collections;
using Pair = Tenet.Protocol.Mvccpb.KeyValue;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Wire;

namespace Tenet.Client.Prefixes;

/// <summary>
/// Adds a namespace to keys and removes it. Requests and responses are changed in place, because each belongs to one call. An empty prefix
/// changes nothing. Tenet.Proxy uses it too.
/// </summary>
internal sealed class KeyPrefix(string prefix)
{
    private readonly ByteString _prefix = ByteString.CopyFromUtf8(prefix);
    private readonly ByteString _end = PrefixRange.EndOf(ByteString.CopyFromUtf8(prefix));

    public bool IsEmpty => _prefix.IsEmpty;

    /// <summary>Adds the namespace to a key.</summary>
    public ByteString Add(ByteString key) => Join(_prefix.Span, key.Span);

    /// <summary>
    /// Adds the namespace to the end of a range: an empty end stays empty, and "no upper limit" becomes the end of the namespace.
    /// </summary>
    public ByteString AddToEnd(ByteString end)
    {
        if (end.IsEmpty)
            return end;
        return end.Length == 1 && end[0] == 0 ? _end : Join(_prefix.Span, end.Span);
    }

    /// <summary>Reverses <see cref="AddToEnd"/>. An end outside of the namespace is behind all of its keys.</summary>
    public ByteString StripEnd(ByteString end) => end.IsEmpty ? end : Holds(end) ? Strip(end) : ByteString.CopyFrom(0);

    /// <summary>True if a key is in the namespace.</summary>
    public bool Holds(ByteString key) => key.Span.StartsWith(_prefix.Span);

    /// <summary>Removes the namespace from a key.</summary>
    public ByteString Strip(ByteString key) => ByteString.CopyFrom(key.Span[_prefix.Length..]);

    /// <exception cref="RefusalException">The key is empty, which would mean the name of the namespace itself.</exception>
    public void Add(RangeRequest request)
    {
        if (IsEmpty)
            return;
        (request.Key, request.RangeEnd) = (AddGiven(request.Key), AddToEnd(request.RangeEnd));
    }

    /// <inheritdoc cref="Add(RangeRequest)"/>
    public void Add(PutRequest request)
    {
        if (!IsEmpty)
            request.Key = AddGiven(request.Key);
    }

    /// <inheritdoc cref="Add(RangeRequest)"/>
    public void Add(DeleteRangeRequest request)
    {
        if (IsEmpty)
            return;
        (request.Key, request.RangeEnd) = (AddGiven(request.Key), AddToEnd(request.RangeEnd));
    }

    /// <inheritdoc cref="Add(RangeRequest)"/>
    public void Add(TxnRequest request)
    {
        if (IsEmpty)
            return;
        foreach (Compare compare in request.Compare)
            (compare.Key, compare.RangeEnd) = (AddGiven(compare.Key), AddToEnd(compare.RangeEnd));
        Add(request.Success);
        Add(request.Failure);
    }

    public void Strip(RangeResponse response)
    {
        if (!IsEmpty)
            Strip(response.Kvs);
    }

    public void Strip(PutResponse response)
    {
        if (!IsEmpty)
            Strip(response.PrevKv);
    }

    public void Strip(DeleteRangeResponse response)
    {
        if (!IsEmpty)
            Strip(response.PrevKvs);
    }

    public void Strip(TxnResponse response)
    {
        if (IsEmpty)
            return;
        foreach (ResponseOp operation in response.Responses)
        {
            switch (operation.ResponseCase)
            {
                case ResponseOp.ResponseOneofCase.ResponseRange:
                    Strip(operation.ResponseRange);
                    break;
                case ResponseOp.ResponseOneofCase.ResponsePut:
                    Strip(operation.ResponsePut);
                    break;
                case ResponseOp.ResponseOneofCase.ResponseDeleteRange:
                    Strip(operation.ResponseDeleteRange);
                    break;
                case ResponseOp.ResponseOneofCase.ResponseTxn:
                    Strip(operation.ResponseTxn);
                    break;
            }
        }
    }

    public void Strip(WatchResponse response)
    {
        if (IsEmpty)
            return;
        foreach (Event change in response.Events)
        {
            Strip(change.Kv);
            Strip(change.PrevKv);
        }
    }

    /// <summary>Removes the namespace from attached keys, and drops those outside of it.</summary>
    public void Strip(LeaseTimeToLiveResponse response)
    {
        if (IsEmpty)
            return;
        List<ByteString> inside = [.. response.Keys.Where(Holds).Select(Strip)];
        response.Keys.Clear();
        response.Keys.Add(inside);
    }

    private void Add(RepeatedField<RequestOp> operations)
    {
        foreach (RequestOp operation in operations)
        {
            switch (operation.RequestCase)
            {
                case RequestOp.RequestOneofCase.RequestRange:
                    Add(operation.RequestRange);
                    break;
                case RequestOp.RequestOneofCase.RequestPut:
                    Add(operation.RequestPut);
                    break;
                case RequestOp.RequestOneofCase.RequestDeleteRange:
                    Add(operation.RequestDeleteRange);
                    break;
                case RequestOp.RequestOneofCase.RequestTxn:
                    Add(operation.RequestTxn);
                    break;
            }
        }
    }

    private ByteString AddGiven(ByteString key) => key.IsEmpty ? throw EtcdErrors.EmptyKey.ToException() : Add(key);

    private void Strip(RepeatedField<Pair> pairs)
    {
        foreach (Pair pair in pairs)
            Strip(pair);
    }

    private void Strip(Pair? pair)
    {
        if (pair is not null)
            pair.Key = Strip(pair.Key);
    }

    private static ByteString Join(ReadOnlySpan<byte> first, ReadOnlySpan<byte> second)
    {
        byte[] joined = new byte[first.Length + second.Length];
        first.CopyTo(joined);
        second.CopyTo(joined.AsSpan(first.Length));
        return UnsafeByteOperations.UnsafeWrap(joined);
    }
}
