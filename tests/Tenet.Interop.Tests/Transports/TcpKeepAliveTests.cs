using System.Globalization;
using Tenet.Interop.Tests.Processes;
using Tenet.Interop.Tests.Proxy;

namespace Tenet.Interop.Tests.Transports;

/// <summary>The kernel's own table shows whether a connection is probed. Its default would be never, or after two hours.</summary>
public sealed class TcpKeepAliveTests
{
    private const string Established = "01";
    private const string KeepAliveTimer = "02:";

    /// <summary>30 s, in the table's hundredths.</summary>
    private const long IdleMax = 3000;

    [Fact]
    public async Task Every_program_probes_the_connections_that_it_has_accepted_or_dialled()
    {
        using Scratch scratch = new();
        MemberArguments[] members = MemberArguments.Founders(2, scratch.Path);
        await using RunningProgram first = members[0].Start(Binaries.Subject);
        await using RunningProgram second = members[1].Start(Binaries.Subject);
        await first.ServesAsync();
        await using ProxyProgram proxy = await ProxyProgram.StartAsync(Binaries.Subject, "grpc-proxy", "--endpoints", members[0].ClientUrl);
        await using ProxyProgram gateway = await ProxyProgram.StartAsync(Binaries.Subject, "gateway", "--endpoints", proxy.Endpoint);
        await using RunningProgram watch = RunningProgram.Start(Binaries.Built("tenetctl"), ["--endpoints", gateway.Endpoint, "--dial-timeout=30s", "watch", "k", "--rev=1"]);
        await Tool.OutputAsync(watch.Binary.FileName, [.. watch.Binary.Prefix, "--endpoints", members[0].ClientUrl, "--command-timeout=30s", "put", "k", "seen"]);
        await Eventually.TrueAsync("the event has come all the way", () => watch.Log.Contains("seen", StringComparison.Ordinal));

        (string Name, int Id, int Least)[] programs = [("the member", first.Id, 3), ("the proxy", proxy.ProcessId, 2), ("the gateway", gateway.ProcessId, 2), ("tenetctl", watch.Id, 1)];
        foreach ((string name, int id, int least) in programs)
        {
            // While data is under way, the table shows another timer.
            await Eventually.TrueAsync($"{name} probes all its connections", complaint =>
            {
                string[] timers = TimersOf(id);
                return Task.FromResult((timers.Length >= least && timers.All(IsProbedSoon)) || complaint.Note(string.Join(' ', timers)));
            });
        }
    }

    private static bool IsProbedSoon(string timer) =>
        timer.StartsWith(KeepAliveTimer, StringComparison.Ordinal) && long.Parse(timer[KeepAliveTimer.Length..], NumberStyles.HexNumber, CultureInfo.InvariantCulture) <= IdleMax;

    private static string[] TimersOf(int process)
    {
        HashSet<string?> open = [.. new DirectoryInfo($"/proc/{process}/fd").GetFileSystemInfos().Select(static descriptor => descriptor.LinkTarget)];
        return
        [
            .. from table in Directory.GetFiles($"/proc/{process}/net", "tcp*")
               from line in File.ReadLines(table)
               let row = line.Split(' ', StringSplitOptions.RemoveEmptyEntries)
               where row[3] == Established && open.Contains($"socket:[{row[9]}]")
               select row[5],
        ];
    }
}
