using Google.Protobuf;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Tenetpb;
using Tenet.TestSupport.Http2;
using static Tenet.Hosting.Tests.Overload.LimitedMember;

namespace Tenet.Hosting.Tests.Overload;

/// <summary>One caller's load stays that caller's trouble, and the operator sees who it is.</summary>
public sealed class FairShareTests
{
    private const long Limit = 32 << 20;
    private const string Disconnect = "/tenetpb.Usage/Disconnect";

    [Fact]
    [Trait("Run", "Long")]
    public async Task An_unread_watch_holds_up_no_other_call_of_its_connection_and_shows_its_lag()
    {
        await using LimitedMember member = await StartAsync(Limit);
        for (int i = 0; i < 70; i++)
            await member.PutAsync($"/d/e/{i}", 1_000_000);
        using Http2Caller caller = Unread(member);
        WatchRequest create = new() { CreateRequest = new WatchCreateRequest { Key = Bytes("/d/e/"), RangeEnd = Bytes("/d/e0"), PrevKv = true } };
        uint watch = Start(caller, HeaderBlock.Watch, create, token: null);
        caller.ReadUntil(() => caller[watch].DataBytes > 0);
        await member.CallAsync<DeleteRangeResponse>("/etcdserverpb.KV/DeleteRange", new DeleteRangeRequest { Key = Bytes("/d/e/"), RangeEnd = Bytes("/d/e0") });
        caller.ReadUntil(() => caller[watch].DataBytes == Http2Caller.DefaultWindow);

        for (int i = 0; i < 2_000; i++)
            caller.Cancel(Start(caller, HeaderBlock.Range, new RangeRequest { Key = Bytes("x") }, token: null));
        for (int i = 0; i < 3; i++)
            Assert.Equal("answered", caller.ReadToEnd(Start(caller, HeaderBlock.Put, GrpcClient.Foo, token: null)).ToString());

        UsageRow row = Assert.Single((await member.TopAsync()).Prefixes, static row => row.Name == Bytes("/d/e/"));
        Assert.Equal((1, 4), (row.Watchers, row.WatchLag));
        Assert.InRange(row.MemoryBytes, 1, 2 << 20);
        caller.GrowWindow(watch, 1 << 30);
        Assert.True(caller.ReadUntil(() => caller[watch].DataBytes > 70_000_000));
    }

    [Fact]
    public async Task The_user_who_holds_the_most_is_shed_and_another_users_slow_answer_arrives_whole()
    {
        await using LimitedMember member = await StartAsync(Limit);
        await member.PutAsync("/big/value", 500_000);
        string[] tokens = await member.AddUsersAsync("greedy", "modest");
        RangeRequest get = new() { Key = Bytes("/big/value") };
        using Http2Caller modest = Unread(member);
        uint slow = Start(modest, HeaderBlock.Range, get, tokens[1]);
        modest.ReadUntil(() => modest[slow].DataBytes == Http2Caller.DefaultWindow);

        using Http2Caller greedy = Unread(member);
        uint[] calls = [.. Enumerable.Range(0, 60).Select(_ => Start(greedy, HeaderBlock.Range, get, tokens[0]))];
        Assert.True(greedy.ReadUntil(() => calls.Count(call => greedy[call].IsOver) >= 20));
        foreach (CallView shed in calls.Select(call => greedy[call]).Where(static call => call.IsOver))
            Assert.Equal(shed.DataBytes > 0 ? "reset RefusedStream" : "status 14", shed.ToString());

        Assert.Equal(500_000, Assert.Single((await member.TryAsync(HeaderBlock.Range, get, tokens[1])).Messages<RangeResponse>()).Kvs[0].Value.Length);
        modest.GrowWindow(slow, 1 << 20);
        Assert.Equal("answered", modest.ReadToEnd(slow).ToString());
        Assert.Contains("client=user:greedy", await member.Log.LineAsync("memory is short"));
        TopResponse top = await member.TopAsync();
        Assert.Equal(["user:greedy"], top.Callers.Where(static row => row.ShedCalls > 0).Select(static row => row.Name.ToStringUtf8()));
        Assert.Contains(top.Recent, static call => (call.Caller.ToStringUtf8(), call.Key.ToStringUtf8(), call.Code) == ("user:greedy", "/big/value", 14));
    }

    [Fact]
    [Trait("Run", "Long")]
    public async Task Callers_that_read_promptly_all_get_their_answers_however_much_they_ask_at_once()
    {
        await using LimitedMember member = await StartAsync(Limit);

        await Task.WhenAll(Enumerable.Range(0, 60).Select(i => member.PutAsync($"k{i % 4}", 1_000_000)));
        RangeResponse[] answers = await Task.WhenAll(Enumerable.Range(0, 60).Select(
            i => member.CallAsync<RangeResponse>(HeaderBlock.Range, new RangeRequest { Key = Bytes("k0"), RangeEnd = i % 2 == 0 ? ByteString.Empty : Bytes("k2") })));

        Assert.Equal(90, answers.Sum(static answer => answer.Kvs.Count(static kv => kv.Value.Length == 1_000_000)));
    }

