using System.Globalization;
using System.Text.Json.Nodes;
using Tenet.Interop.Tests.Processes;
using Tenet.Interop.Tests.Shipped.Runtime;

namespace Tenet.Interop.Tests.Shipped;

[Collection(Images.Collection)]
[Trait("Run", "Long")]
public sealed class KubernetesTests(Images images) : IDisposable
{
    /// <summary>Where the recipe pushes the image.</summary>
    private const string Registry = "registry.example.com/";

    private readonly Scratch _scratch = new();

    public void Dispose() => _scratch.Dispose();

    [ShippedFact]
    public async Task The_pods_of_the_StatefulSet_form_a_cluster_and_one_comes_back_with_its_volume()
    {
        string manifest = ShippedFiles.Text("packaging/kubernetes/tenet.yaml");
        List<JsonNode> objects = ShippedFiles.Yaml(manifest);
        JsonNode set = objects.Single(static one => one["kind"].Text() == "StatefulSet");
        JsonNode spec = set["spec"]!["template"]!["spec"]!;
        string service = set["spec"]!["serviceName"].Text();

        // Only then do the pods have names before they are ready, and start without waiting for each other.
        JsonNode peers = objects.Single(one => one["kind"].Text() == "Service" && one["metadata"]!["name"].Text() == service)["spec"]!;
        Assert.Equal(("None", "true", "Parallel"), (peers["clusterIP"].Text(), peers["publishNotReadyAddresses"].Text(), set["spec"]!["podManagementPolicy"].Text()));

        await using Network network = await Network.CreateAsync();
        List<Pod> pods = [];
        for (int i = 0; i < int.Parse(set["spec"]!["replicas"].Text(), CultureInfo.InvariantCulture); i++)
        {
            string name = $"{set["metadata"]!["name"].Text()}-{i}";
            pods.Add(new Pod(spec, await network.AddAsync(name, $"{name}.{service}.{set["metadata"]!["namespace"].Text()}.svc")));

            // A new volume is root's, has the pod's fsGroup, and is the top of a file system.
            string claim = Assert.Single(set["spec"]!["volumeClaimTemplates"].Items())["metadata"]!["name"].Text();
            string group = spec["securityContext"]!["fsGroup"].Text();
            await Host.RunAsync("install", "-d", "-m", "2775", "-g", group, _scratch[$"{i}-{claim}"], _scratch[$"{i}-{claim}/lost+found"]);
            await Host.RunAsync(["install", "-d", "-m", "2777", "-g", group, .. spec["volumes"].Items().Select(volume => _scratch[$"{i}-{volume["name"].Text()}"])]);
        }

        Image image = await images.GetAsync(pods[0].ImageName);
        Container Start(int i) => pods[i].Start(image, volume => _scratch[$"{i}-{volume}"]);
        await using Containers members = [.. Enumerable.Range(0, pods.Count).Select(Start)];
        foreach ((Pod pod, Container member) in pods.Zip(members))
            await pod.PassesProbesAsync(member);

        string example = manifest.Split('\n').Single(static line => line.Contains(" exec tenet-0 -- ", StringComparison.Ordinal)).Split(" -- ")[1];
        Assert.Matches("(?s)^WELL  All 3 members.*tenet-2 +ok", await members[0].ShellAsync(example));
        await members[0].RunAsync("tenetctl", "put", "key", "kept");

        Assert.Equal(0, await members[2].StopAsync());
        members.Add(Start(2));
        await pods[2].PassesProbesAsync(members[^1]);
        Assert.True(File.Exists(_scratch["2-data/member/snap/db"]));
        Assert.Equal("kept", await members[^1].RunAsync("tenetctl", "get", "key", "--print-value-only"));
    }

