using Tenet.Archive;
using Tenet.Client;
using Tenet.Client.Calls;
using Tenet.Foundation.Files;
using Tenet.Protocol.Authpb;
using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Tenetpb;

namespace Tenet.Ctl.Tests.Undoing;

/// <summary>Compacted history comes from an archive in a directory, through the member.</summary>
public sealed class ArchivedPastTests : IDisposable
{
    private static readonly ClientMethod<RevisionAtRequest, RevisionAtResponse> RevisionAtMethod = ClientMethod.Of<RevisionAtRequest, RevisionAtResponse>(Routes.RevisionAt.Path);
    private static readonly ClientMethod<ArchivedRangeRequest, ArchivedRangeResponse> ArchivedRangeMethod = ClientMethod.Of<ArchivedRangeRequest, ArchivedRangeResponse>(Routes.ArchivedRange.Path);

    private readonly TemporaryDirectory _archive = new();

    public void Dispose() => _archive.Dispose();

    [Fact]
    [Trait("Run", "Long")]
    public async Task Diff_rollback_and_undo_of_compacted_history_agree_with_a_model()
    {
        await using Stage stage = await StartAsync();
        await new RandomHistory(stage, 5).RunAsync(revision => stage.Client.Kv.CompactAsync(revision));
    }

    [Fact]
    public async Task Get_sorts_and_limits_archived_keys_as_the_member_did()
    {
        await using Stage stage = await StartAsync();
        await stage.GrantAsync(7);
        foreach (string pair in (string[])["d2", "b9", "a5", "c1", "b3", "e4"])
            await stage.PutAsync($"/a/{pair[0]}", pair[1..], 7);
        foreach (string pair in (string[])["f2", "g3", "h1"])
            await stage.PutAsync($"/a/{pair[0]}", pair[1..].PadLeft(100, '3'), 7);
        long now = await stage.DeleteAsync("/a/");
        string[] options =
        [
            "--limit 2", "--sort-by value --limit 2", "--sort-by modify --order descend --limit 3 --keys-only", "--sort-by create --min-mod-rev 4 --limit 1",
            "--sort-by value --keys-only", "--count-only --max-create-rev 3", "--sort-by value --order descend", "--order descend --limit 4",
        ];
        string[] live = await GetAsync();
        await stage.Client.Kv.CompactAsync(now);
        Assert.Equal(live, await GetAsync());

        Task<string[]> GetAsync() => Task.WhenAll(options.Select(async each => (await stage.RunAsync($"get /a/ --prefix --at {now - 1} -w fields {each}")).Says(0).Out));
    }

    [Fact]
    [Trait("Run", "Long")]
    public async Task The_time_of_a_change_is_before_it_in_the_archive_too()
    {
        await using Stage stage = await StartAsync();
        for (int i = 0; i < 3; i++)
        {
            long revision = await stage.PutAsync("/a/k", "bad");
            RevisionAtResponse written = await stage.Client.Invoker.UnaryAsync(RevisionAtMethod, new() { Revision = revision }, CallOptions.None);
            ArchivedRangeRequest request = new() { Key = Keys.Bytes.Of("/a/k"), Moment = new() { UnixNanos = written.UnixNanos }, IsPointOnly = true };
            Assert.Equal(revision - 1, (await stage.Client.Invoker.ServerStreamAsync(ArchivedRangeMethod, request, CallOptions.None).LastAsync()).Revision);
        }
    }

    [Fact]
    public async Task Only_root_gets_compacted_values_and_others_undo_within_the_history()
    {
        await using Stage stage = await StartAsync();
        await stage.PutAsync("/b/k", "secret");
        long past = await stage.FillAsync(300, new string('v', 5_000));
        await stage.Client.Kv.CompactAsync(await stage.DeleteAsync("/"));
        await Users.EnableAsync(stage.Client, ("writer", Permission.Types.Type.Readwrite));

        await using TenetClient writer = new(new TenetClientOptions { Endpoints = [stage.Endpoint], User = "writer", Password = "password" });
        ArchivedRangeRequest both = new() { Key = Keys.Bytes.Of("/a/"), RangeEnd = Keys.Bytes.Of("/c"), Revision = past };
        Assert.Equal(EtcdErrors.PermissionDenied.Message, (await RefusalAsync(writer.Invoker, both)).Message);
        Assert.Equal(EtcdErrors.UserNameIsEmpty.Message, (await RefusalAsync(stage.Client.Invoker, both)).Message);
        foreach (string command in (string[])[$"get /a/ --prefix --at {past}", $"diff /a/ --from {past}", $"rollback /a/ --to {past} --yes", $"history /a/ --since {past - 1}"])
        {
            ToolRun refused = (await stage.RunAsync($"{command} --user writer:password")).Says(1, "only root may read what has been compacted");
            Assert.DoesNotContain("vvvv", refused.Out, StringComparison.Ordinal);
        }

        (await stage.RunAsync("history /a/ --user writer:password")).Says(0);
        (await stage.RunAsync($"rollback /a/ --to {past} --yes --user root:password")).Says(0, "from the archive", "Created 300,");
        (await stage.RunAsync($"rollback /a/ --to {past + 1} --yes --user writer:password")).Says(0, "deleted 300");
    }

