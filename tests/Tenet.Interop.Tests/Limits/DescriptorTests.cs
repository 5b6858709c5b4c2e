using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Google.Protobuf;
using Tenet.Interop.Tests.Faults;
using Tenet.Interop.Tests.Findings;
using Tenet.Interop.Tests.Processes;
using Tenet.Interop.Tests.Proxy;
using Tenet.Interop.Tests.Wire;
using Tenet.Protocol.Etcdserverpb;
using Tenet.TestSupport.Http2;

namespace Tenet.Interop.Tests.Limits;

/// <summary>
/// The programs take all file descriptors that they may have. Connections never take the member's own: it works on, lets no caller hang, and
/// serves new ones as soon as others go. An installed .NET raises the soft limit itself, so only the native programs can fail in that.
/// </summary>
public sealed class DescriptorTests
{
    private const string Reached = "the limit of open files is reached";
    private const string NoDescriptors = "has no file descriptors for more clients";

    [Theory]
    [InlineData(256)]
    [InlineData(1024)]
    public async Task Idle_connections_leave_a_member_what_it_needs(int limit)
    {
        using Scratch scratch = new();
        int metrics = Ports.Next();
        await using ServerProcess server = await ServerProcess.StartAsync(Under(limit), scratch["data"], "--memory-limit=512MiB", "--listen-metrics-urls", $"http://127.0.0.1:{metrics}");
        Assert.Equal(0, (await server.Client.PutAsync("before", "1")).Status);
        List<Socket> idle = [];
        try
        {
            for (int i = 0; i < limit; i++)
            {
                idle.Add(new Socket(SocketType.Stream, ProtocolType.Tcp));
                await idle[i].ConnectAsync(IPAddress.Loopback, server.Port);
            }

            await Eventually.TrueAsync("the limit is reached", _ => Task.FromResult(server.Log.Contains(Reached, StringComparison.Ordinal)));

            // What needs files: the log, the database, a snapshot; and parts of the runtime that are loaded now.
            Assert.Equal(0, (await server.Client.PutAsync("meanwhile", "1")).Status);
            Assert.Equal(0, (await server.Client.Grpc.CallAsync<DefragmentResponse>("/etcdserverpb.Maintenance/Defragment", new DefragmentRequest())).Status);
            Assert.Equal(0, (await server.Client.AddMemberAsync("http://127.0.0.1:1", learner: true)).Status);
            RawReply snapshot = await server.Client.Grpc.CallRawAsync("/etcdserverpb.Maintenance/Snapshot", GrpcClient.Frame(new SnapshotRequest().ToByteArray()));
            Assert.Equal("0", snapshot.GrpcStatus);
            using HttpClient http = new();
            Assert.Equal("ok\n", await http.GetStringAsync(new Uri($"http://127.0.0.1:{metrics}/livez")));
        }
        finally
        {
            idle.ForEach(static socket => socket.Dispose());
        }

        using EtcdClient late = new(server.Port);
        Assert.Equal(0, (await late.PutAsync("after", "1")).Status);
        Assert.Equal(2, server.Log.Split(Reached).Length);
    }

    [Fact]
    public async Task A_member_refuses_to_start_if_the_open_file_limit_is_too_low()
    {
        using Scratch scratch = new();
        ToolResult refused = await ServerProcess.StartAndFailAsync(Under(200), scratch["data"]);
        Assert.Equal(1, refused.ExitCode);
        Assert.Contains("the limit of open files is 200, and at least 256 are needed: raise it with ulimit -n", refused.Errors);
        Assert.False(Directory.Exists(scratch["data"]));
    }

    [Fact]
    public async Task A_member_a_proxy_and_a_gateway_serve_more_clients_than_their_soft_limit()
    {
        using Scratch scratch = new();
        ServerBinary limited = Under(256, "-Sn");
        await using ServerProcess server = await ServerProcess.StartAsync(limited, scratch["data"]);
        await using ProxyProgram proxy = await ProxyProgram.StartAsync(limited, "grpc-proxy", "--endpoints", server.Endpoint);
        await using ProxyProgram gateway = await ProxyProgram.StartAsync(limited, "gateway", "--endpoints", server.Endpoint);
        foreach (int port in (int[])[server.Port, proxy.Port, gateway.Port])
        {
            using Watchers crowd = new(port, 300);
            Assert.Equal(300, crowd.Count);
        }
    }

