using Tenet.Interop.Tests.Faults;
using Tenet.Interop.Tests.Processes;

namespace Tenet.Interop.Tests.Tools;

/// <summary>What only a real process meets: special files, limits, signals, and the zone of its shell.</summary>
public sealed class ShellHabitTests : IDisposable
{
    private const string WhatEtcdDoes = "etcdctl has neither export nor times";

    private readonly Scratch _scratch = new();

    public void Dispose() => _scratch.Dispose();

    [TenetOnlyFact(WhatEtcdDoes)]
    public async Task An_export_replaces_only_a_regular_file()
    {
        await using ServerProcess member = await StartAsync();
        ToolResult pipe = await RunAsync(member, "mkfifo pipe; ln -s pipe link; \"${ctl[@]}\" export -o pipe; echo $?; \"${ctl[@]}\" export -o link; echo $?; stat -c %F pipe");
        Assert.Equal("6\n6\nfifo\n", pipe.Output);
        Assert.Contains("pipe is no regular file", pipe.Errors);
        Assert.Equal("kept\n", (await RunAsync(member, "echo kept > log; \"${ctl[@]}\" export -o /proc/self/fd/1 >> log; cat log")).Output);
    }

    [TenetOnlyFact(WhatEtcdDoes)]
    public async Task An_export_that_is_cut_short_leaves_no_part()
    {
        await using ServerProcess member = await StartAsync();
        // Each value takes 1.3 MB in the file.
        await RunAsync(member, "for i in $(seq 12); do head -c 1000000 /dev/urandom | \"${ctl[@]}\" put /large/$i; done");

        // The runtime's own double mapping is a file too, unless it is turned off.
        ToolResult limited = await RunAsync(member, "(trap '' XFSZ; ulimit -f 1000; DOTNET_EnableWriteXorExecute=0 \"${ctl[@]}\" export -o keys); echo $?; ls");
        Assert.Equal("6\n", limited.Output);
        Assert.Contains("cannot write the export: file too large", limited.Errors);
        foreach (string signal in new[] { "HUP", "QUIT", "TERM" })
        {
            // An export that ends before the signal proves nothing, and is repeated. Without job control the shell would have it ignore SIGQUIT.
            string line = $$"""
                set -m
                for attempt in $(seq 20); do
                  rm -f keys
                  "${ctl[@]}" export -o keys &
                  until compgen -G 'keys*' >/dev/null || ! kill -0 $!; do :; done
                  kill -{{signal}} $!
                  wait $!
                  [[ -e keys ]] || break
                done
                ls
                """;
            Assert.Equal("", (await RunAsync(member, line)).Output);
        }
    }

    [TenetOnlyFact(WhatEtcdDoes)]
    public async Task A_command_that_only_prints_ends_when_its_reader_is_gone()
    {
        await using ServerProcess member = await StartAsync();
        string lease = (await RunAsync(member, "head -c 1000000 /dev/urandom | \"${ctl[@]}\" put /large >&2; \"${ctl[@]}\" lease grant 600")).Output.Split(' ')[1];
        await RunAsync(member, $"\"${{ctl[@]}}\" put election/{lease} first --lease {lease}");
        foreach (string command in new[] { "watch /large --rev 1", $"lease keep-alive {lease}", "elect --listen election", "export" })
            Assert.Equal($"{command}: 141\n", (await RunAsync(member, $"\"${{ctl[@]}}\" {command} | head -1 >/dev/null; echo {command}: ${{PIPESTATUS[0]}}")).Output);

        // A command that writes keys finishes its work.
        ToolResult import = await RunAsync(member, "echo '{\"/new\": \"1\"}' > keys.json; \"${ctl[@]}\" import keys.json --yes | true; \"${ctl[@]}\" get /new");
        Assert.Equal("/new\n1\n", import.Output);
    }

    [TenetOnlyFact(WhatEtcdDoes)]
    public async Task A_zone_that_is_not_understood_is_not_taken_for_UTC()
    {
        await using ServerProcess member = await StartAsync();
        foreach ((string zone, string time, string answer) in new[]
        {
            ("UTC+5", "2999-01-01 12:00", "TZ names none that this machine has"),
            ("CET-1CEST,M3.5.0,M10.5.0/3", "2999-01-01 12:00", "TZ names none that this machine has"),
            ("Europe/Nowhere", "2999-01-01 12:00", "TZ names none that this machine has"),
            ("UTC+5", "2999-01-01 12:00 +01:00", "is in the future: 2999-01-01T11:00:00Z"),
            ("UTC0", "2999-01-01 12:00", "is in the future: 2999-01-01T12:00:00Z"),
            ("", "2999-01-01 12:00", "is in the future: 2999-01-01T12:00:00Z"),
        })
        {
            Assert.Contains(answer, (await RunAsync(member, $"TZ='{zone}' \"${{ctl[@]}}\" get k --at '{time}'")).Errors);
        }
    }

    [Fact]
    public async Task A_closed_standard_stream_is_like_dev_null()
    {
        await using ServerProcess member = await StartAsync();
        ToolResult run = await RunAsync(member, "\"${ctl[@]}\" put k 1 >&- 2>&-; echo $?; \"${ctl[@]}\" put k <&-; echo $?; \"${ctl[@]}\" get k <&-");
        Assert.Equal("0\n128\nk\n1\n", run.Output);
    }

    private Task<ServerProcess> StartAsync()
    {
        Directory.CreateDirectory(_scratch["work"]);
        return ServerProcess.StartAsync(Binaries.Subject, _scratch["data"], []);
    }

    /// <summary>Runs a line in which the array <c>ctl</c> is the command. A function would put a shell between it and a signal.</summary>
    private Task<ToolResult> RunAsync(ServerProcess member, string line)
    {
        ServerBinary tool = Binaries.Built("tenetctl");
        string program = string.Join(' ', tool.Prefix.Prepend(tool.FileName).Select(static word => $"'{word}'"));
        return Tool.RunAsync("bash", ["-c", $"cd '{_scratch["work"]}'; ctl=({program} --endpoints {member.Endpoint} --dial-timeout 30s --command-timeout 30s); {line}"]);
    }
}