    [Fact]
    public async Task Only_root_learns_where_a_damaged_archive_lies_and_the_member_goes_on()
    {
        await using Stage stage = await StartAsync();
        long past = await stage.PutAsync("/a/k", "old");
        await stage.Client.Kv.CompactAsync(await stage.PutAsync("/a/k", "new"));
        await Users.EnableAsync(stage.Client, ("reader", Permission.Types.Type.Read));
        await stage.RunUntilWellAsync("backup status --user root:password");
        foreach (string copy in Directory.GetFiles(_archive.Path, "*", SearchOption.AllDirectories).Where(static path => path.Contains("/base/", StringComparison.Ordinal)))
            await File.WriteAllBytesAsync(copy, (await File.ReadAllBytesAsync(copy))[..^10]);

        (await stage.RunAsync($"diff /a/ --from {past} --user root:password")).Says(1, "failed to restore from the archive", _archive.Path);

        // Others reach the archive when they ask for the revision of a time.
        foreach (string path in Directory.GetFiles(_archive.Path, "*", SearchOption.AllDirectories))
            await File.WriteAllTextAsync(path, "damaged");
        await using TenetClient reader = new(new TenetClientOptions { Endpoints = [stage.Endpoint], User = "reader", Password = "password" });
        CallException refusal = await RefusalAsync(reader.Invoker, new() { Key = Keys.Bytes.Of("/a/k"), Moment = new() { AgoNanos = 1 }, IsPointOnly = true });
        Assert.Equal("failed to restore from the archive: the member's log says why", refusal.Message);
        (await stage.RunAsync("get /a/k --user reader:password")).Says(0, "new");
    }

    [Fact]
    public async Task An_endpoint_that_cannot_read_the_archive_is_passed_over()
    {
        await using Stage stage = await StartAsync();
        long past = await stage.FillAsync(3);
        await stage.Client.Kv.CompactAsync(await stage.DeleteAsync("/a/"));
        string member = stage.Endpoint;
        await stage.RelayAsync();
        stage.Endpoint += $",{member}";
        (await stage.RunAsync($"rollback /a/ --to {past} --yes")).Says(0, "from the archive", "Created 3,");
    }

    [Fact]
    public async Task What_the_archive_lacks_is_refused_with_the_reason()
    {
        await using Stage stage = await StartAsync();
        (await stage.RunAsync("diff /a/ --from 1h")).Says(1, "the archive begins later");
        foreach ((ArchivedRangeRequest request, StatusCode code) in new (ArchivedRangeRequest, StatusCode)[]
        {
            (new() { Revision = 1 }, StatusCode.InvalidArgument),
            (new() { Key = Keys.Bytes.Of("k") }, StatusCode.InvalidArgument),
            (new() { Key = Keys.Bytes.Of("k"), Revision = -1 }, StatusCode.InvalidArgument),
            (new() { Key = Keys.Bytes.Of("k"), Revision = 99 }, StatusCode.OutOfRange),
            (new() { Key = Keys.Bytes.Of("k"), Moment = new() { AgoNanos = long.MinValue } }, StatusCode.OutOfRange),
            (new() { Key = Keys.Bytes.Of("k"), Moment = new() { UnixNanos = long.MinValue } }, StatusCode.OutOfRange),
        })
        {
            Assert.Equal(code, (await RefusalAsync(stage.Client.Invoker, request)).Code);
        }
    }

    [Fact]
    public async Task An_archive_that_cannot_be_read_is_no_reason_to_give_up_the_revision()
    {
        await using Stage stage = await StartAsync();
        await stage.FillAsync(5);
        await stage.Client.Kv.CompactAsync(5);
        await stage.RunUntilWellAsync("diff /a/ --from 3");
        foreach (string path in Directory.GetFiles(_archive.Path, "*", SearchOption.AllDirectories))
            await File.WriteAllTextAsync(path, "damaged");
        (await stage.RunAsync("diff /a/ --from 3")).Says(1, "Try again when that is mended");
    }

    [Fact]
    public async Task Without_an_archive_the_refusal_names_the_oldest_revision()
    {
        await using Stage stage = await Stage.StartAsync();
        await stage.FillAsync(50);
        await stage.Client.Kv.CompactAsync(37);
        (await stage.RunAsync("rollback /a/ --to 5 --yes")).Says(1, "the oldest that is left is 37. The member has no archive (--backup-url). Choose revision 37 or");
        (await stage.RunAsync("diff /a/ --from 37")).Says(0, "14 created");
    }

    private static Task<CallException> RefusalAsync(ClientInvoker calls, ArchivedRangeRequest request) =>
        Assert.ThrowsAnyAsync<CallException>(async () => await calls.ServerStreamAsync(ArchivedRangeMethod, request, CallOptions.None).ToListAsync());

    private async Task<Stage> StartAsync()
    {
        Stage stage = await Stage.StartAsync(
            static options => options with { ArchiveInterval = TimeSpan.FromSeconds(2) }, options => options with { Archive = new DirectoryStore(OsFileSystem.Instance, _archive.Path) });
        await stage.RunUntilWellAsync("backup now");
        return stage;
    }
}