    [Theory]
    [InlineData("tenetctl")]
    [InlineData("tenetutl")]
    public async Task A_tool_raises_its_soft_limit_to_the_hard_one(string name)
    {
        // Nobody reads the full pipe, so the tool waits at its first output.
        ServerBinary tool = Binaries.Built(name);
        string script = $"ulimit -Sn 256 && ulimit -Hn 2000 && head -c {16 * Environment.SystemPageSize} /dev/zero && exec \"$@\" version";
        using Process waiting = Tool.Start("sh", ["-c", script, "sh", tool.FileName, .. tool.Prefix]);
        try
        {
            await Eventually.TrueAsync("both limits are 2000", () => Regex.IsMatch(File.ReadAllText($"/proc/{waiting.Id}/limits"), "open files +2000 +2000 "));
        }
        finally
        {
            waiting.Kill();
        }
    }

    [TenetOnlyFact("etcd lets them wait")]
    public async Task A_full_member_refuses_watchers_at_once_and_status_says_what_helps()
    {
        using Scratch scratch = new();
        await using ServerProcess server = await ServerProcess.StartAsync(Binaries.Subject, scratch["data"]);
        await Tool.OutputAsync("prlimit", "--pid", $"{server.ProcessId}", "--nofile=512:");
        using Watchers crowd = new(server.Port, 512);
        Assert.InRange(crowd.Count, 100, 384);
        Assert.Contains(NoDescriptors, crowd.Refusal);

        // Newcomers that say nothing keep no short call out.
        List<Http2Caller> silent = [.. Enumerable.Range(0, 200).Select(_ => new Http2Caller(new Uri($"http://{server.Endpoint}")))];
        Observer observer = Observer.At(server.Endpoint);
        await observer.RunsAsync("put", "k", "1");
        JsonNode status = await observer.SeesAsync("warning open-files-full");
        silent.ForEach(static caller => caller.Dispose());
        crowd.ReadEvent();

        using HttpClient http = new();
        Assert.Contains(NoDescriptors, await WatchAsJsonAsync(http, server));

        string remedy = $"{status["findings"]!.AsArray().Single(static finding => $"{finding!["code"]}" == "open-files-full")!["remedy"]}";
        await Tool.OutputAsync("sh", "-c", remedy.Split('`').Single(static part => part.StartsWith("prlimit ", StringComparison.Ordinal)).Replace("PID", $"{server.ProcessId}"));
        await observer.SeesWellAsync();
        using Watchers more = new(server.Port, 300);
        Assert.Equal(300, more.Count);
        await Eventually.TrueAsync("the client of JSON gets its watch", async _ => (await WatchAsJsonAsync(http, server)).Contains("\"created\":true", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("grpc-proxy", "this proxy " + NoDescriptors)]
    [InlineData("gateway", Watchers.Closed)]
    public async Task A_full_proxy_refuses_at_once_and_serves_again_when_others_go(string command, string refusal)
    {
        using Scratch scratch = new();
        await using ServerProcess server = await ServerProcess.StartAsync(Binaries.Subject, scratch["data"]);
        await using ProxyProgram proxy = await ProxyProgram.StartAsync(Under(512), command, "--endpoints", server.Endpoint);
        using (Watchers crowd = new(proxy.Port, 512))
        {
            Assert.InRange(crowd.Count, 50, 384);
            Assert.Contains(refusal, crowd.Refusal);
            await Eventually.TrueAsync("the log says why", () => proxy.Log.Contains(Reached, StringComparison.Ordinal));
            await server.Client.PutAsync("k", "1");
            crowd.ReadEvent();
        }

        await Eventually.TrueAsync("new watchers are served", () =>
        {
            using Watchers late = new(proxy.Port, 20);
            return late.Count == 20;
        });
    }

    /// <summary>The first line of the answer.</summary>
    private static async Task<string> WatchAsJsonAsync(HttpClient http, ServerProcess server)
    {
        using HttpRequestMessage request = new(HttpMethod.Post, $"http://{server.Endpoint}/v3/watch") { Content = new StringContent("""{"create_request":{"key":"aw=="}}""") };
        using HttpResponseMessage response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        using StreamReader lines = new(await response.Content.ReadAsStreamAsync());
        return await lines.ReadLineAsync() ?? "";
    }

    /// <summary>With <c>-n</c> it is the hard limit too.</summary>
    private static ServerBinary Under(int limit, string option = "-n") => Binaries.Subject with
    {
        FileName = "sh",
        Prefix = ["-c", $"ulimit {option} {limit} && exec \"$0\" \"$@\"", Binaries.Subject.FileName, .. Binaries.Subject.Prefix],
    };
}
