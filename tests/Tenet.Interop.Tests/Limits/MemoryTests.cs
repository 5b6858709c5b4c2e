using System.Buffers.Binary;
using System.Globalization;
using System.IO.Compression;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Google.Protobuf;
using Tenet.Interop.Tests.Wire;
using Tenet.Protocol.Etcdserverpb;
using Tenet.TestSupport.Http2;
using static Tenet.Interop.Tests.Limits.LimitedMember;

namespace Tenet.Interop.Tests.Limits;

/// <summary>A member with 512 MiB gives answers of any size to callers that read, and takes memory back from those that do not.</summary>
[Collection(nameof(SharedMember))]
public sealed class MemoryTests(SharedMember shared)
{
    private const string Txn = "/etcdserverpb.KV/Txn";
    private const string IsShort = "this member is short of memory";

    private readonly LimitedMember _member = shared.Member;

    [Fact]
    public async Task An_answer_that_is_larger_than_the_memory_limit_arrives_whole()
    {
        const int Ranges = 15;
        using HttpRequestMessage request = GrpcClient.Request(Txn, new ByteArrayContent(GrpcClient.Frame(Repeated(Ranges))));
        using HttpResponseMessage response = await _member.Client.Grpc.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        using Stream body = await response.Content.ReadAsStreamAsync();
        byte[] buffer = new byte[Mebibyte];
        await body.ReadExactlyAsync(buffer.AsMemory(0, 5));
        long announced = BinaryPrimitives.ReadInt32BigEndian(buffer.AsSpan(1));
        long arrived = 0;
        for (int read; (read = await body.ReadAsync(buffer)) > 0;)
            arrived += read;

        Assert.Equal((0, ""), GrpcClient.StatusOf(response));
        Assert.Equal(announced, arrived);
        Assert.InRange(arrived, Ranges * SharedMember.LargeKeys * SharedMember.LargeBytes, int.MaxValue);
        await _member.AssertServesAsync();
    }

    [Fact]
    [Trait("Run", "Long")]
    public async Task A_range_that_is_larger_than_the_heap_arrives_whole_also_as_JSON()
    {
        // With 64 MiB, so that the test can keep what arrives.
        const int Keys = 55;
        await using LimitedMember small = await StartAsync(64);
        for (int i = 0; i < Keys; i++)
            await small.PutAsync($"large/{i:d2}", SharedMember.LargeBytes);
        AssertLarge(Keys, (await small.Client.RangeAsync(Below("large"))).Value);

        using StringContent all = new("""{"key":"AA==","range_end":"AA=="}""");
        using HttpClient http = new();
        using HttpResponseMessage response = await http.PostAsync(new Uri(small.Uri, "/v3/kv/range"), all);
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        using JsonDocument json = JsonDocument.Parse(await response.Content.ReadAsByteArrayAsync());
        IEnumerable<int> lengths = json.RootElement.GetProperty("kvs").EnumerateArray().Select(static pair => pair.GetProperty("value").GetBytesFromBase64().Length);
        Assert.Equal(Enumerable.Repeat(SharedMember.LargeBytes, Keys), lengths);
        await small.AssertServesAsync();
    }

    [Fact]
    [Trait("Run", "Long")]
    public async Task An_answer_of_more_than_2_GiB_is_refused()
    {
        GrpcReply<TxnResponse> reply = await _member.Client.TxnAsync(Repeated(64));
        AssertRefused(reply, 8, "grpc: trying to send message larger than max (");
        Assert.EndsWith($" vs. {int.MaxValue})", reply.Text, StringComparison.Ordinal);
        await _member.AssertServesAsync();
    }

