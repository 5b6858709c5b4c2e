using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.RegularExpressions;
using Tenet.Client.Calls;
using Tenet.Protocol.Calls;

namespace Tenet.Interop.Tests.Setup;

/// <summary>Plants a secret in each way in which one can be given. Then it reads every route in the tables, the log and the bundle.</summary>
[Trait("Run", "Long")]
public sealed partial class SecretTests : IAsyncLifetime
{
    private const string Secret = "hunter2";

    private static readonly Dictionary<string, string> Variables = new()
    {
        ["ETCD_ROOT_PASSWORD"] = Secret,
        ["ETCDCTL_PASWORD"] = Secret,
        ["AWS_SECRET_ACCESS_KEY"] = Secret,
        ["HTTPS_PROXY"] = $"http://me:{Secret}@127.0.0.1:1",
    };

    private readonly Installed _first = new("n1");
    private readonly Installed _second = new("n2");

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _second.DisposeAsync();
        await _first.DisposeAsync();
    }

    [Fact]
    public async Task A_limited_user_finds_no_token_or_password_at_a_member_of_tenet_join()
    {
        foreach ((string name, string value) in Variables)
            _second.Variables[name] = value;
        string token = await _first.ServeAsync("init");
        await _second.ServeAsync("join", token, "--log-level=debug", "--enable-pprof", "--audit-log=stdout", $"--audit-log-reads=/{Secret}/");
        await _second.ControlAsync("user", "add", $"person:{Secret}");
        Credential user = await Credential.IssueAsync(_first, "app", "--prefix=/app/");
        await user.WorksAsync(_second);

        ClientTls tls = new(user.Certificate, user.Key, _second["pki/ca.crt"], "localhost");
        using HttpClient http = new(new SocketsHttpHandler { UseProxy = false, AutomaticDecompression = DecompressionMethods.All, SslOptions = tls.Options });
        string pages = await ReadRoutesAsync(http, _second.Url, $"https://127.0.0.1:{_second.Port + 1}");
        ToolResult status = await _second.TryControlAsync("status", "--debug", "--bundle", _second["bundle"]);
        string bundle = await File.ReadAllTextAsync(_second["bundle"]);

        Assert.Contains("audit-log-reads=***", bundle);
        foreach (string text in new[] { pages, bundle, $"{status}", _second.Member!.Log })
            Assert.All([Secret, token.Split('.')[2], File.ReadAllText(_second["pki/backup.keys"]).Trim()], secret => Assert.DoesNotContain(secret, text));
    }

    [Theory]
    [InlineData("flags")]
    [InlineData("variables")]
    [InlineData("file")]
    public async Task A_member_and_its_proxies_show_no_secret_of_their_settings(string way)
    {
        (string member, string peer) = ($"http://127.0.0.1:{_first.Port}", $"http://127.0.0.1:{_first.Port + 1}");
        (string gateway, string proxy) = ($"127.0.0.1:{_second.Port}", $"127.0.0.1:{_second.Port + 1}");
        Dictionary<string, string> settings = new()
        {
            ["data-dir"] = _first["data"],
            ["log-level"] = "debug",
            ["listen-peer-urls"] = $"{peer}?key={Secret}",
            ["listen-client-urls"] = $"{member}?key={Secret}",
            ["advertise-client-urls"] = member,
            ["initial-cluster-token"] = Secret,
        };
        Dictionary<string, string> variables = new(Variables);
        string[] flags = [.. settings.Select(static setting => $"--{setting.Key}={setting.Value}"), "-discovery-password", Secret];
        if (way == "variables")
        {
            flags = [];
            foreach ((string name, string value) in settings.Append(new("discovery-password", Secret)))
                variables["ETCD_" + name.ToUpperInvariant().Replace('-', '_')] = value;
        }
        else if (way == "file")
        {
            flags = ["--config-file", _first["file"], $"--discovery-password={Secret}"];
            await File.WriteAllLinesAsync(_first["file"], [.. settings.Select(static setting => $"{setting.Key}: {setting.Value}"), $"discovery-config: {{client: {{auth: {{password: {Secret}}}}}}}"]);
        }

        ServerBinary tenet = Binaries.Built("tenet") with { Variables = variables };
        string endpoint = $"http://me:{Secret}@127.0.0.1:{_first.Port}?key={Secret}";
        await using RunningProgram server = RunningProgram.Start(tenet, flags);
        await SaysAsync(server, "ready to serve client requests");
        await using RunningProgram forwarder = RunningProgram.Start(tenet, ["gateway", "start", "--listen-addr", gateway, "--endpoints", endpoint]);
        await using RunningProgram grpc = RunningProgram.Start(tenet, ["grpc-proxy", "start", "--listen-addr", proxy, $"--endpoints={member}", "--enable-pprof", "--debug", "--data-dir", _second["proxy"]]);
        await SaysAsync(forwarder, "ready to proxy client requests");
        await SaysAsync(grpc, "started gRPC proxy");

        // Without users, everybody may call everything. So the calls that change the member come last.
        ToolResult status = await _first.TryControlAsync("--endpoints", member, "status", "--debug", "--bundle", _first["bundle"]);
        ToolResult login = await _first.TryControlAsync("--endpoints", endpoint, "--debug", $"--user=me:{Secret}", $"--auth-jwt-token={Secret}", "get", "a");
        ToolResult refused = await _first.RunAsync("tenet", "grpc-proxy", "start", $"--endpoints={endpoint}");
        ToolResult check = await _first.RunAsync("tenet", "check-settings", ProcessDirectory(flags, variables));
        using HttpClient http = new(new SocketsHttpHandler { UseProxy = false, AutomaticDecompression = DecompressionMethods.All });
        string pages = await ReadRoutesAsync(http, $"http://{gateway}", peer, $"http://{proxy}");

        Assert.Contains("initial-cluster-token=***", await File.ReadAllTextAsync(_first["bundle"]));
        Assert.Contains("Tenet accepts", check.Output);
        string[] printed = [status.Output, status.Errors, login.Errors, refused.Errors, check.Output, server.Log, forwarder.Log, grpc.Log];
        foreach (string text in printed.Append(pages).Append(await File.ReadAllTextAsync(_first["bundle"])))
            Assert.DoesNotContain(text.Split('\n'), static line => line.Contains(Secret, StringComparison.Ordinal));
    }

    /// <summary>Like the member's directory in /proc. The real one names dotnet as the program, unless the member is native.</summary>
    private string ProcessDirectory(string[] flags, Dictionary<string, string> variables)
    {
        string directory = Directory.CreateDirectory(_first["process"]).FullName;
        File.WriteAllText($"{directory}/cmdline", string.Concat(flags.Prepend("tenet").Select(static word => word + "\0")));
        File.WriteAllText($"{directory}/environ", string.Concat(variables.Select(static variable => $"{variable.Key}={variable.Value}\0")));
        Directory.CreateSymbolicLink($"{directory}/root", "/");
        return directory;
    }

    private static Task SaysAsync(RunningProgram program, string line) =>
        Eventually.TrueAsync(line, complaint => Task.FromResult(program.Log.Contains(line, StringComparison.Ordinal) || complaint.Note(program.Log)));

    /// <summary>Gets each page with the pages that it links to, and calls each method with an empty request, as gRPC and as the console does.</summary>
    private static async Task<string> ReadRoutesAsync(HttpClient http, params string[] servers)
    {
        StringBuilder all = new();
        HashSet<Uri> seen = [];
        Queue<Uri> pages = new(servers.SelectMany(static server => Routes.Others.Concat(Routes.Peers).Select(static route => route.Path).Append("/").Select(path => new Uri(server + path))));
        while (pages.TryDequeue(out Uri? page))
        {
            if (!seen.Add(page))
                continue;
            string text = await ReadAsync(http, page);
            all.Append(text);
            foreach (Match link in Link().Matches(text))
                pages.Enqueue(new Uri(page, link.Groups[1].Value));
        }

        foreach (string server in servers)
        {
            string[] answers = await Task.WhenAll(Routes.Methods.SelectMany(route => new[]
            {
                ReadAsync(http, new Uri(server + route.Path), new ByteArrayContent(new byte[5]) { Headers = { ContentType = new MediaTypeHeaderValue("application/grpc") } }),
                ReadAsync(http, new Uri(server + (route.Json ?? route.Path)), new StringContent("{}")),
            }));
            all.AppendJoin('\n', answers);
        }

        string read = all.ToString();
        Assert.All(["\"cmdline\"", "threads of the pool", "etcd_server_has_leader", "<script", "\"dbSize\"", "grpc-status"], sign => Assert.Contains(sign, read));
        return read;
    }

    /// <returns>Headers, body and trailers. Of a stream that does not end, what has come within a few seconds.</returns>
    private static async Task<string> ReadAsync(HttpClient http, Uri url, HttpContent? body = null)
    {
        using HttpRequestMessage request = new(body is null ? HttpMethod.Get : HttpMethod.Post, url) { Content = body };
        request.Headers.Accept.ParseAdd("text/html");
        if (body is StringContent)
            request.Headers.Add("Tenet-Console", "1");
        if (body?.Headers.ContentType?.MediaType == "application/grpc")
            (request.Version, request.VersionPolicy) = (HttpVersion.Version20, HttpVersionPolicy.RequestVersionExact);
        using CancellationTokenSource deadline = new(TimeSpan.FromSeconds(5));
        using MemoryStream content = new();
        string headers = "";
        try
        {
            using HttpResponseMessage response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, deadline.Token);
            headers = $"{response}";
            await response.Content.CopyToAsync(content, deadline.Token);
            headers += response.TrailingHeaders;
        }
        catch (Exception failure) when (failure is HttpRequestException or IOException or OperationCanceledException)
        {
            // The port refuses this user, or the answer is a stream.
        }

        return $"{url}\n{headers}\n{Encoding.UTF8.GetString(content.ToArray())}\n";
    }

    [GeneratedRegex("""(?:href|src)="(?!//)([-\w./]+)[?"]""")]
    private static partial Regex Link();
}
