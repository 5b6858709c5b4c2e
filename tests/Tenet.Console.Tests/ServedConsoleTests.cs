using System.Net;
using System.Net.Sockets;
using System.Text;
using Tenet.Ctl.Browsing;
using Tenet.Hosting;
using Tenet.Server;
using Tenet.Transport.Tls;

namespace Tenet.WebConsole.Tests;

/// <summary>How <c>tenetctl console</c> answers the calls of the page.</summary>
public sealed class ServedConsoleTests : IDisposable
{
    private const string KeyA = "{\"key\":\"YQ==\"}";

    private readonly HttpClient _http = new() { DefaultRequestHeaders = { { ConsoleSite.Header, "1" } } };

    public void Dispose() => _http.Dispose();

    [Fact]
    public async Task The_answers_are_those_of_a_members_gateway()
    {
        await using TenetMember member = await Browser.StartMemberAsync();
        await using ServedConsole console = new(ConsoleMode.Write, member.Urls[0]);
        await PostAsync(console.Url, "v3/kv/txn", "{\"success\":[{\"request_put\":{\"key\":\"YQ==\",\"value\":\"/wA8\"}}]}");
        (string Call, string Body)[] calls = [("v3/kv/range", KeyA), ("v3/cluster/member/list", ""), ("v3/auth/status", "{}"), ("v3/tenet/usage/space", "{\"limit\":true}")];
        foreach ((string call, string body) in calls)
            Assert.Equal(WithoutOldField(await PostAsync(member.Urls[0], call, body)), await PostAsync(console.Url, call, body));
        Assert.Contains("\"unix_seconds\":[\"0\",\"", await PostAsync(console.Url, "v3/tenet/history/times", "{\"revisions\":[99,2]}"), StringComparison.Ordinal);

        // Errors of the gateway repeat their message for clients of etcd 3.5.
        static string WithoutOldField(string json) => json.IndexOf(",\"error\":", StringComparison.Ordinal) is >= 0 and var at ? json[..at] + "}" : json;
    }

    [Fact]
    public async Task It_ends_without_an_error_if_another_socket_takes_its_port_at_once()
    {
        int port = Ports.Next();
        using ConsoleServer server = new($"http://127.0.0.1:{port}/", ConsoleSecret.Of(""), cluster: null!, static _ => Task.FromResult<byte[]?>(null), ConsoleMode.Read);
        using CancellationTokenSource stop = new();
        server.Start();
        Task serving = server.RunAsync(stop.Token);
        await stop.CancelAsync();
        await serving;

        // A process that another test is starting holds a copy of the socket for a moment.
        using TcpListener other = new(IPAddress.Loopback, port);
        await Eventually.GetAsync("the port is free", _ => Task.FromResult(Record.Exception(other.Start) is null ? other : null));
        Assert.Null(Record.Exception(server.Dispose));
    }

