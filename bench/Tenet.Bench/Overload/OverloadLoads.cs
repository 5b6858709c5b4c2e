using Google.Protobuf;
using Tenet.Bench.Http2;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Bench.Overload;

/// <summary>A load.</summary>
/// <param name="Name">Its name on the command line.</param>
/// <param name="Title">Its name in the table.</param>
/// <param name="RunAsync">Runs it against the member on a port.</param>
/// <param name="NeedsKeys">False if it runs on an empty database.</param>
internal sealed record OverloadLoad(string Name, string Title, Func<int, CancellationToken, Task<Answers>> RunAsync, bool NeedsKeys = true);

/// <summary>The loads of the overload benchmark.</summary>
internal sealed class OverloadLoads(OverloadScale scale)
{
    private const string Txn = "/etcdserverpb.KV/Txn";
    private const string Watch = "/etcdserverpb.Watch/Watch";
    private static readonly TimeSpan UnreadTime = TimeSpan.FromSeconds(5);

    /// <summary>The keys of a "full" range. gRPC cannot carry an answer above 2 GiB, so larger databases are not read whole.</summary>
    private readonly int _full = scale.KeysWith(300_000_000);

    /// <summary>Those that only read come first and the delete is last, so one fill serves all.</summary>
    public IReadOnlyList<OverloadLoad> All =>
    [
        new("pages", "50 clients read 300 pages", PagesAsync),
        new("ranges", "50 full ranges, read promptly", FullRangesAsync),
        new("unread", "300 pages of 10 MB, unread", UnreadPagesAsync),
        new("watchers", "5,000 old watchers, 5 streams", (port, stop) => OldWatchersAsync(port, streamsEach: 1, stop)),
        new("streams", "the same, 5,000 streams", (port, stop) => OldWatchersAsync(port, streamsEach: 1_000, stop)),
        new("txn", "128 ranges, read-only", (port, stop) => TransactionAsync(port, withPut: false, stop)),
        new("txn-put", "127 ranges and a put", (port, stop) => TransactionAsync(port, withPut: true, stop)),
        new("writers", "2,000 writers", WritersAsync),
        new("delete", "delete all, 20 watchers with prev_kv", DeleteAsync),
        new("leases", "a storm of leases (empty database)", new LeaseStorm(scale.Leases).RunAsync, NeedsKeys: false),
    ];

    /// <summary>Stores the keys.</summary>
    public async Task FillAsync(int port)
    {
        using UnaryConnection connection = new(Txn, 16, Requests.FillLarge(new(), scale.Keys, scale.ValueBytes), measureLatency: false);
        await connection.ConnectAsync(port);
        await connection.RunAsync();
        if (connection.Failed > 0)
            throw new InvalidOperationException($"{connection.Failed} transactions of the fill failed");
    }

    private static ByteString Key(long number) => ByteString.CopyFromUtf8("fill/" + Requests.Key(number));

    private static async Task<Answers> UnreadAsync(int port, int connections, Calls calls, CancellationToken stop)
    {
        using CancellationTokenSource over = CancellationTokenSource.CreateLinkedTokenSource(stop);
        over.CancelAfter(UnreadTime);
        return await Callers.RunAsync(port, connections, _ => calls with { Reads = false }, over.Token);
    }

    /// <summary>Where one of several ranges begins, so that they are spread over all keys.</summary>
    private long Start(int number, int ranges, int keys) => (long)(scale.Keys - keys) * number / ranges;

    private RangeRequest Range(int number, int ranges, int keys) => new() { Key = Key(Start(number, ranges, keys)), RangeEnd = Key(Start(number, ranges, keys) + keys) };

    /// <summary>A page as Kubernetes asks for it: with a limit, and up to the last key.</summary>
    private byte[] Page(int number, int keys) => Requests.Frame(new RangeRequest { Key = Key(Start(number, 300, keys)), RangeEnd = Key(scale.Keys), Limit = keys });

