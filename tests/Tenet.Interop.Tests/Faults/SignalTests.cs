using System.Diagnostics;
using System.Globalization;
using Tenet.Interop.Tests.Processes;

namespace Tenet.Interop.Tests.Faults;

/// <summary>What a supervisor sees when a server gets a signal: the same as from etcd.</summary>
public sealed class SignalTests
{
    /// <summary>
    /// Starts a program and tells its identifier, and afterwards what .NET cannot tell: whether a signal ended it. Its first argument names
    /// signals that the program finds ignored, as a script's <c>command &amp;</c> does.
    /// </summary>
    private const string Supervisor = """
        $| = 1; my @ignored = split /,/, shift; my $child = fork;
        if (!$child) { $SIG{$_} = 'IGNORE' for @ignored; exec @ARGV or die $!; }
        print "started $child\n"; waitpid $child, 0; printf "signal %d, code %d\n", $? & 127, $? >> 8;
        """;

    [InteropFact]
    [Trait("Run", "Long")]
    public async Task A_signal_ends_the_member_as_it_ends_etcd()
    {
        (string Ignored, string[] Signals)[] cases =
        [
            ("", ["TERM"]),
            ("", ["INT"]),
            ("INT,QUIT", ["INT"]),
            ("", ["QUIT"]),
            ("INT,QUIT", ["QUIT"]),
            ("", ["HUP"]),
            ("HUP", ["HUP", "TERM"]),
            ("TERM", ["TERM"]),
            ("", ["USR1", "USR2", "PIPE", "ALRM", "XCPU", "XFSZ", "VTALRM", "PROF", "IO", "PWR", "40", "TERM"]),
        ];
        foreach ((string ignored, string[] signals) in cases)
        {
            string expected = await EndAsync(Binaries.NewEtcd, ignored, signals);
            string actual = await EndAsync(Binaries.Subject, ignored, signals);
            Assert.True(expected == actual, $"{string.Join(", ", signals)} where '{ignored}' is ignored: etcd ended with {expected}, {Binaries.Subject} with {actual}");
        }
    }

    [InteropFact]
    public async Task The_log_on_a_terminal_of_a_program_is_json()
    {
        foreach (string[] flags in (string[][])[["--config-file", "missing"], ["--log-format", "json", "stray"]])
        {
            ToolResult shown = await Tool.RunAsync("script", ["-qec", string.Join(' ', [Binaries.Subject.FileName, .. Binaries.Subject.Prefix, .. flags]), "/dev/null"]);
            string[] lines = shown.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
            Assert.NotEmpty(lines);
            Assert.All(lines, static line => Assert.StartsWith("{\"level\":", line));
        }
    }

    private static async Task<string> EndAsync(ServerBinary binary, string ignored, string[] signals)
    {
        using Scratch scratch = new();
        string[] flags = MemberArguments.OnFreePorts(scratch["data"]).Alone().Build("--log-outputs", $"stderr,{scratch["log"]}");
        using Process supervisor = Tool.Start("perl", ["-e", Supervisor, ignored, binary.FileName, .. binary.Prefix, .. flags]);
        Task<string> errors = supervisor.StandardError.ReadToEndAsync();
        string started = await supervisor.StandardOutput.ReadLineAsync() ?? throw new InvalidOperationException(await errors);
        int process = int.Parse(started.Split(' ')[1], CultureInfo.InvariantCulture);
        await Eventually.TrueAsync(
            $"{binary} serves",
            async _ => File.Exists(scratch["log"]) && (await File.ReadAllTextAsync(scratch["log"])).Contains("ready to serve client requests", StringComparison.Ordinal));
        foreach (string signal in signals)
            await Tool.SignalAsync(process, signal);
        Task<string?> ended = supervisor.StandardOutput.ReadLineAsync();
        if (await Task.WhenAny(ended, Task.Delay(TimeSpan.FromSeconds(20))) == ended)
            return await ended ?? "nothing";
        await Tool.SignalAsync(process, "KILL");
        await ended;
        return "nothing: it went on";
    }
}
