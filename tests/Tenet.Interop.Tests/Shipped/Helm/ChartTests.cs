using System.Text.Json.Nodes;
using Tenet.Interop.Tests.Clusters;
using Tenet.Interop.Tests.Field;
using Tenet.Interop.Tests.Processes;
using Tenet.Interop.Tests.Shipped.Runtime;
using Xunit.Abstractions;

namespace Tenet.Interop.Tests.Shipped.Helm;

/// <summary>Types the commands of docs/operations/kubernetes.md, while an application writes.</summary>
[Collection(nameof(ChartTests))]
[CollectionDefinition(nameof(ChartTests), DisableParallelization = true)]
public sealed class ChartTests(Images images, ITestOutputHelper output) : IClassFixture<Images>
{
    private const string Page = "docs/operations/kubernetes.md";
    private const string Upgrade = "helm upgrade tenet ./tenet-*.tgz --namespace tenet --values values.yaml --wait --wait-for-jobs";
    private const string Secrets = "kubectl get secrets --namespace tenet --selector app.kubernetes.io/name=tenet --output jsonpath='{.items[*].data}'";

    private ChartSite _kubernetes = null!;

    [ShippedFact]
    [Trait("Run", "Long")]
    public async Task A_cluster_is_installed_grows_is_updated_loses_a_volume_shrinks_and_is_restored()
    {
        await using Network network = await Network.CreateAsync();
        await using Site site = new();
        _kubernetes = new ChartSite(site, network, await images.GetAsync("tenet:local"), await images.ReleaseAsync());
        try
        {
            await _kubernetes.StartAsync();
            await InstallAsync();
            await using Container shop = await _kubernetes.StartClientAsync("shop");
            await IsSecureAsync(shop);
            bool writes = true;
            ToolWriter writer = new(site, "the application", async number =>
                Volatile.Read(ref writes) && (await shop.TryAsync("tenetctl", "put", $"/shop/{number}", "x")).ExitCode == 0 ? new Write($"/shop/{number}", 0) : null);
            foreach (Func<Task> step in (Func<Task>[])[GrowAsync, UpdateAsync, LoseVolumeAsync, ShrinkAsync, GrowOnOldVolumesAndRollBackAsync])
            {
                await step();
                await writer.WritesAsync();
            }

            Volatile.Write(ref writes, false);
            string[] acknowledged = [.. writer.Acknowledged.Select(static write => write.Key)];
            await HasAsync(acknowledged);
            await LoseQuorumAndRestoreAsync();
            await HasAsync(acknowledged);
            await ChangeUsersAsync(shop);
            output.WriteLine($"{site.Journal}\n{acknowledged.Length} writes were acknowledged and restored");

            async Task HasAsync(string[] keys) => Assert.Empty(keys.Except((await shop.RunAsync("tenetctl", "get", "/shop/", "--prefix", "--keys-only")).Split('\n')));
        }
        catch (Exception failure)
        {
            throw new ClusterTestException($"{failure.Message}\n{site.SaveLogs()}", failure);
        }
    }

    private static string Block(string heading, int index = 0) => ShippedFiles.Blocks(Page, heading, "sh")[index];

    /// <summary>kubectl exec needs a real kubelet.</summary>
    private static string InPod(string commands) => commands.Replace("kubectl --namespace tenet exec tenet-0 -- ", "");

    private async Task InstallAsync()
    {
        await _kubernetes.TypeAsync($$"""
            cat >values.yaml <<'END'
            {{Assert.Single(ShippedFiles.Blocks(Page, "Install", "yaml"))}}END
            kubectl create --namespace tenet --filename=- <<'END'
            apiVersion: v1
            kind: PersistentVolumeClaim
            metadata: {name: backups}
            spec: {accessModes: [ReadWriteMany], resources: {requests: {storage: 1Gi} } }
            END
            {{Block("Install")}}
            """);
        Assert.Equal(32, Convert.FromBase64String(await _kubernetes.TypeAsync($"{Block("Install", 1)}cat backup.keys")).Length);

        await _kubernetes.UntilAsync("the checks pass", async () =>
            (await _kubernetes.Pods["tenet-0"].TryAsync("sh", "-ec", InPod(Block("Install", 2)))).ExitCode == 0);
        await HasVotersAsync(3);
    }

    private static async Task IsSecureAsync(Container shop)
    {
        await shop.ShellAsync("export ETCDCTL_ENDPOINTS=https://tenet.tenet.svc:2379; tenetctl put /shop/greeting hello; tenetctl get /config/name");
        Assert.Contains("permission denied", (await shop.TryAsync("tenetctl", "put", "/config/name", "x")).Errors);
        Assert.Contains("permission denied", (await shop.TryAsync("tenetctl", "get", "/other")).Errors);
        Assert.NotEqual(0, (await shop.TryAsync("sh", "-c", "unset ETCDCTL_CERT ETCDCTL_KEY; ETCDCTL_COMMAND_TIMEOUT=2s tenetctl get /shop/greeting")).ExitCode);
        ToolResult asPeer = await shop.TryAsync("sh", "-c", $"""
            printf 'GET /members HTTP/1.0\r\n\r\n' | openssl s_client -quiet -cert /tls/tls.crt -key /tls/tls.key -connect tenet-0.{ChartSite.Domain}:2380
            """);
        Assert.Contains("CN=tenet:peer", asPeer.Errors);
        Assert.DoesNotContain("peerURLs", asPeer.Output);
    }

