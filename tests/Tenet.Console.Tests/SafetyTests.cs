using System.IO.Compression;
using System.Text;
using Tenet.Hosting;

namespace Tenet.WebConsole.Tests;

/// <summary>What the console answers to whom, without a browser.</summary>
public sealed class SafetyTests : IDisposable
{
    private const string Key = """{"key":"YQ==","value":"YQ=="}""";

    private readonly HttpClient _http = new();

    public void Dispose() => _http.Dispose();

    [Fact]
    public async Task Programs_get_the_same_answers_with_and_without_the_console()
    {
        await using TenetMember with = await Browser.StartMemberAsync();
        await using TenetMember without = await Browser.StartMemberAsync(ConsoleMode.Off);
        foreach (string path in new[] { "/", "/index.html", "/version", "/health", "/v3/kv/range", "/openapi.json", "/console/", "/console/nothing" })
            Assert.Equal(await AnswerAsync(without, HttpMethod.Get, path), await AnswerAsync(with, HttpMethod.Get, path));
        foreach (string path in new[] { "/", "/v3/kv/put", "/v3/nothing" })
            Assert.Equal(await AnswerAsync(without, HttpMethod.Post, path, Key), await AnswerAsync(with, HttpMethod.Post, path, Key));
        Assert.StartsWith("404", await AnswerAsync(without, HttpMethod.Get, "/", null, ("Accept", "text/html")));
        Assert.StartsWith("404", await AnswerAsync(without, HttpMethod.Get, "/console/main.js"));
        Assert.StartsWith("404", await AnswerAsync(without, HttpMethod.Get, "/?console/last-slash.js"));
    }

    [Fact]
    public async Task The_page_forbids_frames_foreign_scripts_and_scripts_in_its_text()
    {
        await using TenetMember member = await Browser.StartMemberAsync(ConsoleMode.Read);
        string page = await AnswerAsync(member, HttpMethod.Get, "/", null, ("Accept", "text/html"));
        Assert.StartsWith("200", page);
        Assert.Contains("frame-ancestors 'none'", page);
        Assert.Contains("default-src 'none'; script-src 'self'; style-src 'self'", page);
        Assert.DoesNotContain("unsafe", page);
        Assert.DoesNotContain("Access-Control", page);
    }

    [Fact]
    public void The_console_is_small_and_loads_its_libraries_on_demand()
    {
        ConsoleSite site = new(ConsoleMode.Read, () => true);
        byte[] Get(string path) => site.Answer(new ConsoleRequest("GET", path, "localhost", true) { Accept = "text/html" })!.Body.ToArray();
        using StreamReader reader = new(new GZipStream(new MemoryStream(Get("/")), CompressionMode.Decompress));
        string page = reader.ReadToEnd();
        ILookup<bool, int> sizes = typeof(ConsoleSite).Assembly.GetManifestResourceNames()
            .ToLookup(name => page.Contains($"console/{name}\"", StringComparison.Ordinal), name => Get(ConsoleSite.Root + name).Length);
        Assert.DoesNotContain(ConsoleSite.Bundles, page);
        Assert.InRange(sizes[true].Sum(), 10_000, 200_000);
        Assert.InRange(sizes[false].Sum(), 10_000, 250_000);
    }

    [Fact]
    public async Task A_read_only_console_cannot_write_whatever_its_page_asks_for()
    {
        await using TenetMember member = await Browser.StartMemberAsync(ConsoleMode.Read);
        foreach (string path in new[] { "/v3/kv/put", "/v3beta/kv/put", "/v3/kv%2Fput", "/v3/kv/txn", "/v3/kv/deleterange", "/v3/lease/grant", "/v3/maintenance/defragment" })
            Assert.StartsWith("403", await AnswerAsync(member, HttpMethod.Post, path, Key, (ConsoleSite.Header, "1")));
        Assert.StartsWith("200", await AnswerAsync(member, HttpMethod.Post, "/v3/kv/range", Key.Replace(",\"value\":\"YQ==\"", "", StringComparison.Ordinal), (ConsoleSite.Header, "1")));
        // Other programs are not the console.
        Assert.StartsWith("200", await AnswerAsync(member, HttpMethod.Post, "/v3/kv/put", Key));
    }

