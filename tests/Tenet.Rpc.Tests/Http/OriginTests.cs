using System.Collections.Concurrent;
using System.Text;
using Tenet.Rpc.Http;
using Tenet.Rpc.Tests.Support;
using Tenet.TestSupport.Http2;

namespace Tenet.Rpc.Tests.Http;

/// <summary>Which web pages may call a member (docs/spec/api.md, 4.6).</summary>
public sealed class OriginTests
{
    private const string Put = """{"key":"YQ=="}""";
    private const string Upgrade = "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n";

    private static readonly HttpAccess Access = new(["http://listed.example:8080", "https://secure.example:443"], ["*", "allowed.example"]) { OwnUrls = ["http://advertised.example:2379"] };

    [Theory]
    [InlineData(null, "any.example:2379", true)]
    [InlineData("http://listed.example:8080", "127.0.0.1:2379", true)]
    [InlineData("https://secure.example", "127.0.0.1:2379", true)]
    [InlineData("http://127.0.0.1:2379", "127.0.0.1:2379", true)]
    [InlineData("http://[::1]:2379", "[::1]:2379", true)]
    [InlineData("http://localhost:2379", "localhost:2379", true)]
    [InlineData("http://advertised.example:2379", "advertised.example:2379", true)]
    [InlineData("https://allowed.example", "allowed.example", true)]
    [InlineData("http://other.example", "127.0.0.1:2379", false)]
    [InlineData("http://listed.example", "127.0.0.1:2379", false)]
    [InlineData("http://secure.example", "127.0.0.1:2379", false)]
    [InlineData("http://127.0.0.1:8000", "127.0.0.1:2379", false)]
    [InlineData("http://rebound.example:2379", "rebound.example:2379", false)]
    [InlineData("null", "127.0.0.1:2379", false)]
    public async Task Only_listed_and_own_origins_reach_calls_pages_and_WebSockets(string? origin, string host, bool isAllowed)
    {
        await using GatewayServer server = await GatewayServer.StartAsync(Access);
        string head = $"Host: {host}\r\n{(origin is null ? "" : $"Origin: {origin}\r\n")}";
        string[] statuses =
        [
            await StatusAsync(server, $"POST /v3/kv/put HTTP/1.1\r\n{head}Content-Type: text/plain\r\nContent-Length: {Put.Length}\r\n\r\n{Put}"),
            await StatusAsync(server, $"GET /page HTTP/1.1\r\n{head}\r\n"),
            await StatusAsync(server, $"OPTIONS /v3/kv/put HTTP/1.1\r\n{head}\r\n"),
            await StatusAsync(server, $"GET /v3/watch HTTP/1.1\r\n{head}{Upgrade}\r\n"),
        ];
        Assert.Equal(isAllowed ? "200 200 200 101" : "403 403 403 403", string.Join(' ', statuses));
        Assert.Equal(isAllowed ? 1 : 0, server.Keys.Count);
    }

    [Theory]
    [InlineData("GET", "rebound.example:2379", "Accept-Language: en", "403")]
    [InlineData("HEAD", "rebound.example:2379", "Accept-Language: en", "403")]
    [InlineData("GET", "advertised.example:2379", "Accept-Language: en", "200")]
    [InlineData("GET", "allowed.example:2379", "Accept-Language: en", "200")]
    [InlineData("GET", "10.0.0.1:2379", "Accept-Language: en", "200")]
    [InlineData("POST", "any.example:2379", "Accept-Language: en", "200")]
    [InlineData("POST", "10.0.0.1:2379", "Origin: https://proxy.example\r\nSec-Fetch-Site: same-origin", "200")]
    [InlineData("POST", "10.0.0.1:2379", "Origin: http://localhost:8080\r\nSec-Fetch-Site: same-origin", "200")]
    [InlineData("POST", "10.0.0.1:2379", "Origin: https://proxy.example\r\nSec-Fetch-Site: same-site", "403")]
    [InlineData("POST", "rebound.example:2379", "Origin: http://rebound.example:2379\r\nSec-Fetch-Site: same-origin", "403")]
    public async Task A_page_of_the_same_origin_is_served_unless_its_name_may_be_rebound(string method, string host, string headers, string status)
    {
        await using GatewayServer server = await GatewayServer.StartAsync(Access);
        Assert.Equal(status, await StatusAsync(server, $"{method} /page HTTP/1.1\r\nHost: {host}\r\n{headers}\r\nContent-Length: 0\r\n\r\n"));
    }

    [Theory]
    [InlineData("https://member.example", "200")]
    [InlineData("http://listed.example:8080", "200")]
    [InlineData("http://member.example", "403")]
    [InlineData("https://other.example", "403")]
    public async Task With_TLS_a_page_of_the_verified_name_is_the_members_own(string origin, string status)
    {
        await using GatewayServer server = await GatewayServer.StartAsync(Access);
        using Http2Caller caller = Http2Caller.Open(server.Secure);
        caller.Headers(1, HeaderBlock.Call("/page", "GET", "https", "member.example", type: null).Field("origin", origin), last: true);
        Assert.Equal(status, (await Task.Run(() => caller.ReadToEnd(1)))[":status"]);
    }

    [Fact]
    public async Task A_metrics_address_refuses_foreign_origins_and_takes_any_host()
    {
        await using GatewayServer server = await GatewayServer.StartAsync(Access with { AllowedHosts = ["allowed.example"], ChecksOnlyOrigin = true });
        Assert.Equal("200", await StatusAsync(server, "GET /page HTTP/1.1\r\nHost: any.example\r\n\r\n"));
        Assert.Equal("403", await StatusAsync(server, "GET /page HTTP/1.1\r\nHost: any.example\r\nOrigin: http://any.example\r\n\r\n"));
    }

    [Fact]
    public async Task Each_refused_host_and_origin_is_reported()
    {
        ConcurrentQueue<string> reports = new();
        await using GatewayServer server = await GatewayServer.StartAsync(
            Access with { AllowedHosts = ["allowed.example"], Refused = (connection, path, reason) => reports.Enqueue($"{connection.Peer.Split(':')[0]} {path} {reason}") });
        await StatusAsync(server, "GET /page HTTP/1.1\r\nHost: allowed.example\r\n\r\n");
        await StatusAsync(server, "GET /page HTTP/1.1\r\nHost: other.example\r\n\r\n");
        await StatusAsync(server, "GET /page HTTP/1.1\r\nHost: allowed.example\r\nOrigin: http://other.example\r\n\r\n");
        Assert.Equal(["127.0.0.1 /page host other.example is not in --host-whitelist", "127.0.0.1 /page origin http://other.example is not in --cors"], reports);
    }

    private static async Task<string> StatusAsync(GatewayServer server, string request)
    {
        using RawConnection connection = new(server.Plain);
        connection.Send(Encoding.ASCII.GetBytes(request));
        return (await connection.ReadUntilAsync("\r\n")).Split(' ')[1];
    }
}