    [Theory]
    [InlineData(30, true)]
    [InlineData(SharedMember.LargeKeys, false)]
    public async Task An_answer_is_compressed_only_up_to_a_quarter_of_the_budget(int keys, bool isCompressed)
    {
        RangeRequest range = Below("large");
        range.Limit = keys;
        using HttpRequestMessage request = GrpcClient.Request(HeaderBlock.Range, new ByteArrayContent(GrpcClient.Frame(range)), ("grpc-encoding", "gzip"));
        using HttpResponseMessage response = await _member.Client.Grpc.Http.SendAsync(request);
        byte[] body = await response.Content.ReadAsByteArrayAsync();
        Assert.Equal((0, ""), GrpcClient.StatusOf(response));
        Assert.Equal(isCompressed, body[0] == 1);
        using MemoryStream message = new(body, 5, body.Length - 5);
        using GZipStream unpacked = new(message, CompressionMode.Decompress);
        AssertLarge(keys, RangeResponse.Parser.ParseFrom(isCompressed ? unpacked : message));
        await _member.AssertServesAsync();
    }

    [Theory]
    [InlineData(16_000, 9_000)]
    [InlineData(1_000_000, 200)]
    [Trait("Run", "Long")]
    public async Task Unread_answers_beyond_the_budget_end_and_a_modest_caller_keeps_its_own(int valueBytes, int calls)
    {
        // The metric adds what calls hold within their connections' slots, and the last calls of the previous test may still be ending.
        await Eventually.TrueAsync("the budget of an idle member", async _ => await _member.MetricAsync("tenet_memory_budget_bytes") is >= 127 * Mebibyte and <= 128 * Mebibyte);
        await _member.PutAsync("unread", valueBytes);
        using Http2Caller modest = OpenFromAnotherAddress();
        Ask(modest, 1, Serializable("unread"));
        modest.ReadUntil(() => modest[1].DataBytes > 0);

        using (Http2Caller greedy = _member.OpenWithWindow(1))
        {
            AskOften(greedy, calls, Serializable("unread"));
            AssertCutOff(FirstToEnd(greedy), IsShort);
            await _member.AssertServesAsync();
            AssertLarge(SharedMember.LargeKeys, (await _member.Client.RangeAsync(Below("large"))).Value);
        }

        modest.Refills = true;
        modest.GrowWindow(1, Mebibyte);
        Assert.Equal("answered", modest.ReadToEnd(1).ToString());
        Assert.InRange(modest[1].DataBytes, valueBytes, valueBytes + 100);
        await AssertRecoversAsync();
    }

    [Fact]
    public async Task Requests_that_stall_beyond_the_budget_end_and_a_whole_one_gets_its_turn()
    {
        byte[] beginning = GrpcClient.Frame(new PutRequest { Key = Key("half"), Value = ByteString.CopyFrom(new byte[1_500_000]) })[..1000];
        using (Http2Caller greedy = _member.OpenWithWindow(Http2Caller.DefaultWindow))
        {
            for (uint stream = 1; stream < 300; stream += 2)
            {
                greedy.Headers(stream, HeaderBlock.Call(HeaderBlock.Put));
                greedy.Data(stream, beginning, last: false);
            }

            AssertEnded(FirstToEnd(greedy), 14, IsShort);
            await _member.PutAsync("whole", 1_500_000);
        }

        await AssertRecoversAsync();
    }

    [Fact]
    [Trait("Run", "Long")]
    public async Task Small_calls_of_the_largest_holder_end_too_at_a_quarter_above_the_budget()
    {
        // Each of these holds too little to be ended for its stall.
        await _member.PutAsync("small", 7_000);
        using (Http2Caller greedy = _member.OpenWithWindow(1))
        {
            AskOften(greedy, 26_000, Serializable("small"));
            AssertCutOff(FirstToEnd(greedy), IsShort);
            await _member.AssertServesAsync();
        }

        await AssertRecoversAsync();
    }

    [Fact]
    public async Task A_compaction_cuts_off_an_answer_that_is_not_read()
    {
        using Http2Caller caller = _member.OpenWithWindow(Http2Caller.DefaultWindow);
        Ask(caller, 1, Below("large"));
        caller.ReadUntil(() => caller[1].DataBytes > 0);
        long revision = (await _member.Client.PutAsync("later", "1")).Value.Header.Revision;
        Assert.Equal(0, (await _member.Client.CompactAsync(revision)).Status);
        AssertCutOff(caller.ReadToEnd(1), "the answer was cut off");
        await _member.AssertServesAsync();
    }

