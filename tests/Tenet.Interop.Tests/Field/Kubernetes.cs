using System.Globalization;
using System.Text.Json.Nodes;
using Tenet.Interop.Tests.Processes;

namespace Tenet.Interop.Tests.Field;

/// <summary>kube-apiserver, known to the cluster by its certificate. kubectl creates and watches config maps.</summary>
internal sealed class Kubernetes(Site site, FieldCluster cluster) : IFieldProgram
{
    public const string User = "kube-apiserver";

    private const string ConfigMaps = "/registry/configmaps/default/";

    private static readonly string Programs = Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".cache/tenet-field/kubernetes/bin");
    private static readonly string ApiServer = Path.Combine(Programs, "kube-apiserver");
    private static readonly string Kubectl = Path.Combine(Programs, "kubectl");

    private readonly TestPair _pair = site.Issue(User, User);
    private readonly TestPair _admin = site.Issue("kubectl", "admin");
    private readonly int _port = Ports.Next();
    private ToolWriter? _writer;
    private ToolWatch? _watch;

    public static string[] Needs => [ApiServer, Kubectl];

    public static string[] Prefixes => ["/registry/", "compact_rev_key"];

    private string[] KubectlFlags =>
    [
        "--kubeconfig=/dev/null",
        $"--cache-dir={site["kubectl-cache"]}",
        $"--server=https://127.0.0.1:{_port}",
        $"--certificate-authority={site.IntermediateCa}",
        $"--client-certificate={_admin.CertFile}",
        $"--client-key={_admin.KeyFile}",
    ];

    public async Task StartAsync()
    {
        RunningProgram server = site.Start("kube-apiserver", ApiServer,
        [
            $"--etcd-servers={cluster.Endpoints}",
            $"--etcd-cafile={site.IntermediateCa}",
            $"--etcd-certfile={_pair.CertFile}",
            $"--etcd-keyfile={_pair.KeyFile}",
            "--bind-address=127.0.0.1",
            "--advertise-address=127.0.0.1",
            "--endpoint-reconciler-type=none",
            $"--secure-port={_port}",
            $"--tls-cert-file={_pair.CertFile}",
            $"--tls-private-key-file={_pair.KeyFile}",
            $"--client-ca-file={site.IntermediateCa}",
            $"--service-account-issuer=https://127.0.0.1:{_port}",
            $"--service-account-key-file={_pair.KeyFile}",
            $"--service-account-signing-key-file={_pair.KeyFile}",
            "--service-cluster-ip-range=10.96.0.0/24",

            // Without the cache, kubectl's watch is a watch of the cluster. All other resources have their cache.
            "--watch-cache-sizes=configmaps#0",
        ]);
        await Eventually.TrueAsync(
            "kube-apiserver listens", _ => Task.FromResult(server.HasExited || server.Log.Contains("Serving securely", StringComparison.Ordinal)), Site.WaitMax);
        Assert.False(server.HasExited, "kube-apiserver has ended");
        await KubectlAsync("get", "--raw=/readyz");
        _watch = new ToolWatch(
            after => site.Start("kubectl-watch", Kubectl, [.. KubectlFlags, "get", $"--raw=/api/v1/namespaces/default/configmaps?watch=1&resourceVersion={after}"]),
            static change => (string?)change["type"] == "ADDED" ? [WriteOf(change["object"]!)] : []);
        _writer = new ToolWriter(site, "kubectl", CreateAsync);
        await WorksAsync();
    }

    public Task WorksAsync() => _writer!.WritesAsync();

    public async Task CheckAsync()
    {
        IReadOnlyList<Write> created = _writer!.Acknowledged;
        await Write.CheckAsync(cluster, ConfigMaps, created, _watch!.Events);
        JsonNode listed = JsonNode.Parse(await KubectlAsync("get", "--raw=/api/v1/namespaces/default/configmaps"))!;
        Assert.Empty(created.Except(listed["items"]!.AsArray().Select(static item => WriteOf(item!))));

        // This list comes from the cache, after a progress notification has shown that the cache is up to date.
        Assert.Contains("kube-system", await KubectlAsync("get", "--raw=/api/v1/namespaces"), StringComparison.Ordinal);
        await KubectlAsync("get", "--raw=/readyz");
    }

    private static Write WriteOf(JsonNode configMap) => new(
        ConfigMaps + (string)configMap["metadata"]!["name"]!, long.Parse((string)configMap["metadata"]!["resourceVersion"]!, CultureInfo.InvariantCulture));

    private async Task<Write?> CreateAsync(int number)
    {
        ToolResult created = await Tool.RunAsync(Kubectl, [.. KubectlFlags, "--request-timeout=4s", "create", "configmap", $"map-{number}", "--from-literal=a=b", "--output=json"]);
        if (created.ExitCode == 0)
            return WriteOf(JsonNode.Parse(created.Output)!);
        site.Note($"kubectl create: {created.Errors}");
        return null;
    }

    private Task<string> KubectlAsync(params string[] words) => Eventually.GetAsync($"kubectl {string.Join(' ', words)} succeeds", async complaint =>
    {
        ToolResult result = await Tool.RunAsync(Kubectl, [.. KubectlFlags, "--request-timeout=20s", .. words]);
        complaint.Text = result.Errors;
        return result.ExitCode == 0 ? result.Output : null;
    }, Site.WaitMax);
}
