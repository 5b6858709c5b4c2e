using Tenet.Interop.Tests.Processes;

namespace Tenet.Interop.Tests.Tools;

/// <summary>How tools that go on until they are ended take signals, started from a terminal by a script in its background, and under nohup.</summary>
public sealed class ToolSignalTests
{
    private static readonly (string[] Command, string[] Signals)[] Cases =
    [
        (["watch", "a", "--rev", "1"], ["USR1", "USR2", "PIPE", "ALRM", "40", "TERM"]),
        (["watch", "a", "--rev", "1"], ["QUIT"]),
        (["watch", "a", "--rev", "1"], ["HUP", "TERM"]),
        (["lock", "job"], ["INT"]),
        (["lock", "job"], ["USR1", "TERM"]),
        (["lock", "job"], ["QUIT"]),
        (["elect", "office", "me"], ["INT"]),
    ];

    [InteropFact]
    [Trait("Run", "Long")]
    public async Task Signals_end_a_tool_as_they_end_etcdctl()
    {
        using Scratch scratch = new();
        await using ServerProcess server = await ServerProcess.StartAsync(Binaries.NewEtcd, scratch["server"]);
        await Tool.RunAsync(Binaries.Etcdctl, ["--endpoints", server.Endpoint, "put", "a", "1"]);
        ServerBinary[] tools = [Column.Reference.Ctl, Column.Others[1].Ctl];
        List<Task<string>> ends = [];
        for (int i = 0; i < Cases.Length; i++)
        {
            foreach (string start in new[] { "", "trap '' INT QUIT; ", "trap '' HUP TERM; " })
            {
                foreach (ServerBinary tool in tools)
                    ends.Add(EndAsync(tool, server.Endpoint, start, Cases[i].Command, Cases[i].Signals));
            }
        }

        string[] ended = await Task.WhenAll(ends);
        for (int i = 0; i < ended.Length; i += 2)
            Assert.Equal(ended[i], ended[i + 1]);
    }

    private static async Task<string> EndAsync(ServerBinary tool, string endpoint, string start, string[] command, string[] signals)
    {
        // Each holds a lock of its own: none waits for another.
        string[] words = command[0] == "watch" ? command : [command[0], command[1] + Guid.NewGuid(), .. command[2..]];
        using HeldTool held = new(Tool.Start("sh", ["-c", start + "exec \"$@\"", "sh", tool.FileName, .. tool.Prefix, "--endpoints", endpoint, .. words]));
        await held.HearsAsync("2");
        foreach (string signal in signals)
            await held.SignalAsync(signal);
        return $"{string.Join(' ', command)}, {start}{string.Join(", ", signals)}: {(await held.EndsAsync()).ExitCode}";
    }
}
