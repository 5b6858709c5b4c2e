using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using Google.Protobuf;
using Tenet.Hosting.Tests.Access;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Etcdserverpb;
using Tenet.TestSupport.Http2;
using static Tenet.Hosting.Tests.Overload.LimitedMember;

namespace Tenet.Hosting.Tests.Overload;

/// <summary>A message is never split where a client would take the part for the whole.</summary>
public sealed class WholeMessageTests
{
    private const long Limit = 32 << 20;

    [Fact]
    public async Task Each_message_of_a_JSON_stream_is_one_chunk_even_if_it_is_larger_than_the_budget()
    {
        await using LimitedMember member = await StartAsync(Limit);
        using TcpClient caller = new(member.Uri.Host, member.Uri.Port) { ReceiveTimeout = (int)Eventually.Limit.TotalMilliseconds };
        using StreamReader answer = new(caller.GetStream());

        // A stream that has ended leaves the connection ready for the next request.
        Post(answer, "lease/keepalive", """{"ID":7}""");
        Assert.Contains("result", ReadChunk(answer));
        Assert.Empty(ReadChunk(answer));
        Post(answer, "watch", """{"create_request":{"key":"AA==","range_end":"AA==","prev_kv":true}}""");
        Assert.Contains("created", ReadChunk(answer));

        int[] sizes = [1, 3_000, 4_096, 20_000, 100_000, 1_500_000, .. Enumerable.Repeat(1_000_000, 9)];
        for (int i = 0; i < sizes.Length; i++)
        {
            await member.PutAsync($"k{i:00}", sizes[i]);
            Assert.Equal([sizes[i]], ValueSizes(ReadChunk(answer), "kv"));
        }

        await member.CallAsync<DeleteRangeResponse>(Routes.DeleteRange.Path, new DeleteRangeRequest { Key = Bytes("k"), RangeEnd = Bytes("l") });
        await Eventually.TrueAsync("the message begins", () => caller.Available > 0);
        Assert.InRange((await member.TopAsync()).MemoryHeldBytes, 0, 6 << 20);
        Assert.Equal(sizes, ValueSizes(ReadChunk(answer), "prev_kv"));
        await member.PutAsync("last", 2);
        Assert.Equal([2], ValueSizes(ReadChunk(answer), "kv"));
    }

    [Fact]
    public async Task An_answer_that_stays_unread_after_its_deadline_is_reset()
    {
        await using LimitedMember member = await StartAsync(Limit);
        for (int i = 0; i < 4; i++)
            await member.PutAsync($"k{i}", 300_000);
        using Http2Caller caller = Open(member.Uri, window: 1_000);

        // On a busy machine the deadline can pass before the answer begins.
        await Eventually.TrueAsync("an answer that has begun", () =>
        {
            CallView call = caller.ReadToEnd(Start(caller, HeaderBlock.Call().Field("grpc-timeout", "300m"), new RangeRequest { Key = Bytes("k"), RangeEnd = Bytes("l") }));
            Assert.Equal(call.DataBytes > 0 ? "reset Cancel" : "status 4", call.ToString());
            return call.DataBytes > 0;
        });
    }

    [Theory]
    [InlineData(false, "reset RefusedStream")]
    [InlineData(true, "reset Internal")]
    public async Task Only_a_call_that_has_written_nothing_is_reset_so_that_gRPC_repeats_it(bool writes, string end)
    {
        await using LimitedMember member = await StartAsync(Limit);
        await member.PutAsync("large", 500_000);
        TxnRequest txn = new() { Success = { new RequestOp { RequestRange = new() { Key = Bytes("large") } } } };
        if (writes)
            txn.Success.Add(new RequestOp { RequestPut = new() { Key = Bytes("small") } });
        using Http2Caller caller = Open(member.Uri, window: 1_000);
        uint[] calls = [.. Enumerable.Range(0, 40).Select(_ => Start(caller, HeaderBlock.Call(Routes.Txn.Path), txn))];
        IEnumerable<CallView> cut = calls.Select(call => caller[call]).Where(static call => call is { IsOver: true, DataBytes: > 0 });
        Assert.True(caller.ReadUntil(cut.Any));
        Assert.All(cut, call => Assert.Equal(end, call.ToString()));
    }

    [Theory]
    [InlineData(0, "status 14")]
    [InlineData(3, "reset RefusedStream")]
    [InlineData(5, "reset RefusedStream")]
    [InlineData(50, "reset RefusedStream")]
    public async Task A_stream_ends_with_trailers_only_between_two_messages(int bytesOfEvent, string end)
    {
        await using GuardedMember member = await GuardedMember.StartAsync();
        await member.AddUsersAsync();
        using Http2Caller caller = Open(new Uri(member.Running.Urls[0]), window: 5);
        uint watch = Start(caller, HeaderBlock.Call(HeaderBlock.Watch), new WatchRequest { CreateRequest = new() { Key = Bytes("key") } });
        Assert.True(caller.ReadUntil(() => caller[watch].DataBytes == 5));
        int more = caller[watch].Data.ToArray()[4] + bytesOfEvent;
        await member.PutAsync("key", new string('v', 100));
        caller.GrowWindow(watch, (uint)more);
        Assert.True(caller.ReadUntil(() => caller[watch].DataBytes == 5 + more));

        await member.EnableAsync();

        Assert.Equal(end, caller.ReadToEnd(watch).ToString());
    }

    private static Http2Caller Open(Uri member, uint window)
    {
        var caller = Http2Caller.Open(member, (Setting.InitialWindowSize, window));
        caller.Refills = false;
        caller.GrowWindow(0, 1 << 30);
        caller.ReadUntil(() => caller.SettingsAcknowledged > 0);
        return caller;
    }

    private static uint Start(Http2Caller caller, HeaderBlock head, IMessage request)
    {
        uint stream = caller.FreeStream;
        caller.Headers(stream, head);
        caller.Data(stream, GrpcClient.Frame(request));
        return stream;
    }

    private static void Post(StreamReader answer, string path, string body)
    {
        answer.BaseStream.Write(Encoding.ASCII.GetBytes($"POST /v3/{path} HTTP/1.1\r\nHost: localhost\r\nContent-Length: {body.Length}\r\n\r\n{body}"));
        List<string> head = [];
        while (answer.ReadLine() is { Length: > 0 } line)
            head.Add(line);
        Assert.Equal("HTTP/1.1 200 OK", head[0]);
        Assert.Contains("Transfer-Encoding: chunked", head);
    }

    private static string ReadChunk(StreamReader answer)
    {
        char[] chunk = new char[Convert.ToInt32(answer.ReadLine(), 16)];
        Assert.Equal(chunk.Length, answer.ReadBlock(chunk));
        Assert.Equal("", answer.ReadLine());
        return new string(chunk);
    }

    private static IEnumerable<int> ValueSizes(string message, string record) => JsonElement.Parse(message).GetProperty("result").GetProperty("events").EnumerateArray()
        .Select(change => change.GetProperty(record).GetProperty("value").GetBytesFromBase64().Length);
}
