using Google.Protobuf;
using Tenet.Bench.Cluster;
using Tenet.Bench.Http2;
using Tenet.Bench.Kubernetes;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Mvccpb;

namespace Tenet.Bench.Large;

/// <summary>A server with numbered keys, and calls whose answers are known. After the keys are stored, 1,000 changes are spread over all of them.</summary>
internal sealed class NumberedKeys(ServerProgram program, string directory, int count) : IDisposable
{
    private const string Txn = "/etcdserverpb.KV/Txn";

    /// <summary>At each place one key is updated, one deleted, and two are created.</summary>
    private const int Places = 250;

    private static readonly ByteString End = ByteString.CopyFromUtf8("key0");

    private long _storedAt;
    private int _pages;

    public BenchServer Server { get; } = new(program, MemberArguments.OnFreePorts(directory), BenchServer.LargeQuota);

    public async Task FillAsync()
    {
        await Server.WaitHealthyAsync();
        using UnaryConnection connection = new(Txn, 64, Requests.Fill(new(), count), false);
        await connection.ConnectAsync(Server.Port);
        await connection.RunAsync();
        Load.Check(connection);

        using MemberCalls calls = new(Server.Port);
        _storedAt = await WriteAsync(calls);
        for (int place = 0; place < Places; place++)
        {
            int at = place * (count / Places);
            await WriteAsync(calls, Put(Key(at)), Put(Key(at, "a")), Put(Key(at, "b")), new() { RequestDeleteRange = new() { Key = Key(at + 1) } });
        }

        await Turns.SettleAsync(Server);
    }

    /// <summary>Each page begins before the last one, so that no server can derive its count from an earlier answer.</summary>
    public void ReadOlderPage(GrpcConnection connection, Action done)
    {
        int first = count / 10 - _pages++ % (count / 10);
        Read(connection, new() { Key = Key(first), Limit = ObjectKind.PageSize, Revision = _storedAt }, first, count - first, done);
    }

    public void ReadLast(GrpcConnection connection, Action done) =>
        Read(connection, new() { Key = Key(0), Limit = 1, SortOrder = RangeRequest.Types.SortOrder.Descend }, count - 1, count + Places, done);

    /// <summary>The first key has one event at each end of the history.</summary>
    public void WatchFirst(GrpcConnection connection, Action done)
    {
        List<KeyValue> seen = [];
        connection.Open(new WatchRequest { CreateRequest = new() { Key = Key(0), StartRevision = 1 } }, bytes =>
        {
            seen.AddRange(WatchResponse.Parser.ParseFrom(bytes).Events.Select(static change => change.Kv));
            if (seen.Count < 2)
                return;
            if (seen is not [var created, var updated] || !IsAsStored(created, 0) || updated.ModRevision != _storedAt + 1)
                throw new InvalidOperationException("a watch has wrong events");
            done();
        }, static () => { });
    }

    public void Dispose()
    {
        Server.Dispose();
        Directory.Delete(directory, recursive: true);
    }

    private static ByteString Key(int number, string suffix = "") => ByteString.CopyFromUtf8(Requests.Key(number) + suffix);

    private static RequestOp Put(ByteString key) => new() { RequestPut = new() { Key = key, Value = key } };

    private static bool IsAsStored(KeyValue record, int number) => record.Key == Key(number) && record.Value.Span.SequenceEqual(Requests.RandomValue(number).Span);

    private static async Task<long> WriteAsync(MemberCalls calls, params RequestOp[] writes)
    {
        TxnResponse? response = await calls.CallAsync(Txn, new TxnRequest { Success = { writes } }, TxnResponse.Parser, TimeSpan.FromMinutes(1));
        return response?.Header.Revision ?? throw new InvalidOperationException("the member refused a transaction");
    }

    private static void Read(GrpcConnection connection, RangeRequest request, int first, int total, Action done)
    {
        request.RangeEnd = End;
        connection.Call(request, bytes =>
        {
            RangeResponse response = RangeResponse.Parser.ParseFrom(bytes);
            bool areRight = response.Kvs.Index().All(record => IsAsStored(record.Item, first + record.Index));
            if (!areRight || response.Kvs.Count != request.Limit || response.Count != total)
                throw new InvalidOperationException($"a range has wrong keys, or counts {response.Count} instead of {total}");
            done();
        }, Requests.Range);
    }
}
