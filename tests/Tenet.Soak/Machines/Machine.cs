using System.Diagnostics;

namespace Tenet.Soak.Machines;

/// <summary>A machine with a network namespace and a disk of its own. There is no systemd, so <c>init</c> and <c>join</c> go on as the member.</summary>
internal sealed class Machine(Node node, Volume disk, string results)
{
    /// <summary>A defragmentation takes the members in turn, and each of them yields to the load.</summary>
    private static readonly TimeSpan CommandMax = TimeSpan.FromMinutes(5);

    private readonly string _log = Path.Combine(results, node.Name + ".log");
    private volatile Process? _member;

    public string Name => node.Name;

    public string Address => node.Address;

    public Volume Disk => disk;

    public string Endpoint => $"https://{Address}:2379";

    public string Home => Path.Combine(Disk.Path, "tenet");

    public string DataDirectory => Path.Combine(Home, "data");

    public string Pki(string file) => Path.Combine(Home, "pki", file);

    /// <summary>Null while the member is stopped.</summary>
    public int? ProcessId => _member is { HasExited: false } member ? member.Id : null;

    public static async Task<Machine> BootAsync(Node node, string scratch, string results)
    {
        Machine machine = new(node, await Volume.MakeAsync(Path.Combine(scratch, node.Name), "2G"), results);
        await machine.NftAsync("add table ip soak; add chain ip soak in { type filter hook input priority 0; }");
        return machine;
    }

    /// <summary>Runs <c>init</c> or <c>join</c>, and waits until it says that the member serves.</summary>
    public async Task SetUpAsync(params string[] arguments)
    {
        Start([.. arguments, $"--name={Name}", $"--host={Address}", $"--audit-log={Disk.Path}/audit.log"]);
        await Eventually.TrueAsync($"{this} serves", () => ProcessId is null || (File.Exists(_log) && File.ReadAllText(_log).Contains(" serves at ", StringComparison.Ordinal)));
        RequireNoExit();
    }

    /// <summary>Starts the member as its service would.</summary>
    public void Start() => Start(["--config-file", Path.Combine(Home, "tenet.yaml")]);

    public async Task StopAsync(string signal)
    {
        RequireNoExit();
        using Process member = _member!;
        _member = null;
        await Tool.SignalAsync(member.Id, signal);
        SoakFailedException.ThrowUnless(await Task.Run(() => member.WaitForExit(TimeSpan.FromSeconds(60))), $"{this} goes on a minute after SIG{signal}");
        SoakFailedException.ThrowUnless(signal == "KILL" || member.ExitCode is 0 or 143, $"{this} has ended with {member.ExitCode} after SIG{signal}");
    }

    public Task SignalAsync(string signal) => Tool.SignalAsync(_member!.Id, signal);

    /// <summary>A member must never end by itself, although systemd would start it again.</summary>
    public void RequireNoExit()
    {
        if (_member is { HasExited: true } member)
            throw new SoakFailedException($"{this} has ended by itself, with {member.ExitCode}:\n{RunningProgram.LastLines(File.ReadAllText(_log), 6)}");
    }

    /// <summary>Drops the incoming packets that an nftables expression matches.</summary>
    public Task DropAsync(string packets) => NftAsync($"add rule ip soak in {packets} drop");

    public Task DropNothingAsync() => NftAsync("flush chain ip soak in");

    /// <summary>Runs one of Tenet's tools here, where <c>tenetctl</c> acts as root.</summary>
    public async Task<ToolResult> TryAsync(string program, params string[] arguments)
    {
        ToolResult result = await Tool.RunAsync("nsenter", [node.Enter, Binaries.Built(program).Path, .. arguments], environment: Variables, timeout: CommandMax);
        string output = result.Output.Length > 4000 ? result.Output[..4000] + "…\n" : result.Output;
        RunLog.Append("commands.log", $"{this}$ {program} {string.Join(' ', arguments)}\nexit {result.ExitCode}: {output}{result.Errors}");
        return result;
    }

    public async Task<string> RunAsync(string program, params string[] arguments)
    {
        ToolResult result = await TryAsync(program, arguments);
        SoakFailedException.ThrowUnless(result.ExitCode == 0, $"{this}$ {program} {string.Join(' ', arguments)}\nexit {result.ExitCode}: {result.Output}{result.Errors}");
        return result.Output;
    }

    public Task<string> CtlAsync(params string[] arguments) => RunAsync("tenetctl", arguments);

    public override string ToString() => Name;

    /// <summary>The default timeouts are too short for a busy host.</summary>
    private Dictionary<string, string> Variables => new() { ["TENET_DIR"] = Home, ["HOME"] = Disk.Path, ["ETCDCTL_DIAL_TIMEOUT"] = "10s", ["ETCDCTL_COMMAND_TIMEOUT"] = "30s" };

    /// <summary>The log lies outside the disk, as the journal's does. The session keeps Ctrl-C from the member.</summary>
    private void Start(string[] arguments) => _member = Tool.Start(
        "sh",
        ["-c", "log=$1; shift; exec setsid nsenter \"$@\" >>\"$log\" 2>&1 </dev/null", "sh", _log, node.Enter, Binaries.Built("tenet").Path, .. arguments],
        new Dictionary<string, string> { ["TENET_DIR"] = Home });

    private Task<string> NftAsync(string commands) => Tool.OutputAsync("nsenter", node.Enter, "nft", commands);
}
