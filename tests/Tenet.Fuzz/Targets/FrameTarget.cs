using System.Net;
using Google.Protobuf;
using Tenet.Foundation.Metrics;
using Tenet.Foundation.Randomness;
using Tenet.Fuzz.Worlds;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.Mvccpb;
using Tenet.Rpc;
using Tenet.TestSupport.Http2;
using Tenet.TestSupport.Mutation;
using Tenet.Transport.InProcess;

namespace Tenet.Fuzz.Targets;

/// <summary>
/// Callers that do all that HTTP/2 allows, in any order, and some that do more. Whoever keeps to the rules gets every answer, and everybody
/// gets frames that keep to them.
/// </summary>
internal sealed class FrameTarget : FuzzTarget
{
    private const int Port = 2379;
    private const int LargeBytes = 100_000;

    private readonly InProcessHost _host = new InProcessNetwork().AddHost(IPAddress.Parse("10.0.0.1"));
    private readonly FindingsLog _log = new();
    private readonly GrpcServer _server;

    public FrameTarget() => _server = GrpcServer.StartAsync(new GrpcServerOptions
    {
        Listeners = [new RpcListener($"http://10.0.0.1:{Port}") { Host = _host }],
        Methods = [new UnaryMethod<RangeRequest, RangeResponse>(
            HeaderBlock.Range, ProtobufCodec<RangeRequest>.Instance, ProtobufCodec<RangeResponse>.Instance, static (request, _) => new(Answer(request)))],
        Metrics = new MetricRegistry(),
        Log = _log,
    }).GetAwaiter().GetResult();

    public override string Summary => "calls, cancellations, windows, settings and filling in any order, and damage";

    public override int CasesInTests => 500;

    public override void Run(SeededRandom random)
    {
        bool honest = random.Chance(0.5);
        using MemoryStream sent = new();
        using Http2Caller caller = new(new RecordedStream(_host.Connect("10.0.0.1", Port), sent));
        try
        {
            caller.SayHello();
            Play(random, caller, honest);
            uint last = caller.FreeStream;
            if (caller.InitialWindow < Http2Caller.DefaultWindow)
                caller.Settings((Setting.InitialWindowSize, Http2Caller.DefaultWindow));
            caller.Call(last);
            // A dishonest caller may have left calls open, or half a frame: for it only the end of something is awaited.
            if (honest)
                caller.ReadUntil(() => caller.Calls.Values.All(static call => !call.Awaited || call.IsOver));
            else
                caller.Dispose();
        }
        catch (IOException) when (!honest)
        {
            // Closed, as it deserves.
        }
        catch (Exception failure) when (failure is IOException or InvalidDataException)
        {
            throw FuzzFailedException.Of(failure.Message, sent.ToArray(), failure);
        }

        if (honest && caller.Calls.Where(static call => call.Value.Awaited && call.Value.ToString() != "answered").Select(static call => $"{call.Key} {call.Value}")
            .ToArray() is { Length: > 0 } unanswered)
            throw FuzzFailedException.Of($"{string.Join(", ", unanswered)}; {caller.Goodbye}", sent.ToArray());
        if (_log.Lines.Count > 0)
            throw FuzzFailedException.Of(string.Join('\n', _log.Lines), sent.ToArray());
    }

    protected override void Close() => _server.DisposeAsync().AsTask().GetAwaiter().GetResult();

    private static RangeResponse Answer(RangeRequest request) =>
        request.Key.Length == 5 ? new RangeResponse { Kvs = { new KeyValue { Value = ByteString.CopyFrom(new byte[LargeBytes]) } } } : new RangeResponse();

    private static void Play(SeededRandom random, Http2Caller caller, bool honest)
    {
        // Requests that still have something to say.
        List<(uint Stream, byte[] Unsent)> open = [];
        int pings = 2;
        for (int left = 1 + random.Next(40); left > 0 || open.Count > 0; left--)
        {
            int act = left > 0 ? random.Next(14) : 0;
            if (act < 5 && open.Count > 0)
            {
                int which = random.Next(open.Count);
                (uint stream, byte[] rest) = open[which];
                open.RemoveAt(which);
                int count = random.Next(rest.Length + 1);
                SendData(random, caller, stream, rest.AsSpan(0, count), last: count == rest.Length);
                if (count < rest.Length)
                    open.Add((stream, rest[count..]));
                continue;
            }

            switch (act)
            {
                case < 8:
                    uint next = caller.FreeStream + (uint)(2 * random.Next(3));
                    HeaderBlock block = random.Chance(0.3) ? new HeaderBlock().Indexed(3).Remembered(":path", HeaderBlock.Range).Remembered("content-type", "application/grpc") : HeaderBlock.Call();
                    caller.Headers(next, block.Field("x", new string('v', random.Next(random.Chance(0.9) ? 50 : 40_000))));
                    open.Add((next, (random.Chance(0.2) ? Http2Caller.LargeRange : Http2Caller.SmallRange).ToArray()));
                    break;
                case 8 when open.Count > 0:
                    caller.Cancel(open[^1].Stream, (ErrorCode)random.Next(14));
                    open.RemoveAt(open.Count - 1);
                    break;
                case 9:
                    caller.Settings((Setting.InitialWindowSize, (uint)random.Next(random.Chance(0.5) ? 100 : 200_000)), (Setting.HeaderTableSize, (uint)random.Next(8192)));
                    // Reopen the windows, so that none stays at zero.
                    caller.Settings((Setting.InitialWindowSize, Http2Caller.DefaultWindow + (uint)random.Next(1000)), (Setting.MaxFrameSize, (uint)(Frame.PayloadBytesMax + random.Next(100_000))));
                    break;
                case 10:
                    caller.GrowWindow(open.Count > 0 && random.Chance(0.7) ? open[0].Stream : 0, 1 + (uint)random.Next(1000));
                    break;
                case 11 when pings-- > 0:
                    caller.Ping(random.NextUInt64());
                    break;
                case 12:
                    caller.Frame((FrameType)(10 + random.Next(200)), (byte)random.Next(256), (uint)random.Next(9), new byte[random.Next(40)]);
                    break;
                case 13 when !honest:
                    byte[] bad = Frame.Bytes((FrameType)random.Next(11), (byte)random.Next(256), (uint)random.Next(9), new byte[random.Next(20)]);
                    caller.Send(ByteMutator.Damage(random, bad));
                    break;
            }
        }
    }

    private static void SendData(SeededRandom random, Http2Caller caller, uint stream, ReadOnlySpan<byte> data, bool last)
    {
        if (random.Chance(0.7))
        {
            caller.Data(stream, data, last);
            return;
        }

        byte filling = (byte)random.Next(256);
        caller.Frame(FrameType.Data, (byte)(Frame.Padded | (last ? Frame.EndStream : 0)), stream, [filling, .. data, .. new byte[filling]]);
    }
}
