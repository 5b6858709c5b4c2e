using System.Net;
using System.Net.Sockets;
using Google.Protobuf;
using Tenet.Interop.Tests.Processes;
using Tenet.Interop.Tests.Wire;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Interop.Tests.Limits;

/// <summary>Connections that nobody uses take file descriptors, never the member's own: it works on, and serves new callers as soon as others go.</summary>
public sealed class DescriptorTests
{
    private const string Reached = "the limit of open files is reached";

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

    private static ServerBinary Under(int limit) => Binaries.Subject with
    {
        FileName = "sh",
        Prefix = ["-c", $"ulimit -n {limit} && exec \"$0\" \"$@\"", Binaries.Subject.FileName, .. Binaries.Subject.Prefix],
    };
}
