using Google.Protobuf;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Mvccpb;
using Tenet.Rpc.Tests.Limits;
using Tenet.Rpc.Tests.Support;
using Tenet.TestSupport.Http2;

namespace Tenet.Rpc.Tests.Http2;

/// <summary>Callers that mean harm end their own connection and nothing else. Alone, because it looks at the memory of the process.</summary>
[Collection(nameof(ConnectionLimitTests.Alone))]
public sealed class AbuseTests
{
    private const int Mebibyte = 1 << 20;

    private static readonly byte[] Call = HeaderBlock.Call(HeaderBlock.Watch).ToArray();

    /// <summary>What is sent again and again, after a call has been opened on stream 1 and headers begun on stream 3 where the name says so.</summary>
    private static readonly Dictionary<string, Func<uint, byte[]>> Floods = new()
    {
        ["settings"] = static _ => Frame.Bytes(FrameType.Settings, 0, 0, [0, 3, 0, 0, 0, 1]),
        ["settings of nothing"] = static _ => Frame.Bytes(FrameType.Settings, 0, 0, []),
        ["acknowledgements"] = static _ => Frame.Bytes(FrameType.Settings, Frame.Ack, 0, []),
        ["pings"] = static _ => Frame.Bytes(FrameType.Ping, 0, 0, new byte[8]),
        ["answers to pings"] = static _ => Frame.Bytes(FrameType.Ping, Frame.Ack, 0, new byte[8]),
        ["priorities"] = static _ => Frame.Bytes(FrameType.Priority, 0, 1, new byte[5]),
        ["unknown frames"] = static _ => Frame.Bytes((FrameType)0x77, 0, 0, []),
        ["data of nothing"] = static _ => Frame.Bytes(FrameType.Data, 0, 1, []),
        ["data of nothing but filling"] = static _ => Frame.Bytes(FrameType.Data, Frame.Padded, 1, [0]),
        ["window changes of the connection"] = static _ => Frame.Bytes(FrameType.WindowUpdate, 0, 0, [0, 0, 0, 1]),
        ["window changes of a stream"] = static _ => Frame.Bytes(FrameType.WindowUpdate, 0, 1, [0, 0, 0, 1]),
        ["continuations of nothing"] = static _ => Frame.Bytes(FrameType.Continuation, 0, 3, []),
        ["continuations without end"] = static _ => Frame.Bytes(FrameType.Continuation, 0, 3, new HeaderBlock().Field("a", new string('b', 5000)).ToArray()),
        ["calls that are refused"] = static number => Frame.Bytes(FrameType.Headers, Frame.EndHeaders, 5 + 2 * number, new HeaderBlock().Field("A", "").ToArray()),
        ["calls that make the server reset them"] = static number =>
            [.. Frame.Bytes(FrameType.Headers, Frame.EndHeaders, 5 + 2 * number, Call), .. Frame.Bytes(FrameType.WindowUpdate, 0, 5 + 2 * number, new byte[4])],
    };

    public static TheoryData<string> FloodNames { get; } = [.. Floods.Keys];

    [Theory]
    [MemberData(nameof(FloodNames))]
    [Trait("Run", "Long")]
    public async Task A_flood_ends_its_connection_and_nothing_else(string flood)
    {
        const int FramesMax = 2_000_000;
        await using TestServer server = await TestServer.StartAsync([TestServer.Put(), .. RuleTests.Methods]);
        using GrpcClient other = new(server.Uri);
        (await other.PutAsync()).IsOk();
        long before = GC.GetTotalMemory(forceFullCollection: true);
        using Http2Caller caller = Http2Caller.Open(server.Uri);
        caller.ReadUntil(() => caller.SettingsAcknowledged > 0);
        caller.Refills = false;
        caller.Watch(1);
        if (flood.StartsWith("continuations", StringComparison.Ordinal))
            caller.Frame(FrameType.Headers, 0, 3);
        Task flooding = Task.Run(() =>
        {
            Send(caller, Floods[flood], FramesMax);
            caller.EndSending();
        });
        Task<bool> reading = Task.Run(() => caller.ReadUntil(() => caller.Goodbye is not null));
        while (!reading.IsCompleted)
            (await other.PutAsync()).IsOk();
        Assert.InRange(GC.GetTotalMemory(forceFullCollection: true) - before, long.MinValue, 64 * Mebibyte);
        Assert.Equal(ErrorCode.EnhanceYourCalm, caller.Goodbye?.Code);
        await flooding.WaitAsync(TestServer.MaxWait);
        (await other.PutAsync()).IsOk();
        Assert.Empty(server.Log.Lines);
    }

