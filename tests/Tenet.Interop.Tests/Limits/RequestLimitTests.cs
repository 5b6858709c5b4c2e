using System.IO.Compression;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Google.Protobuf;
using Tenet.Interop.Tests.Wire;
using Tenet.Protocol.Etcdserverpb;
using Tenet.TestSupport.Http2;
using static Tenet.Interop.Tests.Limits.LimitedMember;
using ErrorCode = Tenet.TestSupport.Http2.ErrorCode;

namespace Tenet.Interop.Tests.Limits;

/// <summary>Requests and connections that go beyond a bound, at a member with 512 MiB.</summary>
[Collection(nameof(SharedMember))]
public sealed class RequestLimitTests(SharedMember shared)
{
    private const int RequestBytesMax = 1_572_864, MessageBytesMax = RequestBytesMax + 524_288;

    private readonly LimitedMember _member = shared.Member;

    [Fact]
    public async Task Requests_and_messages_have_a_largest_size()
    {
        await _member.PutAsync("size", RequestBytesMax - 100);
        AssertRefused(await _member.Client.PutAsync(PutOf(RequestBytesMax)), 3, "etcdserver: request is too large");
        PutRequest larger = PutOf(MessageBytesMax);
        AssertRefused(await _member.Client.PutAsync(larger), 8, $"grpc: received message larger than max ({larger.CalculateSize()} vs. {MessageBytesMax})");

        using MemoryStream packed = new();
        using (GZipStream gzip = new(packed, CompressionLevel.Fastest))
            larger.WriteTo(gzip);
        RawReply reply = await _member.Client.Grpc.CallRawAsync(HeaderBlock.Put, GrpcClient.Frame(packed.ToArray(), flag: 1), headers: ("grpc-encoding", "gzip"));
        Assert.Equal("8", reply.GrpcStatus);
        Assert.Matches($"^grpc: received message .*larger than max .*{MessageBytesMax}", reply.GrpcMessage);
        await _member.AssertServesAsync();
    }

    [Fact]
    public async Task Transactions_and_leases_have_a_largest_size()
    {
        TxnRequest txn = new() { Success = { Enumerable.Repeat(new RequestOp { RequestRange = Below("none") }, 128) } };
        Assert.Equal(0, (await _member.Client.TxnAsync(txn)).Status);
        txn.Success.Add(txn.Success[0]);
        AssertRefused(await _member.Client.TxnAsync(txn), 3, "etcdserver: too many operations in txn request");
        Assert.Equal(0, (await _member.Client.GrantAsync(0, 9_000_000_000)).Status);
        AssertRefused(await _member.Client.GrantAsync(0, 9_000_000_001), 11, "etcdserver: too large lease TTL");
        await _member.AssertServesAsync();
    }

    [Fact]
    public async Task A_call_ends_at_its_deadline()
    {
        using Http2Caller caller = Http2Caller.Open(_member.Uri);
        caller.Headers(1, HeaderBlock.Call(HeaderBlock.Put).Field("grpc-timeout", "100m"));
        AssertEnded(caller.ReadToEnd(1), 4, "context deadline exceeded");
        await _member.AssertServesAsync();
    }

