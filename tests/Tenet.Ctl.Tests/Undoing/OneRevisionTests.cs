using Tenet.Client;
using Tenet.Protocol.Authpb;

namespace Tenet.Ctl.Tests.Undoing;

/// <summary>An import or a rollback that fits into a request is one revision.</summary>
public sealed class OneRevisionTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData(128, 100)]
    [InlineData(128, 6_000)]
    [InlineData(24, 200)]
    [InlineData(22, 480)]
    public async Task Whatever_the_limit_of_operations_is(int operations, int keys)
    {
        await using Stage stage = await Stage.StartAsync(options => options with { MaxTransactionOperations = operations });
        await ImportAndUndoAsync(stage, keys);
    }

    [RealEtcdFact]
    [Trait("Run", "Long")]
    public async Task Against_etcd_too()
    {
        foreach ((int operations, int keys) in new[] { (128, 6_000), (24, 200) })
        {
            using RealEtcd etcd = new(_directory[$"etcd{operations}"], $"--max-txn-ops={operations}");
            await using Stage stage = new(etcd.ClientUrl);
            await ImportAndUndoAsync(stage, keys);
        }
    }

    [Fact]
    public async Task Values_may_fill_the_request()
    {
        await using Stage stage = await Stage.StartAsync();
        long past = await stage.FillAsync(150, new string('v', 10_000));
        await stage.DeleteAsync("/a/");
        (await stage.RunAsync($"rollback /a/ --to {past} -y")).Says(0, "Created 150,", $"--only {past + 2} ");
    }

    [Theory]
    [InlineData("/a/000")]
    [InlineData("/a/200")]
    public async Task A_key_that_changes_after_the_preview_is_skipped_and_the_rest_stay_together(string key)
    {
        await using Stage stage = await Stage.StartAsync();
        long past = await stage.FillAsync(300);
        await stage.DeleteAsync("/a/");

        ToolRun run = await stage.ConfirmAfterAsync($"rollback /a/ --to {past}", () => Task.WhenAll(stage.PutAsync(key, "theirs"), stage.PutAsync("/a/299", "v")));

        run.Says(1, $"changed after the preview (1):\n  {key}\nCreated 298,", "Already as planned: 1 key.", $"--only {past + 4} ");
        Assert.Contains($"{key}=theirs", await stage.KeysAsync());
    }

    [Fact]
    public async Task A_user_who_may_not_write_one_key_writes_none()
    {
        await using Stage stage = await Stage.StartAsync();
        await RefusesOneForbiddenKeyAsync(stage);
    }

    [RealEtcdFact]
    [Trait("Run", "Long")]
    public async Task Nesting_gets_past_neither_the_permissions_nor_the_alarm_of_etcd()
    {
        using (RealEtcd etcd = new(_directory["users"], "--bcrypt-cost=4"))
        {
            await using Stage guarded = new(etcd.ClientUrl);
            await RefusesOneForbiddenKeyAsync(guarded);
        }

        using RealEtcd full = new(_directory["full"], "--quota-backend-bytes=100000");
        await using Stage stage = new(full.ClientUrl);
        await Assert.ThrowsAsync<NoSpaceException>(() => stage.PutAsync("large", new string('v', 200_000)));
        (await ImportAsync(stage, 0, 300, "v", "")).Says(1, "database space exceeded", "Created 0,");
    }

    private async Task RefusesOneForbiddenKeyAsync(Stage stage)
    {
        await stage.Client.Auth.AddRoleAsync("some");
        await stage.Client.Auth.GrantPermissionAsync("some", Permission.Types.Type.Write, KeyRange.Prefix("/a/00"));
        await Users.EnableAsync(stage.Client, ("reader", Permission.Types.Type.Read));
        (await stage.RunAsync("user grant-role reader some --user root:password")).Says(0);

        (await ImportAsync(stage, 0, 1_001, "v", " --user reader:password")).Says(1, "permission denied. 0 of 1,001 keys written");

        (await ImportAsync(stage, 0, 1_000, "v", " --user reader:password")).Says(0, "Created 1,000,", "--only 2 ");
    }

    /// <summary>The second import creates, changes and deletes.</summary>
    private async Task ImportAndUndoAsync(Stage stage, int keys)
    {
        (await ImportAsync(stage, 0, keys, "old", "")).Says(0, "--only 2 ");
        string[] before = await stage.KeysAsync();
        ToolRun run = (await ImportAsync(stage, keys / 2, keys, "new", " --prune")).Says(0, "--only 3 ");
        Assert.Equal(Enumerable.Range(keys / 2, keys).Select(static i => $"/a/{i:00000}=new"), await stage.KeysAsync());
        (await Stage.RunAsync([.. run.Undo, "--command-timeout=30s", "-y"])).Says(0, "--only 4 ");
        Assert.Equal(before, await stage.KeysAsync());
    }

    private async Task<ToolRun> ImportAsync(Stage stage, int first, int count, string value, string flags)
    {
        await File.WriteAllLinesAsync(_directory["a.yaml"], Enumerable.Range(first, count).Select(i => $"{i:00000}: {value}"));
        return await stage.RunAsync($"import {_directory["a.yaml"]} --prefix /a/ -y{flags}");
    }
}
