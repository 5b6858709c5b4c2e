using System.Diagnostics;
using Tenet.Interop.Tests.Shipped.Runtime;
using Xunit.Abstractions;
using static Tenet.Interop.Tests.Shipped.ProductionSite;

namespace Tenet.Interop.Tests.Shipped;

/// <summary>Follows docs/operations/production.md on machines with systemd, each in a network namespace.</summary>
[Collection(Images.Collection)]
[Trait("Run", "Long")]
public sealed class ProductionTests(Images images, ITestOutputHelper output)
{
    private const string AsApp = "tenetctl --cacert app/ca.crt --cert app/tls.crt --key app/tls.key";
    private const string ThreeAreHealthy = "tenetctl endpoint health --cluster; test $(tenetctl member list | grep -c 'started.*false$') = 3";

    /// <summary>Each write has a new connection to the machine's own member. The watch keeps one.</summary>
    private const string Load = $"""
        {AsApp} watch --rev 1 /app/$HOSTNAME >$HOSTNAME.watched 2>>failed &
        (until test -e stop; do {AsApp} put /app/$HOSTNAME 1 || echo $HOSTNAME >&2; sleep 0.1; done; touch $HOSTNAME.stopped) >$HOSTNAME.written 2>>failed &
        """;

    private static readonly string[] Three = ["n1", "n2", "n3"];

    [ShippedFact]
    public async Task Three_commands_give_a_cluster_that_looks_after_its_certificates_for_years()
    {
        await using Network network = await Network.CreateAsync();
        await using ProductionSite site = new(images, network);
        await InstallAsync(site);
        await RunForTwoYearsAsync(site);

        // One member misses its renewals and two changes of the CA.
        await site.TypeAsync("n3", "systemctl stop tenet");
        for (int change = 0; change < 2; change++)
        {
            await site.PassAsync(days: 70, "n1", "n2");
            await site.TypeAsync("n1", "tenetctl ca rotate; tenetctl user issue app");
            Assert.Contains("member n3", (await site.TryAsync("n1", "tenetctl ca retire")).Errors);
            await site.TypeAsync("n1", "tenetctl ca retire --force");
        }

        await site.TypeAsync("n3", $"systemctl start tenet; {AsApp} put /app/back 1");

        await OnAllAsync(site, Three, "systemctl stop tenet");
        site.Pass(days: 200);
        await OnAllAsync(site, Three, "systemctl start tenet");
        await site.EventuallyAsync("n2", ThreeAreHealthy);

        await site.TypeAsync("n3", "systemctl stop tenet");
        await site.EventuallyAsync("n1", Step("A lost machine"));
        await site.PassAsync(days: 50, "n1", "n2");
        await site.PassAsync(days: 50, "n1", "n2");
        await site.TypeAsync("n3", "systemctl start --no-block tenet");
        await site.EventuallyAsync("n3", "journalctl -u tenet | grep 'was removed from its cluster'; test $(systemctl is-active tenet) = inactive");
        Assert.NotEqual(0, (await site.TryAsync("n3", "openssl x509 -checkend 0 -in /etc/tenet/pki/peer.crt")).ExitCode);
    }

    [ShippedFact]
    public async Task A_cluster_comes_back_from_lost_machines_and_from_mistakes()
    {
        await using Network network = await Network.CreateAsync();
        await using ProductionSite site = new(images, network);
        await InstallAsync(site);
        await site.TypeAsync("n1", "cp /etc/tenet/pki/backup.keys .");

        await site.LoseAsync("n3");
        await site.BootAsync("n4");
        await site.EventuallyAsync("n1", $"exec >token\n{Step("A lost machine")}");
        await site.TypeAsync("n4", $"tenet join --token-file token\n{ThreeAreHealthy}");

        await site.LoseAsync("n1", "n2");
        await site.TypeAsync("n4", "echo 'force-new-cluster: true' >>/etc/tenet/tenet.yaml; systemctl restart tenet; sed -i '$d' /etc/tenet/tenet.yaml");
        await site.BootAsync("n5", "n6");
        await OnAllAsync(site, ["n5", "n6"], Join(await site.TypeAsync("n4", "tenetctl token create")));

        string[] machines = ["n4", "n5", "n6"];
        foreach (string round in (string[])["a", "b"])
        {
            await site.TypeAsync(machines[1], $"{ThreeAreHealthy}; {AsApp} put /app/round {round}");
            await site.EventuallyAsync(machines[1], $"tenetutl backup get /app/round --backup-url file:///mnt/backup/tenet --backup-key-file backup.keys | grep -x {round}");
            await site.LoseAsync(machines);
            machines = [.. Three.Select(name => round + name)];
            await site.BootAsync(machines);
            Assert.Contains("the archive has the history", (await site.TryAsync(machines[0], Step("Install"))).Errors);
            await OnAllAsync(site, machines[1..], Join(await site.TypeAsync(machines[0], Step("All machines are lost"))));
            Assert.Equal(round, await site.TypeAsync(machines[2], $"{AsApp} get /app/round --print-value-only"));
        }

        foreach (string restoring in machines[1..])
        {
            await site.EventuallyAsync(restoring, "tenetctl backup status");
            string revision = await site.TypeAsync(restoring, "tenetctl put /mark 1 -w fields | grep -oP 'Revision\" : \\K\\d+'; tenetctl del /app/ --prefix >&2");
            await OnAllAsync(site, machines, Step("After a mistake"));
            string printed = await site.TypeAsync(restoring, Step("After a mistake", 1).Replace("MOMENT", revision, StringComparison.Ordinal));
            await OnAllAsync(site, machines.Except([restoring]), Join(printed));
            Assert.EndsWith("hello", await site.TypeAsync(machines[0], $"{ThreeAreHealthy}; {AsApp} get /app/greeting"));
        }

        await TakeOverAsync(site, machines);
    }