    [Fact]
    public async Task Metadata_beyond_16_MiB_ends_its_stream_or_connection()
    {
        // A field in the table takes one byte of the block, however long it is.
        HeaderBlock unfolding = HeaderBlock.Call().Remembered("a", new string('v', 4000));
        for (int i = 0; i < 4200; i++)
            unfolding.Indexed(62);
        using (Http2Caller caller = Http2Caller.Open(_member.Uri))
        {
            caller.Headers(1, unfolding);
            Assert.Equal(ErrorCode.FrameSize, caller.ReadToEnd(1).Reset);
        }

        HeaderBlock block = HeaderBlock.Call();
        for (int i = 0; i < 17; i++)
            block.Field($"a{i}", new string('v', 1_000_000));
        Assert.Equal(ErrorCode.EnhanceYourCalm, Dismissal(caller => caller.Headers(1, block))?.Code);
        await _member.AssertServesAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Early_pings_end_their_connection(bool duringCall)
    {
        (ErrorCode Code, uint LastStream, string Text)? goodbye = Dismissal(caller =>
        {
            if (duringCall)
                caller.Watch(1);
            for (int i = 0; i < 6; i++)
                caller.Ping();
        });
        Assert.Equal((ErrorCode.EnhanceYourCalm, "too_many_pings"), (goodbye?.Code, goodbye?.Text));
        await _member.AssertServesAsync();
    }

    [Fact]
    public async Task Frames_without_data_end_their_connection()
    {
        (ErrorCode Code, uint LastStream, string Text)? goodbye = Dismissal(static caller =>
        {
            caller.Headers(1, HeaderBlock.Call());
            for (int i = 0; i < 11_000; i++)
                caller.Data(1, [], last: false);
        });
        Assert.Equal(ErrorCode.EnhanceYourCalm, goodbye?.Code);
        await _member.AssertServesAsync();
    }

    [Fact]
    [Trait("Run", "Long")]
    public async Task Flags_bound_the_open_calls_and_the_silence_of_a_connection()
    {
        await using LimitedMember member = await StartAsync(512, "--max-concurrent-streams", "2", "--grpc-keepalive-interval", "1s", "--grpc-keepalive-timeout", "2s");
        using (Http2Caller caller = Http2Caller.Open(member.Uri))
        {
            caller.Watch(1);
            caller.Watch(3);
            caller.Call(5);
            Assert.Equal(ErrorCode.RefusedStream, caller.ReadToEnd(5).Reset);
        }

        // This kind of connection answers no ping.
        using FrameConnection silent = new(member.Uri);
        List<byte> types = [];
        try
        {
            while (silent.ReadFrame() is { } frame)
                types.Add(frame.Type);
        }
        catch (IOException failure) when (failure.InnerException is SocketException { SocketErrorCode: SocketError.ConnectionReset })
        {
            // The member takes the caller for dead, and does not close in order.
        }

        Assert.Contains(FrameConnection.Ping, types);
        await member.AssertServesAsync();
    }

    [Fact]
    public async Task Callers_cannot_multiply_the_series_of_metrics_or_the_threads()
    {
        await Task.WhenAll(Enumerable.Range(0, 200).Select(async i =>
        {
            PutRequest put = new() { Key = Key($"/prefix{i}/kind/key") };
            RawReply reply = await _member.Client.Grpc.CallRawAsync(HeaderBlock.Put, GrpcClient.Frame(put), headers: ("client-api-version", $"v{i}"));
            Assert.Equal("0", reply.GrpcStatus);
        }));
        await Eventually.TrueAsync("there are ten series of prefixes", async complaint =>
        {
            int series = (await _member.MetricsAsync()).Count(static line => line.StartsWith("tenet_prefix_calls_total{", StringComparison.Ordinal));
            return series == 10 || complaint.Note($"{series} series");
        });

        string[] labels = [.. (await _member.MetricsAsync()).SelectMany(static line => line.Split('{', ',', '}'))];
        string[] versions = [.. labels.Where(static label => label.StartsWith("client_api_version=", StringComparison.Ordinal)).Distinct()];
        Assert.Contains("client_api_version=\"other\"", versions);
        // "unknown" and "other" come on top.
        Assert.InRange(versions.Length, 64, 66);
        Assert.InRange(Directory.GetDirectories($"/proc/{_member.Server.ProcessId}/task").Length, 1, 100);
    }

    [Fact]
    public async Task Heads_of_HTTP_requests_have_a_largest_size()
    {
        string large = $"GET /version HTTP/1.1\r\nHost: x\r\nA: {new string('v', Mebibyte + 5000)}\r\n\r\n";
        Assert.StartsWith("431", await AskAsync(_member.Server.Port, large), StringComparison.Ordinal);
        Assert.StartsWith("431", await AskAsync(_member.PeerPort, large), StringComparison.Ordinal);
        string lines = string.Concat(Enumerable.Range(0, 10_000).Select(static i => $"A{i}: v\r\n"));
        Assert.StartsWith("431", await AskAsync(_member.Server.Port, $"GET /version HTTP/1.1\r\nHost: x\r\n{lines}\r\n"), StringComparison.Ordinal);
        Assert.StartsWith("414", await AskAsync(_member.Server.Port, $"GET /{new string('a', 8192)} HTTP/1.1\r\nHost: x\r\n\r\n"), StringComparison.Ordinal);
        await _member.AssertServesAsync();
    }

    [Fact]
    public async Task JSON_has_a_largest_size_and_depth()
    {
        int port = _member.Server.Port;
        string message = await PostAsync(port, "/v3/kv/put", $$"""{"key":"YQ==","value":"{{new string('A', 4_000_000)}}"}""");
        Assert.Matches("^429;.*\"code\":8.*grpc: received message larger than max", message);
        string body = await PostAsync(port, "/v3/kv/put", $$"""{"key":"YQ==","value":"{{new string('A', 9 * MessageBytesMax)}}""");
        Assert.Matches($"^429;.*\"code\":8.*gateway: a message in JSON is larger than max {8 * MessageBytesMax}", body);

        Assert.Matches("^400;.*\"code\":3.*exceeded max depth", await PostAsync(port, "/v3/kv/range", "{\"x\":" + new string('[', 10_001)));
        string nested = string.Concat(Enumerable.Repeat("""{"success":[{"request_txn":""", 600)) + "{}" + string.Concat(Enumerable.Repeat("}]}", 600));
        Assert.Matches("^400;.*\"code\":3.*exceeded max recursion depth", await PostAsync(port, "/v3/kv/txn", nested));
        await _member.AssertServesAsync();
    }

    [Fact]
    public async Task A_peers_question_has_a_largest_size()
    {
        Assert.StartsWith("413", await PostAsync(_member.PeerPort, "/leases", new string('x', 65 * 1024)), StringComparison.Ordinal);
        await _member.AssertServesAsync();
    }

    [Fact]
    [Trait("Run", "Long")]
    public async Task A_JSON_body_that_stops_loses_its_connection_after_a_minute()
    {
        using TcpClient connection = new();
        await connection.ConnectAsync(IPAddress.Loopback, _member.Server.Port);
        await connection.GetStream().WriteAsync("POST /v3/kv/put HTTP/1.1\r\nHost: x\r\nContent-Length: 100000\r\n\r\n{\"key\":"u8.ToArray());
        using CancellationTokenSource limit = new(TimeSpan.FromMinutes(1) + Eventually.Limit);
        Exception? end = await Record.ExceptionAsync(() => connection.GetStream().CopyToAsync(Stream.Null, limit.Token));
        Assert.True(end is null or IOException, $"the connection stays open: {end}");
        await _member.AssertServesAsync();
    }

    private static PutRequest PutOf(int valueBytes) => new() { Key = Key("size"), Value = ByteString.CopyFrom(new byte[valueBytes]) };

    private static Task<string> AskAsync(int port, string request) => RawHttp.AskAsync(port, Encoding.ASCII.GetBytes(request));

    private static Task<string> PostAsync(int port, string path, string body) => AskAsync(port, $"POST {path} HTTP/1.1\r\nHost: x\r\nContent-Length: {body.Length}\r\n\r\n{body}");

    /// <summary>The GOAWAY that a new connection gets for what it sends.</summary>
    private (ErrorCode Code, uint LastStream, string Text)? Dismissal(Action<Http2Caller> misuse)
    {
        using Http2Caller caller = Http2Caller.Open(_member.Uri);
        caller.ReadUntil(() => caller.SettingsAcknowledged > 0);
        try
        {
            misuse(caller);
        }
        catch (IOException)
        {
            // The member has closed the connection before all was sent.
        }

        caller.ReadUntil(() => caller.Goodbye is not null);
        return caller.Goodbye;
    }
}
