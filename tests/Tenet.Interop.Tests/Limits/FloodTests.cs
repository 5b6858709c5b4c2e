using System.IO.Compression;
using System.Net.Sockets;
using Google.Protobuf;
using Tenet.Interop.Tests.Clusters;
using Tenet.Interop.Tests.Processes;
using Tenet.Interop.Tests.Wire;
using Tenet.Protocol.Etcdserverpb;
using Tenet.TestSupport.Http2;
using static Tenet.Interop.Tests.Limits.LimitedMember;

namespace Tenet.Interop.Tests.Limits;

/// <summary>Floods of more than the memory limit fill the queues of real members, and end none.</summary>
[Trait("Run", "Long")]
public sealed class FloodTests
{
    private const int Mebibytes = 256;

    private static readonly ClusterSettings Limited = new() { TenetFlags = [$"--memory-limit={Mebibytes}MiB"] };

    [InteropFact]
    public Task Large_writes_at_all_members_beside_a_frozen_one_end_none() => Cluster.RunAsync(Limited, Composition.Programs(Composition.TTT), async cluster =>
    {
        ClusterMember leader = await cluster.LeaderAsync();
        ClusterMember frozen = cluster.Members.First(member => member != leader);
        await frozen.Program.PauseAsync();
        await WriteAtAsync(cluster.Running);
        await frozen.Program.ResumeAsync();
        await WriteAtAsync(cluster.Members);
        await cluster.ConvergedAsync(TimeSpan.FromMinutes(2));
    });

    /// <summary>In the smallest heap the runtime often refuses a large array that fits. Few writers are used, so that most writes are applied.</summary>
    [InteropFact]
    public Task Large_puts_and_transactions_end_no_member_with_the_least_memory() =>
        Cluster.RunAsync(new ClusterSettings { TenetFlags = ["--memory-limit=64MiB"] }, Composition.Programs(Composition.TTT), async cluster =>
        {
            PutRequest put = PutOf(1_000_000);
            TxnRequest transaction = new() { Success = { new RequestOp { RequestPut = put } } };
            await cluster.LeaderAsync();
            Ending[][] endings = await Task.WhenAll(cluster.Members.SelectMany(static member => Enumerable.Repeat(member, 8)).Select(async member =>
            {
                using EtcdClient client = new(member.ClientPort, TimeSpan.FromMinutes(2));
                Ending[] seen = new Ending[24];
                for (int i = 0; i < seen.Length; i++)
                    seen[i] = i % 2 == 0 ? EndingOf(await client.PutAsync(put)) : EndingOf(await client.TxnAsync(transaction));
                return seen;
            }));
            AssertServedOrRefused(endings);
            await cluster.ConvergedAsync(TimeSpan.FromMinutes(2));
        });

    [InteropFact]
    public Task Writes_that_are_given_up_at_a_leader_without_a_majority_do_not_end_it() =>
        Cluster.RunAsync(Limited with { ElectionMilliseconds = 5000 }, Composition.Programs(Composition.TTT), async cluster =>
        {
            ClusterMember leader = await cluster.LeaderAsync();
            ClusterMember[] followers = [.. cluster.Members.Where(member => member != leader)];
            await Task.WhenAll(followers.Select(static member => member.Program.PauseAsync()));
            await Task.Run(() => GiveUp(new Uri(leader.ClientUrl), calls: 30_000, GrpcClient.Frame(PutOf(16_000)), HeaderBlock.Call(HeaderBlock.Put)));
            await Task.WhenAll(followers.Select(static member => member.Program.ResumeAsync()));
            await cluster.ConvergedAsync(TimeSpan.FromMinutes(2));
            await Eventually.TrueAsync("puts are taken again", async complaint => await leader.Client.PutAsync(PutOf(16_000)) is var put && (put.Status == 0 || complaint.Note(put.Text)));
        });

    [Fact]
    public Task Compressed_writes_that_are_given_up_do_not_end_a_member() => SurvivesAsync(static member =>
    {
        using MemoryStream packed = new();
        using (GZipStream gzip = new(packed, CompressionLevel.Optimal, leaveOpen: true))
            PutOf(1_000_000).WriteTo(gzip);
        return Task.Run(() => GiveUp(member.Uri, calls: 1_000, GrpcClient.Frame(packed.ToArray(), flag: 1), HeaderBlock.Call(HeaderBlock.Put).Field("grpc-encoding", "gzip")));
    });

