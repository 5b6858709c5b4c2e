using System.IO.Compression;
using System.Net.WebSockets;
using System.Text;
using System.Text.Json;
using Google.Protobuf;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Mvccpb;
using static Tenet.Hosting.Tests.Overload.LimitedMember;
using static Tenet.Protocol.Etcdserverpb.RangeRequest.Types;

namespace Tenet.Hosting.Tests.Overload;

/// <summary>
/// An answer that is encoded piece by piece has the bytes of the whole message. With plenty of memory its records are kept from the first reading;
/// with little they are read again.
/// </summary>
public sealed class LargeAnswerTests
{
    private const long Plenty = 0;
    private const long Little = 12 << 20;
    private const string Kv = "/etcdserverpb.KV/";

    private readonly KeyModel _model = new();

    [Theory]
    [InlineData(Plenty, 1)]
    [InlineData(Little, 2)]
    [InlineData(Little, 3)]
    [Trait("Run", "Long")]
    public async Task Ranges_and_previous_values_are_those_of_their_place_in_the_transaction(long limit, ulong seed)
    {
        const int Keys = 2_400;
        SeededRandom random = new(seed);
        await using LimitedMember member = await StartAsync(limit);
        await FillAsync(member, Keys, _ => Value(random));
        for (int round = 0; round < 40; round++)
        {
            // Writes of one transaction must not overlap, so each gets a part of the keys.
            TxnRequest request = new();
            for (int part = 0; part < Keys; part += 600)
            {
                if (random.Chance(0.5))
                    request.Success.Add(new RequestOp { RequestRange = Range(random, Keys) });
                if (round % 4 != 0)
                    request.Success.Add(Write(random, part + random.Next(500)));
            }

            await CompareAsync(member, random.Chance(0.3) ? new TxnRequest { Success = { new RequestOp { RequestTxn = request } } } : request);
            await CompareAloneAsync(member, new RequestOp { RequestRange = Range(random, Keys) });
            await CompareAloneAsync(member, Write(random, random.Next(Keys)));
        }
    }

    [Theory]
    [InlineData(Plenty)]
    [InlineData(Little)]
    public async Task A_key_that_is_deleted_and_put_again_is_read_as_it_was_at_each_place(long limit)
    {
        await using LimitedMember member = await StartAsync(limit);
        await FillAsync(member, 1_000, static i => Bytes(new string('v', i)));
        RequestOp all = new() { RequestRange = new RangeRequest { Key = Bytes("k"), RangeEnd = Bytes("l") } };
        RequestOp delete = new() { RequestDeleteRange = new DeleteRangeRequest { Key = Key(500), RangeEnd = Bytes("\0"), PrevKv = true } };
        RequestOp put = new() { RequestPut = new PutRequest { Key = Key(700), Value = Bytes("again"), PrevKv = true } };

        await CompareAsync(member, new TxnRequest { Success = { all, delete, all, put, all, delete, all } });
    }

    [Theory]
    [InlineData(Plenty)]
    [InlineData(Little)]
    [Trait("Run", "Long")]
    public async Task Watchers_get_every_event_of_large_revisions_once_and_in_order(long limit)
    {
        const int Keys = 9_000;
        await using LimitedMember member = await StartAsync(limit);
        await FillAsync(member, Keys, static i => Bytes(new string((char)('a' + i % 26), i % 1_000 == 0 ? 200_000 : 500)));
        long present = _model.Revision + 1;
        WatchCreateRequest[] watchers =
        [
            new() { Key = Bytes("k"), RangeEnd = Bytes("l"), PrevKv = true },
            new() { Key = Bytes("k"), RangeEnd = Bytes("\0"), PrevKv = true, Fragment = true },
            new() { Key = Key(5_000), PrevKv = true },
            new() { Key = Key(4_000), RangeEnd = Key(4_200) },
            new() { Key = Bytes("k"), RangeEnd = Bytes("l"), Filters = { WatchCreateRequest.Types.FilterType.Nodelete } },
        ];
        using GrpcStream live = await WatchAsync(member, watchers);
        await CompareAloneAsync(member, new RequestOp { RequestPut = new PutRequest { Key = Key(5_000), Value = Bytes("short") } });
        await CompareAloneAsync(member, new RequestOp { RequestDeleteRange = new DeleteRangeRequest { Key = Key(100), RangeEnd = Key(1_500) } });
        await CompareAloneAsync(member, new RequestOp { RequestDeleteRange = new DeleteRangeRequest { Key = Bytes("k"), RangeEnd = Bytes("l") } });
        await FillAsync(member, 10, static _ => Bytes("after"));
        await CompareEventsAsync(live, watchers, present);

        WatchCreateRequest[] behind = [.. watchers.Select(static watcher => new WatchCreateRequest(watcher) { StartRevision = 2 })];
        using GrpcStream late = await member.Grpc.OpenAsync("/etcdserverpb.Watch/Watch");
        foreach (WatchCreateRequest watcher in behind)
            await late.SendAsync(new WatchRequest { CreateRequest = watcher });
        await CompareEventsAsync(late, behind, from: 2);
    }