    [Fact]
    public async Task Unread_streams_hold_one_record_each_and_hold_up_no_other()
    {
        const int Streams = 20;
        using (Http2Caller caller = _member.OpenWithWindow(1))
        {
            AskOften(caller, Streams, Below("large"));
            caller.ReadUntil(() => caller.Calls.Values.All(static call => call.DataBytes > 0));
            Assert.InRange(await _member.MetricAsync("tenet_memory_held_bytes"), 0, Streams * 2 * SharedMember.LargeBytes);
            caller.GrowWindow(1, 1 << 30);
            Assert.Equal("answered", caller.ReadToEnd(1).ToString());
            Assert.Equal(Streams - 1, caller.Calls.Values.Count(static call => !call.IsOver));
        }

        await AssertRecoversAsync();
    }

    private static RangeRequest Serializable(string key) => new() { Key = Key(key), Serializable = true };

    private static TxnRequest Repeated(int ranges) => new() { Success = { Enumerable.Range(0, ranges).Select(static _ => new RequestOp { RequestRange = Below("large") }) } };

    private static void AssertLarge(int keys, RangeResponse response)
    {
        Assert.Equal(Enumerable.Range(0, keys).Select(static i => $"large/{i:d2}"), response.Kvs.Select(static pair => pair.Key.ToStringUtf8()));
        Assert.All(response.Kvs, static pair => Assert.Equal((SharedMember.LargeBytes, false), (pair.Value.Length, pair.Value.Span.ContainsAnyExcept((byte)'x'))));
    }

    private static void Ask(Http2Caller caller, uint stream, RangeRequest request)
    {
        caller.Headers(stream, HeaderBlock.Call());
        caller.Data(stream, GrpcClient.Frame(request));
    }

    private static void AskOften(Http2Caller caller, int calls, RangeRequest request)
    {
        for (uint i = 0; i < calls; i++)
        {
            Ask(caller, 2 * i + 1, request);
            if (i % 500 != 499)
                continue;
            // The socket is read, so that only the windows of the streams hold the member up.
            int acknowledged = caller.SettingsAcknowledged;
            caller.Settings();
            Assert.True(caller.ReadUntil(() => caller.SettingsAcknowledged > acknowledged), $"closed after {i} calls: {caller.Goodbye}");
        }
    }

    private static CallView FirstToEnd(Http2Caller caller)
    {
        CallView? ended = caller.Calls.Values.FirstOrDefault(static call => call.IsOver);
        while (ended is null && caller.Read() is { } frame)
            ended = caller.Calls.GetValueOrDefault(frame.Stream) is { IsOver: true } call ? call : null;
        return ended ?? throw new IOException($"the connection was closed: {caller.Goodbye}");
    }

    /// <summary>Without a login, the address is the caller.</summary>
    private Http2Caller OpenFromAnotherAddress()
    {
        Socket socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { ReceiveTimeout = (int)Http2Caller.MaxWait.TotalMilliseconds };
        socket.Bind(new IPEndPoint(IPAddress.Parse("127.0.0.2"), 0));
        socket.Connect(IPAddress.Loopback, _member.Server.Port);
        Http2Caller caller = new(new NetworkStream(socket, ownsSocket: true)) { Refills = false };
        caller.SayHello((Setting.InitialWindowSize, 1));
        caller.ReadUntil(() => caller.SettingsAcknowledged > 0);
        return caller;
    }

    private async Task AssertRecoversAsync()
    {
        await Eventually.TrueAsync("the memory is given back", async complaint =>
        {
            double held = await _member.MetricAsync("tenet_memory_held_bytes");
            return held < Mebibyte || complaint.Note(held.ToString(CultureInfo.InvariantCulture));
        });
        await _member.AssertServesAsync();
    }
}