    [ShippedFact]
    public async Task Settings_are_added_later_and_a_drill_leaves_nothing_behind()
    {
        const string Process = "systemctl show --value --property=InvocationID tenet";
        await using Network network = await Network.CreateAsync();
        await using ProductionSite site = new(images, network);
        await site.BootAsync("n1", "drill");
        await site.TypeAsync("n1", $"tenet init\n{Step("Users")}cp /etc/tenet/pki/backup.keys .");
        Assert.Contains("mount its file system", (await site.TryAsync("n1", "mkdir /mnt/unmounted; tenet init --backup-url file:///mnt/unmounted/tenet")).Errors);
        Assert.Contains("ProtectHome", (await site.TryAsync("n1", "tenet init --audit-log /root/logs/audit")).Errors);
        Assert.Contains("could not write there", (await site.TryAsync("n1", "tenet init --audit-log /var/log/audit.log")).Errors);
        Assert.Contains("Restarting", await site.TypeAsync("n1", Step("Install")));
        await site.TypeAsync("n1", $"umask 077\n{Step("Change a setting")}tenetctl put /audited 1");
        await site.EventuallyAsync("n1", "grep /audited /var/log/tenet/audit.log; tenetctl backup status");
        await site.TypeAsync("n1", $"before=$({Process})\n{Step("Change a setting")}test $before = $({Process})");

        // A command that has ended between its write and the restart.
        await site.TypeAsync("n1", "tenet init --log-outputs /srv/logs/tenet/log --no-start; tenet init --log-outputs /srv/logs/tenet/log; test -s /srv/logs/tenet/log");
        await site.TypeAsync("n1", "systemctl stop tenet; mkdir /srv/data; mv /var/lib/tenet/member /srv/data; tenet init --data-dir /srv/data");

        string Drill(int number) => ShippedFiles.Blocks("docs/operations/backup.md", "Drills and copies", "sh")[number];
        await site.TypeAsync("drill", "mount -o remount,bind,ro /mnt/backup");
        for (int round = 0; round < 2; round++)
        {
            Assert.EndsWith("hello", await site.TypeAsync("drill", Drill(0)));
            Assert.Contains("the member runs", (await site.TryAsync("drill", Step("Wipe a machine"))).Errors);
            await site.TypeAsync("drill", Drill(1));
            Assert.Equal("disabled", await site.TypeAsync("drill", "find /etc/tenet /var/lib/tenet -type f; systemctl is-enabled tenet || true"));
        }

        await site.TypeAsync("drill", "mount -o remount,bind,rw /mnt/backup");
        await site.TypeAsync("drill", $"{Join(await site.TypeAsync("n1", "tenetctl token create"))}test -e /var/log/tenet/audit.log; tenetctl backup status");
    }

    [ShippedFact]
    public async Task Machines_get_new_addresses_and_a_removed_one_comes_back()
    {
        static string Block(string heading, int number) => ShippedFiles.Blocks("docs/operations/machines.md", heading, "sh")[number].Replace("sudo ", "", StringComparison.Ordinal);
        await using Network network = await Network.CreateAsync();
        await using ProductionSite site = new(images, network);
        await site.BootAsync("n1", "n2");
        await site.TypeAsync("n2", Join(await site.TypeAsync("n1", Step("Install"))) + Step("Users"));

        await Task.WhenAll(site.RenumberAsync("n1", "10.0.1.3/24"), site.RenumberAsync("n2", "10.0.1.4/24"));
        await Task.WhenAll(site.TypeAsync("n1", Block("A new address", 0)), site.TypeAsync("n2", Block("A new address", 1)));
        await site.EventuallyAsync("n1", "tenetctl member remove $(tenetctl member list | grep 'n2, https://10.0.1.4:2380' | cut -d, -f1)");
        await site.EventuallyAsync("n2", "test $(systemctl is-active tenet) = inactive");
        await site.TypeAsync("n2", $"TOKEN={WithToken("TOKEN", await site.TypeAsync("n1", "tenetctl token create"))}\n{Block("An old machine comes back", 0)}");
        Assert.EndsWith("hello", await site.TypeAsync("n2", $"{AsApp} --endpoints 10.0.1.4:2379 get /app/greeting"));

        await site.EventuallyAsync("n1", "tenetctl ca status | grep 'n1, n2'");
        Assert.Contains("n2 is stopped", await site.TypeAsync("n1", Block("Two clusters serve", 0)));
        await site.EventuallyAsync("n2", "test $(journalctl -u tenet | grep -c 'tenet give-up') -gt 1");
        await site.TypeAsync("n1", Block("The wrong cluster has stopped", 0));
        await site.EventuallyAsync("n2", "tenetctl put /overruled 1");
    }

