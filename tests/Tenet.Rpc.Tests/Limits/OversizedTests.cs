using System.Net.WebSockets;
using System.Text;
using Google.Protobuf;
using Tenet.Protocol.Accounting;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Rpc.Calls;
using Tenet.Rpc.Http;
using Tenet.Rpc.Tests.Support;
using Tenet.TestSupport.Http2;

namespace Tenet.Rpc.Tests.Limits;

/// <summary>Every transport refuses a message that is too large for it or for its caller, without waiting for the rest.</summary>
public sealed class OversizedTests : IAsyncLifetime, IRoute
{
    private const int BytesMax = 200_000, Capacity = 8 << 20;
    private const string Stranger = "too large for a stranger", Known = "Authorization: known\r\n";

    private readonly UsageLedger _ledger = new(Capacity, TimeSpan.FromSeconds(1), new RecordingLog());
    private TestServer _server = null!;
    private int _asked;

    public async Task InitializeAsync() => _server = await TestServer.StartAsync(
        options => options with
        {
            Usage = _ledger,
            ReceiveBytesMax = BytesMax,
            Listeners = [new RpcListener("http://127.0.0.1:0") { Gateway = true, Endpoints = [new HttpEndpoint("/page", static _ => new(EndpointReply.Text(200, "page")))] }],
        },
        TestServer.Put(static (request, call) => new(new PutResponse { PrevKv = new() { Version = request.Value.Length, Lease = call.Account.RequestMemory } })) with { Route = this },
        TestServer.EchoWatch() with { Route = this });

    public async Task DisposeAsync() => await _server.DisposeAsync();

    int IRoute.BodyBytesMax(CallContext context)
    {
        Interlocked.Increment(ref _asked);
        return context.RequestHeader("authorization") is null ? IRoute.BodyBytesMin : int.MaxValue;
    }

    EtcdError IRoute.TooLarge(CallContext context) => new(StatusCode.InvalidArgument, Stranger);

    [Theory]
    [InlineData(IRoute.BodyBytesMin + 1, Stranger)]
    [InlineData(BytesMax + 1, "grpc: received message larger than max (200001 vs. 200000)")]
    public async Task A_gRPC_message_is_refused_by_its_header(int length, string refusal)
    {
        using Http2Caller caller = Http2Caller.Open(_server.Uri);
        caller.Headers(1, HeaderBlock.Call(HeaderBlock.Put));
        caller.Data(1, GrpcClient.Frame(new byte[length]).AsSpan(0, 5), last: false);
        Assert.Equal(refusal, (await Task.Run(() => caller.ReadToEnd(1)))["grpc-message"]);
    }

    [Fact]
    public async Task The_route_is_asked_once_for_a_large_message_and_never_for_a_small_one()
    {
        using GrpcClient client = new(_server.Uri);
        (await client.PutAsync()).IsOk();
        Assert.Contains("\"version\":\"3\"", await PostAsync("", """{"value":"AAAA"}"""), StringComparison.Ordinal);
        Assert.Equal(0, _asked);
        (await client.CallAsync(HeaderBlock.Put, GrpcClient.Frame(Put(150_000)), ("authorization", "known"))).IsOk();
        Assert.Contains("\"version\":\"150000\"", await PostAsync(Known, Json("A", 200_000)), StringComparison.Ordinal);
        Assert.Equal(2, _asked);
    }

    [Fact]
    public async Task A_compressed_message_counts_with_its_decompressed_size()
    {
        using GrpcClient client = new(_server.Uri);
        byte[] frame = GrpcClient.Frame(Gzip.Compress(Put(100_000).ToByteArray()), flag: 1);
        (await client.CallAsync(HeaderBlock.Put, frame, ("grpc-encoding", "gzip"))).IsRefusal(StatusCode.InvalidArgument, Stranger);
        (await client.CallAsync(HeaderBlock.Put, frame, ("grpc-encoding", "gzip"), ("authorization", "known"))).IsOk();
    }

