using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Tenet.Interop.Tests.Processes;

namespace Tenet.Interop.Tests.Shipped.Runtime;

/// <summary>Makes a release once, and from it the images, by the <c>docker build</c> commands at the top of the Dockerfile. buildah does it without a daemon.</summary>
public sealed class Images : IAsyncLifetime, IDisposable
{
    public const string Collection = "images";

    private const string Dockerfile = "packaging/docker/Dockerfile";

    private readonly Scratch _scratch = new();
    private readonly Dictionary<string, Image> _unpacked = [];
    private Task<Release>? _release;
    private Task? _built;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        if (_built is not null && Directory.Exists(_scratch["release"]))
            await BuildahAsync("rm", "--all");
    }

    public void Dispose() => _scratch.Dispose();

    internal Task<Release> ReleaseAsync() => _release ??= Release.MakeAsync(_scratch["release"]);

    internal async Task<Image> GetAsync(string name)
    {
        await (_built ??= BuildAsync());
        if (!_unpacked.TryGetValue(name, out Image? image))
            _unpacked[name] = image = await UnpackAsync(name);
        return image;
    }

    private async Task BuildAsync()
    {
        await ReleaseAsync();
        foreach (Match command in Regex.Matches(ShippedFiles.Text(Dockerfile), "^#   docker build (.*)$", RegexOptions.Multiline))
        {
            await BuildahAsync(
            [
                "build", "--quiet", "--format=docker", "--layers", "--pull-never", "--isolation=chroot", $"--build-arg=RID={Release.Platform}",
                .. command.Groups[1].Value.Split(' '),
            ]);
        }
    }

    private async Task<Image> UnpackAsync(string name)
    {
        string container = await BuildahAsync("from", "--pull-never", $"localhost/{name}");
        JsonNode settings = JsonNode.Parse(await BuildahAsync("inspect", container))!["Docker"]!["config"]!;
        return new Image(await BuildahAsync("mount", container))
        {
            User = settings["User"].Text(),
            WorkingDirectory = settings["WorkingDir"].Text(),
            Variables = settings["Env"].Texts(),
            EntryPoint = settings["Entrypoint"].Texts(),
            Command = settings["Cmd"].Texts(),
            HealthCheck = (settings["Healthcheck"]?["Test"]).Texts(),
        };
    }

    /// <summary>New images go into the scratch directory. The cache with the base images is only read.</summary>
    private Task<string> BuildahAsync(params string[] arguments) => Host.RunAsync(
    [
        "env", "--chdir", _scratch["release"], "buildah", "--root", _scratch["images"], "--runroot", _scratch["run"], "--storage-driver=overlay",
        "--storage-opt=overlay.skip_mount_home=true", $"--storage-opt=overlay.imagestore={Host.Cached("images")}", .. arguments,
    ]);
}

[CollectionDefinition(Images.Collection)]
public sealed class ImagesDefinition : ICollectionFixture<Images>;
