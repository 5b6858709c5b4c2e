using System.Diagnostics;
using Tenet.Client;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Ctl.Tests.Undoing;

/// <summary>What happens to a plan after its preview.</summary>
public sealed class WritingTests
{
    [Fact]
    public async Task Keys_that_change_after_the_preview_are_skipped_and_named()
    {
        await using Stage stage = await Stage.StartAsync();
        long past = await stage.FillAsync(5, "old");
        await Task.WhenAll(stage.DeleteAsync("/a/000"), stage.DeleteAsync("/a/001"), stage.PutAsync("/a/002", "bad"), stage.PutAsync("/a/003", "bad"), stage.PutAsync("/a/004", "bad"));
        await Task.WhenAll(stage.PutAsync("/a/x", "bad"), stage.PutAsync("/a/y", "bad"), stage.PutAsync("/a/z", "bad"));

        ToolRun run = await stage.ConfirmAfterAsync($"rollback /a/ --to {past}", () => Task.WhenAll(
            stage.PutAsync("/a/000", "theirs"), stage.PutAsync("/a/002", "theirs"), stage.DeleteAsync("/a/003"), stage.PutAsync("/a/x", "bad"), stage.DeleteAsync("/a/y")));
        run.Says(1, "changed after the preview (4):\n  /a/000\n  /a/002\n  /a/003\n  /a/x\nCreated 1, changed 1, deleted 1.\nAlready as planned: 1 key.", $"with --to {past} ");
        Assert.Equal(["/a/000=theirs", "/a/001=old", "/a/002=theirs", "/a/004=old", "/a/x=bad"], await stage.KeysAsync());

        (await Stage.RunAsync([.. run.Undo, "--yes"])).Says(0);
        Assert.Equal(["/a/000=theirs", "/a/002=theirs", "/a/004=bad", "/a/x=bad", "/a/z=bad"], await stage.KeysAsync());
    }

    [Fact]
    public async Task A_key_whose_lease_ends_after_the_preview_does_not_come_back()
    {
        await using Stage stage = await Stage.StartAsync();
        await stage.GrantAsync(7);
        await stage.FillAsync(3);
        await stage.PutAsync("/a/000lock", "", 7);
        long past = await stage.PutAsync("/a/lock", "", 7);
        await stage.DeleteAsync("/a/");
        (await stage.ConfirmAfterAsync($"rollback /a/ --to {past}", () => stage.Client.Leases.RevokeAsync(7))).Says(1, "lease ended after the preview (2):\n  /a/000lock\n  /a/lock\n");
        Assert.Equal(["/a/000=v", "/a/001=v", "/a/002=v"], await stage.KeysAsync());
    }

    [Fact]
    public async Task Transactions_shrink_to_the_limits_and_a_key_that_fits_none_is_named()
    {
        await using Stage stage = await Stage.StartAsync(static options => options with { MaxTransactionOperations = 7, MaxRequestBytes = 20_000 });
        await stage.PutAsync("/a/010large", new string('v', 19_000));
        long past = await stage.FillAsync(200, new string('v', 4_000));
        await stage.DeleteAsync("/a/");
        (await stage.RunAsync($"rollback /a/ --to {past} --yes --max-request-bytes=18000")).Says(1, "of this command (1):\n  /a/010large\nCreated 200,");
        (await stage.RunAsync($"rollback /a/ --to {past} --yes")).Says(0, "Created 1,");
    }

    [Fact]
    public async Task An_interrupted_run_says_what_it_did_and_is_completed_by_the_next()
    {
        (Stage stage, long past) = await EmptiedAsync(300, isTooLarge: true);
        await using Stage _ = stage;
        using CancellationTokenSource interruption = new();
        stage.AroundTxn = async send =>
        {
            await interruption.CancelAsync();
            return await send();
        };
        (await stage.RunAsync($"rollback /a/ --to {past} --yes", cancellation: interruption.Token)).Says(
            1, "Created 128,", "Not written: 172 keys.", $"rollback /a/ --only {past + 2} ", $"interrupted. 128 of 300 keys written. Run the command again with --to {past} ");
        Assert.Equal(128, (await stage.KeysAsync()).Length);
        (await stage.RunAsync($"rollback /a/ --to {past} --yes")).Says(0, "172 to create, 0 to change, 0 to delete, 128 equal.");
        Assert.Equal(300, (await stage.KeysAsync()).Length);
    }