    [Theory]
    [InlineData(5)]
    [InlineData(5_000)]
    [InlineData(16_384)]
    public async Task A_request_that_is_still_arriving_holds_no_more_than_its_window(int firstFrame)
    {
        const int Calls = 40, Sent = 64_000, CallBytes = 8 << 10;
        await using LimitedMember member = await StartAsync(Limit);
        byte[] put = GrpcClient.Frame(new PutRequest { Key = Bytes("k"), Value = ByteString.CopyFrom(new byte[Sent]) });
        using var caller = Http2Caller.Open(member.Uri);
        long before = await HeldAsync(ping: 1);

        for (int i = 0; i < Calls; i++)
        {
            uint stream = caller.FreeStream;
            caller.Headers(stream, HeaderBlock.Call(HeaderBlock.Put));
            foreach (byte[] frame in put[firstFrame..Sent].Chunk(16_384).Prepend(put[..firstFrame]))
                caller.Data(stream, frame, last: false);
        }

        Assert.InRange((await HeldAsync(ping: 2) - before) / Calls, Sent, Http2Caller.DefaultWindow + CallBytes);

        async Task<long> HeldAsync(ulong ping)
        {
            caller.Ping(ping);
            Assert.True(caller.ReadUntil(() => caller.PingsAnswered.Contains(ping)));
            return (await member.TopAsync()).MemoryHeldBytes;
        }
    }

    [Fact]
    public async Task Only_root_sees_callers_and_closes_their_connections_and_their_memory_comes_back()
    {
        await using LimitedMember member = await StartAsync(Limit);
        await member.PutAsync("/big/value", 500_000);
        string token = (await member.AddUsersAsync("alice"))[0];
        DisconnectRequest request = new() { Caller = Bytes("user:alice") };
        using Http2Caller alice = Unread(member);
        uint read = Start(alice, HeaderBlock.Range, new RangeRequest { Key = Bytes("/big/value") }, token);
        uint watch = Start(alice, HeaderBlock.Watch, new WatchRequest { CreateRequest = new WatchCreateRequest { Key = Bytes("/big/value"), StartRevision = 1 } }, token);
        alice.ReadUntil(() => alice[read].DataBytes + alice[watch].DataBytes == 2 * Http2Caller.DefaultWindow);
        UsageRow row = await RowAsync();
        Assert.Equal((2, 2, 1, 1), (row.Calls, row.OpenCalls, row.Watchers, row.Connections));
        Assert.True(row is { MemoryBytes: > 800_000, SentBytes: > 1_000_000, ReceivedBytes: > 20, CpuNanos: > 0 }, row.ToString());

        Assert.Equal(1, (await member.CallAsync<DisconnectResponse>(Disconnect, request)).Connections);

        Assert.False(alice.ReadUntil(static () => false));
        await Eventually.TrueAsync("the memory is back", async complaint => await RowAsync() is { MemoryBytes: 0, Connections: 0, Calls: 2 } || complaint.Note($"{await RowAsync()}"));
        Assert.InRange((await member.TopAsync()).MemoryHeldBytes, 1, 100_000);
        (await member.TryAsync("/tenetpb.Usage/Top", new TopRequest(), token)).IsRefusal(StatusCode.PermissionDenied, "etcdserver: permission denied");
        (await member.TryAsync(Disconnect, request, token)).IsRefusal(StatusCode.PermissionDenied, "etcdserver: permission denied");
        Assert.Equal(StatusCode.InvalidArgument, (await member.TryAsync("/tenetpb.Usage/Top", new TopRequest(), null)).Code);
        using HttpClient http = new();
        string metrics = await http.GetStringAsync(new Uri(member.Uri, "/metrics"));
        Assert.Contains("tenet_caller_calls_total{caller=\"hidden-", metrics);
        Assert.DoesNotContain("alice", metrics);
        Assert.DoesNotContain("/big/", metrics);

        async Task<UsageRow> RowAsync() => Assert.Single((await member.TopAsync()).Callers, row => row.Name == request.Caller);
    }

    [Fact]
    public async Task Any_number_of_prefixes_gives_few_series_and_their_bytes_stay_text()
    {
        await using LimitedMember member = await StartAsync(Limit);
        byte[] strange = [.. "/\"}\n\u001b\\"u8, 0xff, .. "/key"u8];
        for (int i = 0; i < 3_000; i += 100)
        {
            await Task.WhenAll(Enumerable.Range(i, 100).Select(n => member.CallAsync<RangeResponse>(HeaderBlock.Range, new RangeRequest { Key = Bytes($"/p{n}/key") })));
            await member.CallAsync<PutResponse>(HeaderBlock.Put, new PutRequest { Key = ByteString.CopyFrom(strange), Value = ByteString.CopyFrom(new byte[100_000]) });
        }

        using HttpClient http = new();
        string[] lines = (await http.GetStringAsync(new Uri(member.Uri, "/metrics"))).Split('\n');

        Assert.Equal(10, lines.Count(static line => line.StartsWith("tenet_prefix_calls_total{", StringComparison.Ordinal)));
        Assert.Contains(lines, static line => line.StartsWith("""tenet_prefix_received_bytes_total{prefix="/\"}\\x0a\\x1b\\x5c\\xff/"} """, StringComparison.Ordinal));
        TopResponse top = await member.TopAsync();
        Assert.InRange(top.Prefixes.Count, 500, 1_025);
        Assert.Equal(3_030, top.Prefixes.Sum(static row => row.Calls));
    }

    /// <summary>A connection that reads its socket, but opens no stream's window.</summary>
    private static Http2Caller Unread(LimitedMember member)
    {
        var caller = Http2Caller.Open(member.Uri);
        caller.Refills = false;
        caller.GrowWindow(0, 1 << 30);
        return caller;
    }

    private static uint Start(Http2Caller caller, string path, IMessage request, string? token)
    {
        uint stream = caller.FreeStream;
        caller.Headers(stream, token is null ? HeaderBlock.Call(path) : HeaderBlock.Call(path).Field("token", token));
        caller.Data(stream, GrpcClient.Frame(request), last: path != HeaderBlock.Watch);
        return stream;
    }
}
