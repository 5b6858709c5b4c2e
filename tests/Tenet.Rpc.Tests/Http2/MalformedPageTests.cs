using Tenet.Rpc.Http;
using Tenet.Rpc.Tests.Support;
using Tenet.TestSupport.Http2;

namespace Tenet.Rpc.Tests.Http2;

/// <summary>Requests for pages and the gateway follow RFC 9113, 8.1 to 8.3.</summary>
public sealed class MalformedPageTests
{
    private const string Path = "/v3/kv/put";

    private static readonly Dictionary<string, HeaderBlock> Malformed = new()
    {
        ["a body longer than its length"] = Put().Field("content-length", "1"),
        ["a body shorter than its length"] = Put().Field("content-length", "99"),
        ["a length that is no number"] = Put().Field("content-length", "+14"),
        ["two lengths"] = Put().Field("content-length", "1").Field("content-length", "14"),
        ["transfer-encoding"] = Put().Field("transfer-encoding", "chunked"),
        ["keep-alive"] = Put().Field("keep-alive", "timeout=5"),
        ["proxy-connection"] = Put().Field("proxy-connection", "close"),
        ["upgrade"] = Put().Field("upgrade", "websocket"),
        ["te: gzip"] = Put().Field("te", "gzip"),
        ["another host"] = Put().Field("host", "other"),
        ["a value that begins with a blank"] = Put().Field("note", " a"),
        ["no method"] = HeaderBlock.Call(Path, method: null, type: null),
        ["no scheme"] = HeaderBlock.Call(Path, scheme: null, type: null),
        ["no path"] = HeaderBlock.Call(path: null, type: null),
        ["a relative path"] = HeaderBlock.Call(Path[1..], type: null),
        ["a user in the authority"] = HeaderBlock.Call(Path, authority: "user@test", type: null),
    };

    public static TheoryData<string> Names { get; } = [.. Malformed.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public async Task A_malformed_request_is_reset_and_not_carried_out(string name)
    {
        await using GatewayServer server = await GatewayServer.StartAsync(HttpAccess.Everybody);
        using Http2Caller caller = Http2Caller.Open(server.Secure);
        caller.Headers(1, Malformed[name]);
        caller.Data(1, """{"key":"YQ=="}"""u8);
        Assert.Equal(ErrorCode.Protocol, (await Task.Run(() => caller.ReadToEnd(1))).Reset);

        caller.Headers(3, Put().Field("content-length", "14").Field("te", "trailers").Field("host", "test"));
        caller.Data(3, """{"key":"Yg=="}"""u8);
        Assert.Equal("200", (await Task.Run(() => caller.ReadToEnd(3)))[":status"]);
        Assert.Equal(["b"], server.Keys);
    }

    [Fact]
    public async Task A_page_that_declares_a_body_and_has_none_is_reset()
    {
        await using GatewayServer server = await GatewayServer.StartAsync(HttpAccess.Everybody);
        using Http2Caller caller = Http2Caller.Open(server.Secure);
        caller.Headers(1, HeaderBlock.Call("/page", "GET", type: null).Field("content-length", "1"), last: true);
        Assert.Equal(ErrorCode.Protocol, (await Task.Run(() => caller.ReadToEnd(1))).Reset);
    }

    [Fact]
    public async Task A_gRPC_call_is_not_held_to_these_rules()
    {
        await using GatewayServer server = await GatewayServer.StartAsync(HttpAccess.Everybody);
        using Http2Caller caller = Http2Caller.Open(server.Secure);
        caller.Headers(1, HeaderBlock.Call(HeaderBlock.Put, scheme: null, te: "gzip").Field("content-length", "1"));
        caller.Data(1, [0, 0, 0, 0, 0]);
        Assert.Equal("0", (await Task.Run(() => caller.ReadToEnd(1)))["grpc-status"]);
    }

    private static HeaderBlock Put() => HeaderBlock.Call(Path, type: null, te: null);
}
