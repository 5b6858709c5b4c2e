using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Tenet.Client.Past.Moments;
using Tenet.Hosting;
using Tenet.Protocol.Authpb;
using Tenet.Undo.Selecting;

namespace Tenet.Ctl.Tests.Undoing;

/// <summary><c>history</c>, and rollbacks that are aimed.</summary>
public sealed class SelectorTests
{
    [Fact]
    public async Task One_mistake_is_found_and_undone_and_that_can_be_undone_too()
    {
        await using Stage stage = await Stage.StartAsync();
        await UndoOneMistakeAsync(stage, "(anonymous)");
    }

    [RealEtcdFact]
    public async Task Against_etcd_changes_have_no_author_and_none_is_guessed()
    {
        using TemporaryDirectory scratch = new();
        using RealEtcd etcd = new(scratch["etcd"]);
        await using Stage stage = new(etcd.ClientUrl);
        await UndoOneMistakeAsync(stage, "(unknown)");
        (await stage.RunAsync("rollback --since 1 --author ann --yes")).Says(1, "Nothing to write.", "the authors of some changes are not known: this endpoint is etcd");

        long compacted = await stage.DeleteAsync("/a/");
        await stage.PutAsync("/a/last", "v");
        await stage.Client.Kv.CompactAsync(compacted);
        (await stage.RunAsync("history")).Says(0, "created  /a/last\n\n", $"use --until {compacted}.");
        (await stage.RunAsync($"rollback --only {compacted} --yes")).Says(1, "have been compacted");
        Assert.Equal(["/a/last=v"], await stage.KeysAsync());
    }