    [Theory]
    [InlineData(Plenty)]
    [InlineData(Little)]
    public async Task Json_and_gzip_carry_the_same_keys(long limit)
    {
        await using LimitedMember member = await StartAsync(limit);
        await FillAsync(member, 1_500, static i => Bytes(new string((char)('a' + i % 26), i == 700 ? 300_000 : 4_000)));
        RangeRequest range = new() { Key = Bytes("k"), RangeEnd = Bytes("l") };
        RangeResponse plain = await member.CallAsync<RangeResponse>(Kv + "Range", range);
        string[] expected = [.. plain.Kvs.Select(static kv => kv.Key.ToBase64() + kv.Value.ToBase64())];
        Assert.Equal(1_500, expected.Length);

        GrpcResult packed = await member.Grpc.CallAsync(Kv + "Range", GrpcClient.Frame(range), ("grpc-encoding", "gzip"));
        Assert.Equal(limit == Plenty ? 1 : 0, packed.Body[0]);
        using MemoryStream body = new(packed.Body[5..]);
        await using Stream unpacked = limit == Plenty ? new GZipStream(body, CompressionMode.Decompress) : body;
        Assert.Equal(plain, RangeResponse.Parser.ParseFrom(unpacked));

        using HttpClient http = new();
        using StringContent request = new("""{"key":"aw==","range_end":"bA=="}""");
        using HttpResponseMessage response = await http.PostAsync(new Uri(member.Uri, "/v3/kv/range"), request);
        using var json = JsonDocument.Parse(await response.Content.ReadAsStringAsync());
        Assert.Equal(expected, Pairs(json.RootElement.GetProperty("kvs").EnumerateArray()));

        using ClientWebSocket socket = new();
        await socket.ConnectAsync(new Uri($"ws://{member.Uri.Authority}/v3/watch"), default);
        await socket.SendAsync("""{"create_request":{"key":"aw==","range_end":"bA==","prev_kv":true}}"""u8.ToArray(), WebSocketMessageType.Text, true, default);
        Assert.Contains("\"created\":true", await ReceiveAsync(socket));
        await member.CallAsync<DeleteRangeResponse>(Kv + "DeleteRange", new DeleteRangeRequest { Key = range.Key, RangeEnd = range.RangeEnd });
        using var line = JsonDocument.Parse(await ReceiveAsync(socket));
        Assert.Equal(expected, Pairs(line.RootElement.GetProperty("result").GetProperty("events").EnumerateArray().Select(static one => one.GetProperty("prev_kv"))));

        static IEnumerable<string> Pairs(IEnumerable<JsonElement> kvs) => kvs.Select(static kv => kv.GetProperty("key").GetString() + kv.GetProperty("value").GetString());
    }

    private static ByteString Key(int number) => Bytes($"k{number:d5}");

    /// <summary>Many values begin alike, so that sorting has to read them.</summary>
    private static ByteString Value(SeededRandom random) =>
        Bytes(new string('v', random.Next(12)) + random.Next(50) + new string('w', random.Chance(0.01) ? 40_000 : random.Next(700)));

    private static RequestOp Write(SeededRandom random, int key) => random.Chance(0.7)
        ? new RequestOp { RequestPut = new PutRequest { Key = Key(key), Value = Value(random), PrevKv = true } }
        : new RequestOp { RequestDeleteRange = new DeleteRangeRequest { Key = Key(key), RangeEnd = Key(key + random.Next(60)), PrevKv = true } };

    private static async Task<string> ReceiveAsync(ClientWebSocket socket)
    {
        using CancellationTokenSource limit = new(Eventually.Limit);
        using MemoryStream text = new();
        byte[] buffer = new byte[64 * 1024];
        WebSocketReceiveResult received;
        do
        {
            received = await socket.ReceiveAsync(new ArraySegment<byte>(buffer), limit.Token);
            text.Write(buffer, 0, received.Count);
        }
        while (!received.EndOfMessage);
        return Encoding.UTF8.GetString(text.ToArray());
    }

    private static async Task<GrpcStream> WatchAsync(LimitedMember member, WatchCreateRequest[] watchers)
    {
        GrpcStream stream = await member.Grpc.OpenAsync("/etcdserverpb.Watch/Watch");
        foreach (WatchCreateRequest watcher in watchers)
        {
            await stream.SendAsync(new WatchRequest { CreateRequest = watcher });
            Assert.True((await stream.ReadAsync<WatchResponse>())!.Created);
        }

        return stream;
    }

