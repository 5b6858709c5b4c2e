using System.Text.Json.Nodes;
using Tenet.Interop.Tests.Field;
using Tenet.Interop.Tests.Processes;
using Tenet.Interop.Tests.Shipped.Runtime;

namespace Tenet.Interop.Tests.Shipped.Helm;

/// <summary>Runs pods and Jobs in the image's root, with their Secrets and volumes.</summary>
/// <param name="site">Gets the logs.</param>
/// <param name="image">The one image that there is.</param>
/// <param name="imageName">The name by which pods must ask for it.</param>
/// <param name="nodes">The network of each pod, by its name. Jobs share the one named "job".</param>
internal sealed class Kubelet(Site site, Image image, string imageName, IReadOnlyDictionary<string, Node> nodes) : IAsyncDisposable
{
    private readonly Scratch _scratch = new();
    private readonly Dictionary<string, (string Name, Container Container)> _running = [];
    private readonly List<(string Name, Container Container)> _started = [];

    public int StartsOf(string pod) => _started.Count(run => run.Name == pod);

    public Container this[string pod] => _started.Last(run => run.Name == pod).Container;

    /// <summary>Stops what is not among the wanted ones, and starts what is new or has ended.</summary>
    /// <param name="wanted">Pods and Jobs.</param>
    /// <param name="sources">Claims and Secrets.</param>
    public async Task RunAsync(JsonNode[] wanted, JsonNode[] sources)
    {
        foreach (string id in _running.Keys.Except(wanted.Select(static one => one.Id())).ToArray())
        {
            _running.Remove(id, out (string Name, Container Container) gone);
            if (!gone.Container.HasEnded)
                await gone.Container.StopAsync();
        }

        foreach (JsonNode one in wanted)
        {
            bool isJob = one["kind"].Text() == "Job";
            if (!_running.TryGetValue(one.Id(), out (string Name, Container Container) run) || (run.Container.HasEnded && !isJob))
                await StartAsync(one, isJob ? one["spec"]!["template"]!["spec"]! : one["spec"]!, nodes[isJob ? "job" : one.Name()], sources);
            else if (run.Container.HasEnded)
                Assert.True(await run.Container.EndsAsync() == 0, $"the Job {one.Name()} has failed:\n{run.Container.Log}");
        }
    }

    /// <summary>Makes these the names of the Services that lead to running Jobs.</summary>
    public Task NameJobsAsync(IEnumerable<string> names) => nodes["job"].Network.SetAliasesAsync(nodes["job"], names);

    public bool HasSucceeded(JsonNode job) => _running.TryGetValue(job.Id(), out (string Name, Container Container) run) && run.Container.ExitCode == 0;

    public Task<bool> IsReadyAsync(JsonNode pod) => Describe(pod["spec"]!, nodes[pod.Name()]).PassesProbesNowAsync();

    public async ValueTask DisposeAsync()
    {
        foreach ((_, Container container) in _started)
            await container.DisposeAsync();
        _scratch.Dispose();
    }

    /// <summary>JSON is YAML, and <see cref="Pod"/> wants every scalar as a text.</summary>
    private static Pod Describe(JsonNode spec, Node node) => new(Assert.Single(ShippedFiles.Yaml(spec.ToJsonString())), node);

    private async Task StartAsync(JsonNode owner, JsonNode spec, Node node, JsonNode[] sources)
    {
        Dictionary<string, string> volumes = [];
        foreach (JsonNode volume in spec["volumes"].Items())
        {
            string? name = (string?)(volume["secret"]?["secretName"] ?? volume["persistentVolumeClaim"]?["claimName"]);
            JsonNode? source = sources.SingleOrDefault(one => one.Name() == name && one["kind"].Text() == "Secret" == volume["secret"] is not null);
            // A pod waits until its volumes exist.
            if (name is not null && source is null)
                return;
            string directory = _scratch[volume["persistentVolumeClaim"] is null ? $"{owner.Id()}-{volume["name"]}" : source!.Id()];
            await MountAsync(directory, spec["securityContext"]!["fsGroup"]!.ToString(), source?["data"], (int?)volume["secret"]?["defaultMode"] ?? 0);
            volumes[volume["name"].Text()] = directory;
        }

        Pod pod = Describe(spec, node);
        Assert.Equal(imageName, pod.ImageName);
        Container container = pod.Start(image, name => volumes[name]);
        _started.Add(_running[owner.Id()] = (owner.Name(), container));
        site.AddLog(owner.Name(), () => container.Log);
    }

    /// <summary>A volume is root's and has the pod's fsGroup.</summary>
    private static async Task MountAsync(string directory, string group, JsonNode? files, int mode)
    {
        await Host.RunAsync("install", "-d", "-m", "2775", "-g", group, directory);
        foreach ((string name, JsonNode? content) in files?.AsObject() ?? [])
        {
            await File.WriteAllBytesAsync(Path.Combine(directory, name), Convert.FromBase64String(content.Text()));
            await Host.RunAsync("chmod", Convert.ToString(mode, 8), Path.Combine(directory, name));
        }
    }
}