    [RealEtcdFact]
    public async Task An_etcd_without_the_gateway_answers_calls_and_streams()
    {
        using TemporaryDirectory directory = new();
        using RealEtcd etcd = new(directory["etcd"], "--enable-grpc-gateway=false");
        await using ServedConsole console = new(ConsoleMode.Read, etcd.ClientUrl);
        using HttpRequestMessage watch = new(HttpMethod.Post, console.Url + "/v3/watch") { Content = new StringContent($"{{\"create_request\":{KeyA}}}") };
        using HttpResponseMessage stream = await _http.SendAsync(watch, HttpCompletionOption.ResponseHeadersRead);
        using StreamReader lines = new(await stream.Content.ReadAsStreamAsync());
        Assert.Contains("\"created\":true", await lines.ReadLineAsync(), StringComparison.Ordinal);
        etcd.Control("put", "a", "b");
        string? line;
        while ((line = await lines.ReadLineAsync()) == "")
            continue;
        Assert.Contains("\"value\":\"Yg==\"", line, StringComparison.Ordinal);
        Assert.Contains("\"count\":\"1\"", await PostAsync(console.Url, "v3/kv/range", KeyA), StringComparison.Ordinal);
        Assert.StartsWith("{\"code\":12,", await PostAsync(console.Url, "v3/tenet/usage/space", "{}"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait("Run", "Long")]
    public async Task The_rights_of_the_commands_user_are_only_at_the_printed_address(bool byCertificate)
    {
        using TemporaryDirectory directory = new();
        using TestAuthority authority = new(directory.Path);
        TestPair own = authority.Issue("member", "member", "127.0.0.1");
        TenetOptions options = TenetOptions.InMemory();
        await using TenetMember member = await TenetMember.StartAsync(options with
        {
            Member = options.Member with { ClientCertAuth = true },
            ListenClientUrls = [EtcdUrl.Parse("https://127.0.0.1:0")],
            ClientTls = new TlsSettings { CertFile = own.CertFile, KeyFile = own.KeyFile, TrustedCaFile = authority.File, ClientCertAuth = true },
        });
        TestPair client = authority.Issue("client", byCertificate ? "root" : "");
        string[] flags = ["--endpoints", member.Urls[0], "--cacert", authority.File, "--cert", client.CertFile, "--key", client.KeyFile, "--command-timeout=60s", "--dial-timeout=60s"];
        await using (ServedConsole setUp = new([.. flags, "--write"]))
        {
            await PostAsync(setUp.Url, "v3/auth/user/add", "{\"name\":\"root\",\"password\":\"secret\"}");
            await PostAsync(setUp.Url, "v3/auth/user/add", "{\"name\":\"alice\",\"password\":\"wonder\"}");
            await PostAsync(setUp.Url, "v3/auth/user/grant", "{\"user\":\"root\",\"role\":\"root\"}");
            await PostAsync(setUp.Url, "v3/auth/enable", "{}");
        }

        await using ServedConsole console = new([.. flags, "--cluster-name=live \"1\"", .. byCertificate ? (string[])[] : ["--user=root:secret"]]);
        string root = new Uri(console.Url).GetLeftPart(UriPartial.Authority);
        Assert.StartsWith("{\"header\"", await PostAsync(console.Url, "v3/kv/range", KeyA), StringComparison.Ordinal);
        Assert.Equal(
            $"{{\"name\":\"live \\u00221\\u0022\",\"server\":\"tenetctl\",\"user\":\"root\",\"version\":\"{Foundation.ProductVersion.Text}\"}}",
            await _http.GetStringAsync(new Uri(console.Url + "/console/about")));
        Assert.StartsWith("Open the whole address", await PostAsync(root, "v3/kv/range", KeyA), StringComparison.Ordinal);

        // Whoever signs in on the page has their own rights, and no more.
        string signedIn = await PostAsync(console.Url, "v3/auth/authenticate", "{\"name\":\"alice\",\"password\":\"wonder\"}");
        _http.DefaultRequestHeaders.TryAddWithoutValidation("Authorization", signedIn.Split('"')[^2]);
        Assert.Contains("permission denied", await PostAsync(console.Url, "v3/kv/range", KeyA), StringComparison.Ordinal);
    }

    [Fact]
    public async Task No_route_answers_without_the_secret_or_to_a_foreign_page()
    {
        await using TenetMember member = await Browser.StartMemberAsync();
        await using ServedConsole console = new(ConsoleMode.Write, member.Urls[0]);
        string root = new Uri(console.Url).GetLeftPart(UriPartial.Authority);
        string[] files = [.. typeof(ConsoleSite).Assembly.GetManifestResourceNames().Select(static name => ConsoleSite.Root + name), "/", ConsoleSite.Samples, ConsoleAbout.Path];
        string[] calls = [.. Json.GatewayBindings.ByPath.Keys, ConsoleSite.Root + "at/1/v3/maintenance/status", ConsoleSite.Root + "files/read", ConsoleSite.Root + "files/write"];
        (string Url, string? Origin)[] callers = [(root, null), (console.Url[..^1] + "x", null), (console.Url + "0", null), (console.Url, "http://other.example"), (console.Url, "null")];
        foreach ((string url, string? origin) in callers)
        {
            foreach (string path in files.Concat(calls))
            {
                using HttpRequestMessage request = new(calls.Contains(path) ? HttpMethod.Post : HttpMethod.Get, url + path);
                if (origin is not null)
                    request.Headers.Add("Origin", origin);
                using HttpResponseMessage answer = await _http.SendAsync(request);
                Assert.Equal((url + path, HttpStatusCode.Forbidden), (url + path, answer.StatusCode));
            }
        }

        _http.DefaultRequestHeaders.Add("Origin", root);
        Assert.StartsWith("{\"header\"", await PostAsync(console.Url, "v3/kv/range", KeyA), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_secret_is_new_at_each_start_unless_a_file_has_it()
    {
        using TemporaryDirectory directory = new();
        await using TenetMember member = await Browser.StartMemberAsync();
        await using ServedConsole one = new(ConsoleMode.Read, member.Urls[0]);
        await using ServedConsole other = new(ConsoleMode.Read, member.Urls[0]);
        Assert.NotEqual(new Uri(one.Url).AbsolutePath, new Uri(other.Url).AbsolutePath);

        await File.WriteAllTextAsync(directory["secret"], "0123456789abcdef\n");
        await using ServedConsole kept = new(["--endpoints", member.Urls[0], "--secret-file", directory["secret"]]);
        Assert.Equal("/0123456789abcdef", new Uri(kept.Url).AbsolutePath);
        foreach (string weak in new[] { "", "short", "0123456789abcdef/.." })
        {
            await File.WriteAllTextAsync(directory["secret"], weak);
            Assert.Contains("at least 16", Assert.Throws<CommandLine.CommandException>(() => Ctl.Browsing.ConsoleSecret.Of(directory["secret"])).Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_write_whose_answer_is_lost_is_said_to_be_in_doubt_and_not_sent_again()
    {
        await using TenetMember member = await Browser.StartMemberAsync();
        using TcpListener proxy = new(IPAddress.Loopback, 0);
        proxy.Start();
        _ = LoseAnswersOfPutsAsync(proxy, member);
        await using ServedConsole console = new(ConsoleMode.Write, $"http://{proxy.LocalEndpoint}");
        string put = $"{{\"key\":\"YQ==\",\"value\":\"{Convert.ToBase64String("lose the answer"u8)}\"}}";
        Assert.Contains("may have been carried out", await PostAsync(console.Url, "v3/kv/put", put), StringComparison.Ordinal);
        Assert.Contains("\"version\":\"1\"", await PostAsync(console.Url, "v3/kv/range", KeyA), StringComparison.Ordinal);
    }

    private static async Task LoseAnswersOfPutsAsync(TcpListener proxy, TenetMember member)
    {
        while (true)
            _ = ServeAsync(await proxy.AcceptTcpClientAsync());

        async Task ServeAsync(TcpClient caller)
        {
            using TcpClient owned = caller;
            using TcpClient upstream = new("127.0.0.1", new Uri(member.Urls[0]).Port);
            using CancellationTokenSource mute = new();
            _ = upstream.GetStream().CopyToAsync(caller.GetStream(), mute.Token);
            byte[] part = new byte[4096];
            for (int count; (count = await caller.GetStream().ReadAsync(part)) > 0;)
            {
                bool isPut = Encoding.Latin1.GetString(part, 0, count).Contains("lose the answer", StringComparison.Ordinal);
                ulong before = member.Member.Status.AppliedIndex;
                if (isPut)
                    await mute.CancelAsync();
                await upstream.GetStream().WriteAsync(part.AsMemory(0, count));
                if (!isPut)
                    continue;
                await Eventually.TrueAsync("the put is applied", () => member.Member.Status.AppliedIndex > before);
                return;
            }
        }
    }

    private async Task<string> PostAsync(string url, string call, string body)
    {
        using StringContent content = new(body);
        using HttpResponseMessage answer = await _http.PostAsync(new Uri($"{url}/{call}"), content);
        return await answer.Content.ReadAsStringAsync();
    }
}