    [Fact]
    public Task Wrong_logins_with_long_passwords_do_not_end_a_member() => SurvivesAsync(static async member =>
    {
        GrpcClient calls = member.Client.Grpc;
        Assert.Equal(0, (await calls.CallAsync<AuthUserAddResponse>("/etcdserverpb.Auth/UserAdd", new AuthUserAddRequest { Name = "root", Password = "right" })).Status);
        Assert.Equal(0, (await calls.CallAsync<AuthUserGrantRoleResponse>("/etcdserverpb.Auth/UserGrantRole", new AuthUserGrantRoleRequest { User = "root", Role = "root" })).Status);
        Assert.Equal(0, (await calls.CallAsync<AuthEnableResponse>("/etcdserverpb.Auth/AuthEnable", new AuthEnableRequest())).Status);
        const string Login = "/etcdserverpb.Auth/Authenticate";
        await Task.Run(() => GiveUp(member.Uri, calls: 30_000, GrpcClient.Frame(new AuthenticateRequest { Name = "root", Password = new string('x', 16_000) }), HeaderBlock.Call(Login)));

        string token = "";
        await Eventually.TrueAsync("root logs in", async complaint =>
        {
            GrpcReply<AuthenticateResponse> reply = await calls.CallAsync<AuthenticateResponse>(Login, new AuthenticateRequest { Name = "root", Password = "right" });
            token = reply.Status == 0 ? reply.Value.Token : "";
            return reply.Status == 0 || complaint.Note(reply.Text);
        });
        Assert.Equal("0", (await calls.CallRawAsync("/etcdserverpb.Auth/AuthDisable", GrpcClient.Frame(new AuthDisableRequest()), headers: ("token", token))).GrpcStatus);
    });

    [Fact]
    public Task Connections_that_are_not_read_do_not_end_a_member() => SurvivesAsync(static async member =>
    {
        byte[] settings = [.. Enumerable.Repeat(Frame.Bytes(FrameType.Settings, 0, 0, []), 100_000).SelectMany(static frame => frame)];
        Socket[] sockets = [.. Enumerable.Range(0, 150).Select(static _ => new Socket(SocketType.Stream, ProtocolType.Tcp) { ReceiveBufferSize = 4096, SendBufferSize = 4096 })];
        try
        {
            bool[] areClosed = await Task.WhenAll(sockets.Select(socket => SendUntilClosedAsync(socket, member.Server.Port, settings)));
            Assert.DoesNotContain(false, areClosed);
            await member.PutAsync("meanwhile", 1);
        }
        finally
        {
            Array.ForEach(sockets, static socket => socket.Dispose());
        }
    });

    private static async Task SurvivesAsync(Func<LimitedMember, Task> flood)
    {
        await using LimitedMember member = await StartAsync(Mebibytes);
        await member.AssertSurvivesAsync(flood);
        await member.AssertSurvivesAsync(static member =>
            Eventually.TrueAsync("puts are taken", async complaint => await member.Client.PutAsync("after", "1") is var put && (put.Status == 0 || complaint.Note(put.Text))));
    }

    private static PutRequest PutOf(int valueBytes) => new() { Key = Key("flood"), Value = ByteString.CopyFrom(new byte[valueBytes]) };

    private static async Task WriteAtAsync(IEnumerable<ClusterMember> members)
    {
        PutRequest put = PutOf(1_000_000);
        Ending[][] endings = await Task.WhenAll(members.Select(async member =>
        {
            using EtcdClient client = new(member.ClientPort, TimeSpan.FromMinutes(2));
            return await Task.WhenAll(Enumerable.Range(0, 150).Select(async _ => EndingOf(await client.PutAsync(put))));
        }));
        AssertServedOrRefused(endings);
    }

    /// <summary>A write is served, refused as too many, timed out or shed.</summary>
    private static void AssertServedOrRefused(Ending[][] endings)
    {
        Assert.All(endings.SelectMany(static some => some), static ending => Assert.True(ending.Status is 0 or 2 or 14, $"status {ending.Status}: {ending.Text}"));
        Assert.Contains(endings.SelectMany(static some => some), static ending => ending.Status == 0);
    }

    private static Ending EndingOf<T>(GrpcReply<T> reply)
        where T : class => new(reply.Status, reply.Text);

    /// <summary>Sends calls, a hundred on each connection, and resets them when the member has read them.</summary>
    private static void GiveUp(Uri uri, int calls, byte[] request, HeaderBlock head)
    {
        for (int sent = 0; sent < calls; sent += 100)
        {
            using Http2Caller caller = Http2Caller.Open(uri);
            try
            {
                for (uint stream = 1; stream < 200; stream += 2)
                {
                    caller.Headers(stream, head);
                    caller.Data(stream, request);
                }

                caller.Settings();
                caller.ReadUntil(() => caller.SettingsAcknowledged > 1);
                for (uint stream = 1; stream < 200; stream += 2)
                    caller.Cancel(stream);
            }
            catch (IOException)
            {
                // The member has shed the connection.
            }
        }
    }

    /// <summary>
    /// A member answers such a flood with GOAWAY, drops what still comes for a second, and closes the connection. How many bytes fit into that second
    /// depends only on the machine.
    /// </summary>
    /// <returns>False if the connection is still open after ten seconds.</returns>
    private static async Task<bool> SendUntilClosedAsync(Socket socket, int port, byte[] bytes)
    {
        await socket.ConnectAsync(System.Net.IPAddress.Loopback, port);
        await socket.SendAsync(Http2Caller.Preface.ToArray());
        using CancellationTokenSource limit = new(TimeSpan.FromSeconds(10));
        try
        {
            while (true)
                await socket.SendAsync(bytes, limit.Token);
        }
        catch (Exception end) when (end is OperationCanceledException or SocketException)
        {
            return end is SocketException;
        }
    }

    private readonly record struct Ending(int Status, string Text);
}
