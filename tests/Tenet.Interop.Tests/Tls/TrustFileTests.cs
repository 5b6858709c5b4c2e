using System.Collections.Concurrent;
using Tenet.Interop.Tests.Processes;
using Tenet.Interop.Tests.Proxy;

namespace Tenet.Interop.Tests.Tls;

/// <summary>Which files the programs trust, and what they do when those change.</summary>
[Trait("Run", "Long")]
public sealed class TrustFileTests : IDisposable
{
    private readonly Scratch _scratch = new();
    private readonly TestAuthority _authority;
    private readonly TestPair _server;

    public TrustFileTests()
    {
        _authority = new TestAuthority(_scratch.Path);
        _server = _authority.Issue("server", "server", "127.0.0.1");
    }

    private static ServerBinary Ctl => Binaries.Built("tenetctl");

    public void Dispose()
    {
        _authority.Dispose();
        _scratch.Dispose();
    }

    [InteropFact]
    public async Task A_revoked_peer_is_cut_off_in_both_directions_and_returns_with_a_new_certificate()
    {
        MemberArguments[] members = MemberArguments.Founders(3, _scratch.Path, "https");
        string[] clients = [.. members.Select(static member => member.ClientUrl)];
        TestPair[] pairs = [.. Enumerable.Range(0, 3).Select(i => _authority.Issue($"m{i}", $"m{i}", "127.0.0.1"))];
        RunningProgram Start(int i) => (members[i] with { ClientTls = MemberTls.Of(_server), PeerTls = MemberTls.Of(pairs[i]) })
            .Start(Binaries.Subject, "--peer-trusted-ca-file", _authority.File, "--peer-crl-file", _authority.Revoke($"m{i}.crl"));
        await using RunningProgram first = Start(0), second = Start(1), third = Start(2);
        await Task.WhenAll(first.ServesAsync(), second.ServesAsync(), third.ServesAsync());
        await AnswersAsync(clients[2], "OK\n", "put", "a", "before");
        await AnswersAsync(clients[0], "before\n", "get", "a", "--print-value-only");
        await AnswersAsync(clients[1], "before\n", "get", "a", "--print-value-only");

        // The third member does not learn of its revocation, so the others must end all connections.
        _authority.Revoke("m0.crl", pairs[2]);
        _authority.Revoke("m1.crl", pairs[2]);
        foreach (string line in (string[])["ended connection on peer endpoint", "ended outgoing connection"])
            await Eventually.TrueAsync($"both log '{line}'", () => first.Log.Contains(line, StringComparison.Ordinal) && second.Log.Contains(line, StringComparison.Ordinal));
        await AnswersAsync(clients[0], "OK\n", "put", "a", "after");
        await AnswersAsync(clients[2], "before\n", "get", "a", "--print-value-only", "--consistency", "s");

        _authority.Issue("m2", "m2", "127.0.0.1");
        await AnswersAsync(clients[2], "after\n", "get", "a", "--print-value-only");
    }

    [InteropFact]
    public async Task The_proxy_ends_the_watch_of_a_revoked_client_and_tenetctl_resumes_it_with_a_new_certificate()
    {
        await using ServerProcess member = await ServerProcess.StartAsync(Binaries.Subject, _scratch["data"]);
        await using ProxyProgram proxy = await ProxyProgram.StartAsync(
            Binaries.Subject,
            "grpc-proxy",
            ["--endpoints", member.Endpoint, "--cert-file", _server.CertFile, "--key-file", _server.KeyFile, "--trusted-ca-file", _authority.File, "--client-crl-file", _authority.Revoke("crl.der")]);
        TestPair eve = _authority.Issue("eve", "eve");
        await using RunningProgram watch = RunningProgram.Start(
            Ctl, ["--endpoints", $"https://{proxy.Endpoint}", "--cacert", _authority.File, "--cert", eve.CertFile, "--key", eve.KeyFile, "watch", "a", "--rev", "1"]);
        await Tool.OutputAsync(Binaries.Etcdctl, "--endpoints", member.Endpoint, "put", "a", "first value");
        await Eventually.TrueAsync("the watch runs", () => watch.Log.Contains("first value", StringComparison.Ordinal));

        _authority.Revoke("crl.der", eve);
        await Eventually.TrueAsync("the connection is ended", () => proxy.Log.Contains("ended connection on client endpoint", StringComparison.Ordinal));
        await Tool.OutputAsync(Binaries.Etcdctl, "--endpoints", member.Endpoint, "put", "a", "second value");
        await Eventually.TrueAsync("the next connection is refused", () => proxy.Log.Contains("rejected connection on client endpoint", StringComparison.Ordinal));
        Assert.DoesNotContain("second value", watch.Log);

        _authority.Issue("eve", "eve");
        await Eventually.TrueAsync("the watch has resumed", () => watch.Log.Contains("second value", StringComparison.Ordinal));
    }

