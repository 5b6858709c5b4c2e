using System.Net.WebSockets;
using System.Security.Cryptography;
using System.Text;
using Tenet.Interop.Tests.Processes;
using Tenet.Interop.Tests.Shipped.Runtime;

namespace Tenet.Interop.Tests.Shipped;

/// <summary>Runs the programs in a root that has glibc 2.28 and nothing else: no OpenSSL, no ICU, no libstdc++, no shell.</summary>
public sealed class BareSystemTests : IDisposable
{
    private readonly Scratch _scratch = new();
    private readonly int _port = Ports.Next();

    private string Url => $"http://localhost:{_port}";

    private string[] Member => ["tenet", .. new MemberArguments("/data/member", Url, Ports.NextUrl()) { AdvertisedPeerUrl = "http://localhost:2380" }.Alone().Build("--bcrypt-cost=4")];

    public void Dispose() => _scratch.Dispose();

    [ShippedFact]
    public async Task Everything_without_TLS_works()
    {
        await using Container member = new(await RootAsync() with { EntryPoint = [.. Member, "--backup-url=file:///data/archive", "--backup-interval=100ms"] });
        await member.ServesAsync();
        Task<string> CtlAsync(params string[] arguments) => member.RunAsync(["tenetctl", $"--endpoints={Url}", .. arguments]);

        // SHA-1: etcd's ID for this peer URL, and the WebSocket handshake, which the client checks.
        Assert.StartsWith("8e9e05c52164694d,", await CtlAsync("member", "list"));
        await CtlAsync("put", "key", "value");
        Assert.Contains(Convert.ToBase64String("value"u8), await RangeOverWebSocketAsync("key"));

        using HttpClient http = new(new SocketsHttpHandler { AutomaticDecompression = System.Net.DecompressionMethods.GZip });
        http.DefaultRequestHeaders.Add("Accept", "text/html");
        Assert.Contains("<html", await http.GetStringAsync(new Uri($"{Url}/")));
        using StringContent empty = new("{}");
        http.DefaultRequestHeaders.Add("Tenet-Console", "1");
        using HttpResponseMessage forwarded = await http.PostAsync(new Uri($"{Url}/console/at/{0x8e9e05c52164694d}/v3/maintenance/status"), empty);
        Assert.Contains("dbSize", await forwarded.Content.ReadAsStringAsync());
        foreach (string page in (string[])["metrics", "health", "debug/vars"])
            Assert.NotEmpty(await http.GetStringAsync(new Uri($"{Url}/{page}")));

        // SHA-256: a snapshot ends with its digest, and so does each object of an archive.
        await CtlAsync("snapshot", "save", "/data/all.db");
        byte[] snapshot = await File.ReadAllBytesAsync(_scratch["data/all.db"]);
        Assert.Equal(SHA256.HashData(snapshot.AsSpan(..^32)), snapshot[^32..]);
        await member.RunAsync("tenetutl", "snapshot", "restore", "/data/all.db", "--data-dir=/data/restored");
        await member.RunAsync("tenetutl", "doctor", "/data/restored");
        await Eventually.TrueAsync("the archive has the key", async complaint =>
        {
            ToolResult read = await member.TryAsync("tenetutl", "backup", "get", "key", "--backup-url=file:///data/archive");
            return read.Output.Contains("value", StringComparison.Ordinal) || complaint.Note(read.Output + read.Errors);
        });
        await Host.RunAsync(Binaries.Built("tenetutl").Path, "backup", "verify", $"--backup-url=file://{_scratch["data/archive"]}");

        // Random numbers: salts and tokens.
        await CtlAsync("user", "add", "root:secret");
        await CtlAsync("user", "grant-role", "root", "root");
        await CtlAsync("auth", "enable");
        Assert.Equal("value", await CtlAsync("--user=root:secret", "get", "key", "--print-value-only"));
        Assert.Contains("invalid user ID or password", (await member.TryAsync("tenetctl", $"--endpoints={Url}", "--user=root:wrong", "get", "key")).Errors);

        // A peer with TLS cannot be called, and that must not end the member.
        await CtlAsync("--user=root:secret", "member", "add", "secure", "--learner", $"--peer-urls=https://127.0.0.1:{_port}");
        await Eventually.TrueAsync("the member has tried to send to it", async _ =>
            (await http.GetStringAsync(new Uri($"{Url}/metrics"))).Contains("etcd_network_peer_sent_failures_total{", StringComparison.Ordinal));
        Assert.Equal(0, await member.StopAsync());
    }

