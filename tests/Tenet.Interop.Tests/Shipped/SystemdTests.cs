using System.Globalization;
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
        await RequireWatchdogAsync(machine);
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

    /// <summary>With a shorter time, systemd leaves a sound member alone for two periods, and restarts one that stands still.</summary>
    private static async Task RequireWatchdogAsync(Machine machine)
    {
        Assert.Equal("2min", await ShowAsync("WatchdogUSec"));
        await machine.TypeAsync("""
            mkdir -p /run/systemd/system/tenet.service.d
            printf '[Service]\nWatchdogSec=8\n' >/run/systemd/system/tenet.service.d/short.conf
            systemctl daemon-reload; systemctl restart tenet
            """);
        (string process, long firstFed) = (await ShowAsync("MainPID"), await FedAtAsync());
        await Eventually.TrueAsync("the watchdog is fed for 16 s", async _ => await FedAtAsync() > firstFed + 16_000_000);
        Assert.Equal(process, await ShowAsync("MainPID"));

        await machine.TypeAsync("systemctl kill --signal=STOP tenet");
        await Eventually.TrueAsync("another process serves", async _ => await ShowAsync("MainPID") != process && await ShowAsync("SubState") == "running");
        Assert.Equal("kept", await machine.TypeAsync("tenetctl get key --print-value-only"));

        Task<string> ShowAsync(string property) => machine.TypeAsync($"systemctl show --property={property} --value tenet");
        async Task<long> FedAtAsync() => long.Parse(await ShowAsync("WatchdogTimestampMonotonic"), CultureInfo.InvariantCulture);
    }
}
