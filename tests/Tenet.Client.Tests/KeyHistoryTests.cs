using Tenet.Client.Tests.Servers;
using Tenet.Protocol.Authpb;

namespace Tenet.Client.Tests;

/// <summary>A program lists changes and undoes them.</summary>
[Collection(SharedServersCollection.Name)]
public sealed class KeyHistoryTests(SharedServers servers)
{
    private static readonly ChangeFilter s_all = new(KeyRange.All);

    public static TheoryData<string> Reasons => [.. Unclear.Keys];

    private static Dictionary<string, ChangeFilter> Unclear => new()
    {
        ["has no keys"] = new(default) { AfterRevision = 1 },
        ["needs a start"] = s_all,
        ["Since or AfterRevision"] = s_all with { Since = DateTimeOffset.UnixEpoch, AfterRevision = 1 },
        ["Revisions or a period"] = s_all with { Revisions = [2], UntilRevision = 3 },
        ["Revisions is empty"] = s_all with { Revisions = [] },
        ["Author is empty"] = s_all with { AfterRevision = 1, Author = "" },
        ["the first revision is 1"] = s_all with { AfterRevision = 0 },
        ["swap them"] = s_all with { AfterRevision = 2, UntilRevision = 1 },
    };

    [Theory]
    [OnTenet]
    [OnEtcd]
    public async Task A_view_lists_previews_and_undoes_its_own_keys_and_that_is_undone(ServerKind kind)
    {
        await using TenetClient whole = await servers.ClientAsync(kind);
        TenetClient view = whole.WithPrefix("undo/");
        long first = (await view.Kv.PutAsync("db", "good")).Revision;
        await view.Kv.PutAsync("mail", "good");
        TxnResult mistake = await whole.Kv.Txn().Then(Operation.Put("undo/db", "bad"), Operation.Delete("undo/mail"), Operation.Put("undo/new", "bad"), Operation.Put("undo0", "x")).CommitAsync();
        await view.Kv.PutAsync("new", "mended");

        Assert.Equal(
            ["Changed new", "Changed db", "Deleted mail", "Created new", "Created mail"],
            (await ListAsync(view, s_all with { AfterRevision = first })).Select(static change => $"{change.Kind} {change.KeyText}"));
        Assert.Equal(mistake.Revision, Assert.Single(await ListAsync(view, new(KeyRange.Single("db")), limit: 1)).Revision);

        using RollbackPlan plan = await view.History.PlanRollbackAsync(s_all with { Revisions = [mistake.Revision] });
        Assert.Equal(["mail: (none) -> good", "db: bad -> good"], plan.Writes.Select(static write => $"{write}"));
        Assert.Equal(("written_since", "new"), (Assert.Single(plan.Notes).Name, Assert.Single(plan.Notes[0].Keys)));
        Assert.Equal("db = bad, new = mended", await KeysAsync(view));
        RollbackResult result = await plan.ApplyAsync();
        Assert.Equal((2, "db = good, mail = good, new = mended"), (result.Written, await KeysAsync(view)));
        Assert.Equal("x", (await whole.Kv.GetAsync("undo0"))?.ValueText);
        Assert.True(await plan.ApplyAsync() is { Written: 0, Undo: null });

        await view.Kv.PutAsync("later", "theirs");
        using RollbackPlan undo = await view.History.PlanRollbackAsync(result.Undo!);
        await undo.ApplyAsync();
        Assert.Equal("db = bad, later = theirs, new = mended", await KeysAsync(view));
    }

