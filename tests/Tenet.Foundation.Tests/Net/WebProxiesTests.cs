using System.Net;
using System.Net.Sockets;
using System.Text;
using Tenet.Foundation.Net;

namespace Tenet.Foundation.Tests.Net;

/// <summary>The proxy variables mean what they mean to a Go program.</summary>
public sealed class WebProxiesTests
{
    [Theory]
    [InlineData("", "localhost LOCALHOST:2379 127.0.0.9 [::1] 0.0.0.0", "corp.test 192.0.2.1")]
    [InlineData("*", "corp.test 192.0.2.1 [2001:db8::1]", "")]
    [InlineData(" other , Corp.Test,", "corp.test a.b.corp.test:9000 a.corp.test.", "acorp.test corp.test.example")]
    [InlineData(".corp.test", "a.corp.test", "corp.test")]
    [InlineData("*.corp.test", "a.corp.test", "corp.test")]
    [InlineData("corp.test:443", "corp.test a.corp.test:443", "corp.test:9000")]
    [InlineData("192.0.2.77/26,2001:db8::/33", "192.0.2.64 192.0.2.127 [2001:db8:7fff::1]", "192.0.2.63 192.0.2.128 [2001:db8:8000::1] corp.test")]
    [InlineData("192.0.2.1,192.0.2.2:9,2001:db8::1,[2001:db8::2]:9", "192.0.2.1:5 192.0.2.2:9 [2001:db8::1] [2001:db8::2]:9", "192.0.2.2 192.0.2.11 [2001:db8::2]")]
    [InlineData("192.0.2.0/99,/,:443,.", "", "192.0.2.0 corp.test")]
    public void Exceptions_and_this_machine_are_reached_directly(string exceptions, string direct, string proxied)
    {
        WebProxies proxies = Of(("HTTPS_PROXY", "proxy.test:3128"), ("no_proxy", exceptions));
        string[] hosts = $"{direct} {proxied}".Split(' ', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(direct, string.Join(' ', hosts.Where(host => proxies.IsBypassed(new Uri($"https://{host}")))));
    }

    [Fact]
    public void Each_scheme_has_its_variable_and_capitals_win()
    {
        WebProxies proxies = Of(("HTTP_PROXY", "http://one.test:1"), ("http_proxy", "http://two.test:2"), ("HTTPS_PROXY", ""), ("https_proxy", "https://user:se@cret@three.test:3"));
        Assert.Equal("http://one.test:1/", proxies.GetProxy(new Uri("http://corp.test"))?.ToString());
        Assert.Equal("https://three.test:3/", proxies.GetProxy(new Uri("https://corp.test"))?.ToString());
        Assert.Null(Of(("HTTP_PROXY", "http://one.test:1")).ForTunnel("corp.test", 2379));
    }

    [Theory]
    [InlineData("member.test", "member.test:2379", 200)]
    [InlineData("2001:db8::1", "[2001:db8::1]:2379", 200)]
    [InlineData("member.test", "member.test:2379", 403)]
    public async Task A_tunnel_carries_both_directions_or_says_who_has_refused(string host, string target, int status)
    {
        using TcpListener proxy = new(IPAddress.Loopback, 0);
        proxy.Start();
        using CancellationTokenSource limit = new(Eventually.Limit);
        Task<Stream> opening = new Outgoing(Of(("HTTPS_PROXY", $"http://user:p%40ss@{proxy.LocalEndpoint}"))).ConnectAsync(host, 2379, limit.Token).AsTask();
        using TcpClient accepted = await proxy.AcceptTcpClientAsync(limit.Token);
        using StreamReader received = new(accepted.GetStream());
        List<string> head = [];
        while (await received.ReadLineAsync(limit.Token) is { Length: > 0 } line)
            head.Add(line);
        Assert.Equal($"CONNECT {target} HTTP/1.1", head[0]);
        Assert.Contains($"Proxy-Authorization: Basic {Convert.ToBase64String("user:p@ss"u8)}", head);

        // The server's first bytes can come in one packet with the proxy's answer.
        await accepted.GetStream().WriteAsync(Encoding.ASCII.GetBytes($"HTTP/1.1 {status} Any\r\n\r\nhello\n"));
        if (status != 200)
        {
            WebProxyException refusal = await Assert.ThrowsAsync<WebProxyException>(() => opening);
            Assert.Equal($"the web proxy {proxy.LocalEndpoint} of HTTPS_PROXY answers 403 Forbidden; check its URL and password, or add member.test to NO_PROXY", refusal.Message);
            return;
        }

        using StreamReader tunnel = new(await opening);
        Assert.Equal("hello", await tunnel.ReadLineAsync(limit.Token));
        await tunnel.BaseStream.WriteAsync("back\n"u8.ToArray());
        Assert.Equal("back", await received.ReadLineAsync(limit.Token));
    }

    private static WebProxies Of(params (string Name, string Value)[] variables) => new(name => Array.Find(variables, one => one.Name == name).Value);
}
