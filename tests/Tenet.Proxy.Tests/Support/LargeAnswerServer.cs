using System.Buffers;
using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Foundation.Logging;
using Tenet.Foundation.Metrics;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Rpc;

namespace Tenet.Proxy.Tests.Support;

/// <summary>A server that answers a range or a put with as many bytes as its limit or lease says, and counts them; a proxy in front of it; and a caller of the proxy.</summary>
internal sealed class LargeAnswerServer : IAsyncDisposable
{
    private GrpcServer? _server;
    private ClientInvoker? _servers;
    private GrpcProxy? _proxy;
    private long _produced;
    private int _open;

    public static EtcdError CutOff { get; } = new(StatusCode.Unavailable, "the answer was cut off");

    public Channel Client { get; private set; } = null!;

    public long Produced => Volatile.Read(ref _produced);

    public int OpenAnswers => Volatile.Read(ref _open);

    /// <summary>An answer fails when this many bytes have been produced.</summary>
    public long FailsAt { get; set; } = long.MaxValue;

    public static async Task<LargeAnswerServer> StartAsync(string prefix = "")
    {
        LargeAnswerServer bed = new();
        UnaryMethod<RangeRequest, RangeResponse> range = new(KvMethods.Range.Path, KvMethods.Range.RequestCodec, KvMethods.Range.ResponseCodec, static (_, _) => default)
        {
            CursorHandler = (request, _) => ValueTask.FromResult(
                request.Limit == 0 ? new Answer<RangeResponse>(new RangeResponse { Count = 7 }) : new Answer<RangeResponse>(null, new Filler(bed, request.Limit))),
        };
        UnaryMethod<PutRequest, PutResponse> put = new(KvMethods.Put.Path, KvMethods.Put.RequestCodec, KvMethods.Put.ResponseCodec, static (_, _) => default)
        {
            CursorHandler = (request, _) => ValueTask.FromResult(new Answer<PutResponse>(null, new Filler(bed, request.Lease))),
        };
        bed._server = await GrpcServer.StartAsync(
            new GrpcServerOptions { Listeners = [new RpcListener("http://127.0.0.1:0")], Methods = [range, put], Metrics = new MetricRegistry(), Log = NoLog.Instance }, CancellationToken.None);
        bed._servers = new ClientInvoker(new TenetClientOptions { Endpoints = [bed._server.Urls[0]] });
        bed._proxy = await GrpcProxy.StartAsync(
            new GrpcProxyOptions { ListenUrl = "http://127.0.0.1:0", Namespace = prefix, ServerMetrics = static _ => Task.FromResult(ReadOnlyMemory<byte>.Empty) }, bed._servers);
        bed.Client = new Channel(bed._proxy.Urls[0], new ChannelOptions { DialTimeout = ProxyBed.MaxWait });
        return bed;
    }

    public static RangeRequest Of(long bytes) => new() { Key = ProxyBed.B("a"), RangeEnd = ProxyBed.B("b"), Limit = bytes };

    public async ValueTask DisposeAsync()
    {
        await Client.DisposeAsync();
        await _proxy!.DisposeAsync();
        await _servers!.DisposeAsync();
        await _server!.StopAsync(TimeSpan.Zero);
    }

    /// <summary>The field "count" with the value 32, again and again.</summary>
    private sealed class Filler : AnswerCursor
    {
        private readonly LargeAnswerServer _bed;
        private long _left;

        public Filler(LargeAnswerServer bed, long length)
        {
            (_bed, _left, Length) = (bed, length, length);
            Interlocked.Increment(ref bed._open);
        }

        public override long Length { get; }

        public override int OvershootMax => 0;

        public override ValueTask<bool> WriteNextAsync(IBufferWriter<byte> output, int bytes, CancellationToken cancellation)
        {
            if (_bed.Produced >= _bed.FailsAt)
                throw CutOff.ToException();
            int length = (int)Math.Min(bytes, _left);
            output.GetSpan(length)[..length].Fill(32);
            output.Advance(length);
            Interlocked.Add(ref _bed._produced, length);
            _left -= length;
            return ValueTask.FromResult(_left > 0);
        }

        public override void Dispose() => Interlocked.Decrement(ref _bed._open);
    }
}