    [Theory]
    [OnTenet]
    public async Task Changes_have_their_authors_and_times_and_an_expiry_goes_with_its_write(ServerKind kind)
    {
        await using TestServer server = await TestServer.StartAsync(kind);
        await using TenetClient root = await LimitedUser.AddAsync(server, Permission.Types.Type.Readwrite, "config/");
        await root.Auth.GrantRoleAsync(LimitedUser.Name, LimitedUser.Name);
        await using TenetClient job = server.Client(LimitedUser.LogIn);
        DateTimeOffset began = DateTimeOffset.UtcNow.AddSeconds(-2);
        await root.Kv.PutAsync("config/db", "good");
        await root.Kv.PutAsync("secret", "hidden");
        KeptLease lease = await job.Leases.HoldAsync(TimeSpan.FromSeconds(2));
        await job.Kv.PutAsync("config/db", "bad", new() { LeaseId = lease.Id });
        await lease.AbandonAsync();
        await Eventually.TrueAsync("the lease has expired", async _ => await root.Kv.GetAsync("config/db") is null);

        List<KeyChange> changes = await ListAsync(job, s_all with { Since = began });
        Assert.Equal([("", true), (LimitedUser.Name, false), ("root", false)], changes.Select(static change => (change.Author, change.IsExpiry)));
        Assert.All(changes, change => Assert.InRange(change.Time!.Value, began, DateTimeOffset.UtcNow));
        using RollbackPlan plan = await job.History.PlanRollbackAsync(s_all with { Since = began, Author = LimitedUser.Name });
        await plan.ApplyAsync();
        Assert.Equal("config/db = good, secret = hidden", await KeysAsync(root));

        await root.Kv.CompactAsync(changes[0].Revision);
        await Assert.ThrowsAsync<HistoryUnavailableException>(() => ListAsync(job, s_all with { AfterRevision = 1 }));
        await Assert.ThrowsAsync<HistoryUnavailableException>(() => root.History.PlanRollbackAsync(s_all with { AfterRevision = 2 }));
        await Assert.ThrowsAsync<AccessDeniedException>(() => ListAsync(job, new(KeyRange.Single("secret"))));
    }

    [Theory]
    [OnTenet]
    public async Task A_key_that_changes_after_the_preview_is_kept_and_the_caller_cannot_miss_that(ServerKind kind)
    {
        await using TenetClient whole = await servers.ClientAsync(kind);
        TenetClient view = whole.WithPrefix("conflict/");
        long before = (await view.Kv.PutAsync("a", "good")).Revision;
        await view.Kv.PutAsync("a", "bad");
        await view.Kv.PutAsync("b", "bad");
        using RollbackPlan plan = await view.History.PlanRollbackAsync(s_all with { AfterRevision = before });
        await view.Kv.PutAsync("b", "theirs");

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => plan.ApplyAsync(new CancellationToken(canceled: true)));
        RollbackResult result = (await Assert.ThrowsAsync<RollbackIncompleteException>(() => plan.ApplyAsync())).Result;
        Assert.Equal((1, "conflicts", "b"), (result.Written, Assert.Single(result.Notes).Name, Assert.Single(result.Notes[0].Keys)));
        Assert.Equal("a = good, b = theirs", await KeysAsync(view));
        Assert.Equal("a", Assert.Single(await ListAsync(view, result.Undo!)).KeyText);
    }

    [Theory]
    [OnEtcd]
    public async Task Against_etcd_a_time_or_an_author_is_refused_and_not_ignored(ServerKind kind)
    {
        await using TenetClient client = await servers.ClientAsync(kind);
        long revision = (await client.Kv.PutAsync("unsupported", "v")).Revision;
        Assert.True(Assert.Single(await ListAsync(client, s_all with { Revisions = [revision] })) is { Author: null, Time: null });
        foreach (ChangeFilter filter in new[] { s_all with { Since = DateTimeOffset.UtcNow }, s_all with { Revisions = [revision], Author = "ann" } })
        {
            await Assert.ThrowsAsync<UnsupportedException>(() => ListAsync(client, filter));
            await Assert.ThrowsAsync<UnsupportedException>(() => client.History.PlanRollbackAsync(filter));
        }
    }

    [Theory]
    [MemberData(nameof(Reasons))]
    public async Task A_filter_that_is_not_clear_is_refused(string reason)
    {
        await using TenetClient client = await servers.ClientAsync(ServerKind.Tenet);
        await client.Kv.PutAsync("unclear", "v");
        Assert.Contains(reason, (await Assert.ThrowsAsync<ArgumentException>(() => client.History.PlanRollbackAsync(Unclear[reason]))).Message, StringComparison.Ordinal);
    }

    private static async Task<List<KeyChange>> ListAsync(TenetClient client, ChangeFilter filter, int limit = 100)
    {
        List<KeyChange> changes = [];
        await foreach (KeyChange change in client.History.ListAsync(filter, limit))
            changes.Add(change);
        return changes;
    }

    private static async Task<string> KeysAsync(TenetClient client) => string.Join(", ", (await client.Kv.RangeAsync(KeyRange.All)).Items);
}
