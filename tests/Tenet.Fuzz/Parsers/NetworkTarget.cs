using System.Buffers;
using System.Net;
using System.Text;
using System.Text.RegularExpressions;
using Tenet.App.Machines;
using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Http2;
using Tenet.Ctl.Migration;
using Tenet.Foundation.Net.Names;
using Tenet.Peer;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Rpc.Http;
using Tenet.Rpc.Listening;
using Tenet.Server.Peers;
using Tenet.TestSupport.Http2;
using Tenet.Transport.Tls;
using Tenet.WebConsole;

namespace Tenet.Fuzz.Parsers;

/// <summary>Answers of other programs, and the parts of requests that the targets with ports do not reach. No row opens a socket.</summary>
internal sealed class NetworkTarget : ParserTarget
{
    private const string Url = "http://peer.test:2380";
    private const string Members = """[{"id":7,"peerURLs":["http://a.test:1"],"isLearner":true,"name":"n","clientURLs":["http://a.test:2"]}]""";
    private const string Versions = """{"etcdserver":"3.6.1","etcdcluster":"3.6.0"}""";
    private const string Identity = "etcd_server_id{server_id=\"7\"} 1\netcd_server_go_version{server_go_version=\"go1\"} 1\netcd_debugging_auth_revision 2\n";
    private const string Metrics = "# HELP\nprocess_resident_memory_bytes 1.5e+07\netcd_disk_wal_fsync_duration_seconds_bucket{le=\"0.001\"} 3\n";

    private const string Standing = $$"""
        {"id":7,"clusterID":8,"members":{{Members}},"position":{"term":2,"lastTerm":2,"lastIndex":9,"commitTerm":2,"commitIndex":9,"changeIndex":1},"process":3,"heals":true,
        "damaged":false,"sending":true,"sent":{"compactRevision":1,"revision":5},"databaseBytes":4096,"applied":9,"markers":"1 1 2.9 2.4.ff","history":1,"independent":true}
        """;

    private static readonly byte[] Message = [0, 0, 0, 0, 4, 0x0a, 2, 0x18, 7];

    private static readonly byte[] Hello = [0x16, 3, 1, 0, 62, 1, 0, 0, 58, 3, 3, .. new byte[32], 0, 0, 2, 0x13, 1, 1, 0, 0, 15, 0, 43, 0, 2, 3, 4, 0, 16, 0, 5, 0, 3, 2, .. "h2"u8];

    private static readonly byte[] Frames =
    [
        .. Frame.Bytes(FrameType.Settings, 0, 0, [0, 3, 0, 0, 0, 9]),
        .. Frame.Bytes(FrameType.Ping, 0, 0, new byte[8]),
        .. Frame.Bytes(FrameType.Headers, 0, 1, new HeaderBlock().Field(":status", "200").ToArray()),
        .. Frame.Bytes(FrameType.Continuation, Frame.EndHeaders, 1, new HeaderBlock().Remembered("content-type", "application/grpc").ToArray()),
        .. Frame.Bytes(FrameType.Data, Frame.Padded, 1, [1, .. Message, 0]),
        .. Frame.Bytes(FrameType.Headers, Frame.EndHeaders | Frame.EndStream, 1, new HeaderBlock().Field("grpc-status", "0").ToArray()),
    ];

    public override string Summary => "answers of name servers, peers and members; TLS greetings, chunks and paths of requests";

    protected override IEnumerable<Row> MakeRows() =>
    [
        Dns(DnsType.Service, [0, 1, 0, 2, 9, 76, 1, (byte)'a', 0xc0, 12]),
        Dns(DnsType.Pointer, [1, (byte)'a', 0xc0, 12]),
        new("TLS greeting", [Hello], static bytes => ClientHello.ProtocolsOf(bytes) is ["h2"]),
        Utf8("chunks", ["3;a=b\r\nabc\r\nA\r\nsome words\r\n0\r\n\r\n"], static bytes => EndsChunks(bytes)),
        Text("path", ["/a/../b//./c%2f?d=1"], static target => CleanPath.Redirect("GET", target)),
        Text("origin", ["https://[::1]:443"], static text => Holds(Origins.AreSame(text, text), "an origin is itself")),
        Text("host", ["[::1]:2379", "localhost:2379"], static text => Origins.NeedsNoDns(Origins.NameOf(text))),
        Answer("members", Members, static peer => peer.GetMembersAsync(Url, default)),
        Answer("standing", Standing, static peer => peer.GetStandingAsync(Url, null, default)),
        Answer("versions", Versions, static peer => peer.GetVersionsAsync(Url, default)),
        Answer("hash", """{"header":{"revision":5},"hash":7,"compact_revision":2}""", static peer => peer.GetHashKvAsync(Url, 1, 5, default)),
        new Row("join message", [Message[1..]], static bytes => JoinProtocol.ReadAsync(new MemoryStream(bytes), PutResponse.Parser, 100, default).GetAwaiter().GetResult()).Or<IOException>(),
        new("client's frames", [Frames], static bytes => EndsCall(bytes)),
        new Row("client's messages", [Message], ReadMessage).Or<CallException>(),
        Text("reason of a cancellation", ["rpc error: code = PermissionDenied desc = etcdserver: permission denied"], CancelReason.Parse),
        Utf8("metrics", [Metrics], Sample),
        Utf8("metrics for a migration", [Identity], static page => ReadPages(page, Encoding.UTF8.GetBytes(Versions))),
        Utf8("versions for a migration", [Versions, """{"a\ud83d\udc00 and more":1,"etcdcluster":"3.\ud83d\udc00"}"""], static page => ReadPages(Encoding.UTF8.GetBytes(Identity), page)),
    ];

