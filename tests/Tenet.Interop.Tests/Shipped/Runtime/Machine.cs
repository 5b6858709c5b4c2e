namespace Tenet.Interop.Tests.Shipped.Runtime;

/// <summary>Debian, booted with systemd in a container. It has a release in /release, and the package of Debian's etcd in /opt.</summary>
internal sealed class Machine : IAsyncDisposable
{
    private readonly string _cgroup;
    private readonly Container _container;

    private Machine(string cgroup, Container container) => (_cgroup, _container) = (cgroup, container);

    public static async Task<Machine> BootAsync(Images images, Node node, params (string Source, string Target)[] volumes)
    {
        Release release = await images.ReleaseAsync();
        ContainerSettings settings = new(await images.GetAsync("tenet-machine"));

        // systemd gets a cgroup of its own below that of the tests, and sees no other.
        string top = await Host.RunAsync("findmnt", "--types=cgroup2", "--first-only", "--noheadings", "--output=TARGET");
        string own = File.ReadLines("/proc/self/cgroup").Single(static line => line.StartsWith("0::", StringComparison.Ordinal))[3..];
        string cgroup = Directory.CreateDirectory(Path.Join(top, own, $"tenet-{Guid.NewGuid():n}")).FullName;
        Container container = new(settings with
        {
            Node = node,
            EntryPoint = ["/usr/lib/systemd/systemd", "--unit=basic.target"],
            Variables = ["container=bubblewrap"],
            Launcher = ["sh", "-ec", $"echo $$ >{cgroup}/cgroup.procs; exec \"$@\"", "sh"],
            Options = ["--ro-bind", "/sys", "/sys", "--ro-bind", "/proc/sys", "/proc/sys", "--tmpfs", "/run"],
            Volumes = [(cgroup, "/sys/fs/cgroup"), (release.Directory, "/release"), .. volumes],

            // The unit's protections are mounts.
            Capabilities = [.. settings.Capabilities, "SYS_ADMIN", "SYS_CHROOT", "MKNOD"],
        });
        Machine machine = new(cgroup, container);
        try
        {
            await Eventually.TrueAsync("systemd has booted", async complaint =>
            {
                ToolResult state = await container.TryAsync("systemctl", "is-active", "basic.target");
                return state.ExitCode == 0 || complaint.Note(state.Output + state.Errors + container.Log);
            });
            return machine;
        }
        catch
        {
            await machine.DisposeAsync();
            throw;
        }
    }

    public Task<ToolResult> TryAsync(string script) => _container.TryAsync("bash", "-ec", $"cd /release\n{script}");

    /// <summary>Types commands that must succeed, in the directory of the release, and gets their output.</summary>
    public async Task<string> TypeAsync(string script)
    {
        ToolResult result = await TryAsync(script);
        string journal = result.ExitCode == 0 ? "" : (await TryAsync("journalctl --no-pager --lines=20")).Output;
        return Host.Succeeded(result with { Errors = result.Errors + journal }, [script]);
    }

    public async ValueTask DisposeAsync()
    {
        await _container.DisposeAsync();
        await Eventually.TrueAsync("the cgroup is removed", async _ => (await Tool.RunAsync("find", [_cgroup, "-type", "d", "-delete"])).ExitCode == 0);
    }
}