    /// <summary>The commands of docs/operations/sites.md that need systemd.</summary>
    private static async Task TakeOverAsync(ProductionSite site, string[] machines)
    {
        static string Block(string heading) => ShippedFiles.Blocks("docs/operations/sites.md", heading, "sh")[0].Replace("sudo ", "", StringComparison.Ordinal);
        const string NewToken = "tenetctl token create | grep -o 'tenet1[.][^ ]*' | tail -1";
        await site.BootAsync("far");
        await site.TypeAsync("far", $"TOKEN={await site.TypeAsync(machines[0], NewToken)}\n{Block("A standby")}");
        await site.EventuallyAsync("far", "test -e /var/lib/tenet/member/standby");
        await OnAllAsync(site, machines, "systemctl stop tenet");

        // The building fails, after the service was stopped for it. The standby runs again, but is not ready without its cluster.
        await site.TypeAsync("far", "touch /var/lib/tenet/member.staging");
        Assert.NotEqual(0, (await site.TryAsync("far", Block("Take over"))).ExitCode);
        await site.EventuallyAsync("far", "test $(systemctl show --value --property=MainPID tenet) != 0");
        await site.TypeAsync("far", $"rm -f /var/lib/tenet/member.staging\n{Block("Preview")}{Block("Take over")}");
        await site.TypeAsync(machines[0], $"TOKEN={await site.TypeAsync("far", NewToken)}\n{Block("The way back")}");
        Assert.EndsWith("hello", await site.TypeAsync(machines[0], $"{AsApp} get /app/greeting"));
    }

    private static async Task OnAllAsync(ProductionSite site, IEnumerable<string> machines, string commands) => await Task.WhenAll(machines.Select(machine => site.TypeAsync(machine, commands)));

    private async Task InstallAsync(ProductionSite site)
    {
        await site.BootAsync(Three);
        Stopwatch time = Stopwatch.StartNew();
        string join = Join(await site.TypeAsync("n1", Step("Install")));
        await site.TypeAsync("n2", join);
        await site.TypeAsync("n3", join);
        output.WriteLine($"three commands took {time.Elapsed.TotalSeconds:F1} s");
        await site.TypeAsync("n3", ThreeAreHealthy);

        Assert.StartsWith(join.Split('@')[0], Join(await site.TypeAsync("n1", Step("Install"))));
        await site.TypeAsync("n2", $"{join}\nsystemctl is-enabled tenet");
        await site.TypeAsync("n3", "tenetctl backup status");
        await site.EventuallyAsync("n3", Step("Install", 2));
        await site.TypeAsync("n2", Step("Users") + Step("Tokens"));
        Assert.Contains("permission denied", (await site.TryAsync("n3", $"{AsApp} put /config/a 1")).Errors);
        Assert.Contains("run this as root", (await site.TryAsync("n3", "setpriv --reuid 65534 --regid 65534 --clear-groups tenetctl get a")).Errors);
    }

    private async Task RunForTwoYearsAsync(ProductionSite site)
    {
        await OnAllAsync(site, Three, Load);
        for (int days = 35; days <= 735; days += 35)
        {
            await site.PassAsync(days: 35, Three);
            if (days % 350 != 0)
                continue;
            await site.TypeAsync("n2", $"rm -rf old; cp -r app old\n{Step("Certificates")}{Step("Certificates", 1)}");
            await site.EventuallyAsync("n1", "! tenetctl --cert old/tls.crt --key old/tls.key get /app/greeting");
        }

        await site.TypeAsync("n1", "touch stop");
        foreach (string machine in Three)
            await site.EventuallyAsync(machine, "test -e $HOSTNAME.stopped; test $(grep -c PUT $HOSTNAME.watched) = $(grep -c OK $HOSTNAME.written)");
        Assert.Equal("", await site.TypeAsync("n1", "cat failed"));
        output.WriteLine($"{await site.TypeAsync("n1", "cat *.written | grep -c OK")} writes in two years, and none has failed");
        await OnAllAsync(site, Three, "pkill -x tenetctl");
    }
}
