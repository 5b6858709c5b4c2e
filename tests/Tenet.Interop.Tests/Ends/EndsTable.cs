using System.Collections.Concurrent;
using Tenet.Interop.Tests.Clusters;
using Tenet.Interop.Tests.Processes;

namespace Tenet.Interop.Tests.Ends;

/// <summary>
/// How each call ends in each way, with one program as the server. Every row is <c>end: call</c> and what its caller was told; a caller that gives up
/// is told nothing.
/// </summary>
internal sealed class EndsTable(ServerBinary program)
{
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(2);

    /// <summary>More than a member waits for a quorum, and more than etcd waits for its callers when it stops.</summary>
    private static readonly TimeSpan Late = TimeSpan.FromSeconds(25);

    private static readonly (string, string) WantsLeader = ("hasleader", "true");

    private static readonly IReadOnlyList<Way> Streams = [.. Way.Waiting.Where(static way => way.Answers > 0)];

    private readonly ConcurrentDictionary<string, string> _rows = new();

    public IReadOnlyDictionary<string, string> Rows => _rows;

    public Task FillAsync() => Task.WhenAll(AloneAsync(), WithoutQuorumAsync(), RemovedAsync());

    /// <summary>What callers do, and an orderly stop.</summary>
    private async Task AloneAsync()
    {
        using Scratch scratch = new();
        await using ServerProcess server = await ServerProcess.StartAsync(program, scratch["alone"]);
        await Way.PrepareAsync(server.Client);
        await CollectAsync(server.Port, Late, () => Task.CompletedTask, new Callers("deadline", Way.Waiting, ("grpc-timeout", "3S")));
        await UnreadableAsync("a message that is none", server.Port, GrpcClient.Frame([0x0A, 0x7F]));
        await UnreadableAsync("a compressed message without an encoding", server.Port, [1, 0, 0, 0, 0]);
        await UnreadableAsync("a message too large", server.Port, GrpcClient.Frame(new byte[3_000_000]));
        await CollectAsync(server.Port, Late, server.StopAsync, new Callers("orderly stop", Way.Waiting));
    }

    /// <summary>The others go, one after the other.</summary>
    private Task WithoutQuorumAsync() => Cluster.RunAsync(new ClusterSettings(), [program, program, program], async cluster =>
    {
        ClusterMember leader = await cluster.LeaderAsync();
        await Way.PrepareAsync(leader.Client);
        ClusterMember[] others = [.. cluster.Members.Where(member => member != leader)];
        foreach (ClusterMember other in others)
            await Eventually.TrueAsync("the data is everywhere", async _ => (await other.Client.EverythingAsync()).Count > 8);
        int port = others[0].ClientPort;
        await CollectAsync(
            port, TimeSpan.FromSeconds(5), leader.Program.KillAsync, new Callers("leader killed", Way.Waiting), new Callers("leader killed, wants one", Streams, WantsLeader));
        await cluster.LeaderAsync();
        await CollectAsync(
            port, TimeSpan.FromSeconds(8), others[1].Program.KillAsync, new Callers("quorum lost", Way.Waiting), new Callers("quorum lost, wants a leader", Streams, WantsLeader));
        await CollectAsync(
            port,
            Late,
            () => Task.CompletedTask,
            new Callers("no quorum", Way.NeedingQuorum),
            new Callers("no quorum, a deadline", Way.NeedingQuorum, ("grpc-timeout", "1S")),
            new Callers("no quorum, wants a leader", Way.NeedingQuorum, WantsLeader));
        await CollectAsync(port, Late, others[0].Program.StopAsync, new Callers("no quorum, orderly stop", Way.NeedingQuorum));
    });

    private Task RemovedAsync() => Cluster.RunAsync(new ClusterSettings(), [program, program, program], async cluster =>
    {
        ClusterMember leader = await cluster.LeaderAsync();
        await Way.PrepareAsync(leader.Client);
        ClusterMember removed = cluster.Members.First(member => member != leader);
        removed.MayFail = true;
        await Eventually.TrueAsync("the data is everywhere", async _ => (await removed.Client.EverythingAsync()).Count > 8);
        await CollectAsync(removed.ClientPort, Late, () => cluster.RemoveAsync(removed, leader), new Callers("removed", Way.Waiting));
    });

    /// <summary>Opens all calls, lets the end come, and writes down what each is told.</summary>
    private async Task CollectAsync(int port, TimeSpan limit, Func<Task> come, params Callers[] callers)
    {
        List<(string Name, OpenCall Call)> calls = [];
        try
        {
            foreach (Callers some in callers)
            {
                foreach (Way way in some.Ways)
                {
                    calls.Add(($"{some.End}: {way}", await OpenCall.StartAsync(port, way, json: false, some.Headers)));
                    if (way.Json.Length > 0)
                        calls.Add(($"{some.End}: {way} as JSON", await OpenCall.StartAsync(port, way, json: true, some.Headers)));
                }
            }

            Task coming = come();
            await Task.WhenAll(calls.Select(async call => _rows[call.Name] = await call.Call.EndAsync(limit)));
            await coming;
        }
        finally
        {
            calls.ForEach(static call => call.Call.Dispose());
        }
    }

    /// <summary>What the next request on an open stream does, if it cannot be read; and whether another call goes on there.</summary>
    private async Task UnreadableAsync(string end, int port, byte[] request)
    {
        foreach (Way way in Way.Waiting.Where(static way => way.IsDuplex))
        {
            using OpenCall call = await OpenCall.StartAsync(port, way);
            call.Send(request);
            _rows[$"{end}: {way}"] = await call.EndAsync(Soon);
        }
    }

    /// <summary>A group of calls with the same headers that are ended in the same way.</summary>
    private sealed record Callers(string End, IReadOnlyList<Way> Ways, params (string Name, string Value)[] Headers);
}