    [InteropFact]
    public async Task Tenetctl_reads_the_systems_CAs_only_without_a_CA_file_and_its_child_gets_the_same_environment()
    {
        string url = Url();
        await using RunningProgram member = RunningProgram.Start(Binaries.Subject, Serving(url));
        await member.ServesAsync();
        string store = Directory.CreateDirectory(_scratch["system"]).FullName;
        string roots = Path.Combine(store, "roots.pem");
        string last = Path.Combine(store, "last");
        File.Copy(_authority.File, roots);
        await File.WriteAllTextAsync(last, "The watcher reports reads in order.");
        Dictionary<string, string> system = new() { ["SSL_CERT_FILE"] = roots, ["SSL_CERT_DIR"] = store };
        Task<ToolResult> RunAsync(params string[] words) =>
            Tool.RunAsync(Ctl.FileName, [.. Ctl.Prefix, "--endpoints", url, "--dial-timeout", "30s", "--command-timeout", "30s", .. words], null, system);
        ConcurrentQueue<string> read = new();
        using FileSystemWatcher watcher = new(store) { NotifyFilter = NotifyFilters.LastAccess };
        watcher.Changed += (_, access) => read.Enqueue(access.FullPath);
        watcher.EnableRaisingEvents = true;

        Assert.Equal(roots + "\n", (await RunAsync("--cacert", _authority.File, "lock", "l", "printenv", "SSL_CERT_FILE")).Output);
        await File.ReadAllTextAsync(last);
        await Eventually.TrueAsync("the last read is reported", () => read.Contains(last));
        Assert.DoesNotContain(roots, read);

        Assert.Equal("OK\n", (await RunAsync("put", "a", "1")).Output);
        await Eventually.TrueAsync("the system's CAs were read", () => read.Contains(roots));
    }

    [InteropFact]
    public async Task A_user_without_a_home_directory_can_serve_with_TLS()
    {
        // In a user namespace, the member has an ID that /etc/passwd lacks, and can still read the test's files.
        string url = Url();
        await using RunningProgram member = RunningProgram.Start(
            ServerBinary.Native("unshare", "unshare"), ["--map-user=54321", "env", "--unset=HOME", Binaries.Subject.FileName, .. Binaries.Subject.Prefix, .. Serving(url)]);
        await member.ServesAsync();
        await AnswersAsync(url, "OK\n", "put", "a", "1");
    }

    private static string Url() => $"https://127.0.0.1:{Ports.Next()}";

    private string[] Serving(string url) => new MemberArguments(_scratch["default.data"], url, Ports.NextUrl()) { Name = "default", ClientTls = MemberTls.Of(_server) }.Build();

    private Task AnswersAsync(string url, string output, params string[] words) => Eventually.TrueAsync($"{url} answers {string.Join(' ', words)}", async complaint =>
    {
        ToolResult result = await Tool.RunAsync(Binaries.Etcdctl, ["--endpoints", url, "--cacert", _authority.File, .. words]);
        return result.Output == output || complaint.Note(result.Output + result.Errors);
    }, TimeSpan.FromMinutes(1));
}
