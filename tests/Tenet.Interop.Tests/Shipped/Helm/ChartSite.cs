using System.Text.Json.Nodes;
using Tenet.Interop.Tests.Field;
using Tenet.Interop.Tests.Processes;
using Tenet.Interop.Tests.Shipped.Runtime;

namespace Tenet.Interop.Tests.Shipped.Helm;

/// <summary>The real kube-apiserver and helm, and the namespace "tenet" in which pods run. It admits only what meets the Pod Security Standard "restricted".</summary>
internal sealed class ChartSite(Site site, Network network, Image image, Release release)
{
    public const string Domain = "tenet-peers.tenet.svc";

    private readonly ApiServer _server = new(site);
    private readonly Dictionary<string, Node> _nodes = [];
    private Controllers _controllers = null!;

    public static string HelmDirectory { get; } = Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".cache/tenet-release/bin");

    public Kubelet Pods { get; private set; } = null!;

    public async Task StartAsync()
    {
        _nodes["job"] = await network.AddAsync("job");
        // The Service for clients leads to the first pod.
        for (int i = 0; i < 5; i++)
            _nodes[$"tenet-{i}"] = await network.AddAsync([$"tenet-{i}", $"tenet-{i}.{Domain}", .. i == 0 ? (string[])["tenet.tenet.svc"] : []]);
        Pods = new Kubelet(site, image, $"registry.example.com/tenet:{release.Version}", _nodes);
        site.AtEnd(() => Pods.DisposeAsync().AsTask());
        _controllers = new Controllers(_server, Pods, "tenet");

        ServerProcess store = await ServerProcess.StartAsync(Binaries.Built("tenet"), site["store"]);
        site.AtEnd(() => store.DisposeAsync().AsTask());
        // These two wait for controllers that do not run here.
        await _server.StartAsync($"--etcd-servers=http://{store.Endpoint}", "--disable-admission-plugins=ServiceAccount,StorageObjectInUseProtection");
        await File.WriteAllTextAsync(site["kubeconfig"], _server.Kubeconfig);
        await _server.KubectlAsync("create", "namespace", "tenet");
        await _server.KubectlAsync("label", "namespace", "tenet", "pod-security.kubernetes.io/enforce=restricted", "pod-security.kubernetes.io/warn=restricted");
        Directory.CreateDirectory(site["home"]);
        File.Copy(Path.Combine(release.Directory, $"tenet-{release.Version}.tgz"), site[$"home/tenet-{release.Version}.tgz"]);
    }

    /// <summary>Types commands that must succeed, while the controllers work.</summary>
    public async Task<string> TypeAsync(string script)
    {
        site.Note(script);
        string path = $"{HelmDirectory}:{Path.GetDirectoryName(ApiServer.Kubectl)}:/usr/bin:/bin";
        Task<string> typed = Host.RunLongAsync(
            "env", "--ignore-environment", "--chdir", site["home"], $"HOME={site["home"]}", $"KUBECONFIG={site["kubeconfig"]}", $"PATH={path}", "bash", "-ec", script);
        await _controllers.RunUntilAsync(typed);
        string output = await typed;
        Assert.DoesNotContain("violate", output);
        return output;
    }

    /// <summary>Lets the controllers work until a condition holds.</summary>
    public Task UntilAsync(string what, Func<Task<bool>> condition) => Eventually.TrueAsync(what, async _ =>
    {
        await Task.WhenAll(_controllers.StepAsync(), Task.Delay(500));
        return await condition();
    }, TimeSpan.FromMinutes(3));

    /// <summary>Starts an application's container with a user's Secret, which it keeps when the Secret is gone.</summary>
    public async Task<Container> StartClientAsync(string user)
    {
        string directory = Directory.CreateDirectory(site[$"client-{Guid.NewGuid():n}"]).FullName;
        JsonNode secret = JsonNode.Parse(await _server.KubectlAsync("get", "secret", $"tenet-user-{user}", "--namespace=tenet", "--output=json"))!;
        foreach ((string name, JsonNode? content) in secret["data"]!.AsObject())
            await File.WriteAllBytesAsync(Path.Combine(directory, name), Convert.FromBase64String(content.Text()));
        string endpoints = string.Join(',', Enumerable.Range(0, 3).Select(static i => $"https://tenet-{i}.{Domain}:2379"));
        return new Container(new ContainerSettings(image)
        {
            Node = _nodes["job"],
            EntryPoint = ["sleep", "infinity"],
            Volumes = [(directory, "/tls")],
            Variables = [$"ETCDCTL_ENDPOINTS={endpoints}", "ETCDCTL_CACERT=/tls/ca.crt", "ETCDCTL_CERT=/tls/tls.crt", "ETCDCTL_KEY=/tls/tls.key", "ETCDCTL_COMMAND_TIMEOUT=20s"],
        });
    }
}
