using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Tenet.Client;
using Tenet.Interop.Tests.Clusters;
using Tenet.Interop.Tests.Offline;
using Cluster = Tenet.Interop.Tests.Clusters.Cluster;

namespace Tenet.Interop.Tests.Field;

/// <summary>kube-apiserver and a .NET program keep running while their cluster goes back in time. Nobody gives a flag for the revision.</summary>
[Collection(nameof(FieldTests))]
public sealed class RewindTests : IAsyncLifetime
{
    private const string Prefix = "/registry/configmaps/default/";

    private Site Site { get; } = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await Site.DisposeAsync();

    [KubernetesFact]
    [Trait("Run", "Long")]
    public Task Watchers_read_again_after_a_snapshot_is_restored() => RunAsync(
        cluster => Tool.OutputAsync(Binaries.Etcdctl, $"--endpoints={cluster.Members[0].ClientUrl}", "snapshot", "save", Site["saved.db"]),
        async cluster =>
        {
            foreach (ClusterMember member in cluster.Members)
            {
                await member.Program.KillAsync();
                Directory.Delete(member.DataDirectory, recursive: true);
            }

            foreach (ClusterMember member in cluster.Members)
            {
                await Tenetutl.OutputAsync(
                    "snapshot", "restore", Site["saved.db"], "--name", member.Name, "--data-dir", member.DataDirectory,
                    "--initial-cluster", cluster.InitialCluster, "--initial-cluster-token", new ClusterSettings().Token, "--initial-advertise-peer-urls", member.PeerUrl);
                member.Launch(cluster.InitialCluster, "new");
            }
        });

    [KubernetesFact]
    [Trait("Run", "Long")]
    public Task Watchers_read_again_after_a_cluster_is_forced() => RunAsync(
        static cluster => Cluster.StopAsync(cluster.Members[0]),
        static async cluster =>
        {
            foreach (ClusterMember lost in cluster.Members.Skip(1).ToList())
            {
                await lost.Program.KillAsync();
                cluster.Forget(lost);
            }

            await cluster.Members[0].RestartAsync("--force-new-cluster");
        });

    private static async Task FollowAsync(TenetClient client, ConcurrentDictionary<string, bool> names, CancellationToken stop)
    {
        await foreach (WatchBatch batch in client.Watch.FollowAsync(KeyRange.Prefix(Prefix), stop))
        {
            if (batch.IsSnapshot)
                names.Clear();
            foreach (WatchEvent change in batch.Events)
                names[change.Item.KeyText[Prefix.Length..]] = true;
        }
    }

    private Task RunAsync(Func<Cluster, Task> keepState, Func<Cluster, Task> goBack) => Cluster.RunAsync(new(), [.. Enumerable.Repeat(Binaries.Built("tenet"), 3)], async cluster =>
    {
        string[] endpoints = [.. cluster.Members.Select(static member => member.ClientUrl)];
        ApiServer server = new(Site);
        await server.StartAsync($"--etcd-servers={string.Join(',', endpoints)}");
        await using TenetClient client = new(endpoints);
        using CancellationTokenSource stop = new();
        ConcurrentDictionary<string, bool> followed = [];
        Task following = FollowAsync(client, followed, stop.Token);

        await server.KubectlAsync("create", "configmap", "kept");
        await cluster.ConvergedAsync();
        await keepState(cluster);
        for (int i = 0; i < 3; i++)
            await server.KubectlAsync("create", "configmap", $"lost{i}");
        await BothHaveAsync("kept lost0 lost1 lost2");

        await goBack(cluster);
        await BothHaveAsync("kept");
        await server.KubectlAsync("create", "configmap", "new");
        await BothHaveAsync("kept new");
        await stop.CancelAsync();
        await following.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

        // Version 0 is answered from the server's watch cache.
        Task BothHaveAsync(string names) => Eventually.TrueAsync($"both have {names}", async complaint =>
        {
            JsonNode list = JsonNode.Parse(await server.KubectlAsync("get", "--raw=/api/v1/namespaces/default/configmaps?resourceVersion=0"))!;
            string cached = string.Join(' ', list["items"]!.AsArray().Select(static item => (string)item!["metadata"]!["name"]!).Order());
            string own = string.Join(' ', followed.Keys.Order());
            complaint.Text = $"kube-apiserver has {cached}, and the program {own}";
            return cached == names && own == names;
        }, Site.WaitMax);
    });
}