    /// <summary>Compares the bytes, after the header has got what only the member knows.</summary>
    private static void Compare(IMessage expected, GrpcResult result)
    {
        result.IsOk();
        Google.Protobuf.Reflection.IFieldAccessor field = expected.Descriptor.FindFieldByNumber(1).Accessor;
        var header = (ResponseHeader)field.GetValue(expected.Descriptor.Parser.ParseFrom(result.Body.AsSpan(5)));
        Assert.Equal(((ResponseHeader)field.GetValue(expected)).Revision, header.Revision);
        field.SetValue(expected, header);
        Assert.True(GrpcClient.Frame(expected).AsSpan().SequenceEqual(result.Body), $"{result.Body.Length - 5} bytes differ from the expected {expected.CalculateSize()}");
    }

    private RangeRequest Range(SeededRandom random, int keys)
    {
        bool isSorted = random.Chance(0.4);
        int start = random.Next(keys / 4);
        return new RangeRequest
        {
            Key = Key(start),
            RangeEnd = random.Chance(0.1) ? ByteString.Empty : Key(start + random.Next(2 * keys)),
            Limit = random.Chance(0.5) ? 0 : 1 + random.Next(random.Chance(0.5) ? 20 : keys),
            Revision = random.Chance(0.7) ? 0 : 2 + random.Next((int)_model.Revision - 1),
            SortOrder = !isSorted ? SortOrder.None : random.Chance(0.5) ? SortOrder.Ascend : SortOrder.Descend,
            SortTarget = isSorted ? (SortTarget)random.Next(5) : SortTarget.Key,
            KeysOnly = random.Chance(0.2),
            MinModRevision = random.Chance(0.8) ? 0 : random.Next((int)_model.Revision),
        };
    }

    private async Task FillAsync(LimitedMember member, int keys, Func<int, ByteString> valueOf)
    {
        foreach (int[] some in Enumerable.Range(0, keys).Chunk(100))
            await CompareAsync(member, new TxnRequest { Success = { some.Select(i => new RequestOp { RequestPut = new PutRequest { Key = Key(i), Value = valueOf(i) } }) } });
    }

    private async Task CompareAsync(LimitedMember member, TxnRequest request) => Compare(_model.Execute(request), await member.TryAsync(Kv + "Txn", request, null));

    private async Task CompareAloneAsync(LimitedMember member, RequestOp operation)
    {
        ResponseOp expected = _model.Execute(new TxnRequest { Success = { operation } }).Responses[0];
        (string Method, IMessage Request, IMessage Response) call = operation.RequestCase switch
        {
            RequestOp.RequestOneofCase.RequestRange => ("Range", operation.RequestRange, expected.ResponseRange),
            RequestOp.RequestOneofCase.RequestPut => ("Put", operation.RequestPut, expected.ResponsePut),
            _ => ("DeleteRange", operation.RequestDeleteRange, expected.ResponseDeleteRange),
        };
        Compare(call.Response, await member.TryAsync(Kv + call.Method, call.Request, null));
    }

    private async Task CompareEventsAsync(GrpcStream stream, WatchCreateRequest[] watchers, long from)
    {
        Queue<Event>[] expected =
        [
            .. watchers.Select(watcher => new Queue<Event>(_model.Events
                .Where(change => change.Kv.ModRevision >= from && KeyModel.IsIn(change.Kv.Key, watcher.Key, watcher.RangeEnd))
                .Where(change => watcher.Filters.Count == 0 || change.Type == Event.Types.EventType.Put)
                .Select(change => new Event(change) { PrevKv = watcher.PrevKv ? change.PrevKv : null }))),
        ];
        bool sawFragment = false;
        while (expected.Any(static events => events.Count > 0))
        {
            WatchResponse response = (await stream.ReadAsync<WatchResponse>())!;
            Assert.Equal(response.Created, response.Events.Count == 0);
            Queue<Event> events = expected[response.WatchId];
            foreach (Event change in response.Events)
                Assert.Equal(events.Dequeue(), change);
            sawFragment |= response.Fragment;
            if (watchers[response.WatchId].Fragment)
                Assert.InRange(response.CalculateSize(), 0, 2 << 20);
            // The events of one revision are in one response, or in its fragments.
            if (!response.Fragment && !response.Created && events.TryPeek(out Event? next))
                Assert.True(next.Kv.ModRevision > response.Events[^1].Kv.ModRevision);
        }

        Assert.True(sawFragment);
    }
}
