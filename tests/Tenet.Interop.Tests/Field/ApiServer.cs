namespace Tenet.Interop.Tests.Field;

/// <summary>A kube-apiserver on this machine, and kubectl for it.</summary>
internal sealed class ApiServer(Site site)
{
    private static readonly string Programs = Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".cache/tenet-field/kubernetes/bin");
    private static readonly string Server = Path.Combine(Programs, "kube-apiserver");

    private readonly TestPair _admin = site.Issue("kubectl", "admin");
    private readonly int _port = Ports.Next();

    public static string Kubectl { get; } = Path.Combine(Programs, "kubectl");

    public static string ControllerManager { get; } = Path.Combine(Programs, "kube-controller-manager");

    public static string[] Needs => [Server, Kubectl, ControllerManager];

    /// <summary>The server's certificate, for its clients and for the cluster.</summary>
    public TestPair Pair { get; } = site.Issue(Kubernetes.User, Kubernetes.User);

    public string Url => $"https://127.0.0.1:{_port}";

    public string[] KubectlFlags =>
    [
        "--kubeconfig=/dev/null",
        $"--cache-dir={site["kubectl-cache"]}",
        $"--server={Url}",
        $"--certificate-authority={site.IntermediateCa}",
        $"--client-certificate={_admin.CertFile}",
        $"--client-key={_admin.KeyFile}",
    ];

    /// <summary>The same as a file.</summary>
    public string Kubeconfig => $$"""
        apiVersion: v1
        kind: Config
        current-context: test
        contexts: [{name: test, context: {cluster: test, user: admin} }]
        clusters: [{name: test, cluster: {server: "https://127.0.0.1:{{_port}}", certificate-authority: "{{site.IntermediateCa}}"} }]
        users: [{name: admin, user: {client-certificate: "{{_admin.CertFile}}", client-key: "{{_admin.KeyFile}}"} }]
        """;

    /// <summary>Starts the server and waits until it is ready. The flags name the cluster.</summary>
    public async Task StartAsync(params string[] flags)
    {
        RunningProgram server = site.Start("kube-apiserver", Server,
        [
            .. flags,
            "--bind-address=127.0.0.1",
            "--advertise-address=127.0.0.1",
            "--endpoint-reconciler-type=none",
            $"--secure-port={_port}",
            $"--tls-cert-file={Pair.CertFile}",
            $"--tls-private-key-file={Pair.KeyFile}",
            $"--client-ca-file={site.IntermediateCa}",
            $"--service-account-issuer=https://127.0.0.1:{_port}",
            $"--service-account-key-file={Pair.KeyFile}",
            $"--service-account-signing-key-file={Pair.KeyFile}",
            "--service-cluster-ip-range=10.96.0.0/24",
        ]);
        await Eventually.TrueAsync(
            "kube-apiserver listens", _ => Task.FromResult(server.HasExited || server.Log.Contains("Serving securely", StringComparison.Ordinal)), Site.WaitMax);
        Assert.False(server.HasExited, "kube-apiserver has ended");
        await KubectlAsync("get", "--raw=/readyz");
    }

    /// <summary>Runs kubectl until it succeeds.</summary>
    public Task<string> KubectlAsync(params string[] words) => Eventually.GetAsync($"kubectl {string.Join(' ', words)} succeeds", async complaint =>
    {
        ToolResult result = await site.Clients.RunAsync(Kubectl, [.. KubectlFlags, "--request-timeout=20s", .. words]);
        complaint.Text = result.Errors;
        return result.ExitCode == 0 ? result.Output : null;
    }, Site.WaitMax);
}
