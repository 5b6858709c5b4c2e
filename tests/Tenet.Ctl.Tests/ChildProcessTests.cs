using Tenet.CommandLine;
using Tenet.Ctl.Processes;

namespace Tenet.Ctl.Tests;

/// <summary>How the commands end that a lock or a watch runs.</summary>
public sealed class ChildProcessTests
{
    [LinuxTheory]
    [InlineData(0, null, "true")]
    [InlineData(3, "exit status 3", "sh", "-c", "exit 3")]
    [InlineData(143, "exit status 143", "sh", "-c", "exit 143")]
    [InlineData(255, "signal: terminated", "sh", "-c", "kill $$")]
    [InlineData(255, "signal: user defined signal 1", "sh", "-c", "kill -USR1 $$")]
    [InlineData(1, "exec: \"no-such-command\": executable file not found in $PATH", "no-such-command")]
    [InlineData(1, "fork/exec /no/such/command: no such file or directory", "/no/such/command")]
    [InlineData(1, "fork/exec /: permission denied", "/")]
    public async Task A_command_ends_as_in_etcdctl(int exitCode, string? problem, params string[] command) =>
        Assert.Equal(new ChildResult(exitCode, problem), await ChildProcess.RunAsync(Console, command, []));

    [LinuxFact]
    public async Task A_value_too_long_for_the_environment_is_not_reported_as_a_missing_command()
    {
        ChildResult result = await ChildProcess.RunAsync(Console, ["/bin/sh", "-c", "true"], [("ETCD_WATCH_VALUE", new string('x', 200_000))]);
        Assert.Equal(new ChildResult(1, "fork/exec /bin/sh: argument list too long"), result);
    }

    private static CommandConsole Console => new(Stream.Null, Stream.Null, Stream.Null);
}