    private async Task GrowAsync()
    {
        await _kubernetes.TypeAsync(Block("Grow and shrink"));
        await HasVotersAsync(5);
        Assert.Equal([1, 1, 1, 1, 1], Starts());
    }

    private async Task UpdateAsync()
    {
        string secrets = await _kubernetes.TypeAsync(Secrets);
        string members = await HasVotersAsync(5);
        await _kubernetes.TypeAsync($"{Upgrade} --set replicas=5 --set resources.limits.memory=3Gi");
        Assert.Equal([2, 2, 2, 2, 2], Starts());
        Assert.Equal(members, await HasVotersAsync(5));
        Assert.Equal(secrets, await _kubernetes.TypeAsync(Secrets));
    }

    private async Task LoseVolumeAsync()
    {
        string[] before = (await HasVotersAsync(5)).Split('\n');
        await _kubernetes.TypeAsync(Block("A lost volume"));
        await _kubernetes.UntilAsync("the member has healed", async () =>
            _kubernetes.Pods.StartsOf("tenet-1") > 2 && (await _kubernetes.Pods["tenet-1"].TryAsync("tenetctl", "get", "/shop/greeting")).Output.Contains("hello"));
        Assert.Contains("tenet-1", Assert.Single((await HasVotersAsync(5)).Split('\n').Except(before)));
    }

    private async Task ShrinkAsync()
    {
        await _kubernetes.TypeAsync(Block("Grow and shrink", 1));
        await HasVotersAsync(3);
    }

    private async Task GrowOnOldVolumesAndRollBackAsync()
    {
        await _kubernetes.TypeAsync(Block("Grow and shrink"));
        await HasVotersAsync(5);
        await _kubernetes.Pods["tenet-4"].ShellAsync("test -d /var/lib/tenet/data.removed/member");
        await _kubernetes.TypeAsync("helm rollback tenet --namespace tenet --wait --wait-for-jobs");
        await HasVotersAsync(3);
    }

    private async Task LoseQuorumAndRestoreAsync()
    {
        string before = await HasVotersAsync(3);
        await _kubernetes.TypeAsync("kubectl --namespace tenet delete pvc/data-tenet-0 pvc/data-tenet-1 pod/tenet-0 pod/tenet-1");
        await SayAsync("the cluster has no quorum", 0, 1);
        await _kubernetes.Pods["tenet-0"].ShellAsync(InPod(Block("Restore")));
        await _kubernetes.TypeAsync($"""
            helm uninstall tenet --namespace tenet --wait
            {Block("Restore", 2).Trim()} 2>&1 | grep 'A restore needs empty volumes'
            kubectl --namespace tenet delete pvc data-tenet-2
            """);
        await PodsAreGoneAsync();

        // Nor does a new installation found an empty cluster on the old archive.
        await _kubernetes.TypeAsync("helm install tenet ./tenet-*.tgz --namespace tenet --values values.yaml");
        await SayAsync("the archive has the history of a cluster", 0, 1, 2);

        await _kubernetes.TypeAsync(Block("Restore", 1));
        await PodsAreGoneAsync();
        await _kubernetes.TypeAsync(Block("Restore", 2));
        Assert.Empty((await HasVotersAsync(3)).Split('\n').Intersect(before.Split('\n')));
    }

    private async Task ChangeUsersAsync(Container shop)
    {
        const string Odd = "-it's $(NAME) \"odd\"/";
        await _kubernetes.Pods["tenet-0"].RunAsync("tenetctl", "user", "add", "by-hand", "--no-password");
        JsonObject users = new() { ["shop"] = null, ["mail"] = new JsonArray(new JsonObject { ["prefix"] = Odd, ["access"] = "write" }) };
        await _kubernetes.TypeAsync($"cat >users.yaml <<'END'\nusers: {users.ToJsonString()}\nEND\n{Upgrade} --values users.yaml");
        Assert.Equal("by-hand\nmail\nroot", await _kubernetes.Pods["tenet-0"].RunAsync("tenetctl", "user", "list"));
        Assert.Contains("permission denied", (await shop.TryAsync("tenetctl", "get", "/shop/greeting")).Errors);
        await using Container mail = await _kubernetes.StartClientAsync("mail");
        await mail.RunAsync("tenetctl", "put", "--", $"{Odd}key", "x");
    }

    private Task SayAsync(string text, params int[] pods) =>
        _kubernetes.UntilAsync($"the pods say that {text}", () => Task.FromResult(pods.All(i => _kubernetes.Pods[$"tenet-{i}"].Log.Contains(text, StringComparison.Ordinal))));

    private Task PodsAreGoneAsync() => _kubernetes.UntilAsync("the pods are gone", () => Task.FromResult(Enumerable.Range(0, 3).All(i => _kubernetes.Pods[$"tenet-{i}"].HasEnded)));

    private int[] Starts() => [.. Enumerable.Range(0, 5).Select(i => _kubernetes.Pods.StartsOf($"tenet-{i}"))];

    /// <summary>Gets the list of members, all of which must have started and have a vote.</summary>
    private async Task<string> HasVotersAsync(int count)
    {
        string list = "";
        await _kubernetes.UntilAsync($"the cluster has {count} voters", async () =>
        {
            list = (await _kubernetes.Pods["tenet-0"].TryAsync("tenetctl", "member", "list")).Output.Trim();
            return list.Split('\n') is var lines && lines.Length == count && lines.All(static line => line.Contains(", started, ") && line.EndsWith("false", StringComparison.Ordinal));
        });
        return list;
    }
}