    [Fact]
    [Trait("Run", "Long")]
    public async Task A_client_that_reads_a_long_answer_may_widen_its_windows_as_often_as_it_likes()
    {
        const int Pieces = 6_000;
        await using TestServer server = await TestServer.StartAsync(TestServer.Snapshot(static async (_, responses, call) =>
        {
            SnapshotResponse piece = new() { Blob = ByteString.CopyFrom(new byte[32 * 1024]) };
            for (int i = 0; i < Pieces; i++)
                await responses.WriteAsync(piece, call.Cancellation);
        }));
        using Http2Caller caller = Http2Caller.Open(server.Uri);
        caller.Headers(1, HeaderBlock.Call("/etcdserverpb.Maintenance/Snapshot"));
        caller.Data(1, [0, 0, 0, 0, 0]);
        // Two changes for each frame of 16 KiB.
        Assert.Equal("answered", caller.ReadToEnd(1).ToString());
        Assert.InRange(caller[1].DataBytes, Pieces * 32 * 1024, int.MaxValue);
    }

    [Fact]
    public async Task Headers_that_unfold_to_gigabytes_are_given_up_early()
    {
        await using TestServer server = await TestServer.StartAsync([TestServer.Put(), .. RuleTests.Methods]);
        using GrpcClient other = new(server.Uri);
        (await other.PutAsync()).IsOk();
        using Http2Caller caller = Http2Caller.Open(server.Uri);
        caller.Call(1, HeaderBlock.Call().Remembered("x", new string('v', 4000)));
        Assert.Equal("answered", caller.ReadToEnd(1).ToString());
        HeaderBlock bomb = HeaderBlock.Call();
        for (int i = 0; i < Mebibyte; i++)
            bomb.Indexed(62);
        long before = GC.GetTotalAllocatedBytes();
        try
        {
            caller.Headers(3, bomb);
        }
        catch (IOException)
        {
            // Given up in the middle.
        }

        caller.ReadUntil(() => caller[3].IsOver || caller.Goodbye is not null);
        Assert.InRange(GC.GetTotalAllocatedBytes() - before, 0, 100 * Mebibyte);
        (await other.PutAsync()).IsOk();
        Assert.Empty(server.Log.Lines);
    }

    [Fact]
    public async Task A_client_that_opens_streams_and_does_not_read_gets_only_what_its_buffers_hold()
    {
        const int Streams = 100;
        long produced = 0;
        await using TestServer server = await TestServer.StartAsync(TestServer.Put(), Pieces(() => Interlocked.Add(ref produced, 32 * 1024)));
        using GrpcClient other = new(server.Uri);
        using Http2Caller caller = Http2Caller.Open(server.Uri, (Setting.InitialWindowSize, int.MaxValue));
        caller.GrowWindow(0, int.MaxValue - Http2Caller.DefaultWindow);
        for (uint i = 0; i < Streams; i++)
        {
            caller.Headers(2 * i + 1, HeaderBlock.Call("/etcdserverpb.Maintenance/Snapshot"));
            caller.Data(2 * i + 1, [0, 0, 0, 0, 0]);
        }

        // The producers count as blocked when they produce nothing during many calls of another client.
        for (long seen = -1; seen != Interlocked.Read(ref produced);)
        {
            seen = Interlocked.Read(ref produced);
            for (int i = 0; i < 200; i++)
                (await other.PutAsync()).IsOk();
        }

        // The system's own buffers take up to ten; each stream may have some more.
        Assert.InRange(produced, 1, 32 * Mebibyte);
    }

