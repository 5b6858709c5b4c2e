using System.Globalization;
using System.Text.Json.Nodes;

namespace Tenet.Interop.Tests.Field;

/// <summary>kube-apiserver, known to the cluster by its certificate. kubectl creates and watches config maps.</summary>
internal sealed class Kubernetes(Site site, FieldCluster cluster) : IFieldProgram
{
    public const string User = "kube-apiserver";

    private const string ConfigMaps = "/registry/configmaps/default/";

    private readonly ApiServer _server = new(site);
    private ToolWriter? _writer;
    private ToolWatch? _watch;

    public static string[] Needs => ApiServer.Needs;

    public static string[] Prefixes => ["/registry/", "compact_rev_key"];

    public async Task StartAsync()
    {
        await _server.StartAsync(
            $"--etcd-servers={cluster.Endpoints}",
            $"--etcd-cafile={site.IntermediateCa}",
            $"--etcd-certfile={_server.Pair.CertFile}",
            $"--etcd-keyfile={_server.Pair.KeyFile}",

            // Without the cache, kubectl's watch is a watch of the cluster. All other resources have their cache.
            "--watch-cache-sizes=configmaps#0");
        _watch = new ToolWatch(
            after => site.Start("kubectl-watch", ApiServer.Kubectl, [.. _server.KubectlFlags, "get", $"--raw=/api/v1/namespaces/default/configmaps?watch=1&resourceVersion={after}"]),
            static change => (string?)change["type"] == "ADDED" ? [WriteOf(change["object"]!)] : []);
        _writer = new ToolWriter(site, "kubectl", CreateAsync);
        await WorksAsync();
    }

    public Task WorksAsync() => _writer!.WritesAsync();

    public async Task CheckAsync()
    {
        IReadOnlyList<Write> created = _writer!.Acknowledged;
        await Write.CheckAsync(cluster, ConfigMaps, created, _watch!.Events);
        JsonNode listed = JsonNode.Parse(await _server.KubectlAsync("get", "--raw=/api/v1/namespaces/default/configmaps"))!;
        Assert.Empty(created.Except(listed["items"]!.AsArray().Select(static item => WriteOf(item!))));

        // This list comes from the cache, after a progress notification has shown that the cache is up to date.
        Assert.Contains("kube-system", await _server.KubectlAsync("get", "--raw=/api/v1/namespaces"), StringComparison.Ordinal);
        await _server.KubectlAsync("get", "--raw=/readyz");
    }

    private static Write WriteOf(JsonNode configMap) => new(
        ConfigMaps + (string)configMap["metadata"]!["name"]!, long.Parse((string)configMap["metadata"]!["resourceVersion"]!, CultureInfo.InvariantCulture));

    private async Task<Write?> CreateAsync(int number)
    {
        ToolResult created = await site.Clients.RunAsync(
            ApiServer.Kubectl, [.. _server.KubectlFlags, "--request-timeout=4s", "create", "configmap", $"map-{number}", $"--from-literal=a={site.LargeValue ?? "b"}", "--output=json"]);
        if (created.ExitCode == 0)
            return WriteOf(JsonNode.Parse(created.Output)!);
        site.Note($"kubectl create: {created.Errors}");
        return null;
    }
}
