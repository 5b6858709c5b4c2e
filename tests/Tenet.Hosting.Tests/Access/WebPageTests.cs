using System.Net;
using Tenet.Server;

namespace Tenet.Hosting.Tests.Access;

/// <summary>What the ports of a member with default options answer to the headers of browsers.</summary>
public sealed class WebPageTests
{
    [Theory]
    [InlineData("Origin: https://shop.example", HttpStatusCode.Forbidden)]
    [InlineData("Host: shop.example:2379|Origin: http://shop.example:2379", HttpStatusCode.Forbidden)]
    [InlineData("Host: shop.example:2379|Accept-Language: en", HttpStatusCode.Forbidden)]
    [InlineData("Host: shop.example:2379|Accept-Language: ", HttpStatusCode.Forbidden)]
    [InlineData("Host: etcd.example:2379|Accept-Language: *|Sec-Fetch-Mode: cors", HttpStatusCode.OK)]
    [InlineData("Host: etcd.example:2379|User-Agent: Mozilla/5.0", HttpStatusCode.OK)]
    public async Task By_default_no_port_serves_a_foreign_page_and_each_serves_programs(string headers, HttpStatusCode status)
    {
        EtcdUrl[] any = [EtcdUrl.Parse("http://127.0.0.1:0")];
        await using TenetMember member = await TenetMember.StartAsync(TenetOptions.InMemory() with { ListenClientUrls = any, ListenPeerUrls = any, ListenMetricsUrls = any });
        using HttpClient http = new();
        foreach (string[] header in headers.Split('|').Select(static line => line.Split(": ")))
            http.DefaultRequestHeaders.TryAddWithoutValidation(header[0], header[1]);
        foreach (string url in (string[])[member.Urls[0] + "/metrics", member.Urls[1] + "/metrics", member.PeerUrls[0] + "/members"])
        {
            using HttpResponseMessage answer = await http.GetAsync(new Uri(url));
            Assert.Equal((url, status, false), (url, answer.StatusCode, answer.Headers.Contains("Access-Control-Allow-Origin")));
        }
    }
}
