using System.Buffers.Binary;
using System.Globalization;
using Google.Protobuf;
using Tenet.Bench.Http2;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Bench.Kubernetes;

/// <summary>One kind of objects, and the calls that an API server makes for it. The calls go to the members in turn, as those of etcd's Go client do.</summary>
internal sealed class ObjectKind(int number, int objects, IReadOnlyList<GrpcConnection> members)
{
    private const int ValueBytes = 2_000;
    private const int PageSize = 500;
    private const int Namespaces = 100;

    private readonly string _prefix = string.Create(CultureInfo.InvariantCulture, $"/registry/kind{number}/");
    private readonly long[] _revisions = new long[objects];
    private readonly byte[] _value = new byte[ValueBytes];
    private int _calls;

    private GrpcConnection NextMember => members[++_calls % members.Count];

    private ByteString Start => ByteString.CopyFromUtf8(_prefix);

    private ByteString End => ByteString.CopyFromUtf8(_prefix[..^1] + '0');

    /// <summary>Puts the object if its mod revision is the known one, and gets it otherwise. The value begins with <paramref name="dueAt"/>.</summary>
    public void Update(int index, long dueAt, Action<TxnResponse> answered)
    {
        var key = ByteString.CopyFromUtf8(string.Create(CultureInfo.InvariantCulture, $"{_prefix}namespace-{index % Namespaces:000}/object-{index:0000000}"));
        Random.Shared.NextBytes(_value);
        BinaryPrimitives.WriteInt64LittleEndian(_value, dueAt);
        TxnRequest request = new()
        {
            Compare = { new Compare { Key = key, Target = Compare.Types.CompareTarget.Mod, ModRevision = _revisions[index] } },
            Success = { new RequestOp { RequestPut = new PutRequest { Key = key, Value = UnsafeByteOperations.UnsafeWrap(_value) } } },
            Failure = { new RequestOp { RequestRange = new RangeRequest { Key = key } } },
        };
        NextMember.Call(request, bytes =>
        {
            TxnResponse response = TxnResponse.Parser.ParseFrom(bytes);
            _revisions[index] = response.Succeeded ? response.Header.Revision : response.Responses[0].ResponseRange.Kvs[0].ModRevision;
            answered(response);
        });
    }

    /// <summary>Reads all objects in pages, at the revision of the first page.</summary>
    public void List(Action listed) => ListFrom(new RangeRequest { Key = Start, RangeEnd = End, Limit = PageSize }, 0, listed);

    public void Compact(long revision, Action done) => NextMember.Call(new CompactionRequest { Revision = revision }, _ => done(), "/etcdserverpb.KV/Compact");

    /// <summary>Watches all objects. For each event with a previous value it tells when the update was due. A broken watch resumes, as in etcd's client.</summary>
    public void Watch(GrpcConnection connection, long from, Action<long> changed)
    {
        const int EventsField = 11, KvField = 2, PreviousField = 3, ModRevisionField = 3, ValueField = 5;
        WatchRequest request = new() { CreateRequest = new() { Key = Start, RangeEnd = End, StartRevision = from, PrevKv = true } };
        connection.Open(request, response =>
        {
            for (ProtoFields field = new(response); field.MoveNext();)
            {
                if (field.Number != EventsField)
                    continue;
                ReadOnlySpan<byte> record = ProtoFields.Find(field.Bytes, KvField).Bytes;
                from = ProtoFields.Find(record, ModRevisionField).Value + 1;
                if (ProtoFields.Find(field.Bytes, PreviousField).Value > ValueBytes)
                    changed(BinaryPrimitives.ReadInt64LittleEndian(ProtoFields.Find(record, ValueField).Bytes));
            }
        }, () => Watch(connection, from, changed));
    }

    private void ListFrom(RangeRequest request, int count, Action listed)
    {
        const int HeaderField = 1, KvsField = 2, MoreField = 3, RevisionField = 3, KeyField = 1;
        NextMember.Call(request, OnPage, "/etcdserverpb.KV/Range");

        void OnPage(ReadOnlySpan<byte> page)
        {
            ReadOnlySpan<byte> last = default;
            for (ProtoFields field = new(page); field.MoveNext();)
            {
                if (field.Number != KvsField)
                    continue;
                last = field.Bytes;
                count++;
            }

            if (ProtoFields.Find(page, MoreField).Value == 0)
            {
                if (count != objects)
                    throw new InvalidOperationException($"a list of {_prefix} has {count} objects, not {objects}");
                listed();
                return;
            }

            request.Key = ByteString.CopyFrom([.. ProtoFields.Find(last, KeyField).Bytes, 0]);
            if (request.Revision == 0)
                request.Revision = ProtoFields.Find(ProtoFields.Find(page, HeaderField).Bytes, RevisionField).Value;
            ListFrom(request, count, listed);
        }
    }
}