    [Theory]
    [InlineData("--default-signal=INT", "INT", 1)]
    [InlineData("--ignore-signal=INT", "TERM", 1)]
    [InlineData("--ignore-signal=INT", "INT", 0)]
    [Trait("Run", "Long")]
    public async Task No_signal_ends_the_process_before_it_has_said_what_it_did(string start, string signal, int exitCode)
    {
        (Stage stage, long past) = await EmptiedAsync(2_000, isTooLarge: true);
        await using Stage _ = stage;
        string[] line =
        [
            start, "dotnet", "exec", "--runtimeconfig", Path.ChangeExtension(typeof(Stage).Assembly.Location, "runtimeconfig.json"), typeof(CommandTree).Assembly.Location,
            $"--endpoints={stage.Endpoint}", "--command-timeout=30s", "--dial-timeout=30s", "rollback", "/a/", $"--to={past}", "--yes",
        ];
        TaskCompletionSource<int> started = new();
        stage.AroundTxn = async send =>
        {
            using Process kill = Process.Start("sh", ["-c", $"kill -{signal} {await started.Task}"]);
            await kill.WaitForExitAsync();
            return await send();
        };
        using Process tool = Process.Start(new ProcessStartInfo("env", line) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        started.SetResult(tool.Id);
        string[] texts = await Task.WhenAll(tool.StandardOutput.ReadToEndAsync(), tool.StandardError.ReadToEndAsync());
        await tool.WaitForExitAsync();
        new ToolRun(tool.ExitCode, texts[0], texts[1]).Says(exitCode, FormattableString.Invariant($"Created {(await stage.KeysAsync()).Length:N0},"), "To undo");
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(false, false)]
    public async Task A_transaction_without_an_answer_is_found_out_and_takes_effect_once(bool isApplied, bool isTooLarge)
    {
        (Stage stage, long past) = await EmptiedAsync(300, isTooLarge);
        (string revisions, long last) = isTooLarge ? ($"{past + 2}-{past + 4}", past + 4) : ($"{past + 2}", past + 2);
        await using Stage _ = stage;
        LoseOnce(stage, send => isApplied ? send() : Task.CompletedTask);
        (await stage.RunAsync($"rollback /a/ --to {past} --yes")).Says(0, "Created 300,", $"To undo this:\n  tenetctl --endpoints={stage.Endpoint} rollback /a/ --only {revisions} ");
        RangeResult all = await stage.Client.Kv.RangeAsync(KeyRange.All);
        Assert.Equal((300, last), (all.Items.Count, all.Revision));
    }

    [Fact]
    public async Task A_large_transaction_that_is_sent_again_brings_back_no_key_that_was_deleted_meanwhile()
    {
        (Stage stage, long past) = await EmptiedAsync(300);
        await using Stage _ = stage;
        LoseOnce(stage, async send =>
        {
            await send();
            await Task.WhenAll(stage.DeleteAsync("/a/000"), stage.DeleteAsync("/a/200"));
        });
        (await stage.RunAsync($"rollback /a/ --to {past} --yes")).Says(1, "may have been written (2):\n  /a/000\n  /a/200\nCreated 298,");
        Assert.Equal(298, (await stage.KeysAsync()).Length);
    }

    [Fact]
    public async Task Keys_that_others_write_after_a_lost_answer_stay_theirs()
    {
        (Stage stage, long past) = await EmptiedAsync(3);
        await using Stage _ = stage;
        LoseOnce(stage, async send =>
        {
            await send();
            await Task.WhenAll(stage.DeleteAsync("/a/000"), stage.PutAsync("/a/001", "theirs"));
        });
        (await stage.RunAsync($"rollback /a/ --to {past} --yes")).Says(1, "may have been written (2):\n  /a/000\n  /a/001\nCreated 1,");
        Assert.Equal(["/a/001=theirs", "/a/002=v"], await stage.KeysAsync());
    }

    [Fact]
    public async Task A_transaction_that_cannot_be_found_out_is_reported_as_unknown()
    {
        (Stage stage, long past) = await EmptiedAsync(300, isTooLarge: true);
        await using Stage _ = stage;
        stage.AroundTxn = static _ => throw EtcdErrors.Timeout.ToException();
        (await stage.RunAsync($"rollback /a/ --to {past} --yes")).Says(1, "may have been written (128):", "/a/127\nCreated 0,", "Not written: 172 keys.", "To undo", "request timed out");
    }

    [Theory]
    [InlineData(true, "Created 130,")]
    [InlineData(false, "Created 0,")]
    public async Task A_refusal_for_space_counts_what_was_applied_all_the_same(bool isApplied, string count)
    {
        (Stage stage, long past) = await EmptiedAsync(130);
        await using Stage _ = stage;
        LoseOnce(stage, send => isApplied ? send() : Task.CompletedTask, EtcdErrors.NoSpace);
        ToolRun run = (await stage.RunAsync($"rollback /a/ --to {past} --yes")).Says(1, count, "database space exceeded");
        Assert.DoesNotContain("unknown", run.Out, StringComparison.Ordinal);
    }

    /// <summary>If they are to be too large, 128 keys fit into a request, and 300 do not.</summary>
    private static async Task<(Stage Stage, long Past)> EmptiedAsync(int keys, bool isTooLarge = false)
    {
        Stage stage = await Stage.StartAsync();
        long past = await stage.FillAsync(keys, isTooLarge ? new string('v', 8_000) : "v");
        await stage.DeleteAsync("/a/");
        await stage.RelayAsync();
        return (stage, past);
    }

    private static void LoseOnce(Stage stage, Func<Func<Task<TxnResponse>>, Task> instead, EtcdError? error = null) => stage.AroundTxn = async send =>
    {
        stage.AroundTxn = static next => next();
        await instead(send);
        throw (error ?? EtcdErrors.Timeout).ToException();
    };
}
