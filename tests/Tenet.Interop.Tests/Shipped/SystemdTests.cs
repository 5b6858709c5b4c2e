using Tenet.Interop.Tests.Processes;
using Tenet.Interop.Tests.Shipped.Runtime;

namespace Tenet.Interop.Tests.Shipped;

/// <summary>Boots Debian with systemd in a container, and types into it what packaging/README.md says.</summary>
[Collection(Images.Collection)]
public sealed class SystemdTests(Images images) : IAsyncLifetime, IDisposable
{
    private readonly Scratch _scratch = new();
    private string? _cgroup;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        if (_cgroup is not null)
            await Eventually.TrueAsync("the cgroup is removed", async _ => (await Tool.RunAsync("find", [_cgroup, "-type", "d", "-delete"])).ExitCode == 0);
    }

    public void Dispose() => _scratch.Dispose();

    [ShippedFact]
    public async Task The_unit_serves_after_the_installation_after_a_crash_and_on_the_directory_of_etcd()
    {
        await using Network network = await Network.CreateAsync();
        await using Container machine = await BootAsync(await network.AddAsync("machine"));

        // Nothing waits here: the start returns when the member serves.
        await machine.ShellAsync($"cd /release\n{Assert.Single(ShippedFiles.Blocks("packaging/README.md", "systemd", "sh"))}tenetctl put key kept");
        Assert.Equal("tenet", await machine.RunAsync("stat", "--format=%U", "/var/lib/tenet/member/snap/db"));

        await machine.ShellAsync("systemctl kill --signal=KILL tenet; systemctl restart tenet");
        Assert.Equal("kept", await machine.RunAsync("tenetctl", "get", "key", "--print-value-only"));
        await machine.ShellAsync("tenetctl snapshot save /tmp/all.db; systemctl stop tenet");
        Assert.Equal("success", await machine.RunAsync("systemctl", "show", "--property=Result", "--value", "tenet"));

        // What Debian's package of etcd leaves on a machine.
        await machine.ShellAsync("""
            rm -r /var/lib/tenet
            useradd --system etcd
            tenetutl snapshot restore /tmp/all.db --data-dir /var/lib/etcd/default
            chown -R etcd:etcd /var/lib/etcd
            printf 'ETCD_%s_CLIENT_URLS=http://localhost:12379\n' LISTEN ADVERTISE >/etc/default/etcd
            printf '[Service]\nExecStart=sleep infinity\n[Install]\nWantedBy=multi-user.target\n' >/etc/systemd/system/etcd.service
            systemctl enable --now etcd
            """);
        await machine.ShellAsync($"cd /release\n{Assert.Single(ShippedFiles.Blocks("packaging/README.md", "In the place of Debian's etcd", "sh"))}");
        Assert.Equal("kept", await machine.RunAsync("tenetctl", "--endpoints=localhost:12379", "get", "key", "--print-value-only"));
        await machine.RunAsync("tenetctl", "--endpoints=localhost:12379", "put", "key", "changed");
    }

    private async Task<Container> BootAsync(Node node)
    {
        Host.CopyPrograms(_scratch.Path);
        foreach (string file in Directory.GetFiles(ShippedFiles.PathOf("packaging/systemd")))
            File.Copy(file, _scratch[Path.GetFileName(file)]);

        // systemd gets a cgroup of its own below that of the tests, and sees no other.
        Image image = await images.GetAsync("tenet-machine");
        string top = await Host.RunAsync("findmnt", "--types=cgroup2", "--first-only", "--noheadings", "--output=TARGET");
        string own = File.ReadLines("/proc/self/cgroup").Single(static line => line.StartsWith("0::", StringComparison.Ordinal))[3..];
        _cgroup = Directory.CreateDirectory(Path.Join(top, own, $"tenet-{Guid.NewGuid():n}")).FullName;
        ContainerSettings settings = new(image);
        Container machine = new(settings with
        {
            Node = node,
            EntryPoint = ["/usr/lib/systemd/systemd", "--unit=basic.target"],
            Variables = ["container=bubblewrap"],
            Launcher = ["sh", "-ec", $"echo $$ >{_cgroup}/cgroup.procs; exec \"$@\"", "sh"],
            Options = ["--ro-bind", "/sys", "/sys", "--ro-bind", "/proc/sys", "/proc/sys", "--tmpfs", "/run"],
            Volumes = [(_cgroup, "/sys/fs/cgroup"), (_scratch.Path, "/release")],

            // The unit's protections are mounts.
            Capabilities = [.. settings.Capabilities, "SYS_ADMIN", "SYS_CHROOT", "MKNOD"],
        });
        try
        {
            await Eventually.TrueAsync("systemd has booted", async complaint =>
            {
                ToolResult state = await machine.TryAsync("systemctl", "is-active", "basic.target");
                return state.ExitCode == 0 || complaint.Note(state.Output + state.Errors + machine.Log);
            });
            return machine;
        }
        catch
        {
            await machine.DisposeAsync();
            throw;
        }
    }
}
