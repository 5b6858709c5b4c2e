using System.Text.Json.Nodes;
using Tenet.Interop.Tests.Processes;
using Tenet.Interop.Tests.Setup;
using Tenet.Interop.Tests.Shipped.Runtime;

namespace Tenet.Interop.Tests.Sites;

/// <summary>A standby harms no client, and tenetctl does not depend on the member of its machine.</summary>
[Trait("Run", "Long")]
public sealed class StandbyClientTests : IAsyncLifetime
{
    private const string Refusal = "rpc not supported for learner";

    private readonly Installed[] _voters = [new("n1"), new("n2"), new("n3")];
    private readonly Installed _standby = new("far");

    private Installed First => _voters[0];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (Installed machine in _voters.Append(_standby))
            await machine.DisposeAsync();
    }

    [InteropFact]
    public async Task Clients_that_are_given_a_standby_go_on_to_a_voter()
    {
        await SetUpAsync(voters: 1);
        string released = Path.Combine((await Host.ReleasedMemberAsync("9f33e778")).Beside(".."), "tenetctl/tenetctl.dll");
        ServerBinary[] clients = [ServerBinary.Native("etcdctl", Binaries.Etcdctl), Binaries.Built("tenetctl"), ServerBinary.Dotnet("released", released)];
        string[] flags = [$"--endpoints={_standby.Url},{First.Url}", "--cacert", First["pki/ca.crt"], "--cert", First["pki/root.crt"], "--key", First["pki/root.key"]];
        foreach (ServerBinary client in clients.SelectMany(static client => Enumerable.Repeat(client, 5)))
        {
            Task<string> RunAsync(params string[] command) => Tool.OutputAsync(client.FileName, [.. client.Prefix, .. flags, .. command]);
            await RunAsync("put", "key", "watched");
            await RunAsync("lock", "lock", "true");
            string lease = (await RunAsync("lease", "grant", "60")).Split(' ')[1];

            // The released tool makes one attempt at a single renewal, whatever the refusal is.
            if (client.Name != "released")
                await RunAsync("lease", "keep-alive", "--once", lease);
            await using RunningProgram renewing = RunningProgram.Start(client, [.. flags, "lease", "keep-alive", lease]);
            await PrintsAsync(renewing, "keepalived");
            await using RunningProgram watch = RunningProgram.Start(client, [.. flags, "watch", "key", "--rev=1"]);
            await PrintsAsync(watch, "watched");
        }

        Assert.Equal(15, (int)JsonNode.Parse(await First.ControlAsync("get", "key", "-w", "json"))!["kvs"]![0]!["version"]!);
        foreach (string command in (string[])["put key value", "watch key", "lease keep-alive 1", "lease keep-alive --once 1"])
            Assert.Contains(Refusal, $"{await First.TryControlAsync([$"--endpoints={_standby.Url}", .. command.Split(' ')])}");
    }

    [Fact]
    public async Task A_standby_is_judged_by_its_lag_and_is_handed_out_only_after_it_has_taken_over()
    {
        await SetUpAsync(voters: 1);
        Assert.Equal(First.Url, await IssueAsync());
        Assert.Equal([First.Url], await File.ReadAllLinesAsync(First["pki/endpoints"]));

        // A standby measures its lag once a second, from the time when it has a connection to the leader.
        ToolResult health = await Eventually.GetAsync("it has measured its lag", async _ =>
        {
            ToolResult result = await _standby.TryControlAsync("endpoint", "health", "--cluster");
            return result.Errors.Contains("cannot tell its lag yet", StringComparison.Ordinal) ? null : result;
        });
        Assert.Equal((0, ""), (health.ExitCode, health.Errors));
        Assert.Contains($"{_standby.Url} is healthy: this standby is", health.Output);
        Assert.Contains(_standby.Url, await First.ControlAsync("defrag", "--cluster", "--command-timeout=30s"));
        Assert.Contains(_standby.Url, await First.ControlAsync("endpoint", "hashkv", "--cluster"));

        await First.Member!.KillAsync();
        await Eventually.TrueAsync("it is a minute behind", async _ =>
        {
            await Task.Delay(TimeSpan.FromSeconds(5));
            return (health = await _standby.TryControlAsync("endpoint", "health")).ExitCode == 1;
        }, TimeSpan.FromMinutes(2));
        Assert.Matches(@"is unhealthy: this standby is \d\d+ s behind", health.Errors);

        await _standby.Member!.KillAsync();
        Assert.Equal(0, (await _standby.RunAsync("tenet", "take-over", "--no-start")).ExitCode);
        Assert.Equal([_standby.Url], await File.ReadAllLinesAsync(_standby["pki/endpoints"]));
        await _standby.ServeAsync("take-over");
        Assert.Equal(_standby.Url, await IssueAsync());
        await _voters[1].ServeAsync("join", Installed.TokenIn(await _standby.ControlAsync("token", "create")));
        await _voters[1].ListsAsync("endpoints", _standby);
    }

    [Fact]
    public async Task Commands_about_the_cluster_go_on_to_the_others_and_those_about_one_member_do_not()
    {
        await SetUpAsync(voters: 3);
        Installed own = _voters[2];
        string id = (await _standby.ControlAsync("member", "list")).Split('\n').Single(static line => line.Contains(", n2,", StringComparison.Ordinal)).Split(',')[0];
        await _standby.ControlAsync("move-leader", id);
        await _standby.ControlAsync("put", "key", "by the standby");
        await using RunningProgram watch = own.StartControl("watch", "key", "--rev=1");
        await PrintsAsync(watch, "by the standby");

        await own.Member!.PauseAsync();
        await own.ControlAsync("put", "key", "while frozen");
        await PrintsAsync(watch, "while frozen");
        await own.Member.KillAsync();
        await own.ControlAsync("put", "key", "while down");
        Assert.Equal(3, (int)JsonNode.Parse(await own.ControlAsync("get", "key", "-w", "json"))!["kvs"]![0]!["version"]!);
        Assert.Contains("key", await own.ControlAsync("history", "key"));
        await own.ControlAsync("lock", "lock", "true");

        string undo = (await own.ControlAsync("rollback", "key", "--to=2", "--yes")).Split("tenetctl ")[^1].Split('\n')[0];
        await own.ControlAsync([.. undo.Split(' '), "--yes"]);
        Assert.Equal("while down", await own.ControlAsync("get", "key", "--print-value-only"));

        foreach (string command in (string[])["defrag", "endpoint status", "endpoint health", "endpoint hashkv", "usage", "get key --consistency=s", $"snapshot save {own["saved"]}"])
        {
            ToolResult result = await own.TryControlAsync([.. command.Split(' '), "--command-timeout=3s"]);
            Assert.True(result is { ExitCode: not 0, Output: "" }, $"{command}: {result}");
        }

        // After a take-over, the others would be a fork.
        await File.WriteAllTextAsync(own["pki/superseded"], "1");
        Assert.Equal(1, (await own.TryControlAsync("put", "key", "lost", "--command-timeout=3s")).ExitCode);
    }

    private static Task PrintsAsync(RunningProgram program, string text) =>
        Eventually.TrueAsync($"{program.Binary} prints {text}", complaint => Task.FromResult(program.Log.Contains(text, StringComparison.Ordinal) || complaint.Note(program.Log)));

    private async Task<string> IssueAsync() =>
        (string)JsonNode.Parse(await _standby.ControlAsync("user", "issue", "app", "--prefix=/app/", "--output", _standby["app"], "-w", "json"))!["endpoints"]!;

    private async Task SetUpAsync(int voters)
    {
        string token = await First.ServeAsync("init");
        foreach (Installed voter in _voters[1..voters])
            await voter.ServeAsync("join", token);
        await _standby.ServeAsync("join", token, "--standby");
        await _voters[voters - 1].ListsAsync("standbys", _standby);
    }
}