    /// <summary>A foreign page whose name suddenly means this machine has the browser's trust, but still calls the member by that name.</summary>
    [Fact]
    public async Task A_page_that_reaches_the_member_by_another_name_gets_nothing()
    {
        await using TenetMember member = await Browser.StartMemberAsync();
        Assert.StartsWith("403", await AnswerAsync(member, HttpMethod.Get, "/", null, ("Accept", "text/html"), ("Host", "evil.example:2379")));
        Assert.StartsWith("403", await AnswerAsync(member, HttpMethod.Post, "/v3/kv/range", Key, (ConsoleSite.Header, "1"), ("Host", "127.0.0.1.evil.example")));
    }

    [Fact]
    public async Task Only_calls_of_maintenance_go_on_to_other_members()
    {
        await using TenetMember member = await Browser.StartMemberAsync();
        string own = $"/console/at/{member.Member.Status.MemberId}/v3/";
        foreach (string path in (string[])[own + "kv/put", own + "maintenance/snapshot", own + "maintenance/snapshot%3Fx", own + "maintenance/snapshot%23", "/console/at/1/v3/maintenance/status"])
            Assert.StartsWith("404", await AnswerAsync(member, HttpMethod.Post, path, Key, (ConsoleSite.Header, "1")));
    }

    [Fact]
    public async Task Browsers_do_not_let_other_sites_send_the_header_of_the_page()
    {
        await using TenetMember member = await TenetMember.StartAsync(
            TenetOptions.InMemory() with { ListenClientUrls = [Server.EtcdUrl.Parse("http://127.0.0.1:0")], CorsOrigins = ["*"] });
        string answer = await AnswerAsync(
            member, HttpMethod.Options, "/v3/kv/range", null, ("Origin", "https://evil.example"), ("Access-Control-Request-Method", "POST"), ("Access-Control-Request-Headers", "tenet-console"));
        Assert.Contains("Access-Control-Allow-Headers", answer, StringComparison.Ordinal);
        Assert.DoesNotContain(ConsoleSite.Header, answer, StringComparison.OrdinalIgnoreCase);
    }

    [Theory]
    [InlineData(false, true, "localhost:2379", true)]
    [InlineData(false, true, "[::1]:2379", true)]
    [InlineData(false, true, "127.0.0.1", true)]
    [InlineData(false, true, "10.0.0.1:2379", false)]
    [InlineData(false, false, "localhost:2379", false)]
    [InlineData(true, false, "etcd.example:2379", true)]
    public void Without_authentication_only_this_machine_gets_the_console(bool isOn, bool isLocal, string host, bool isServed)
    {
        ConsoleSite site = new(ConsoleMode.Read, () => isOn);
        ConsoleReply? reply = site.Answer(new ConsoleRequest("GET", "/", host, isLocal) { Accept = "text/html" });
        Assert.Equal(isServed ? 200 : 403, reply!.Status);
    }

    private async Task<string> AnswerAsync(TenetMember member, HttpMethod method, string path, string? body = null, params (string Name, string Value)[] headers)
    {
        using HttpRequestMessage request = new(method, member.Urls[0] + path);
        if (body is not null)
            request.Content = new StringContent(body, Encoding.UTF8, "application/json");
        foreach ((string name, string value) in headers)
            request.Headers.TryAddWithoutValidation(name, value);
        using HttpResponseMessage response = await _http.SendAsync(request);
        string text = response.Content.Headers.ContentEncoding.Count > 0 ? "" : await response.Content.ReadAsStringAsync();
        response.Headers.Date = null;
        return $"{(int)response.StatusCode} {response.Headers}{Mask(text)}";
    }

    /// <summary>Two members have different ids.</summary>
    private static string Mask(string text) => System.Text.RegularExpressions.Regex.Replace(text, "\"(cluster_id|member_id|raft_term)\":\"\\d+\"", "");
}
