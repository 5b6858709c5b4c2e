using System.IO.Pipelines;
using System.Net.Sockets;
using System.Text;
using System.Text.Json.Nodes;
using Tenet.Client;
using Tenet.Hosting;

namespace Tenet.WebConsole.Tests.KeyFiles;

/// <summary>How the page reads and writes files, without a browser.</summary>
public sealed class FileEndpointTests : IDisposable
{
    private const string Entry = """200 {"entries":[{"key":"YQ==","value":"Yg==","line":1}],"notes":[],"replaced":[]}""";

    private readonly HttpClient _http = new();

    public void Dispose() => _http.Dispose();

    [Fact]
    public async Task A_member_and_tenetctl_convert_files_also_in_a_read_only_console()
    {
        await using TenetMember member = await Browser.StartMemberAsync(ConsoleMode.Read);
        await using ServedConsole served = new(ConsoleMode.Read, member.Urls[0]);
        foreach (string url in new[] { member.Urls[0], served.Url })
        {
            Assert.Equal(Entry, await PostAsync(url, "read?name=a%20b.yaml", "a: b"));
            Assert.StartsWith("""400 {"code":3,"message":"line 2: """, await PostAsync(url, "read", "a: b\nc:"));
            Assert.EndsWith(""","option":"base64"}""", await PostAsync(url, "read", "a: base64:Yg=="));
            Assert.Contains("\"value\":\"Yg==\"", await PostAsync(url, "read?base64=bytes", "a: base64:Yg=="));
            Assert.Equal("200 \"a\": \"\"\n", await PostAsync(url, "write?format=yaml", """{"entries":[{"key":"YQ==","version":"1"}]}"""));
            Assert.Equal("200 {\n  \"a\": \"b\"", await PostAsync(url, "write?format=json&more=1", """{"entries":[{"key":"YQ==","value":"Yg=="}]}"""));
            Assert.Equal("200 ,\n  \"b\": \"a\"\n}\n", await PostAsync(url, "write?format=json&continued=1", """{"entries":[{"value":"YQ==","key":"Yg=="}]}"""));
            foreach (string wrong in new[] { "", "[]", """{"entries":[1]}""", """{"entries":[{"key":"?"}]}""", """{"entries":[{"key":null}]}""", """{"entries":[{"key":"YQ=="}""" })
                Assert.StartsWith("400", await PostAsync(url, "write?format=json", wrong));
            Assert.StartsWith("400", await PostAsync(url, "write?format=xml", """{"entries":[]}"""));
        }
    }

    [Fact]
    public async Task A_file_that_is_too_large_for_a_member_is_left_to_tenetctl()
    {
        await using TenetMember member = await Browser.StartMemberAsync();
        await using ServedConsole served = new(ConsoleMode.Read, member.Urls[0]);
        string large = "a: b\n#" + new string('x', 4 << 20);
        Assert.Matches("^413 .*larger than 4 MiB.*tenetctl import", await PostAsync(member.Urls[0], "read", large));
        Assert.Equal(Entry, await PostAsync(served.Url, "read", large));
        Assert.Equal(Entry, await PostAsync(member.Urls[0], "read", "a: b"));
    }

    [Theory]
    [InlineData("/console/files/read")]
    [InlineData("/console/files/write?format=json")]
    [InlineData("/console/at/MEMBER/v3/maintenance/status")]
    public async Task A_member_and_tenetctl_refuse_a_declared_excess_before_the_body_comes(string path)
    {
        await using TenetMember member = await Browser.StartMemberAsync();
        await using ServedConsole served = new(ConsoleMode.Read, member.Urls[0]);
        using HttpResponseMessage status = await _http.PostAsync(member.Urls[0] + "/v3/maintenance/status", null);
        path = path.Replace("MEMBER", (string?)(await status.Content.ReadFromJsonAsync<JsonNode>())!["header"]!["member_id"], StringComparison.Ordinal);
        foreach (Uri url in new[] { new Uri(member.Urls[0] + path), new Uri(served.Url + path) })
        {
            using TcpClient connection = new();
            await connection.ConnectAsync(url.Host, url.Port);
            string request = $"POST {url.PathAndQuery} HTTP/1.1\r\nHost: {url.Authority}\r\n{ConsoleSite.Header}: 1\r\nContent-Length: 100000000\r\n\r\n";
            await connection.GetStream().WriteAsync(Encoding.ASCII.GetBytes(request));
            using StreamReader answer = new(connection.GetStream());
            Assert.StartsWith("HTTP/1.1 413", await answer.ReadLineAsync().WaitAsync(TimeSpan.FromSeconds(20)));
        }
    }