    [Fact]
    public async Task Each_message_of_a_gRPC_stream_is_checked()
    {
        using Http2Caller caller = Http2Caller.Open(_server.Uri);
        caller.Headers(1, HeaderBlock.Call(HeaderBlock.Watch));
        caller.Data(1, GrpcClient.Frame(new WatchRequest { CreateRequest = new() }), last: false);
        Assert.True(await Task.Run(() => caller.ReadUntil(() => caller[1].DataBytes > 0)));
        caller.Data(1, GrpcClient.Frame(new byte[100_000]).AsSpan(0, 5), last: false);
        Assert.Equal(Stranger, (await Task.Run(() => caller.ReadToEnd(1)))["grpc-message"]);
    }

    [Theory]
    [InlineData("", 1_000_000, Stranger)]
    [InlineData(Known, 8 * BytesMax + 1, "gateway: a message in JSON is larger than max 1600000")]
    public async Task JSON_is_refused_by_its_declared_length(string header, int length, string refusal) =>
        Assert.Contains(refusal, await AskAsync($"POST /v3/kv/put HTTP/1.1\r\nHost: x\r\n{header}Content-Length: {length}\r\n\r\n"), StringComparison.Ordinal);

    [Theory]
    [InlineData("", false, 30_000, Stranger)]
    [InlineData("", true, 30_000, Stranger)]
    [InlineData(Known, false, 280_000, "grpc: received message larger than max (210001 vs. 200000)")]
    [InlineData(Known, true, 600_000, "grpc: received message larger than max (4")]
    public async Task JSON_is_refused_before_its_end_once_the_message_is_too_large(string header, bool isChunked, int digits, string refusal)
    {
        string framing = isChunked ? $"Transfer-Encoding: chunked\r\n\r\n{2 * digits:x}\r\n" : $"Content-Length: {2 * digits}\r\n\r\n";
        Assert.Contains(refusal, await AskAsync($"POST /v3/kv/put HTTP/1.1\r\nHost: x\r\n{header}{framing}{Json("A", digits)[..^2]}"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_connection_serves_the_next_request_after_a_refusal()
    {
        string large = Json("A", 1_000_000);
        using RawConnection connection = new(_server.Uri);
        connection.Send(Encoding.ASCII.GetBytes($"POST /v3/kv/put HTTP/1.1\r\nHost: x\r\n{Known}Content-Length: {large.Length}\r\n\r\n{large}GET /page HTTP/1.1\r\nHost: x\r\n\r\n"));
        Assert.Matches("(?s)^HTTP/1.1 429.*HTTP/1.1 200", await connection.ReadUntilAsync("\r\n\r\npage"));
        Assert.Empty(_server.Log.Lines);
    }

    [Fact]
    public async Task A_long_head_waits_for_memory_and_is_charged_until_its_connection_ends()
    {
        using (RawConnection connection = new(_server.Uri))
        {
            _ledger.Budget.Add(Capacity, forRequest: Capacity);
            Task sending = Task.Run(() => connection.Send(Encoding.ASCII.GetBytes($"GET /page HTTP/1.1\r\nHost: x\r\nCookie: {new string('c', 900_000)}\r\n\r\n")));
            await Eventually.TrueAsync("the head waits", () => _ledger.Budget.Waiting == 1);
            _ledger.Budget.Add(-Capacity, forRequest: -Capacity);
            await sending;
            Assert.StartsWith("HTTP/1.1 200", await connection.ReadUntilAsync("\r\n\r\npage"), StringComparison.Ordinal);
            Assert.InRange(_ledger.Held, 2_700_000, 2_900_000);
        }

        await Eventually.TrueAsync("the memory is free", () => _ledger.Held == 0);
    }

    [Fact]
    public async Task Long_trailers_wait_for_memory_too()
    {
        using RawConnection connection = new(_server.Uri);
        _ledger.Budget.Add(Capacity, forRequest: Capacity);
        string request = $"POST /v3/kv/put HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\nA;a=1\r\n{new string('\n', 10)}\r\n0\r\nNote: {new string('t', 500_000)}\r\n\r\n";
        Task sending = Task.Run(() => connection.Send(Encoding.ASCII.GetBytes(request)));
        await Eventually.TrueAsync("the trailers wait", () => _ledger.Budget.Waiting == 1);
        _ledger.Budget.Add(-Capacity, forRequest: -Capacity);
        await sending;
        Assert.StartsWith("HTTP/1.1 200", await connection.ReadUntilAsync("}"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Transfer-Encoding: chunked\r\n\r\n7a120\r\n", "\r\n0\r\n\r\n")]
    [InlineData("Content-Length: 500000\r\n\r\n", "")]
    public async Task The_unread_body_of_a_request_does_not_count_as_the_next_head(string before, string after)
    {
        const string Page = "GET /page HTTP/1.1\r\nHost: x\r\n";
        using RawConnection connection = new(_server.Uri);
        connection.Send(Encoding.ASCII.GetBytes($"POST /v3/kv/put HTTP/1.1\r\nHost: x\r\n{Known}{before}{{}}{new string('b', 499_998)}{after}{Page}\r\n"));
        Assert.Contains("HTTP/1.1 200", await connection.ReadUntilAsync("\r\n\r\npage"), StringComparison.Ordinal);
        Assert.InRange(_ledger.Held, 0, 200_000);

        connection.Send(Encoding.ASCII.GetBytes($"{Page}Cookie: {new string('c', 100_000)}\r\n\r\n"));
        await connection.ReadUntilAsync("\r\n\r\npage");
        Assert.InRange(_ledger.Held, 300_000, 500_000);
    }

    [Fact]
    public async Task Escapes_blanks_and_unknown_fields_need_no_memory()
    {
        Assert.Contains("\"version\":\"195000\"", await PostAsync(Known, Json(@"\u0041", 260_000)), StringComparison.Ordinal);
        string padded = $$"""{"other":"{{new string('x', 700_000)}}",{{new string(' ', 700_000)}}"value":"AAAA"}""";
        Assert.EndsWith("""{"prev_kv":{"version":"3"}""", await PostAsync(Known, padded), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_large_JSON_message_has_its_memory_reserved() =>
        Assert.Contains($"\"lease\":\"{4 * BytesMax}\"", await PostAsync(Known, Json("A", 240_000)), StringComparison.Ordinal);

    [Fact]
    public async Task Each_message_of_a_WebSocket_is_checked()
    {
        using CancellationTokenSource limit = new(TestServer.MaxWait);
        using ClientWebSocket socket = new();
        await socket.ConnectAsync(new Uri($"ws://{_server.Uri.Authority}/v3/watch"), limit.Token);
        async Task<string> AskAsync(string text, bool isWhole)
        {
            await socket.SendAsync(Encoding.ASCII.GetBytes(text), WebSocketMessageType.Text, isWhole, limit.Token);
            byte[] line = new byte[1000];
            return Encoding.UTF8.GetString(line, 0, (await socket.ReceiveAsync(line, limit.Token)).Count);
        }

        Assert.Contains("created", await AskAsync("""{"create_request":{}}""", isWhole: true), StringComparison.Ordinal);
        Assert.Contains(Stranger, await AskAsync("{\"create_request\":{\"key\":\"" + new string('A', 22_000), isWhole: false), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_page_refuses_a_long_body_before_it_comes()
    {
        using RawConnection connection = new(_server.Uri);
        connection.Send("GET /page HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\n{}GET /page HTTP/1.1\r\nHost: x\r\nContent-Length: 65537\r\n\r\n"u8);
        Assert.Matches("(?s)^HTTP/1.1 200.*HTTP/1.1 413", await connection.ReadUntilAsync("too large\n"));
    }

    private static PutRequest Put(int bytes) => new() { Value = ByteString.CopyFrom(new byte[bytes]) };

    private static string Json(string digit, int count) => $$"""{"value":"{{string.Concat(Enumerable.Repeat(digit, count))}}"}""";

    private Task<string> PostAsync(string header, string json) => AskAsync($"POST /v3/kv/put HTTP/1.1\r\nHost: x\r\n{header}Content-Length: {json.Length}\r\n\r\n{json}");

    /// <summary>The answer up to the first closing brace of its JSON.</summary>
    private async Task<string> AskAsync(string request)
    {
        using RawConnection connection = new(_server.Uri);
        connection.Send(Encoding.ASCII.GetBytes(request));
        return await connection.ReadUntilAsync("}");
    }
}
