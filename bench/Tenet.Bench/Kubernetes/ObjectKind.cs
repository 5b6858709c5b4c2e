using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using Google.Protobuf;
using Tenet.Bench.Http2;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Bench.Kubernetes;

/// <summary>One kind of objects, and the calls that an API server makes for it. The calls go to the members in turn, as those of etcd's Go client do.</summary>
internal sealed class ObjectKind(int number, int objects, int valueBytes, IReadOnlyList<GrpcConnection> members)
{
    public const int PageSize = 500;

    private const int Namespaces = 100;
    private const int IndexDigits = 7;
    private const int KeyField = 1;
    private const int ValueField = 5;

    private static readonly byte[] Noise = RandomNumberGenerator.GetBytes(1 << 18);

    private readonly string _prefix = string.Create(CultureInfo.InvariantCulture, $"/registry/kind{number}/");
    private readonly long[] _revisions = new long[objects];
    private readonly byte[] _value = new byte[valueBytes];
    private int _calls;

    private GrpcConnection NextMember => members[++_calls % members.Count];

    private ByteString Start => ByteString.CopyFromUtf8(_prefix);

    private ByteString End => ByteString.CopyFromUtf8(_prefix[..^1] + '0');

    /// <summary>Puts the object if its mod revision is the known one, and gets it otherwise. The value begins with <paramref name="dueAt"/>.</summary>
    public void Update(int index, long dueAt, Action<TxnResponse> answered)
    {
        var key = ByteString.CopyFromUtf8(string.Create(CultureInfo.InvariantCulture, $"{_prefix}namespace-{index % Namespaces:000}/object-{index:0000000}"));
        Content(index, dueAt).CopyTo(_value.AsSpan(sizeof(long)));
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
    public void List(Action listed, bool serializable = false) =>
        ListFrom(new RangeRequest { Key = Start, RangeEnd = End, Limit = PageSize, Serializable = serializable }, 0, listed);

    /// <summary>Reads all objects in one stream. Only its last message has a count.</summary>
    public void Stream(Action listed)
    {
        const int ResponseField = 1, CountField = 4;
        int count = 0;
        NextMember.Call(new RangeRequest { Key = Start, RangeEnd = End }, message =>
        {
            ReadOnlySpan<byte> page = ProtoFields.Find(message, ResponseField).Bytes;
            CheckPage(page, ref count);
            if (ProtoFields.Find(page, CountField).Value > 0)
                EndList(count, listed);
        }, "/etcdserverpb.KV/RangeStream");
    }

    public void Compact(long revision, Action done) => NextMember.Call(new CompactionRequest { Revision = revision }, _ => done(), "/etcdserverpb.KV/Compact");

    /// <summary>Watches all objects. For each event with a previous value it tells when the update was due. A broken watch resumes, as in etcd's client.</summary>
    public void Watch(GrpcConnection connection, long from, Action<long> changed)
    {
        const int EventsField = 11, KvField = 2, PreviousField = 3, ModRevisionField = 3;
        WatchRequest request = new() { CreateRequest = new() { Key = Start, RangeEnd = End, StartRevision = from, PrevKv = true } };
        connection.Open(request, response =>
        {
            for (ProtoFields field = new(response); field.MoveNext();)
            {
                if (field.Number != EventsField)
                    continue;
                ReadOnlySpan<byte> record = ProtoFields.Find(field.Bytes, KvField).Bytes;
                from = ProtoFields.Find(record, ModRevisionField).Value + 1;
                if (ProtoFields.Find(field.Bytes, PreviousField).Bytes is not { IsEmpty: false } previous)
                    continue;
                Check(previous);
                changed(Check(record));
            }
        }, () => Watch(connection, from, changed));
    }

    /// <summary>What follows the time in a value. It depends on object and time, so a reader can check it.</summary>
    private ReadOnlySpan<byte> Content(int index, long dueAt) => Noise.AsSpan((int)((index * 7_919L + dueAt) % (Noise.Length - valueBytes)), valueBytes - sizeof(long));

    /// <returns>When the update was due.</returns>
    private long Check(ReadOnlySpan<byte> record)
    {
        int index = int.Parse(ProtoFields.Find(record, KeyField).Bytes[^IndexDigits..], CultureInfo.InvariantCulture);
        ReadOnlySpan<byte> value = ProtoFields.Find(record, ValueField).Bytes;
        long dueAt = BinaryPrimitives.ReadInt64LittleEndian(value);
        return value[sizeof(long)..].SequenceEqual(Content(index, dueAt)) ? dueAt : throw new InvalidOperationException($"object {index} of {_prefix} has a wrong value");
    }

    /// <returns>The last record of the page.</returns>
    private ReadOnlySpan<byte> CheckPage(ReadOnlySpan<byte> page, scoped ref int count)
    {
        const int KvsField = 2;
        ReadOnlySpan<byte> last = default;
        for (ProtoFields field = new(page); field.MoveNext();)
        {
            if (field.Number != KvsField)
                continue;
            last = field.Bytes;
            Check(last);
            count++;
        }

        return last;
    }

    private void EndList(int count, Action listed)
    {
        if (count != objects)
            throw new InvalidOperationException($"a list of {_prefix} has {count} objects, not {objects}");
        listed();
    }

    private void ListFrom(RangeRequest request, int count, Action listed)
    {
        const int HeaderField = 1, MoreField = 3, RevisionField = 3;
        NextMember.Call(request, OnPage, "/etcdserverpb.KV/Range");

        void OnPage(ReadOnlySpan<byte> page)
        {
            ReadOnlySpan<byte> last = CheckPage(page, ref count);
            if (ProtoFields.Find(page, MoreField).Value == 0)
            {
                EndList(count, listed);
                return;
            }

            request.Key = ByteString.CopyFrom([.. ProtoFields.Find(last, KeyField).Bytes, 0]);
            if (request.Revision == 0)
                request.Revision = ProtoFields.Find(ProtoFields.Find(page, HeaderField).Bytes, RevisionField).Value;
            ListFrom(request, count, listed);
        }
    }
}
