using System.Text.Json;
using Tenet.Client;
using Tenet.Ctl.Changes;
using Tenet.Protocol.Authpb;

namespace Tenet.Ctl.Tests.Undoing;

/// <summary>What <c>rollback</c> plans, shows and asks.</summary>
public sealed class RollbackTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Diff_rollback_and_undo_agree_with_a_model(int seed)
    {
        await using Stage stage = await Stage.StartAsync();
        await new RandomHistory(stage, seed).RunAsync();
    }

    [RealEtcdFact]
    [Trait("Run", "Long")]
    public async Task Against_etcd_revisions_work_and_times_and_compacted_revisions_are_refused()
    {
        using TemporaryDirectory scratch = new();
        using RealEtcd etcd = new(scratch["etcd"], "--max-txn-ops=5", "--max-request-bytes=100000");
        await using Stage stage = new(etcd.ClientUrl);
        await new RandomHistory(stage, 4).RunAsync();

        await stage.DeleteAsync("/");
        await stage.GrantAsync(7);
        await stage.PutAsync("/a/lock", "", 7);
        long full = await stage.FillAsync(20, new string('v', 30_000));
        await stage.Client.Leases.RevokeAsync(7);
        string[] keys = await stage.KeysAsync();
        long emptied = await stage.DeleteAsync("/a/");
        (await stage.RunAsync($"diff /a/ --from {full} --keys-only")).Says(0, $"deleted  /a/019  (revision {emptied})\n");
        (await stage.RunAsync($"rollback /a/ --to {full} --yes")).Says(0, "their lease has ended", "Created 20,");
        Assert.Equal(keys, await stage.KeysAsync());

        (await stage.RunAsync("rollback /a/ --to 1s")).Says(1, "because it is etcd");
        await stage.Client.Kv.CompactAsync(emptied);
        (await stage.RunAsync($"rollback /a/ --to {full}")).Says(1, $"the oldest that is left is {emptied}.", "because it is etcd");
    }

    [Fact]
    public async Task Nothing_is_written_without_a_yes()
    {
        await using Stage stage = await Stage.StartAsync();
        await stage.PutAsync("/a/gone\e[2J", "1");
        long past = await stage.PutAsync("/a/edited", "1");
        await stage.DeleteAsync("/a/gone");
        await stage.PutAsync("/a/edited", "2");
        await stage.FillAsync(25);
        string[] keys = await stage.KeysAsync();

        ToolRun preview = (await stage.RunAsync($"rollback /a/ --to {past} --dry-run --yes")).Says(
            0, "  create  /a/gone\\x1b[2J  (1 B)\n  change  /a/edited  (1 B)\n  delete  /a/000\n", "... and 5 more", "1 to create, 1 to change, 25 to delete, 0 equal.", stage.Endpoint);
        Assert.DoesNotContain("/a/020", preview.Out, StringComparison.Ordinal);
        (await stage.RunAsync($"rollback /a/ --to {past} --dry-run --show=0")).Says(0, "/a/024");
        (await stage.RunAsync($"rollback /a/ --to {past}")).Says(1, "25 to delete", "Add --yes");
        foreach (string answer in new[] { "n\n", "\n", "", "yesterday\n" })
            (await stage.RunAsync($"rollback /a/ --to {past}", () => Task.FromResult(answer))).Says(1, "Write 27 keys in cluster ", "nothing was written");
        Assert.Equal(keys, await stage.KeysAsync());

        JsonElement json = JsonElement.Parse((await stage.RunAsync($"rollback /a/ --to {past} -w json", static () => Task.FromResult("Yes\n"))).Says(0, "25 to delete").Out);
        Assert.Equal((25, 25), (json.GetProperty("delete").GetProperty("count").GetInt32(), json.GetProperty("outcome").GetProperty("deleted").GetInt32()));
        Assert.Equal(["/a/edited=1", "/a/gone\e[2J=1"], await stage.KeysAsync());
    }

    [Theory]
    [InlineData("rollback  --to 1 --yes", 128, "add --all")]
    [InlineData("rollback --to 1 --yes", 128, "needs one argument")]
    [InlineData("rollback /a/ --all --to 1 --yes", 128, "choose one")]
    [InlineData("rollback /a/ --to 0 --yes", 128, "is no revision")]
    [InlineData("rollback /a/ --to 10 --yes", 1, "the cluster is at revision 2. A duration needs a unit")]
    [InlineData("rollback /a/ --to 1 --yes -w fields", 4, "not supported")]
    [InlineData("rollback /a/ --yes", 1, "\"to\" not set")]
    [InlineData("diff /a/ --from 2 --to 1", 128, "swap them")]
    [InlineData("rol list", 0, "")]
    public async Task A_wrong_command_line_changes_nothing(string line, int exitCode, string text)
    {
        await using Stage stage = await Stage.StartAsync();
        await stage.PutAsync("/a/k", "v");
        (await stage.RunAsync(line)).Says(exitCode, text);
        Assert.Equal(["/a/k=v"], await stage.KeysAsync());
    }

    [Fact]
    public async Task All_keys_are_rolled_back_with_the_flag_and_that_is_undone()
    {
        await using Stage stage = await Stage.StartAsync();
        await stage.PutAsync("\0", "1");
        await stage.PutAsync("z", "2");
        ToolRun run = (await stage.RunAsync("rollback --all --to 1 --yes")).Says(0, "ALL keys");
        Assert.Empty(await stage.KeysAsync());
        (await Stage.RunAsync([.. run.Undo, "--yes"])).Says(0);
        Assert.Equal(["\0=1", "z=2"], await stage.KeysAsync());
    }

    [Theory]
    [InlineData("", "/a/alive=old@1 /a/moved=new@3 /a/plain=old /a/same=old@3", "Left out, because their lease has ended. --restore-expired brings them back without one (2):\n  /a/lock\n  /a/moved\n")]
    [InlineData("", null, "as a lock or a registration (1):\n  /a/young\n")]
    [InlineData("", null, "lose their lease, and then never expire (1):\n  /a/plain\n")]
    [InlineData("", null, "held again until that lease ends (1):\n  /a/alive\n")]
    [InlineData(" --restore-expired", "/a/alive=old@1 /a/lock=old /a/moved=old@3 /a/plain=old /a/same=old@3", "held for ever (1):\n  /a/lock\n")]
    [InlineData(" --keep-leased", "/a/alive=old@1 /a/moved=new@3 /a/plain=old@3 /a/same=old@3 /a/young=new@3", "--keep-leased is set (4)")]
    public async Task No_lease_is_made_up_or_dropped_unannounced(string flag, string? result, string note)
    {
        await using Stage stage = await Stage.StartAsync();
        await Task.WhenAll(stage.GrantAsync(1), stage.GrantAsync(2), stage.GrantAsync(3));
        long past = 0;
        foreach ((string name, long lease) in new[] { ("alive", 1), ("lock", 2), ("moved", 2), ("same", 2), ("plain", 0) })
            past = await stage.PutAsync($"/a/{name}", "old", lease);
        await stage.Client.Leases.RevokeAsync(2);
        await stage.DeleteAsync("/a/alive");
        foreach ((string name, string value) in new[] { ("moved", "new"), ("same", "old"), ("plain", "old"), ("young", "new") })
            await stage.PutAsync($"/a/{name}", value, 3);

        (await stage.RunAsync($"rollback /a/ --to {past} --yes{flag}")).Says(0, note);
        if (result is not null)
            Assert.Equal(result.Split(' '), await stage.KeysAsync());
        (await stage.RunAsync($"rollback /a/ --to {past}{flag}")).Says(0, "Nothing to write.");
    }

    [Fact]
    public async Task A_compaction_in_the_middle_of_the_reading_gives_no_plan()
    {
        await using Stage stage = await Stage.StartAsync();
        long past = await stage.FillAsync(100);
        long now = await stage.PutAsync("/a/new", "v");
        await stage.RelayAsync();
        stage.BeforeRange = request => request.Revision == past && request.Limit > 32 ? stage.Client.Kv.CompactAsync(now) : Task.CompletedTask;
        Assert.Empty((await stage.RunAsync($"rollback /a/ --to {past} --yes")).Says(1, $"revision {past} has been compacted, and the oldest that is left is {now}.").Out);
        Assert.Equal(101, (await stage.KeysAsync()).Length);
    }

    [Fact]
    public async Task A_plan_that_does_not_fit_into_memory_is_exact()
    {
        await using Stage stage = await Stage.StartAsync();
        long past = 0;
        for (int i = 0; i < 40; i++)
            past = await stage.PutAsync($"/a/{i}", new string((char)('0' + i), 300_000 + i));
        string[] keys = await stage.KeysAsync();
        await stage.DeleteAsync("/a/");
        (await stage.RunAsync($"rollback /a/ --to {past} --yes --max-recv-bytes=2000000")).Says(0, "Created 40,");
        Assert.Equal(keys, await stage.KeysAsync());
    }

    [Fact]
    public async Task A_user_sees_and_changes_only_what_its_roles_allow()
    {
        await using Stage stage = await Stage.StartAsync();
        await stage.PutAsync("/b/k", "secret");
        long past = await stage.PutAsync("/a/k", "old");
        await stage.PutAsync("/a/k", "new");
        await Users.EnableAsync(stage.Client, ("reader", Permission.Types.Type.Read), ("writer", Permission.Types.Type.Readwrite));

        Assert.Empty((await stage.RunAsync("diff / --from 1 --user writer:password")).Says(1, "permission denied").Out);
        ToolRun refused = (await stage.RunAsync($"rollback /a/ --to {past} --yes --user reader:password")).Says(1, "permission denied. 0 of 1 key written");
        Assert.DoesNotContain("To undo", refused.Out, StringComparison.Ordinal);
        ToolRun run = (await stage.RunAsync($"rollback /a/ --to {past} --yes --user writer:password")).Says(0, "changed 1", "--user=writer rollback /a/");
        Assert.DoesNotContain("password", run.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_lease_that_has_a_forbidden_key_holds_back_only_its_own_keys()
    {
        await using Stage stage = await Stage.StartAsync();
        await stage.GrantAsync(7);
        await stage.PutAsync("/b/k", "secret", lease: 7);
        await stage.PutAsync("/a/leased", "old", lease: 7);
        await stage.PutAsync("/a/a", "old");
        long past = await stage.PutAsync("/a/z", "old");
        await stage.DeleteAsync("/a/");
        await Users.EnableAsync(stage.Client, ("writer", Permission.Types.Type.Readwrite));

        (await stage.RunAsync($"rollback /a/ --to {past} --yes --user writer:password")).Says(1, "Root can write them (1):\n  /a/leased\n", "Created 2,");
    }

    [Theory]
    [InlineData("""{"APP": "1", "DB": "2", "PORT": "3"}""", "rollback --only 3")]
    [InlineData("""{"/app/db/host": "1", "/app/dns": "2"}""", "rollback /app/ --only 3")]
    [InlineData("""{"/a/\u0000/x": "1"}""", "rollback /a/ --only 3")]
    public async Task The_undo_of_an_import_takes_back_only_the_import(string file, string undo)
    {
        using TemporaryDirectory scratch = new();
        await File.WriteAllTextAsync(scratch["keys.json"], file);
        await using Stage stage = await Stage.StartAsync();
        await stage.PutAsync("/app/dns", "old");
        ToolRun run = (await stage.RunAsync($"import {scratch["keys.json"]} --yes")).Says(0, $" {undo} --cluster-id ");
        await stage.PutAsync("/app/order", "paid");
        (await Stage.RunAsync([.. run.Undo, "--yes"])).Says(0);
        Assert.Equal(["/app/dns=old", "/app/order=paid"], await stage.KeysAsync());
    }

    [Fact]
    public async Task A_printed_undo_is_refused_by_another_cluster_that_has_its_revisions()
    {
        await using Stage stage = await Stage.StartAsync();
        await using Stage other = await Stage.StartAsync(static options => options with { InitialClusterToken = "other" });
        await Task.WhenAll(stage.FillAsync(1), other.FillAsync(2));
        ToolRun run = (await stage.RunAsync("rollback --only 2 --yes")).Says(0, "--only 3 ");
        (await other.RunAsync(string.Join(' ', [.. run.Undo.SkipWhile(static word => word != "rollback"), "--yes"]))).Says(1, "this is cluster ", "Nothing was written");
        Assert.Equal(2, (await other.KeysAsync()).Length);
    }

    [Theory]
    [InlineData("/a/b-1.c", "/a/b-1.c")]
    [InlineData("/a b/$(x)*", "'/a b/$(x)*'")]
    [InlineData("it's", @"'it'\''s'")]
    [InlineData("a'\n\e", @"$'a\x27\x0a\x1b'")]
    public void A_prefix_stays_one_word_in_the_printed_command(string prefix, string quoted) => Assert.Equal(quoted, UndoCommand.Quoted(CommandLine.RawText.Encode(prefix)));
}

internal static class Users
{
    /// <summary>Turns authentication on, with root and with users who have a permission on <c>/a/</c>. Each has the password "password".</summary>
    public static async Task EnableAsync(TenetClient client, params (string Name, Permission.Types.Type Permission)[] users)
    {
        foreach ((string name, Permission.Types.Type permission) in users.Append(("root", Permission.Types.Type.Readwrite)))
        {
            await client.Auth.AddUserAsync(name, "password");
            await client.Auth.AddRoleAsync(name);
            await client.Auth.GrantPermissionAsync(name, permission, KeyRange.Prefix("/a/"));
            await client.Auth.GrantRoleAsync(name, name);
        }

        await client.Auth.EnableAsync();
    }
}
