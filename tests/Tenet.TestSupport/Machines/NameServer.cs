using Tenet.TestSupport.Processes;

namespace Tenet.TestSupport.Machines;

/// <summary>dnsmasq in a network namespace. It knows the names that it is told, and asks no other server.</summary>
internal sealed class NameServer : IAsyncDisposable
{
    private const string Program = "/usr/sbin/dnsmasq";

    private readonly TemporaryDirectory _scratch = new();
    private readonly RunningProgram _program;

    public NameServer(string space, string address)
    {
        File.WriteAllText(ResolverFile, $"nameserver {address}\nsearch {Network.Domain}\n");
        Directory.CreateDirectory(_scratch["hosts"]);
        _program = RunningProgram.Start(ServerBinary.Native("dnsmasq", "nsenter"),
        [
            $"--net=/run/netns/{space}", Program, "--no-daemon", "--conf-file=/dev/null", "--log-facility=-",
            "--no-resolv", "--no-hosts", "--local=/#/", $"--hostsdir={_scratch["hosts"]}",
        ]);
    }

    /// <summary>Why tests that need it cannot run here, or null.</summary>
    public static string? Missing => Environment.IsPrivilegedProcess && File.Exists(Program) ? null : "needs root and dnsmasq: run ./dev tools dns";

    /// <summary>What its clients get as /etc/resolv.conf.</summary>
    public string ResolverFile => _scratch["resolv.conf"];

    public async Task AddAsync(string address, string[] names)
    {
        string file = _scratch[$"hosts/{names[0]}"];
        await File.WriteAllTextAsync(_scratch["next"], $"{address} {string.Join(' ', names.Select(static name => $"{name}.{Network.Domain}"))}\n");
        File.Move(_scratch["next"], file);
        await Eventually.TrueAsync(
            $"dnsmasq knows {names[0]}", complaint => Task.FromResult(_program.Log.Contains($"read {file} ", StringComparison.Ordinal) || complaint.Note(_program.Log)));
    }

    public async ValueTask DisposeAsync()
    {
        await _program.DisposeAsync();
        _scratch.Dispose();
    }
}
