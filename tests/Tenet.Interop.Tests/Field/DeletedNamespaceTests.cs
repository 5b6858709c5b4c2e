using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Tenet.Interop.Tests.Processes;
using Tenet.Interop.Tests.Shipped.Runtime;
using Tenet.Protocol.Mvccpb;
using Xunit.Abstractions;

namespace Tenet.Interop.Tests.Field;

/// <summary>Runs the commands of docs/operations/undo-kubernetes.md, as they are printed, beside kube-apiserver and kube-controller-manager.</summary>
[Collection(nameof(FieldTests))]
public sealed class DeletedNamespaceTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const string Page = "docs/operations/undo-kubernetes.md";
    private const string Shell = "/bin/bash";
    private const string Password = "correct-horse-battery";

    private readonly List<string> _orders = [];
    private ServerProcess _member = null!;
    private ApiServer _server = null!;
    private RunningProgram _controllers = null!;

    private Site Site { get; } = new();

    private string Kubeconfig => Site["kubeconfig"];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await Site.DisposeAsync();

    [KubernetesFact(Shell)]
    [Trait("Run", "Long")]
    public async Task A_deleted_namespace_comes_back_from_the_archive_twice()
    {
        await StartAsync();
        await FillAsync();
        string objects = await ObjectsAsync();
        for (int round = 1; round <= 2; round++)
        {
            (long began, KeyValue[] lost) = await BesideOrdersAsync(DeleteAsync());
            await _server.KubectlAsync("create", "clusterrole", round == 1 ? "shop" : "shop2", "--verb=get", "--resource=pods");
            await CompactAsync(began);
            await LookAsync(began);
            await _controllers.StopAsync();
            await RollBackAsync(began, lost);
            _controllers = ControllerManager.Start(Site, Kubeconfig);
            await VolumesAreAsync("Bound");
            await GarbageIsCollectedAsync();
            Assert.Equal(6, Regex.Count(await RunAsync("5. Start the controllers, and check", began), " Bound "));
            Assert.Equal(objects, await ObjectsAsync());
        }

        Assert.Equal(_orders, Words(await _server.KubectlAsync("get", "secrets", "--namespace=shop2", "--output=jsonpath={..metadata.name}")));
    }

    private static string[] Words(string text) => text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);

    private static bool IsInShop(KeyValue pair) => Regex.IsMatch(pair.Key.ToStringUtf8(), "/shop/|^/registry/namespaces/shop$");

    private async Task StartAsync()
    {
        string archive = Directory.CreateDirectory(Site["archive"]).FullName;
        _member = await ServerProcess.StartAsync(Binaries.Built("tenet"), Site["data"], $"--backup-url=file://{archive}", "--backup-interval=1s");
        Site.AtEnd(() => _member.DisposeAsync().AsTask());
        _server = new(Site);
        await _server.StartAsync($"--etcd-servers=http://{_member.Endpoint}");
        await File.WriteAllTextAsync(Kubeconfig, _server.Kubeconfig);
    }

    /// <summary>The volumes' driver does not exist, so no storage is touched.</summary>
    private async Task FillAsync()
    {
        IEnumerable<string> volumes = Enumerable.Range(0, 3).Select(static i => $$"""
            kind: PersistentVolume
            metadata: {name: disk-{{i}}}
            spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], persistentVolumeReclaimPolicy: Retain, csi: {driver: disk.example.com, volumeHandle: disk-{{i}}} }
            """);
        IEnumerable<string> secrets = Enumerable.Range(0, 150).Select(static i => $$"""
            kind: Secret
            metadata: {name: release-{{i}}, namespace: shop}
            stringData: {password: {{Password}}, release: {{new string('x', 20_000)}}}
            """);
        await File.WriteAllLinesAsync(Site["more.yaml"], volumes.Concat(secrets).Select(static text => $"---\napiVersion: v1\n{text}"));
        foreach (string file in new[] { ShippedFiles.PathOf("tests/Tenet.Interop.Tests/Field/deleted-namespace.yaml"), Site["more.yaml"] })
            await _server.KubectlAsync("apply", "--validate=false", $"--filename={file}");
        _controllers = ControllerManager.Start(Site, Kubeconfig);
        await ThreeAreAsync("pvc", ".status.phase", "Bound");
        await ThreeAreAsync("pvc", ".metadata.ownerReferences[0].kind", "StatefulSet");
        await ThreeAreAsync("pods", ".status.phase", "Pending");
    }

    /// <summary>The revision at which the deletion began, and the keys of the namespace before it.</summary>
    private async Task<(long Began, KeyValue[] Lost)> DeleteAsync()
    {
        JsonNode marked = JsonNode.Parse(await _server.KubectlAsync("delete", "--raw=/api/v1/namespaces/shop"))!;
        long began = long.Parse((string)marked["metadata"]!["resourceVersion"]!, CultureInfo.InvariantCulture);
        await Eventually.TrueAsync("the namespace is gone", async _ => await _server.KubectlAsync("get", "namespace/shop", "--ignore-not-found") == "", Site.WaitMax);
        await VolumesAreAsync("Released");
        return (began, [.. (await KeysAsync(began - 1)).Where(IsInShop)]);
    }

    private async Task CompactAsync(long began)
    {
        long now = (await _member.Client.StatusAsync()).Value.Header.Revision;
        await _member.Client.CompactAsync(now);
        Assert.Contains("compacted", (await ShellAsync($"tenetctl get /registry/namespaces/shop --rev {began}")).Errors, StringComparison.Ordinal);
    }

    private async Task LookAsync(long began)
    {
        string found = await RunAsync("1. Find the revision", began);
        Assert.Matches($@"KEY\n.* deleted .*\n(.* changed .*\n)*{began} .* changed .*\n.* created ", found);
        Assert.Contains("+ metadata.deletionTimestamp", found, StringComparison.Ordinal);
        string lost = await RunAsync("2. See what was lost", began);
        Assert.Equal(150, Regex.Count(lost, @"- data\.password: \(hidden\)"));
        Assert.Contains("- spec.volumeName: disk-2", lost, StringComparison.Ordinal);
        Assert.DoesNotMatch($"{Password}|Y29ycmVj|shop2", lost);

        ToolResult early = await ShellAsync($"tenetctl rollback --namespace shop --to {began - 1} --yes");
        Assert.NotEqual(0, early.ExitCode);
        Assert.Contains("--controllers-stopped", early.Errors, StringComparison.Ordinal);
        Assert.DoesNotContain(await KeysAsync(), IsInShop);
    }

    private async Task RollBackAsync(long began, KeyValue[] lost)
    {
        KeyValue[] before = await KeysAsync();
        await BesideOrdersAsync(RunAsync("4. Roll back", began));
        KeyValue[] after = await KeysAsync();
        Assert.Empty(lost.ExceptBy(after.Select(static pair => (pair.Key, pair.Value)), static pair => (pair.Key, pair.Value)).Select(static pair => pair.Key.ToStringUtf8()));
        Assert.Empty(before.Select(static pair => pair.Key).Except(after.Select(static pair => pair.Key)));

        // The API server takes orders, renews its lease, and allocates the Service's address again. None of that is in a transaction of the rollback.
        HashSet<long> transactions = [.. after.Where(IsInShop).Select(static pair => pair.ModRevision)];
        Assert.InRange(transactions.Count, 2, 20);
        Assert.All(after.Except(before).Where(static pair => !IsInShop(pair)), pair =>
        {
            Assert.Matches("^/registry/(secrets/shop2/order-|leases/kube-system/apiserver-|ipaddresses/)", pair.Key.ToStringUtf8());
            Assert.DoesNotContain(pair.ModRevision, transactions);
        });
    }

    /// <summary>Writes to another namespace until the work is done.</summary>
    private async Task<T> BesideOrdersAsync<T>(Task<T> work)
    {
        do
        {
            _orders.Add($"order-{_orders.Count:D5}");
            await _server.KubectlAsync("create", "secret", "generic", _orders[^1], "--namespace=shop2");
        }
        while (!work.IsCompleted);
        return await work;
    }

    /// <summary>The collector deletes a new orphan only after it has read all objects.</summary>
    private async Task GarbageIsCollectedAsync()
    {
        const string Owner = """{"metadata":{"ownerReferences":[{"apiVersion":"v1","kind":"Pod","name":"none","uid":"1"}]}}""";
        await _server.KubectlAsync("create", "configmap", "orphan", "--namespace=shop");
        await _server.KubectlAsync("patch", "configmap/orphan", "--namespace=shop", $"--patch={Owner}");
        await _server.KubectlAsync("wait", "configmap/orphan", "--namespace=shop", "--for=delete");
    }

    /// <summary>What shows that the objects are the old ones, with their volumes and addresses.</summary>
    private Task<string> ObjectsAsync() => _server.KubectlAsync("get", "statefulsets,pods,pvc,pv,services,backups,secrets", "--namespace=shop",
        "--output=custom-columns=:.metadata.name,:.metadata.uid,:.metadata.deletionTimestamp,:.status.phase,:.spec.volumeName,:.spec.claimRef.uid,:.spec.clusterIP");

    private Task VolumesAreAsync(string phase) => ThreeAreAsync("pv", ".status.phase", phase);

    private Task ThreeAreAsync(string resource, string field, string value) => Eventually.TrueAsync($"three {resource} have {field} {value}", async complaint =>
    {
        complaint.Text = await _server.KubectlAsync("get", resource, "--namespace=shop", $"--output=jsonpath={{.items[*]{field}}}");
        return complaint.Text == $"{value} {value} {value}";
    }, Site.WaitMax);

    private async Task<KeyValue[]> KeysAsync(long revision = 0) =>
        [.. (await _member.Client.RangeAsync(new() { Key = Wire.EtcdClient.Zero, RangeEnd = Wire.EtcdClient.Zero, Revision = revision })).Value.Kvs];

    /// <summary>Runs a section's commands, with this run's revision in place of the page's.</summary>
    private async Task<string> RunAsync(string heading, long began)
    {
        string commands = string.Concat(ShippedFiles.Blocks(Page, heading, "sh"));
        ToolResult result = await ShellAsync(Regex.Replace(commands, "471[01]", revision => $"{(revision.Value == "4711" ? began : began - 1)}"));
        Assert.True(result.ExitCode == 0, result.Errors);
        return result.Output;
    }

    private async Task<ToolResult> ShellAsync(string commands)
    {
        ServerBinary tool = Binaries.Built("tenetctl");
        string script = $$"""
            tenetctl() { '{{string.Join("' '", [tool.FileName, .. tool.Prefix])}}' --endpoints={{_member.Endpoint}} "$@"; }
            kubectl() { '{{string.Join("' '", [ApiServer.Kubectl, .. _server.KubectlFlags])}}' "$@"; }
            {{commands}}
            """;
        ToolResult result = await Tool.RunAsync(Shell, ["-ec", script]);
        output.WriteLine($"{DateTime.UtcNow:T} $ {commands}\n{string.Join('\n', result.Output.Split('\n').TakeLast(40))}{result.Errors}");
        return result;
    }
}