    [Fact]
    public async Task A_call_through_tenetctl_is_refused_for_its_message_and_not_for_its_escapes()
    {
        await using TenetMember member = await Browser.StartMemberAsync();
        await using ServedConsole served = new(ConsoleMode.Write, member.Urls[0]);
        foreach ((string digit, int count, int status) in new[] { ("A", 3_000_000, 413), (@"\u0041", 500_000, 200) })
        {
            StringContent put = new($$"""{"key":"YQ==","value":"{{string.Concat(Enumerable.Repeat(digit, count))}}"}""");
            using HttpRequestMessage request = new(HttpMethod.Post, served.Url + "/v3/kv/put") { Content = put, Headers = { { ConsoleSite.Header, "1" } } };
            using HttpResponseMessage answer = await _http.SendAsync(request);
            Assert.Equal(status, (int)answer.StatusCode);
        }
    }

    [Fact]
    public async Task A_member_with_little_memory_takes_smaller_files()
    {
        using MemoryStream file = new(new byte[2 << 20]);
        ConsoleReply reply = await ConsoleFiles.ForMember(48 << 20).AnswerAsync("/console/files/read", "", file, CancellationToken.None);
        Assert.Contains("larger than 1 MiB", Encoding.UTF8.GetString(reply.Body.Span));
    }

    [Fact]
    public async Task A_member_with_authentication_converts_only_for_a_user()
    {
        await using TenetMember member = await Browser.StartMemberAsync();
        await using TenetClient client = member.CreateClient();
        await client.Auth.AddUserAsync("root", "secret");
        await client.Auth.AddRoleAsync("root");
        await client.Auth.GrantRoleAsync("root", "root");
        await client.Auth.EnableAsync();
        string url = member.Urls[0];
        Assert.StartsWith("""401 {"code":16""", await PostAsync(url, "read", "a: b"));
        Assert.StartsWith("""401 {"code":16""", await PostAsync(url, "write?format=json", """{"entries":[]}""", "wrong.1"));
        using HttpResponseMessage login = await _http.PostAsync(url + "/v3/auth/authenticate", new StringContent("""{"name":"root","password":"secret"}"""));
        Assert.Equal(Entry, await PostAsync(url, "read", "a: b", (string?)(await login.Content.ReadFromJsonAsync<JsonNode>())!["token"]));
    }

    [Fact]
    public async Task A_caller_that_goes_away_in_the_middle_of_its_file_gives_its_turn_to_the_next()
    {
        await using TenetMember member = await Browser.StartMemberAsync();
        using CancellationTokenSource leave = new();
        Pipe body = new();
        Task<string> first = PostAsync(member.Urls[0], "read", new StreamContent(body.Reader.AsStream()), null, leave.Token);
        // The write ends when most of it has been sent.
        await body.Writer.WriteAsync(new byte[3 << 20]);
        Task<string> second = PostAsync(member.Urls[0], "read", "a: b");
        await leave.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);
        Assert.Equal(Entry, await second);
    }

    private Task<string> PostAsync(string url, string call, string body, string? token = null) =>
        PostAsync(url, call, new ByteArrayContent(Encoding.UTF8.GetBytes(body)), token, CancellationToken.None);

    private async Task<string> PostAsync(string url, string call, HttpContent body, string? token, CancellationToken cancellation)
    {
        using HttpRequestMessage request = new(HttpMethod.Post, $"{url}/console/files/{call}") { Content = body, Headers = { { ConsoleSite.Header, "1" } } };
        if (token is not null)
            request.Headers.TryAddWithoutValidation("Authorization", token);
        using HttpResponseMessage answer = await _http.SendAsync(request, cancellation);
        return $"{(int)answer.StatusCode} {await answer.Content.ReadAsStringAsync(cancellation)}";
    }
}
