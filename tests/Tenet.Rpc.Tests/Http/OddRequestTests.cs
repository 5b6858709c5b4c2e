using System.Text;
using Tenet.Rpc.Http;
using Tenet.Rpc.Tests.Support;

namespace Tenet.Rpc.Tests.Http;

/// <summary>Requests that Go's server takes, and Kestrel alone would not (docs/spec/api.md, 5.1).</summary>
public sealed class OddRequestTests
{
    private const string Put = """{"key":"YQ=="}""";

    [Theory]
    [InlineData("Host: fd00::13:61c:2379")]
    [InlineData("Host: [fe80::1%25eth0]:2379")]
    [InlineData("Host: etcd:")]
    [InlineData("Host: a:2379,b:2379")]
    [InlineData("Host: *")]
    [InlineData("Host: ")]
    [InlineData("Host: a\r\nUser-Agent: caf\u00e9\r\nX-Other: \u00ff\u00fe")]
    public async Task Each_request_of_a_connection_may_have_an_odd_head(string lines)
    {
        await using GatewayServer server = await GatewayServer.StartAsync(HttpAccess.Everybody);
        string put = $"POST /v3/kv/put HTTP/1.1\r\n{lines}\r\nContent-Length: {Put.Length}\r\n\r\n{Put}";
        Assert.Equal("200 200 200", Statuses(server, put, put, $"GET /page HTTP/1.1\r\n{lines}\r\nConnection: close\r\n\r\n"));
        Assert.Equal(["a", "a"], server.Keys);
    }

    [Theory]
    [InlineData("/page", "Host: allowed:", "200")]
    [InlineData("/page", "Host: ::1:2379", "200")]
    [InlineData("/page", "Host: ::2:2379", "421")]
    [InlineData("/page", "Host: *", "421")]
    [InlineData("/page", "Host: allowed:2379,other:2379", "421")]
    [InlineData("/page", "Host: ~616C6C6F776564", "421")]
    [InlineData("http://allowed/page", "Host: other", "200")]
    [InlineData("http://other/page", "Host: allowed", "421")]
    [InlineData("/page", "Host: allowed:\r\nOrigin: http://other", "403")]
    [InlineData("/page", "Host: allowed:1\r\nOrigin: http://allowed:1", "200")]
    [InlineData("/page", "Host: allowed other", "400")]
    [InlineData("/page", "Host: other@allowed", "400")]
    [InlineData("/page", "Host: allowed\r\nHost: other", "400")]
    public async Task Hosts_and_origins_are_judged_as_they_were_sent(string target, string lines, string status)
    {
        await using GatewayServer server = await GatewayServer.StartAsync(new HttpAccess([], ["allowed", "::1:2379"]));
        Assert.Equal($"200 {status}", Statuses(server, "GET /page HTTP/1.1\r\nHost: allowed\r\n\r\n", $"GET {target} HTTP/1.1\r\n{lines}\r\nConnection: close\r\n\r\n"));
    }

    [Theory]
    [InlineData("POST /v3/kv/put HTTP/1.0\r\n\r\n", "")]
    [InlineData("POST /v3/kv/put HTTP/1.0\nHost: ::1:2379\n\n", "")]
    [InlineData($"POST /v3/kv/put HTTP/1.0\r\nConnection: keep-alive\r\n\r\nPOST /v3/kv/put HTTP/1.0\r\nContent-Length: 14\r\n\r\n{Put}", "")]
    [InlineData($"POST /v3/kv/put HTTP/1.0\r\ncontent-length: 14\r\n\r\n{Put}", "a")]
    public async Task A_post_of_version_1_0_has_a_body_only_if_it_has_a_length(string request, string key)
    {
        await using GatewayServer server = await GatewayServer.StartAsync(HttpAccess.Everybody);
        Assert.Equal("200", Statuses(server, request[..26], request[26..]));
        Assert.Equal([key], server.Keys);
    }

    private static string Statuses(GatewayServer server, params string[] pieces)
    {
        using RawConnection connection = new(server.Plain);
        foreach (string piece in pieces)
            connection.Send(Encoding.Latin1.GetBytes(piece));
        return string.Join(' ', connection.ReadToEnd().Split("HTTP/1.1 ").Skip(1).Select(static answer => answer[..3]));
    }
}