    private static Row Dns(DnsType type, byte[] data)
    {
        byte[] answer = [.. DnsMessage.Question(7, "tenet.test", type), 0xc0, 12, 0, (byte)type, 0, 1, 0, 0, 0, 60, 0, (byte)data.Length, .. data];
        (answer[2], answer[7]) = (0x81, 1); // a response with one record
        return new Row($"DNS {type}", [answer], bytes => DnsMessage.Read(bytes, 7, type).Records is [var one, ..] && Holds(one.Target.Length <= 255, "a name is short")).Or<FormatException>();
    }

    private static Row Answer<T>(string name, string sample, Func<PeerClient, Task<T>> ask) => Utf8(name, [sample], body =>
    {
        using HttpMessageInvoker requests = new(new FixedAnswer(_ => body));
        return ask(new PeerClient(requests)).GetAwaiter().GetResult();
    }).Or<PeerRequestException>();

    private static bool EndsChunks(byte[] body)
    {
        // Kestrel refuses a size that overflows before ChunkEnd sees it.
        if (Regex.IsMatch(Encoding.Latin1.GetString(body), "[0-9a-fA-F]{16}"))
            return false;
        ChunkEnd atOnce = new(), inPieces = new();
        atOnce.Pass(new ReadOnlySequence<byte>(body));
        foreach (byte[] piece in body.Chunk(3))
            inPieces.Pass(new ReadOnlySequence<byte>(piece));
        return Holds(atOnce.IsReached == inPieces.IsReached, "pieces make no difference") && atOnce.IsReached;
    }

    /// <summary>Whatever the server sends before it closes, the call ends.</summary>
    private static bool EndsCall(byte[] frames)
    {
        using UnaryConnection connection = new(new DeafStream(frames), new ChannelOptions(), runsCallers: false, static _ => { });
        Task call = connection.TryStart([], Message, bytesMax: 100)!.EndAsync().AsTask();
        connection.RunAsync().GetAwaiter().GetResult();
        call.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing).GetAwaiter().GetResult();
        return call.IsCompletedSuccessfully;
    }

    private static PutResponse? ReadMessage(byte[] body)
    {
        using MessageReader reader = new(new MemoryStream(body), bytesMax: 1 << 20);
        return reader.ReadAsync(ProtobufCodec<PutResponse>.Instance, default).AsTask().GetAwaiter().GetResult();
    }

    private static PageFacts? ReadPages(byte[] metrics, byte[] versions)
    {
        using HttpClient http = new(new FixedAnswer(path => path == "/metrics" ? metrics : versions)) { BaseAddress = new(Url) };
        return Ctl.Migration.MemberPages.ReadAsync(http, default).GetAwaiter().GetResult();
    }

    private static string Sample(byte[] page)
    {
        SampleRing ring = new();
        ring.Add(page, DateTimeOffset.UnixEpoch);
        return Encoding.UTF8.GetString(ring.ToJson());
    }

    private sealed class FixedAnswer(Func<string, byte[]> bodyAt) : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            Task.FromResult(new HttpResponseMessage(HttpStatusCode.OK) { Content = new ByteArrayContent(bodyAt(request.RequestUri!.AbsolutePath)), Headers = { { PeerHeaders.ClusterId, "1" } } });
    }

    private sealed class DeafStream(byte[] bytes) : MemoryStream(bytes)
    {
        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) => default;
    }
}
