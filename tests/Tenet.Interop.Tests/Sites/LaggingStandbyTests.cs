using System.Security.Cryptography;
using System.Text.RegularExpressions;
using Tenet.Interop.Tests.Setup;
using Tenet.Interop.Tests.Shipped.Runtime;

namespace Tenet.Interop.Tests.Sites;

/// <summary>The standby is off while the main site makes its last writes, so only the archive has them.</summary>
[Trait("Run", "Long")]
public sealed class LaggingStandbyTests : IAsyncLifetime
{
    private static readonly string[] Preview = ShippedFiles.Blocks("docs/operations/sites.md", "Preview", "sh")[0].Trim().Split(' ')[2..];

    private readonly Installed _main = new("main");
    private readonly Installed _far = new("far");

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _main.DisposeAsync();
        await _far.DisposeAsync();
    }

    [Fact]
    public async Task A_take_over_has_the_archived_writes_and_revocations_and_its_preview_and_failure_change_no_file()
    {
        await SetUpAsync();
        ToolResult rehearsal = await _far.RunAsync("tenet", Preview);
        Assert.True(rehearsal.ExitCode == 0 && rehearsal.Output.Contains("would be refused, because a quorum", StringComparison.Ordinal), $"{rehearsal}");
        await LoseMainSiteAsync();

        string[] before = AllFiles();
        Assert.Matches(@"it is \d+ entries and \d+ s ahead, at revision 3 .* includes them", (await _far.RunAsync("tenet", Preview)).Output);
        Assert.Equal(before, AllFiles());

        // The new log cannot be made, which shows only when the rest is built.
        await File.WriteAllTextAsync(_far["log/wal.staging"], "");
        Assert.Contains("wal.staging", (await _far.RunAsync("tenet", "take-over")).Errors);
        File.Delete(_far["log/wal.staging"]);
        Assert.Equal(before, AllFiles());

        await _far.KillAtAsync("data/member.staging", "take-over");
        await _far.ServeAsync("take-over");
        Assert.False(Directory.Exists(_far["data/member.staging"]));
        await HasTheLastWritesAsync(_far);

        await Eventually.TrueAsync("the new cluster is archived", async _ => (await _far.TryControlAsync("backup", "now")).ExitCode == 0, TimeSpan.FromMinutes(1));
        await _far.Member!.StopAsync();
        await using Installed restored = new("restored");
        await restored.ServeAsync("init", "--restore=latest", "--assume-stopped", "--backup-url", _main.Archive(), "--backup-key-file", _far["pki/backup.keys"]);
        Assert.Matches("Restored revision [0-9]{13} ", restored.Member!.Log);
        await HasTheLastWritesAsync(restored);
    }

    [Fact]
    public async Task After_a_gap_in_the_archive_the_restore_that_the_refusal_names_has_the_writes()
    {
        await SetUpAsync();
        await LoseMainSiteAsync();
        LoseLastEntries();
        string[] before = AllFiles();
        string refusal = (await _far.RunAsync("tenet", "take-over")).Errors;
        Assert.Equal(before, AllFiles());
        Assert.DoesNotContain("refused", (await _far.RunAsync("tenet", [.. Preview, "--accept-loss"])).Output);

        await _far.ServeAsync(FollowAdvice(refusal));
        await HasTheLastWritesAsync(_far);
    }

    [Fact]
    public async Task A_take_over_is_refused_while_the_main_site_writes_to_the_archive_unless_the_loss_is_accepted()
    {
        await SetUpAsync();
        await Task.WhenAll(_far.Member!.KillAsync(), _main.Member!.StopAsync());

        // At another port, the standby does not find it.
        _main.Port = Ports.NextThree();
        await _main.ServeAsync("init");
        await _main.ControlAsync("put", "k", "late");
        await _main.ControlAsync("backup", "now");
        Task<ToolResult> refused = _far.RunAsync("tenet", "take-over", "--no-start");
        while (!refused.IsCompleted)
            await _main.ControlAsync("put", "k", "late");
        Assert.Contains("still writes to the archive", (await refused).Errors);

        await _far.ServeAsync("take-over", "--accept-loss");
        Assert.Equal(1, await _main.Member.EndsAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_standby_from_flags_gets_the_archived_writes_by_the_take_over_or_by_the_restore_that_it_names(bool hasGap)
    {
        string[] Flags(Installed machine, string name) =>
        [
            $"--name={name}", $"--data-dir={machine["data"]}", $"--wal-dir={machine["log"]}", $"--backup-url={_main.Archive()}", "--backup-interval=1s",
            $"--listen-client-urls={Url(machine, 0)}", $"--advertise-client-urls={Url(machine, 0)}",
            $"--listen-peer-urls={Url(machine, 1)}", $"--initial-advertise-peer-urls={Url(machine, 1)}",
        ];
        static string Url(Installed machine, int port) => $"http://127.0.0.1:{machine.Port + port}";
        string[] standby = [.. Flags(_far, "far"), "--standby", "--initial-cluster-state=existing", $"--initial-cluster=main={Url(_main, 1)},far={Url(_far, 1)}"];
        await using RunningProgram main = RunningProgram.Start(Binaries.Built("tenet"), Flags(_main, "main"));
        await main.ServesAsync();
        await _main.ControlAsync("member", "add", "far", "--learner", $"--peer-urls={Url(_far, 1)}", $"--endpoints={Url(_main, 0)}");
        await using RunningProgram far = RunningProgram.Start(Binaries.Built("tenet"), standby);
        await Eventually.TrueAsync("the standby has caught up", () => File.Exists(_far["data/member/standby"]));
        await far.KillAsync();
        await _main.ControlAsync("put", "k", "late", $"--endpoints={Url(_main, 0)}");
        await _main.ControlAsync("backup", "now", $"--endpoints={Url(_main, 0)}");
        await main.KillAsync();
        if (hasGap)
            LoseLastEntries();

        ToolResult result = await _far.RunAsync("tenet", ["take-over", "--no-start", "--", .. standby]);
        if (hasGap)
            result = await _far.RunAsync("tenetutl", [.. FollowAdvice(result.Errors), $"--backup-url={_main.Archive()}"]);
        Assert.True(result.ExitCode == 0, $"{result}");
        await using RunningProgram taken = RunningProgram.Start(Binaries.Built("tenet"), standby);
        await taken.ServesAsync();
        Assert.Equal("late", await _far.ControlAsync("get", "k", "--print-value-only", $"--endpoints={Url(_far, 0)}"));
    }

    [Fact]
    public async Task With_one_place_for_learners_a_second_voter_joins_by_the_advice_that_it_gets()
    {
        string token = await _main.ServeAsync("init", "--max-learners=1");
        await _far.ServeAsync("join", token, "--standby");
        await using Installed second = new("second");
        await second.RefusesAsync("run 'tenet init --max-learners 8' on all members", "join", token);
        foreach (Installed machine in new[] { _main, _far })
        {
            await machine.Member!.StopAsync();
            await machine.ServeAsync("init", "--max-learners", "8");
        }

        await second.ServeAsync("join", token, "--max-learners", "8");
        Assert.Matches(", second, .*false", await _main.ControlAsync("member", "list"));
    }

    /// <summary>Moves the data away, as a refusal says.</summary>
    /// <returns>The arguments of the command that it names.</returns>
    private string[] FollowAdvice(string refusal)
    {
        Match advice = Regex.Match(refusal, @"move (.*) away, and run '\w+ (.*?)'");
        Assert.True(advice.Success, refusal);
        string[] places = advice.Groups[1].Value.Split(" and the segments in ");
        Directory.Move(places[0], _far["member.before"]);
        foreach (string segment in places[1..].SelectMany(static log => Directory.GetFiles(log, "*.wal")))
            File.Move(segment, _far[$"{Path.GetFileName(segment)}.before"]);
        return advice.Groups[2].Value.Split(' ');
    }

    /// <summary>The copy of <c>backup now</c> still has their writes.</summary>
    private void LoseLastEntries() =>
        File.Delete(Directory.GetFiles(_main["archive"], "*", SearchOption.AllDirectories).Where(static path => path.Contains("/log/", StringComparison.Ordinal)).Max(StringComparer.Ordinal)!);

    private async Task SetUpAsync()
    {
        string token = await _main.ServeAsync("init", "--backup-url", _main.Archive(), "--backup-interval=1s");
        await _main.ControlAsync("put", "k", "early");
        await _main.ControlAsync("user", "issue", "leaver", "--read-prefix", "k", "--output", _main["leaver"]);
        await _main.ControlAsync("user", "issue", "stayer", "--read-prefix", "k", "--output", _main["stayer"]);
        await _far.ServeAsync("join", token, "--standby", "--wal-dir", _far["log"]);
        await Eventually.TrueAsync("the standby has caught up", () => File.Exists(_far["data/member/standby"]));
    }

    private async Task LoseMainSiteAsync()
    {
        await _far.Member!.KillAsync();
        await _main.TryControlAsync("user", "revoke", "leaver");
        await _main.ControlAsync("put", "k", "late");
        await _main.ControlAsync("backup", "now");
        await _main.Member!.KillAsync();
    }

    private async Task HasTheLastWritesAsync(Installed machine)
    {
        Task<ToolResult> ReadAsync(string user) => machine.TryControlAsync(
            "get", "k", "--print-value-only", "--endpoints", machine.Url, "--cacert", _main[$"{user}/ca.crt"], "--cert", _main[$"{user}/tls.crt"], "--key", _main[$"{user}/tls.key"]);
        Assert.Equal("late\n", (await ReadAsync("stayer")).Output);
        Assert.NotEqual(0, (await ReadAsync("leaver")).ExitCode);
    }

    private string[] AllFiles() =>
    [
        .. new[] { _far[""], _main["archive"] }.SelectMany(static root => Directory.GetFileSystemEntries(root, "*", SearchOption.AllDirectories)).Order(StringComparer.Ordinal)
            .Select(static path => File.Exists(path) ? $"{path} {Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(path)))}" : path),
    ];
}
