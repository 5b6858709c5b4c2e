using Tenet.Interop.Tests.Shipped.Runtime;

namespace Tenet.Interop.Tests.Shipped;

/// <summary>Installs the deb and the rpm as packaging/README.md says, on Debian with systemd.</summary>
[Collection(Images.Collection)]
[Trait("Run", "Long")]
public sealed class LinuxPackageTests(Images images)
{
    private const string Page = "packaging/README.md";

    /// <summary>Debian has no dnf, and its rpm knows nothing of the libraries that are installed.</summary>
    private const string WithRpm = "dnf() { rpm --upgrade --replacepkgs --nodeps \"${@:3}\"; }\n";

    [ShippedFact]
    public Task The_deb_serves_and_keeps_settings_and_data_through_an_upgrade_and_a_removal() => InstallsAsync(Install(0), "apt-get purge -y tenet");

    [ShippedFact]
    public Task The_rpm_serves_and_keeps_settings_and_data_through_an_upgrade_and_a_removal() => InstallsAsync(WithRpm + Install(1), "rpm --erase tenet");

    [ShippedFact]
    public async Task The_second_unit_takes_over_from_the_package_of_etcd_and_gives_back()
    {
        string[] blocks = ShippedFiles.Blocks(Page, "Take over from etcd", "sh");
        await using Network network = await Network.CreateAsync();
        await using Machine machine = await Machine.BootAsync(images, await network.AddAsync("machine"));
        await machine.TypeAsync($"""
            dpkg --install /opt/*.deb
            systemctl stop etcd
            install -d -o etcd -g etcd /srv/etcd
            printf 'ETCD_DATA_DIR="/srv/etcd"\nDAEMON_ARGS="--listen-client-urls http://localhost:12379 --advertise-client-urls http://localhost:12379"\n' >/etc/default/etcd
            systemctl start etcd
            etcdctl --endpoints=localhost:12379 put key etcd
            {Install(0)}
            """);

        // Settings in a drop-in would be missed, so the unit refuses to start.
        await machine.TypeAsync("mkdir /etc/systemd/system/etcd.service.d");
        Assert.NotEqual(0, (await machine.TryAsync(blocks[0])).ExitCode);
        await Eventually.TrueAsync("the journal says why", async _ => (await machine.TypeAsync("journalctl --unit=tenet-etcd")).Contains("systemctl edit tenet-etcd", StringComparison.Ordinal));
        await machine.TypeAsync("systemctl stop tenet-etcd; rmdir /etc/systemd/system/etcd.service.d; systemctl start etcd");

        await machine.TypeAsync(blocks[0]);
        Assert.Equal("tenet\netcd", await machine.TypeAsync("ps --user etcd --format comm=; etcdctl --endpoints=localhost:12379 get key --print-value-only"));
        await machine.TypeAsync("tenetctl --endpoints=localhost:12379 put key tenet");

        await machine.TypeAsync(blocks[1]);
        Assert.Equal("etcd\ntenet", await machine.TypeAsync("ps --user etcd --format comm=; etcdctl --endpoints=localhost:12379 get key --print-value-only"));

        // Fedora's package has its settings in another file.
        await machine.TypeAsync("mkdir /etc/etcd; mv /etc/default/etcd /etc/etcd/etcd.conf");
        await machine.TypeAsync(blocks[0]);
        Assert.Equal("tenet", await machine.TypeAsync("tenetctl --endpoints=localhost:12379 get key --print-value-only"));
    }

    private static string Install(int kind) => ShippedFiles.Blocks(Page, "deb and rpm", "sh")[kind];

    private async Task InstallsAsync(string install, string remove)
    {
        const string MainProcess = "systemctl show --property=MainPID --value tenet";
        await using Network network = await Network.CreateAsync();
        await using Machine machine = await Machine.BootAsync(images, await network.AddAsync("machine"));
        await machine.TypeAsync(install);
        Assert.Equal("0", await machine.TypeAsync(MainProcess));
        await machine.TypeAsync(Install(2));
        await machine.TypeAsync("tenetctl put key kept; test -s /usr/share/tenet/THIRD-PARTY-NOTICES.txt -a -s /usr/share/tenet/sbom.cdx.json");
        Assert.Equal("640 tenet", await machine.TypeAsync("echo $(stat --format=%a /etc/default/tenet) $(stat --format=%U /var/lib/tenet/member/snap/db)"));

        // The operator decides when a member restarts.
        string process = await machine.TypeAsync(MainProcess);
        await machine.TypeAsync($"echo ETCD_CLUSTER_NAME=mine >>/etc/default/tenet\n{install.Replace("apt-get install", "apt-get reinstall", StringComparison.Ordinal)}");
        Assert.Equal(process, await machine.TypeAsync(MainProcess));
        await machine.TypeAsync("grep mine /etc/default/tenet; systemctl is-enabled tenet");

        await machine.TypeAsync($"{remove}; test ! -e /usr/bin/tenet -a ! -e /proc/{process}");
        await machine.TypeAsync(install + Install(2));
        Assert.Equal("kept", await machine.TypeAsync("tenetctl get key --print-value-only"));
    }
}