    private long BytesOf(long keys) => keys * scale.ValueBytes;

    private Task<Answers> PagesAsync(int port, CancellationToken stop) =>
        Callers.RunAsync(port, 50, client => new(Requests.Range, 6, page => Page(6 * client + page, 500)) { Depth = 1, AnswerBytesMin = BytesOf(500) }, stop);

    private Task<Answers> FullRangesAsync(int port, CancellationToken stop) =>
        Callers.RunAsync(port, 50, client => new(Requests.Range, 1, _ => Requests.Frame(Range(client, 50, _full))) { AnswerBytesMin = BytesOf(_full) }, stop);

    private Task<Answers> UnreadPagesAsync(int port, CancellationToken stop) =>
        UnreadAsync(port, 1, new(Requests.Range, 300, page => Page(page, scale.KeysWith(10_000_000))), stop);

    /// <summary>Five connections with 1,000 watchers each, of all keys from the first revision on. Nothing is read.</summary>
    private Task<Answers> OldWatchersAsync(int port, int streamsEach, CancellationToken stop)
    {
        byte[] create = Requests.Frame(new WatchRequest { CreateRequest = new() { Key = Key(0), RangeEnd = Key(scale.Keys), StartRevision = 1 } });
        byte[] creates = [.. Enumerable.Repeat(create, 1_000 / streamsEach).SelectMany(static frame => frame)];
        return UnreadAsync(port, 5, new(Watch, streamsEach, _ => creates) { StreamMessages = int.MaxValue }, stop);
    }

    /// <summary>Each range has 1/32 of a full one, so that the answer stays below 2 GiB.</summary>
    private Task<Answers> TransactionAsync(int port, bool withPut, CancellationToken stop)
    {
        int ranges = withPut ? 127 : 128;
        int keys = _full / 32;
        TxnRequest txn = new();
        if (withPut)
            txn.Success.Add(new RequestOp { RequestPut = new() { Key = ByteString.CopyFromUtf8("txn") } });
        for (int number = 0; number < ranges; number++)
            txn.Success.Add(new RequestOp { RequestRange = Range(number, ranges, keys) });
        return Callers.RunAsync(port, 1, _ => new(Txn, 1, _ => Requests.Frame(txn)) { AnswerBytesMin = BytesOf(ranges * keys) }, stop);
    }

    /// <summary>50 connections with 40 writers each, and 20 puts for each writer.</summary>
    private Task<Answers> WritersAsync(int port, CancellationToken stop)
    {
        ByteString value = ByteString.CopyFrom(new byte[scale.ValueBytes]);
        byte[][] puts = [.. Enumerable.Range(0, 2_000).Select(writer => Requests.Frame(new PutRequest { Key = ByteString.CopyFromUtf8(Requests.Key(writer)), Value = value }))];
        return Callers.RunAsync(port, 50, client => new(Requests.Put, 40 * 20, call => puts[40 * client + call % 40]) { Depth = 40 }, stop);
    }

    /// <summary>A watcher's answer has two messages: that it was created, and the events of the delete. The delete counts as a caller too.</summary>
    private async Task<Answers> DeleteAsync(int port, CancellationToken stop)
    {
        byte[] create = Requests.Frame(new WatchRequest { CreateRequest = new() { Key = Key(0), RangeEnd = Key(_full), PrevKv = true } });
        Calls watch = new(Watch, 1, _ => create) { StreamMessages = 2, AnswerBytesMin = BytesOf(_full) };
        Calls delete = new("/etcdserverpb.KV/DeleteRange", 1, _ => Requests.Frame(new DeleteRangeRequest { Key = Key(0), RangeEnd = Key(_full) }));
        Answers deleted = default;
        Answers watched = await Callers.RunAsync(port, 20, _ => watch, stop, async () => deleted = await Callers.RunAsync(port, 1, _ => delete, stop));
        return new Answers(watched.Whole + deleted.Whole, watched.Prompt + 1);
    }
}