    [ShippedFact]
    public async Task The_manifest_that_kubeadm_writes_starts_unchanged()
    {
        await using Network network = await Network.CreateAsync();
        Node node = await network.AddAsync("control-plane");
        string manifestFile = _scratch["etc/kubernetes/manifests/etcd.yaml"];
        string[] recipe = ShippedFiles.Blocks("docs/migration.md", "Kubernetes", "sh");
        string settings = Assert.Single(ShippedFiles.Blocks("docs/migration.md", "Kubernetes", "yaml"));

        // A node with etcd, whose manifest is changed as the recipe says.
        await OnNodeAsync(node, "apiVersion: kubeadm.k8s.io/v1beta4\nkind: ClusterConfiguration\n", $"""
            for name in etcd-ca etcd-server etcd-peer apiserver-etcd-client; do kubeadm init phase certs $name --config /kubeadm.yaml; done
            kubeadm init phase etcd local --config /kubeadm.yaml
            {recipe[^1]}
            """);
        string changed = await File.ReadAllTextAsync(manifestFile);

        // With the recipe's settings kubeadm writes the same, so an upgrade does not undo the change.
        await OnNodeAsync(node, settings, "kubeadm init phase etcd local --config /kubeadm.yaml");
        Assert.Equal(changed, await File.ReadAllTextAsync(manifestFile));
        Assert.Equal("600 root", await Host.RunAsync("stat", "--format=%a %U", _scratch["etc/kubernetes/pki/etcd/server.key"]));

        JsonNode spec = Assert.Single(ShippedFiles.Yaml(changed))["spec"]!;
        Pod pod = new(spec, node);
        Assert.Contains($"docker push {pod.ImageName}\n", recipe[0]);
        Image image = await images.GetAsync(pod.ImageName[Registry.Length..]);
        await using Container member = pod.Start(image, name => _scratch.Path + spec["volumes"].Items().Single(one => one["name"].Text() == name)["hostPath"]!["path"].Text());
        await pod.PassesProbesAsync(member);

        // As kube-apiserver calls it, and as Kubernetes' manual makes a backup.
        string pki = _scratch["etc/kubernetes/pki"];
        await Host.RunAsync(
            "ip", "netns", "exec", node.Namespace, Binaries.Built("tenetctl").Path, "--endpoints=https://127.0.0.1:2379", $"--cacert={pki}/etcd/ca.crt",
            $"--cert={pki}/apiserver-etcd-client.crt", $"--key={pki}/apiserver-etcd-client.key", "put", "/registry/health", "ok");
        await member.ShellAsync($"""
            cd /etc/kubernetes/pki/etcd
            etcdctl --endpoints=https://{node.Address}:2379 --cacert=ca.crt --cert=server.crt --key=server.key snapshot save /var/lib/etcd/backup.db
            etcdutl snapshot status /var/lib/etcd/backup.db
            """);
        Assert.Equal(0, await member.StopAsync());
    }

    /// <summary>Runs a script as root of a control plane node whose directories are in the scratch directory.</summary>
    private async Task OnNodeAsync(Node node, string clusterSettings, string script)
    {
        // Without a version kubeadm would ask the internet for one.
        await File.WriteAllTextAsync(_scratch["kubeadm.yaml"], $$"""
            apiVersion: kubeadm.k8s.io/v1beta4
            kind: InitConfiguration
            localAPIEndpoint: {advertiseAddress: {{node.Address}}}
            ---
            {{clusterSettings}}
            kubernetesVersion: v1.34.0
            """);
        string[] directories = ["/etc/kubernetes", "/var/lib/etcd"];
        await using Container shell = new(new ContainerSettings(await images.GetAsync("tenet-machine"))
        {
            Node = node,
            EntryPoint = ["sh", "-ec", script],
            Volumes =
            [
                (Host.Cached("kubeadm/bin/kubeadm"), "/usr/bin/kubeadm"),
                (_scratch["kubeadm.yaml"], "/kubeadm.yaml"),
                .. directories.Select(path => (Directory.CreateDirectory(_scratch.Path + path).FullName, path)),
            ],
        });
        Assert.True(await shell.EndsAsync() == 0, shell.Log);
    }
}
