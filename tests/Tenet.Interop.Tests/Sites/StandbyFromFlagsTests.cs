using Tenet.Interop.Tests.Processes;

namespace Tenet.Interop.Tests.Sites;

/// <summary>The members 0 and 1 found a cluster. 2 is its standby, and 3 replaces 1.</summary>
[Trait("Run", "Long")]
public sealed class StandbyFromFlagsTests : IDisposable
{
    private readonly Scratch _scratch = new();
    private readonly (string Client, string Peer)[] _urls = [.. Enumerable.Range(0, 4).Select(static _ => ($"http://127.0.0.1:{Ports.Next()}", $"https://127.0.0.1:{Ports.Next()}"))];

    private string[] Standby => [.. Flags(2), "--standby", $"--wal-dir={_scratch["log"]}"];

    public void Dispose() => _scratch.Dispose();

    [Fact]
    public async Task An_interrupted_take_over_is_repeated_and_the_old_members_are_a_fork()
    {
        await LoseMainSiteAsync();
        Assert.Contains("It is now the cluster", (await TakeOverAsync()).Output);

        // As after a kill between the two renames of the log.
        Directory.CreateDirectory(_scratch["n2/member.staging"]);
        Directory.Move(_scratch["n2/member"], _scratch["n2/member.staging/member"]);
        Directory.Move(_scratch["log"], _scratch["log.staging"]);
        Assert.Matches("from 2 to [0-9]{10,}", (await TakeOverAsync()).Output);
        Assert.Contains("has taken over already", (await TakeOverAsync()).Output);

        await using RunningProgram taken = Start(["take-over", "--", .. Standby]);
        await using RunningProgram first = Start(Flags(0));
        await using RunningProgram last = Start(Flags(3));
        await PrintsAsync("OK", 0, "put", "a", "forked");
        await PrintsAsync($"{_urls[3].Peer} is a fork", 2, "endpoint", "status", "-w", "json");
        await PrintsAsync("kept", 2, "get", "a");
        await PrintsAsync("[former-member-runs]", 2, "status");
        await Task.WhenAll(first.KillAsync(), last.KillAsync());
        await PrintsAsync("WELL", 2, "status");
    }

    private static RunningProgram Start(string[] arguments) => RunningProgram.Start(Binaries.Built("tenet"), arguments);

    private static Task<ToolResult> RunAsync(string program, string[] arguments) => Tool.RunAsync(Binaries.Built(program).FileName, [.. Binaries.Built(program).Prefix, .. arguments], null, null);

    private async Task LoseMainSiteAsync()
    {
        await using RunningProgram first = Start(Flags(0));
        await using RunningProgram second = Start(Flags(1));
        await Task.WhenAll(first.ServesAsync(), second.ServesAsync());
        await PrintsAsync("OK", 0, "put", "a", "kept");
        await PrintsAsync("added", 0, "member", "add", "n2", "--learner", $"--peer-urls={_urls[2].Peer}");
        Assert.Contains("cannot tell up to which time", (await TakeOverAsync()).Errors);
        await using RunningProgram standby = Start(Standby);
        await standby.ServesAsync();
        await PrintsAsync("is a standby", 0, "member", "replace", "n1", $"--peer-urls={_urls[2].Peer}");

        string[] replace = ["member", "replace", "n1", $"--peer-urls={_urls[3].Peer}"];
        await PrintsAsync("add --as-voter", 0, replace);
        await using RunningProgram replacing = RunningProgram.Start(Binaries.Built("tenetctl"), [.. replace, "--as-voter", $"--endpoints={_urls[0].Client}"]);
        await Eventually.TrueAsync("a voter is added", () => replacing.Log.Contains("added as voter", StringComparison.Ordinal));
        await using RunningProgram last = Start(Flags(3));
        await last.ServesAsync();
        Assert.True(await replacing.EndsAsync() == 0, replacing.Log);

        Assert.Contains("a quorum of the cluster answers", (await TakeOverAsync()).Errors);
        await second.EndsAsync();
        await Task.WhenAll(first.KillAsync(), last.KillAsync());
        Assert.Contains("the standby still runs", (await TakeOverAsync()).Errors);
        await standby.KillAsync();
    }

    private Task<ToolResult> TakeOverAsync() => RunAsync("tenet", ["take-over", "--no-start", "--", .. Standby]);

    private Task PrintsAsync(string expected, int member, params string[] command) => Eventually.TrueAsync($"{command[0]} prints {expected}", async complaint =>
    {
        ToolResult result = await RunAsync("tenetctl", [.. command, $"--endpoints={_urls[member].Client}"]);
        return (result.Output + result.Errors).Contains(expected, StringComparison.Ordinal) || complaint.Note($"{result}");
    });

    private string[] Flags(int member) =>
    [
        $"--name=n{member}", $"--data-dir={_scratch[$"n{member}"]}", "--peer-auto-tls", $"--initial-cluster-state={(member < 2 ? "new" : "existing")}",
        $"--listen-client-urls={_urls[member].Client}", $"--advertise-client-urls={_urls[member].Client}",
        $"--listen-peer-urls={_urls[member].Peer}", $"--initial-advertise-peer-urls={_urls[member].Peer}",
        $"--initial-cluster={string.Join(',', _urls.Take(Math.Max(2, member + 1)).Select(static (urls, number) => $"n{number}={urls.Peer}"))}",
    ];
}
