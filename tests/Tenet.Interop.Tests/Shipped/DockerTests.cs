using System.Text.Json.Nodes;
using Tenet.Interop.Tests.Processes;
using Tenet.Interop.Tests.Shipped.Runtime;

namespace Tenet.Interop.Tests.Shipped;

[Collection(Images.Collection)]
[Trait("Run", "Long")]
public sealed class DockerTests(Images images) : IDisposable
{
    private const string Data = "/var/lib/tenet";

    private readonly Scratch _scratch = new();

    public void Dispose() => _scratch.Dispose();

    [ShippedFact]
    public async Task A_plain_run_keeps_its_data_in_the_volume_and_stays_healthy_with_authentication()
    {
        Image image = await images.GetAsync("tenet:local");
        await using Network network = await Network.CreateAsync();
        Node node = await network.AddAsync("member");
        ContainerSettings run = new(image) { Node = node, Volumes = [await VolumeAsync(image, "data", Data)], Variables = ["ETCD_NAME=one", "ETCD_BCRYPT_COST=4"] };
        await using (Container first = new(run))
        {
            await first.AnswersAsync($"http://{node.Address}:2379/readyz");
            Assert.Equal("2379", await first.RunAsync("stat", "--format=%u", $"{Data}/member/snap/db"));
            Assert.Contains(", one, ", await first.RunAsync("tenetctl", "member", "list"));
            Assert.Equal(0, (await first.CheckHealthAsync()).ExitCode);
            await first.ShellAsync("tenetctl put key kept; tenetctl user add root:secret; tenetctl user grant-role root root; tenetctl auth enable");
            Assert.Equal(0, (await first.CheckHealthAsync()).ExitCode);
            Assert.Equal(0, await first.StopAsync());
        }

        // A pod's `command` or --entrypoint finds the same data.
        await using Container second = new(run with { EntryPoint = ["tenet"] });
        await second.ServesAsync();
        Assert.Equal("kept", await second.RunAsync("tenetctl", "--user=root:secret", "get", "key", "--print-value-only"));
    }

    [ShippedFact]
    public async Task The_variable_moves_the_data_and_a_member_that_cannot_serve_is_unhealthy()
    {
        Image image = await images.GetAsync("tenet:local");
        await using Network network = await Network.CreateAsync();
        await using Container member = new(new ContainerSettings(image)
        {
            Node = await network.AddAsync("member"),
            Volumes = [await VolumeAsync(image, "data", Data)],
            Variables = [$"ETCD_DATA_DIR={Data}/other"],
        });
        await member.ServesAsync();
        Assert.Equal("other", await member.RunAsync("ls", Data));

        // With a second voter that never starts, there is no quorum.
        await member.RunAsync("tenetctl", "member", "add", "absent", "--peer-urls=http://127.0.0.1:1");
        ToolResult checkedHealth = await member.TryAsync("env", "ETCDCTL_COMMAND_TIMEOUT=300ms", "sh", "-c", image.HealthCheck[1]);
        Assert.Equal(1, checkedHealth.ExitCode);
    }

    [ShippedFact]
    public async Task The_services_of_compose_yaml_form_a_cluster()
    {
        JsonNode file = Assert.Single(ShippedFiles.Yaml(ShippedFiles.Text("packaging/docker/compose.yaml")));
        await using Network network = await Network.CreateAsync();
        List<(ContainerSettings Settings, string Port)> services = [];
        foreach ((string name, JsonNode? service) in file["services"]!.AsObject())
        {
            service.HasOnly("image", "restart", "stop_grace_period", "environment", "entrypoint", "command", "ports", "volumes");
            Image image = await images.GetAsync(service!["image"].Text());
            string[] volume = Assert.Single(service["volumes"].Texts()).Split(':');
            ContainerSettings settings = new(image)
            {
                Node = await network.AddAsync(name),
                EntryPoint = service["entrypoint"].Texts(),
                Arguments = service["command"].Texts(),
                Variables = [.. service["environment"]!.AsObject().Select(static variable => $"{variable.Key}={variable.Value.Text()}")],
                Volumes = [await VolumeAsync(image, volume[0], volume[1])],
            };
            services.Add((settings, Assert.Single(service["ports"].Texts()).Split(':')[^1]));
        }

        await using Containers members = [.. services.Select(static service => new Container(service.Settings))];
        foreach (((ContainerSettings settings, string port), Container member) in services.Zip(members))
        {
            await member.AnswersAsync($"http://{settings.Node!.Address}:{port}/readyz");
            Assert.Equal(0, (await member.CheckHealthAsync()).ExitCode);
            Assert.True(File.Exists(Path.Combine(settings.Volumes[0].Source, "member/snap/db")));
        }

        await members[0].RunAsync("tenetctl", "put", "key", "shared");
        Assert.Equal("shared", await members[2].RunAsync("tenetctl", "get", "key", "--print-value-only"));
        await members[1].RunAsync("tenetctl", "endpoint", "health", "--cluster");
    }

    [ShippedFact]
    public async Task The_image_in_the_shape_of_etcds_adds_nothing_to_a_command_line()
    {
        Image image = await images.GetAsync("tenet/etcd:3.7.1");
        Assert.Empty(image.User);
        Assert.Empty(image.EntryPoint);
        Assert.StartsWith("PATH=", Assert.Single(image.Variables));
        Assert.Equal(["/usr/local/bin/etcd"], image.Command);

        await using Network network = await Network.CreateAsync();
        await using Container member = new(new ContainerSettings(image) { Node = await network.AddAsync("member") });
        await member.ServesAsync();
        await member.ShellAsync("/usr/local/bin/etcdctl put key value; etcdctl snapshot save /tmp/all.db; /usr/local/bin/etcdutl snapshot restore /tmp/all.db --data-dir /tmp/new");
    }

    /// <summary>Docker fills a new volume with the image's directory, and takes its owner and mode.</summary>
    private async Task<(string Source, string Target)> VolumeAsync(Image image, string name, string target)
    {
        await Scratch.CopyAsync(image.Root + target, _scratch[name]);
        return (_scratch[name], target);
    }
}
