using Tenet.Interop.Tests.Clusters;

namespace Tenet.Interop.Tests.Ends;

/// <summary>
/// Real etcdctl watches, holds and waits for a lock, leads, stands for election and listens, while members stop in an orderly way and start again.
/// None of them may end, and none may miss anything.
/// </summary>
public sealed class RestartTests
{
    private static readonly ServerBinary Etcdctl = ServerBinary.Etcd("etcdctl", Binaries.Etcdctl);

    [InteropTheory]
    [Trait("Run", "Long")]
    [InlineData(1)]
    [InlineData(3)]
    public Task Clients_go_on_through_restarts(int members) => Cluster.RunAsync(new ClusterSettings(), [.. Enumerable.Repeat(Binaries.Subject, members)], async cluster =>
    {
        string endpoints = string.Join(',', cluster.Members.Select(static member => member.ClientUrl));
        await using RunningProgram watch = Start(endpoints, "watch", "k");
        await using RunningProgram holder = Start(endpoints, "lock", "--ttl", "60", "l");
        await SaysAsync(holder, "l/");
        await using RunningProgram waiter = Start(endpoints, "lock", "--ttl", "60", "l", "echo", "it is my turn");
        await using RunningProgram leader = Start(endpoints, "elect", "e", "first");
        await SaysAsync(leader, "first");
        await using RunningProgram candidate = Start(endpoints, "elect", "e", "second");
        await using RunningProgram listener = Start(endpoints, "elect", "-l", "e");
        await SaysAsync(listener, "first");
        await Eventually.TrueAsync("two wait for the lock, and two want to lead", async complaint =>
        {
            int waiting = (await cluster.Members[0].Client.EverythingAsync()).Kvs.Count(static pair => pair.Key.ToStringUtf8().Contains('/', StringComparison.Ordinal));
            return waiting == 4 || complaint.Note($"{waiting} keys");
        });
        await TellAsync("before");

        if (members > 1)
        {
            foreach (ClusterMember member in cluster.Members)
            {
                await Cluster.StopAsync(member);
                await TellAsync($"without {member.Name}");
                await member.RestartAsync();
                await cluster.LeaderAsync();
            }
        }

        await Task.WhenAll(cluster.Members.Select(Cluster.StopAsync));
        foreach (ClusterMember member in cluster.Members)
            member.Launch(cluster.InitialCluster, "existing");
        foreach (ClusterMember member in cluster.Members)
            await member.Program.ServesAsync();
        await TellAsync("after");

        await Tool.SignalAsync(holder.Id, "INT");
        await SaysAsync(waiter, "it is my turn");
        await Tool.SignalAsync(leader.Id, "INT");
        await SaysAsync(candidate, "second");
        await SaysAsync(listener, "second");

        async Task TellAsync(string value)
        {
            await Eventually.TrueAsync($"'{value}' is written", async complaint =>
            {
                Wire.GrpcReply<Protocol.Etcdserverpb.PutResponse> put = await cluster.Running.First().Client.PutAsync("k", value);
                return put.Status == 0 || complaint.Note($"{put.Status} {put.Text}");
            });
            await SaysAsync(watch, value);
            foreach (RunningProgram client in new[] { holder, waiter, leader, candidate, listener })
                Assert.False(client.HasExited, $"a client has ended: {client.Log}");
        }
    });

    private static RunningProgram Start(string endpoints, params string[] arguments) =>
        RunningProgram.Start(Etcdctl, ["--endpoints", endpoints, .. arguments]);

    private static Task SaysAsync(RunningProgram client, string text) => Eventually.TrueAsync($"etcdctl says '{text}'", complaint =>
        Task.FromResult(client.Log.Split('\n').Any(line => line.Contains(text, StringComparison.Ordinal)) || complaint.Note(client.Log)));
}
