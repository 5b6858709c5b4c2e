using System.Text.Json.Nodes;
using Tenet.Client;
using Tenet.Ctl.Tests.Undoing;

namespace Tenet.Ctl.Tests.Daily;

/// <summary><c>lock</c> around a job, and what other commands do with the keys of locks.</summary>
public sealed class LockTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [LinuxTheory]
    [InlineData("0")]
    [InlineData("50ms")]
    public async Task A_wait_gives_up_with_its_own_exit_code_and_names_the_holder(string wait)
    {
        await using Stage stage = await Stage.StartAsync();
        string line = $"lock /l --wait {wait} -- touch {_directory["ran"]}";
        await using (await stage.Client.Locks.AcquireAsync("/l", new() { Holder = "ann\e[2J" }))
            (await stage.RunAsync(line)).Says(75, @"the lock ""/l"" is held by ann\x1b[2J");
        Assert.False(File.Exists(_directory["ran"]));

        await Eventually.TrueAsync("the waiter has left the queue", async _ => await stage.KeysAsync() is []);
        (await stage.RunAsync(line)).Says(0);
        Assert.True(File.Exists(_directory["ran"]));
    }

    [LinuxTheory]
    [InlineData("--ttl=10")]
    [InlineData("--stop-on-loss")]
    [InlineData("--stop-on-loss=false")]
    public async Task A_lost_lock_stops_the_command_and_what_it_has_started(string flag)
    {
        await using Stage stage = await Stage.StartAsync();
        Task<ToolRun> running = await StartJobAsync(stage, flag, "sh -c 'trap \"touch cleaned; exit\" TERM; touch begun; while :; do sleep 0.05; done' 2>/dev/null; touch went-on");

        await stage.DeleteAsync("/l/");

        (await running).Says(76, "is lost", "the command was stopped");
        Assert.Equal((true, false), (File.Exists(_directory["cleaned"]), File.Exists(_directory["went-on"])));
    }

    [LinuxFact]
    [Trait("Run", "Long")]
    public async Task A_command_that_ignores_the_request_to_stop_is_killed()
    {
        await using Stage stage = await Stage.StartAsync();
        Task<ToolRun> running = await StartJobAsync(stage, "--ttl=10", "trap '' TERM; sleep 600 & echo $! > child; touch begun; wait");

        await stage.DeleteAsync("/l/");

        (await running).Says(76);
        string status = $"/proc/{(await File.ReadAllTextAsync(_directory["child"])).Trim()}/status";
        await Eventually.TrueAsync("its child has ended", () => !File.Exists(status) || File.ReadAllText(status).Contains("zombie", StringComparison.Ordinal));
    }

    [LinuxFact]
    public async Task The_loss_is_reported_at_once_and_a_command_that_then_succeeds_does_not_hide_it()
    {
        await using Stage stage = await Stage.StartAsync();
        await using FileStream errors = new(_directory["errors"], FileMode.Create, FileAccess.Write, FileShare.ReadWrite, bufferSize: 0);
        string job = $"cd {_directory.Path}; trap '' TERM; touch begun; for i in $(seq 1200); do grep -q 'is lost' errors && touch seen && exit 0; sleep 0.05; done";
        Task<int> running = CommandTree.Create().RunAsync([$"--endpoints={stage.Endpoint}", "lock", "/l", "--", "sh", "-c", job], new(Stream.Null, Stream.Null, errors));
        await Eventually.TrueAsync("the job has begun", () => File.Exists(_directory["begun"]));

        await stage.DeleteAsync("/l/");

        Assert.Equal((76, true), (await running, File.Exists(_directory["seen"])));
    }

    [LinuxFact]
    public async Task No_flag_behind_the_name_of_the_command_is_taken_silently()
    {
        await using Stage stage = await Stage.StartAsync();
        CommandLine.Command command = CommandTree.Create().Root.Commands.Single(static one => one.Name == "lock");
        foreach (CommandLine.Flag flag in command.Flags.All.Concat(command.InheritedFlags()))
        {
            // The line fails before it connects, so that each flag may have any value.
            string value = flag is CommandLine.Flag<IReadOnlyList<string>> ? "a.test:1" : flag.ValueText;
            ToolRun run = await Stage.RunAsync(["--context=none", "lock", "/l", "true", $"--{flag.Name}={value}"]);
            Assert.Matches($"^(warning|Error): --{flag.Name} .*put -- before the command", run.Error);
        }

        (await stage.RunAsync($"lock /l touch {_directory["ran"]} --context staging")).Says(1, "--context stands behind the command's name");
        Assert.False(File.Exists(_directory["ran"]));
        (await stage.RunAsync("lock /l true --ttl 20")).Says(0, "warning: --ttl is taken");
        Assert.Equal("", (await stage.RunAsync("lock /l --ttl 20 -- test --context = --context")).Says(0).Error);
    }

    [Fact]
    public async Task Who_lists_each_queue_in_its_order_and_no_data()
    {
        await using Stage stage = await Stage.StartAsync();
        (await stage.RunAsync("lock /a --who")).Says(0, "Nobody holds");
        await stage.GrantAsync(0xb1);
        await stage.GrantAsync(0xa2);
        string[] keys = ["/a/one/b1", "/a/one/a2", "/a/rw/read/0000000000000000009", "/a/rw/read/0000000000000000008", "/a/rw/write/0000000000000000007", "/a/rw/read/0000000000000000006"];
        foreach (string key in keys)
            await stage.PutAsync(key, key[^1..], key.EndsWith('2') ? 0xa2 : 0xb1);
        await stage.PutAsync("/a/one/data", "x", 0xb1);
        await using HeldLock own = await stage.Client.Locks.AcquireSemaphoreAsync("/a/slots", 2);

        JsonArray places = JsonNode.Parse((await stage.RunAsync("lock /a --who -w json")).Says(0).Out)!.AsArray();

        Assert.Equal(
            ["/a/one holds 1", "/a/one waits 2", "/a/rw holds 9", "/a/rw holds 8", "/a/rw waits 7", "/a/rw waits 6"],
            places.SkipLast(1).Select(static place => $"{place!["name"]} {place["state"]} {place["who"]}"));
        (await stage.RunAsync("lock /a/slots --who")).Says(0, $"semaphore  holds  {Environment.MachineName}/{Environment.ProcessId}");
    }

    [Fact]
    public async Task A_rollback_and_an_export_leave_every_kind_of_lock_alone_unless_asked()
    {
        await using Stage stage = await Stage.StartAsync();
        long good = await stage.PutAsync("/a/limit", "5");
        await stage.PutAsync("/a/limit", "5000");
        Locks locks = stage.Client.Locks;
        await using HeldLock one = await locks.AcquireAsync("/a/one"), read = await locks.AcquireReadAsync("/a/r"), write = await locks.AcquireWriteAsync("/a/w");
        await using HeldLock slot = await locks.AcquireSemaphoreAsync("/a/s", 2);
        await using Leadership leader = await stage.Client.Elections.CampaignAsync("/a/e", "me");
        await stage.PutAsync("/a/one/registered", "x", one.LeaseId);
        await stage.PutAsync($"/a/without-lease/{one.LeaseId:x}", "x");
        string[] held = [.. (await stage.KeysAsync()).Where(static key => !key.Contains("=x", StringComparison.Ordinal) && !key.Contains("limit", StringComparison.Ordinal))];

        (await stage.RunAsync("export /a/")).Says(0, "Exported 3 keys", "Left out: 5 keys");
        (await stage.RunAsync("export /a/ --include-locks")).Says(0, "Exported 8 keys");
        (await stage.RunAsync($"rollback /a/ --only {one.FencingRevision} -y")).Says(0, "Nothing to write", "--include-locks");
        (await stage.RunAsync($"rollback /a/ --to {good} -y")).Says(0, "belong to locks or elections. --include-locks rolls them back too (5)");

        Assert.Equal(held.Append("/a/limit=5").Order(StringComparer.Ordinal), await stage.KeysAsync());
        (await stage.RunAsync($"rollback /a/ --to {good} -y --include-locks")).Says(0, "deleted 5");
    }

    [Fact]
    public async Task A_rollback_does_not_bring_back_a_released_lock_whose_lease_lives_on()
    {
        await using Stage stage = await Stage.StartAsync();
        await stage.GrantAsync(0xab);
        long held = await stage.PutAsync("/a/l/ab", "", 0xab);
        await stage.DeleteAsync("/a/l/");

        (await stage.RunAsync($"rollback /a/ --to {held} -y --restore-expired")).Says(0, "Nothing to write");
    }

    private async Task<Task<ToolRun>> StartJobAsync(Stage stage, string flag, string script)
    {
        Task<ToolRun> running = Stage.RunAsync([$"--endpoints={stage.Endpoint}", "lock", "/l", flag, "--", "sh", "-c", $"cd {_directory.Path}; {script}"]);
        await Eventually.TrueAsync("the job has begun", () => File.Exists(_directory["begun"]));
        return running;
    }
}
