using Tenet.Interop.Tests.Shipped.Runtime;

namespace Tenet.Interop.Tests.Shipped;

/// <summary>Boots Debian with systemd in a container, and types into it what packaging/README.md says.</summary>
[Collection(Images.Collection)]
[Trait("Run", "Long")]
public sealed class SystemdTests(Images images)
{
    [ShippedFact]
    public async Task The_unit_serves_after_the_installation_after_a_crash_and_on_the_directory_of_etcd()
    {
        await using Network network = await Network.CreateAsync();
        await using Machine machine = await Machine.BootAsync(images, await network.AddAsync("machine"));
        string unpack = $"tar -xzf tenet-*-{Release.Platform}.tar.gz -C /tmp; cd /tmp/tenet-*";

        // Nothing waits here: the start returns when the member serves.
        await machine.TypeAsync($"{unpack}\n{Assert.Single(ShippedFiles.Blocks("packaging/README.md", "systemd", "sh"))}tenetctl put key kept");
        Assert.Equal("tenet", await machine.TypeAsync("stat --format=%U /var/lib/tenet/member/snap/db"));

        await machine.TypeAsync("systemctl kill --signal=KILL tenet; systemctl restart tenet");
        Assert.Equal("kept", await machine.TypeAsync("tenetctl get key --print-value-only"));
        await machine.TypeAsync("tenetctl snapshot save /tmp/all.db; systemctl stop tenet");
        Assert.Equal("success", await machine.TypeAsync("systemctl show --property=Result --value tenet"));

        // What Debian's package of etcd leaves on a machine.
        await machine.TypeAsync("""
            rm -r /var/lib/tenet
            useradd --system etcd
            tenetutl snapshot restore /tmp/all.db --data-dir /var/lib/etcd/default
            chown -R etcd:etcd /var/lib/etcd
            printf 'ETCD_%s_CLIENT_URLS=http://localhost:12379\n' LISTEN ADVERTISE >/etc/default/etcd
            printf '[Service]\nExecStart=sleep infinity\n[Install]\nWantedBy=multi-user.target\n' >/etc/systemd/system/etcd.service
            systemctl enable --now etcd
            """);
        await machine.TypeAsync($"{unpack}\n{Assert.Single(ShippedFiles.Blocks("packaging/README.md", "In the place of Debian's etcd", "sh"))}");
        Assert.Equal("kept", await machine.TypeAsync("tenetctl --endpoints=localhost:12379 get key --print-value-only"));
        await machine.TypeAsync("tenetctl --endpoints=localhost:12379 put key changed");
    }
}
