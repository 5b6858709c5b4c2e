using Google.Protobuf;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Mvccpb;
using static Tenet.Protocol.Etcdserverpb.RangeRequest.Types;

namespace Tenet.Hosting.Tests.Overload;

/// <summary>The KV service in the plainest way: whole responses, built at once. Headers have only the revision.</summary>
internal sealed class KeyModel
{
    private readonly Dictionary<long, KeyValue[]> _past = new() { [1] = [] };
    private readonly SortedDictionary<string, KeyValue> _keys = new(StringComparer.Ordinal);
    private bool _hasChanged;

    public long Revision { get; private set; } = 1;

    /// <summary>All events, with their previous values.</summary>
    public List<Event> Events { get; } = [];

    private ResponseHeader Header => new() { Revision = _hasChanged ? Revision + 1 : Revision };

    public static bool IsIn(ByteString key, ByteString start, ByteString end) =>
        end.IsEmpty ? key == start : key.Span.SequenceCompareTo(start.Span) >= 0 && (end.Span is [0] || key.Span.SequenceCompareTo(end.Span) < 0);

    public TxnResponse Execute(TxnRequest request)
    {
        TxnResponse response = Run(request);
        response.Header = Header;
        (Revision, _hasChanged) = (response.Header.Revision, false);
        _past[Revision] = [.. _keys.Values];
        return response;
    }

    private TxnResponse Run(TxnRequest request) => new()
    {
        Header = new ResponseHeader(),
        Succeeded = true,
        Responses =
        {
            request.Success.Select(operation => operation.RequestCase switch
            {
                RequestOp.RequestOneofCase.RequestRange => new ResponseOp { ResponseRange = Range(operation.RequestRange) },
                RequestOp.RequestOneofCase.RequestPut => new ResponseOp { ResponsePut = Put(operation.RequestPut) },
                RequestOp.RequestOneofCase.RequestDeleteRange => new ResponseOp { ResponseDeleteRange = Delete(operation.RequestDeleteRange) },
                _ => new ResponseOp { ResponseTxn = Run(operation.RequestTxn) },
            }),
        },
    };

    private RangeResponse Range(RangeRequest request)
    {
        KeyValue[] all = [.. (request.Revision > 0 ? _past[request.Revision] : [.. _keys.Values]).Where(kv => IsIn(kv.Key, request.Key, request.RangeEnd))];
        int direction = request.SortOrder == SortOrder.Descend ? -1 : 1;
        KeyValue[] found = [.. all.Where(kv => kv.ModRevision >= request.MinModRevision).Order(Comparer<KeyValue>.Create((left, right) => direction * request.SortTarget switch
        {
            SortTarget.Key => left.Key.Span.SequenceCompareTo(right.Key.Span),
            SortTarget.Value => left.Value.Span.SequenceCompareTo(right.Value.Span),
            SortTarget.Version => left.Version.CompareTo(right.Version),
            SortTarget.Create => left.CreateRevision.CompareTo(right.CreateRevision),
            _ => left.ModRevision.CompareTo(right.ModRevision),
        }))];
        RangeResponse response = new() { Header = Header, Count = all.Length, More = request.Limit > 0 && found.Length > request.Limit };
        response.Kvs.AddRange(found.Take(request.Limit > 0 ? (int)request.Limit : found.Length).Select(kv => request.KeysOnly ? new KeyValue(kv) { Value = ByteString.Empty } : kv));
        return response;
    }

    private PutResponse Put(PutRequest request)
    {
        KeyValue? previous = _keys.GetValueOrDefault(request.Key.ToStringUtf8());
        KeyValue kv = _keys[request.Key.ToStringUtf8()] = new KeyValue
        {
            Key = request.Key,
            Value = request.Value,
            CreateRevision = previous?.CreateRevision ?? Revision + 1,
            ModRevision = Revision + 1,
            Version = (previous?.Version ?? 0) + 1,
        };
        _hasChanged = true;
        Events.Add(new Event { Kv = kv, PrevKv = previous });
        return new PutResponse { Header = Header, PrevKv = request.PrevKv ? previous : null };
    }

    private DeleteRangeResponse Delete(DeleteRangeRequest request)
    {
        KeyValue[] deleted = [.. _keys.Values.Where(kv => IsIn(kv.Key, request.Key, request.RangeEnd))];
        foreach (KeyValue kv in deleted)
        {
            _keys.Remove(kv.Key.ToStringUtf8());
            _hasChanged = true;
            Events.Add(new Event { Type = Event.Types.EventType.Delete, Kv = new KeyValue { Key = kv.Key, ModRevision = Revision + 1 }, PrevKv = kv });
        }

        return new DeleteRangeResponse { Header = Header, Deleted = deleted.Length, PrevKvs = { request.PrevKv ? deleted : [] } };
    }
}