    [ShippedFact]
    public async Task What_needs_OpenSSL_says_so()
    {
        ContainerSettings root = await RootAsync();
        using TestAuthority authority = new(_scratch["data"]);
        TestPair pair = authority.Issue("server", "server", "localhost");
        string Inside(string file) => file[_scratch.Path.Length..];
        string s3 = $"--backup-url=s3://bucket/prefix?endpoint={Url}";
        string[] proxy = ["tenet", "grpc-proxy", "start", $"--endpoints=localhost:{_port}", $"--listen-addr=127.0.0.1:{Ports.Next()}"];
        string[][] commands =
        [
            [.. Member, $"--cert-file={Inside(pair.CertFile)}", $"--key-file={Inside(pair.KeyFile)}"],
            [.. Member, $"--peer-trusted-ca-file={Inside(authority.File)}"],
            [.. Member, "--peer-auto-tls"],
            [.. Member, "--cipher-suites=TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"],
            [.. Member, $"--auth-token=jwt,sign-method=HS256,priv-key={Inside(pair.KeyFile)}"],
            [.. Member, s3],
            [.. proxy, "--auto-tls", "--data-dir=/data/proxy"],
            [.. proxy, $"--cacert={Inside(authority.File)}"],
            ["tenetctl", $"--endpoints=localhost:{_port}", $"--cacert={Inside(authority.File)}", "get", "key"],
            ["tenetctl", $"--endpoints=https://localhost:{_port}", "--dial-timeout=1s", "--command-timeout=1s", "get", "key"],
            ["tenetutl", "backup", "list", s3],
        ];
        foreach (string[] command in commands)
        {
            await using Container program = new(root with { EntryPoint = command });
            int exitCode = await program.EndsAsync();
            bool saysSo = program.Log.Contains("needs OpenSSL", StringComparison.Ordinal) && !program.Log.Contains("Exception", StringComparison.Ordinal);
            Assert.True(saysSo && exitCode is > 0 and <= 128, $"{string.Join(' ', command)} ended with {exitCode}:\n{program.Log}");
        }
    }

    private async Task<ContainerSettings> RootAsync()
    {
        Host.CopyPrograms(_scratch["root/bin"]);
        await Scratch.CopyAsync(Host.OldGlibc, _scratch["root/lib64"]);
        Directory.CreateSymbolicLink(_scratch["root/lib"], "lib64");
        foreach (string directory in (string[])["root/etc", "root/tmp", "data/archive"])
            Directory.CreateDirectory(_scratch[directory]);
        await File.WriteAllTextAsync(_scratch["root/etc/hosts"], "127.0.0.1 localhost\n");
        await File.WriteAllTextAsync(_scratch["root/etc/nsswitch.conf"], "hosts: files\n");

        // The SDK of S3 must not look for credentials at Amazon's metadata address.
        Image image = new(_scratch["root"]) { Variables = ["PATH=/bin", "AWS_EC2_METADATA_DISABLED=true", "AWS_ACCESS_KEY_ID=a", "AWS_SECRET_ACCESS_KEY=b", "AWS_REGION=c"] };
        return new ContainerSettings(image) { Volumes = [(_scratch["data"], "/data")] };
    }

    private async Task<string> RangeOverWebSocketAsync(string key)
    {
        using CancellationTokenSource limit = new(Eventually.Limit);
        using ClientWebSocket socket = new();
        await socket.ConnectAsync(new Uri($"ws://127.0.0.1:{_port}/v3/kv/range?method=POST"), limit.Token);
        byte[] request = Encoding.UTF8.GetBytes($$"""{"key":"{{Convert.ToBase64String(Encoding.UTF8.GetBytes(key))}}"}""");
        await socket.SendAsync(request, WebSocketMessageType.Text, endOfMessage: true, limit.Token);
        byte[] answer = new byte[4096];
        return Encoding.UTF8.GetString(answer, 0, (await socket.ReceiveAsync(answer, limit.Token)).Count);
    }
}