    [Fact]
    public async Task A_client_that_sends_more_than_the_window_allows_is_stopped()
    {
        await using TestServer server = await TestServer.StartAsync(TestServer.Put(), TestServer.Watch(static (_, _, call) => Task.Delay(Timeout.Infinite, call.Cancellation)));
        using GrpcClient other = new(server.Uri);
        (await other.PutAsync()).IsOk();
        long before = GC.GetTotalMemory(forceFullCollection: true);
        using Http2Caller caller = Http2Caller.Open(server.Uri);
        caller.Headers(1, HeaderBlock.Call(HeaderBlock.Watch));
        byte[] piece = new byte[Frame.PayloadBytesMax];
        Task flooding = Task.Run(() => Send(caller, _ => Frame.Bytes(FrameType.Data, 0, 1, piece), 10_000));
        caller.ReadUntil(() => caller[1].IsOver || caller.Goodbye is not null);
        Assert.Equal(ErrorCode.FlowControl, caller.Goodbye?.Code ?? caller[1].Reset);
        Assert.InRange(GC.GetTotalMemory(forceFullCollection: true) - before, long.MinValue, 16 * Mebibyte);
        caller.Dispose();
        await flooding.WaitAsync(TestServer.MaxWait);
        (await other.PutAsync()).IsOk();
    }

    [Fact]
    public async Task An_event_and_a_put_overtake_the_megabytes_of_a_range_on_their_connection()
    {
        const int Large = 48 * Mebibyte;
        ByteString value = ByteString.CopyFrom(new byte[Large]);
        await using TestServer server = await TestServer.StartAsync(
            TestServer.Put(),
            TestServer.EchoWatch(),
            TestServer.Unary<RangeRequest, RangeResponse>(HeaderBlock.Range, (_, _) => new(new RangeResponse { Kvs = { new KeyValue { Value = value } } })));
        using Http2Caller caller = Http2Caller.Open(server.Uri, (Setting.InitialWindowSize, int.MaxValue));
        caller.GrowWindow(0, int.MaxValue - Http2Caller.DefaultWindow);
        caller.Refills = false;
        caller.Watch(1);
        int created = caller[1].DataBytes;
        caller.Call(3);
        caller.ReadUntil(() => caller[3].DataBytes > Mebibyte);
        caller.Data(1, [0, 0, 0, 0, 5, 10, 3, 10, 1, (byte)'k'], last: false);
        caller.Headers(5, HeaderBlock.Call(HeaderBlock.Put));
        caller.Data(5, GrpcClient.Frame(GrpcClient.Foo));
        caller.ReadUntil(() => caller[1].DataBytes > created && caller[5].IsOver);
        Assert.Equal("answered", caller[5].ToString());
        // What lay in the system's buffers when they were asked for.
        Assert.InRange(caller[3].DataBytes, Mebibyte, 16 * Mebibyte);
        Assert.Equal("answered", caller.ReadToEnd(3).ToString());
        Assert.InRange(caller[3].DataBytes, Large, Large + 100);
    }

    private static Method Pieces(Action made) => TestServer.Snapshot(async (_, responses, call) =>
    {
        SnapshotResponse piece = new() { Blob = ByteString.CopyFrom(new byte[32 * 1024]) };
        while (true)
        {
            await responses.WriteAsync(piece, call.Cancellation);
            made();
        }
    });

    /// <summary>Sends a frame again and again, many in a piece.</summary>
    private static void Send(Http2Caller caller, Func<uint, byte[]> frame, int count)
    {
        const int PieceBytes = 64 * 1024;
        using MemoryStream piece = new();
        try
        {
            for (uint i = 0; i < count; i++)
            {
                piece.Write(frame(i));
                if (piece.Length < PieceBytes)
                    continue;
                caller.Send(piece.GetBuffer().AsSpan(0, (int)piece.Length));
                piece.SetLength(0);
            }
        }
        catch (Exception failure) when (failure is IOException or ObjectDisposedException)
        {
            // The server has had enough, or the test.
        }
    }
}