    [Fact]
    public async Task Authors_that_one_endpoint_lacks_come_from_another()
    {
        const string Unknown = "the authors of some changes are not known";
        await using Stage stage = await Stage.StartAsync();
        await stage.PutAsync("/a/k", "v");
        string current = stage.Endpoint;
        await stage.RelayWithoutAuthorsAsync();
        string older = stage.Endpoint;
        string[] commands = ["rollback /a/ --since 1 --author ann --dry-run", "history /a/ --author ann"];
        foreach (string command in commands)
            (await stage.RunAsync(command)).Says(1, Unknown);

        // Each run begins at an endpoint of its own choice.
        stage.Endpoint = $"{older},{current}";
        for (int run = 0; run < 12; run++)
        {
            (await stage.RunAsync(commands[0])).Says(1, "nothing is selected");
            Assert.DoesNotContain(Unknown, (await stage.RunAsync(commands[1])).Says(0).Error, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_user_sees_the_authors_of_the_keys_that_it_may_read()
    {
        await using Stage stage = await Stage.StartAsync();
        await Users.EnableAsync(stage.Client, ("writer", Permission.Types.Type.Readwrite));
        (await stage.RunAsync("put /a/k v --user writer:password")).Says(0);
        (await stage.RunAsync("put /b/secret v --user root:password")).Says(0);
        (await stage.RunAsync("del --prefix / --user root:password")).Says(0);

        foreach (string command in (string[])["history", "history --since 1h", "diff --only 2-3", "export --only 4", "rollback --only 4 --yes"])
            Assert.DoesNotContain("secret", (await stage.RunAsync($"{command} --user writer:password")).Says(0, "/a/k", "Keys that you may not read are left out").Out, StringComparison.Ordinal);
        (await stage.RunAsync("history /a/ --user writer:password")).Says(0, "writer  created  /a/k", "root    deleted  /a/k");
        (await stage.RunAsync("history /b/ --user writer:password")).Says(1, "permission denied");
        (await stage.RunAsync("diff /b/ --from 3 --user root:password")).Says(0, ")  by root\n");
    }

    [Fact]
    public async Task The_point_before_a_mistake_has_all_entries_before_it()
    {
        await using Stage stage = await Stage.StartAsync();
        await stage.PutAsync("/a/k", "v");
        await stage.Client.Auth.AddUserAsync("ann", "password");
        await stage.DeleteAsync("/a/");
        PastPoint written = PastPoint.Parse(Points.First((await stage.RunAsync("get k --at 2")).Error))!;
        PastPoint before = PastPoint.Parse(Points.First((await stage.RunAsync("rollback --only 3 --dry-run")).Out))!;
        Assert.Equal(2, before.Revision);
        Assert.True(before.Entry > written.Entry, $"{before} lacks the user that was added after {written}");
        (await stage.RunAsync($"get /a/k --at {before}")).Says(0, "v\n");
        (await stage.RunAsync($"get /a/k --at {written with { Revision = 3 }}")).Says(1, "is of another history");
    }

    [Fact]
    public async Task The_way_back_from_many_transactions_keeps_what_others_wrote_between_them()
    {
        await using Stage stage = await Stage.StartAsync(static options => options with { MaxTransactionOperations = 1 });
        long full = await stage.FillAsync(160);
        await stage.DeleteAsync("/a/");
        (string member, int good) = (stage.Endpoint, 0);
        await stage.RelayAsync();
        stage.AroundTxn = async send =>
        {
            await stage.PutAsync($"/a/good{good++}", "good");
            return await send();
        };
        string printed = (await stage.RunAsync($"rollback --match /a/* --to {full} --yes")).Says(0, "Created 160,").Out;

        stage.Endpoint = member;
        MatchCollection commands = Regex.Matches(printed, @"--only \S+");
        Assert.Equal(2, commands.Count);
        foreach (Match command in commands)
            (await stage.RunAsync($"rollback {command} --yes")).Says(0);
        Assert.Equal(Enumerable.Range(0, good).Select(static i => $"/a/good{i}=good").Order(), (await stage.KeysAsync()).Order());
        (await stage.RunAsync("rollback --author typo --since 1 --yes")).Says(1, "nothing is selected");
    }

    [Fact]
    public async Task A_list_goes_on_where_it_says_and_tells_what_it_lacks()
    {
        await using Stage stage = await Stage.StartAsync();
        await stage.PutAsync("/b/early", "v");
        long last = await stage.FillAsync(1_100);
        (await stage.RunAsync("history /b/")).Says(0, "created  /b/early", "rollback /b/ --only 2\n");
        List<long> listed = [];
        for (string until = $"--until {last}"; until.Length > 0;)
        {
            string page = (await stage.RunAsync($"history --limit 500 {until}")).Says(0).Out;
            listed.AddRange(Regex.Matches(page, @"^\d+", RegexOptions.Multiline).Select(static number => long.Parse(number.Value, null)));
            until = Regex.Match(page, @"--until \d+").Value;
        }

        Assert.Equal(Enumerable.Sequence(last, 2, -1), listed);
        await stage.Client.Kv.CompactAsync(500);
        (await stage.RunAsync("history /b/")).Says(0, "No changes after revision 500.", "The member has no archive");
        (await stage.RunAsync("history /b/ --since 1")).Says(1, "the list is complete only after revision 500");
        await stage.PutAsync("/b/late", "v");
        (await stage.RunAsync("history /b/ --until 600")).Says(0, "No changes in revisions 501 to 600.");
        (await stage.RunAsync("history /b/ --until 500")).Says(0, "No revision of this period was read.");
    }

    [Fact]
    public async Task A_list_is_exact_after_many_megabytes_of_changes_have_passed_through_it()
    {
        await using Stage stage = await Stage.StartAsync();
        string[] keys = [.. Enumerable.Range(0, 60).Select(static i => $"/a/{i:00}{new string('k', 200_000)}")];
        foreach (string key in keys)
            await stage.PutAsync(key, "v");
        long deleted = await stage.DeleteAsync("/a/");

        Assert.Equal([(deleted, keys[0]), (deleted - 1, keys[^1]), (deleted - 2, keys[^2])], await ListAsync("--limit 3 --show 1"));
        Assert.Equal([.. keys.Select(key => (deleted, key)), .. keys.Select(static (key, i) => (i + 2L, key)).Reverse()], await ListAsync("--limit 0 --show 0"));

        async Task<List<(long, string)>> ListAsync(string flags) =>
        [
            .. from revision in JsonElement.Parse((await stage.RunAsync($"history -w json {flags}")).Says(0).Out).GetProperty("revisions").EnumerateArray()
               from change in revision.GetProperty("changes").EnumerateArray()
               select (revision.GetProperty("revision").GetInt64(), Encoding.UTF8.GetString(change.GetProperty("key").GetBytesFromBase64())),
        ];
    }

    [Fact]
    public async Task A_time_selects_no_change_whose_own_time_nobody_knows()
    {
        using TemporaryDirectory scratch = new();
        await using (Stage before = await StartAsync())
            await before.FillAsync(5);
        File.Delete(Path.Combine(scratch["data"], "member", "times"));
        File.Delete(Path.Combine(scratch["data"], "member", "journal"));
        await using Stage stage = await StartAsync();
        await stage.PutAsync("/b/new", "v");

        Assert.DoesNotContain("/a/", (await stage.RunAsync("history --since 1h")).Says(1, "/b/new", "complete only after revision 6", "may be before '1h'").Out, StringComparison.Ordinal);
        (await stage.RunAsync("rollback /a/ --since 1h --deletions --yes")).Says(1, "no member that answers knows the revision at");
        (await stage.RunAsync("rollback --since 1 --author ann --yes")).Says(1, "no member has recorded them, and this member has no archive");

        Task<Stage> StartAsync() => Stage.StartAsync(host: options => TenetOptions.InProcess(scratch["data"]) with
        {
            ListenClientUrls = options.ListenClientUrls,
            Member = options.Member with { DataDirectory = scratch["data"], AdvertisePeerUrls = ["http://localhost:2380"], SnapshotCount = 2 },
        });
    }

    [Fact]
    public async Task A_time_before_the_first_write_selects_all_changes_but_is_no_state_to_go_back_to()
    {
        await using Stage stage = await Stage.StartAsync();
        await stage.PutAsync("/a/k", "v");
        await stage.DeleteAsync("/a/");
        (await stage.RunAsync("rollback /a/ --since 1h --deletions --yes")).Says(0, "Created 1,");
        (await stage.RunAsync("rollback /a/ --to 1h --yes")).Says(1, "before the cluster's first write");
        Assert.Equal(["/a/k=v"], await stage.KeysAsync());
    }

    [Fact]
    public async Task Kubernetes_objects_come_back_only_when_the_controllers_are_stopped()
    {
        await using Stage stage = await Stage.StartAsync();
        await stage.PutAsync("/registry/namespaces/shop", "k8s\0");
        await stage.PutAsync("/registry/persistentvolumeclaims/shop/data", "k8s\0");
        await stage.DeleteAsync("/registry/");
        (await stage.RunAsync("history")).Says(0, "rollback --namespace shop --to REVISION");
        (await stage.RunAsync("rollback --namespace shop --to 3 --dry-run")).Says(0, "Stop all controller managers");
        string point = Regex.Match((await stage.RunAsync("rollback /registry/ --to 3 --dry-run")).Out, @"(?<=Point: )\S+").Value;
        string[] forms = ["--to 3", "--to 3 --keep-leased -w json", "--to 3 --namespace shop", "--to 3 --match **", "--to 3 --deletions", "--to 3 --until 4", "--since 3", "--only 4", $"--to {point}"];
        foreach (string flags in forms)
            (await stage.RunAsync($"rollback /registry/ {flags} --yes")).Says(1, "nothing was written", "add --controllers-stopped");
        (await stage.RunAsync("rollback --all --to 3 --yes")).Says(1, "add --controllers-stopped");
        (await stage.RunAsync("rollback --only 4", static () => Task.FromResult("n\ny\n"))).Says(1, "Are the controller managers stopped?");
        Assert.Empty(await stage.KeysAsync());
        (await stage.RunAsync("rollback --namespace shop --to 3 --yes --controllers-stopped")).Says(0, "Created 2,");
    }

    [Theory]
    [InlineData("rollback --only 1,234", "may be one revision or several")]
    [InlineData("rollback --only 5-3", "is not a revision")]
    [InlineData("rollback --only=", "is not a revision")]
    [InlineData("rollback --only 3 --to 2", "choose one")]
    [InlineData("rollback --to 1 --author=", "--author is empty")]
    [InlineData("rollback --to 1 --namespace=", "is no name")]
    [InlineData("rollback --to 1 --match=", "a pattern must have")]
    [InlineData("rollback --to 1 --deletions", "needs one argument")]
    [InlineData("rollback  --only 3", "the prefix is empty")]
    [InlineData("rollback /registry/pods/ --to 1 --namespace shop", "add --match")]
    [InlineData("rollback /a/ --to cdf818194e3a8c32-r47", "is not a whole point")]
    [InlineData("history /a/ --match x*", "A pattern is for the whole key")]
    [InlineData("history --match /a/[0-9]", "only the wildcards")]
    [InlineData("history --exact", "needs a key")]
    [InlineData("export --at 3 --deletions", "choose one")]
    public async Task A_selector_that_is_not_clear_is_refused_before_the_cluster_is_asked(string line, string reason) =>
        (await Stage.RunAsync([.. line.Split(' '), "--endpoints=127.0.0.1:1"])).Says(128, reason);

    [Fact]
    public void A_pattern_matches_what_its_regular_expression_does()
    {
        Random random = new(1);
        for (int round = 0; round < 300; round++)
        {
            string text = string.Concat(random.GetItems(["a", "/", "*", "**", @"\*"], random.Next(1, 6)));
            Regex model = new($"^{Regex.Replace(text, @"\\\*|\*\*?", static part => part.Value switch { "*" => "[^/]*", "**" => ".*", _ => part.Value })}$");
            KeyPattern pattern = new(Encoding.UTF8.GetBytes(text));
            foreach (string key in Enumerable.Range(0, 60).Select(_ => random.GetString("a/*", random.Next(6))))
                Assert.Equal((text, key, model.IsMatch(key)), (text, key, pattern.Matches(Encoding.UTF8.GetBytes(key))));
        }
    }

    private static async Task UndoOneMistakeAsync(Stage stage, string author)
    {
        await stage.FillAsync(300, "old");
        long mistake = await stage.DeleteAsync("/a/");
        await stage.PutAsync("/a/new", "new");
        await stage.PutAsync("/a/003", "newer");
        await stage.PutAsync("/a/004", "newer");
        await stage.DeleteAsync("/a/004");

        (await stage.RunAsync("history /a/ --deletions")).Says(0, $"\n{mistake}  ", $"{author}  deleted  /a/000\n", "deleted  ... and 290 more");
        (await stage.RunAsync($"diff --only {mistake}")).Says(0, "    - old\n", "0 created, 0 changed, 300 deleted");
        ToolRun run = (await stage.RunAsync($"rollback --only {mistake} --yes")).Says(0, "written since (2):\n  /a/003\n  /a/004\n", "Created 298, changed 0, deleted 0.");
        (await stage.RunAsync($"rollback --only {mistake} --yes")).Says(0, "written since (2)", "298 equal", "Nothing to write.");

        await stage.PutAsync("/a/005", "newest");
        (await Stage.RunAsync([.. run.Undo, "--yes", "--command-timeout=30s"])).Says(0);
        Assert.Equal(["/a/003=newer", "/a/005=newest", "/a/new=new"], await stage.KeysAsync());
    }
}
