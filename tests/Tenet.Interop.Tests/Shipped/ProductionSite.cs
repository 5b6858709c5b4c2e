using System.Text.RegularExpressions;
using Tenet.Interop.Tests.Processes;
using Tenet.Interop.Tests.Shipped.Runtime;

namespace Tenet.Interop.Tests.Shipped;

/// <summary>Machines with systemd and the package, a shared /mnt/backup, and a wall clock that the test moves.</summary>
internal sealed partial class ProductionSite(Images images, Network network) : IAsyncDisposable
{
    private const string Page = "docs/operations/production.md";
    private const string IsRenewed = "for each in peer server root; do openssl x509 -checkend $((80 * 86400)) -in /etc/tenet/pki/$each.crt; done";

    /// <summary>Gives a shell, and through a drop-in the service, the clock of the file /shared/clock.</summary>
    private const string FakeClock = """
        printf '%s\n' LD_PRELOAD=$(echo /usr/lib/*/faketime/libfaketimeMT.so.1) FAKETIME_TIMESTAMP_FILE=/shared/clock FAKETIME_CACHE_DURATION=1 \
          FAKETIME_DONT_FAKE_MONOTONIC=1 FAKETIME_FORCE_MONOTONIC_FIX=0 FAKETIME_DISABLE_SHM=1 NO_FAKE_STAT=1 >/etc/clock
        mkdir -p /etc/systemd/system/tenet.service.d
        printf '[Service]\nEnvironmentFile=/etc/clock\n' >/etc/systemd/system/tenet.service.d/clock.conf
        """;

    private readonly Scratch _scratch = new();
    private readonly Dictionary<string, Machine> _machines = [];
    private readonly Dictionary<string, Node> _nodes = [];
    private int _days;

    public static string Step(string heading, int number = 0) => ShippedFiles.Blocks(Page, heading, "sh")[number];

    /// <summary>The page's command, with the token that another command has printed.</summary>
    public static string Join(string printed) => WithToken(Step("Install", 1), printed);

    public static string WithToken(string command, string printed) => command.Replace("TOKEN", Token().Match(printed).Value, StringComparison.Ordinal);

    public async Task BootAsync(params string[] names)
    {
        Directory.CreateDirectory(_scratch["shared"]);
        Directory.CreateDirectory(_scratch["backup"]);
        Pass(days: 0);
        foreach (string name in names)
        {
            _nodes[name] = await network.AddAsync(name);
            _machines[name] = await Machine.BootAsync(images, _nodes[name], (_scratch["shared"], "/shared"), (_scratch["backup"], "/mnt/backup"));
            await _machines[name].TypeAsync($"hostname {name}\n{FakeClock}\ndpkg --install ./tenet_*_$(dpkg --print-architecture).deb");
        }
    }

    public Node NodeOf(string machine) => _nodes[machine];

    public async Task RenumberAsync(string machine, string address)
    {
        await Host.RunAsync("ip", "-n", _nodes[machine].Namespace, "address", "flush", "dev", "eth0");
        await Host.RunAsync("ip", "-n", _nodes[machine].Namespace, "address", "add", "dev", "eth0", address);
    }

    public void Pass(int days)
    {
        _days += days;
        File.WriteAllText(_scratch["clock"], $"+{_days}d\n");
        File.Move(_scratch["clock"], _scratch["shared/clock"], overwrite: true);
    }

    /// <summary>Moves the clock, and waits until these machines have renewed their certificates.</summary>
    public async Task PassAsync(int days, params string[] running)
    {
        Pass(days);
        foreach (string machine in running)
            await EventuallyAsync(machine, IsRenewed);
    }

    /// <summary>Types commands in /shared, which stands for the operator's own machine.</summary>
    public Task<string> TypeAsync(string machine, string commands) => _machines[machine].TypeAsync(InShell(commands));

    public Task<ToolResult> TryAsync(string machine, string commands) => _machines[machine].TryAsync(InShell(commands));

    public Task EventuallyAsync(string machine, string commands) => Eventually.TrueAsync(
        $"{machine}: {commands}",
        async complaint => await TryAsync(machine, commands) is var result
            && (result.ExitCode == 0 || complaint.Note(result.Output + result.Errors + (await TryAsync(machine, "journalctl -u tenet -n 15 -o cat")).Output)),
        TimeSpan.FromMinutes(2));

    public async Task LoseAsync(params string[] names)
    {
        foreach (string name in names)
        {
            await _machines[name].DisposeAsync();
            _machines.Remove(name);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await LoseAsync([.. _machines.Keys]);
        _scratch.Dispose();
    }

    private static string InShell(string commands) => $"cd /shared; set -a; . /etc/clock; set +a\n{commands}";

    /// <summary>A token with an IPv6 address is printed in quotes.</summary>
    [GeneratedRegex(@"'?tenet1\.\S+")]
    private static partial Regex Token();
}
