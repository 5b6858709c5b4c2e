using Google.Protobuf;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Client.Tests.Servers;
using Tenet.Protocol.Authpb;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;
using Tenet.Protocol.V3electionpb;
using Tenet.Protocol.V3lockpb;

namespace Tenet.Client.Tests;

/// <summary>A view below a prefix, beside a client that sees the whole keys.</summary>
[Collection(SharedServersCollection.Name)]
public sealed class PrefixTests(SharedServers servers)
{
    [Theory]
    [OnTenet]
    [OnEtcd]
    public async Task Reads_and_writes_are_below_the_prefix(ServerKind kind)
    {
        await using TenetClient whole = await servers.ClientAsync(kind);
        TenetClient view = whole.WithPrefix("view/");
        await whole.Kv.PutAsync("view", "before");
        await whole.Kv.PutAsync("view0", "behind");
        await view.Kv.PutAsync("a", "1");
        await view.Kv.PutAsync("b/1", "2");
        await view.Kv.PutAsync("b/2", "3");

        Assert.Equal("1", (await whole.Kv.GetAsync("view/a"))?.ValueText);
        Assert.Equal("a = 1", (await view.Kv.GetAsync("a"))?.ToString());
        Assert.Equal("a b/1 b/2", await KeysAsync(view, KeyRange.All));
        Assert.Equal("a b/1 b/2", await KeysAsync(view, KeyRange.Prefix("")));
        Assert.Equal("b/1 b/2", await KeysAsync(view, KeyRange.From("b")));
        Assert.Equal("b/1 b/2", await KeysAsync(view, KeyRange.Prefix("b/")));
        Assert.Equal("a b/1", await KeysAsync(view, KeyRange.Between("a", "b/2")));
        List<string> scanned = [];
        await foreach (KeyValue item in view.Kv.ScanAsync(KeyRange.All, new RangeOptions { Limit = 1 }))
            scanned.Add(item.KeyText);
        Assert.Equal(["a", "b/1", "b/2"], scanned);
        Assert.Equal("1", await KeysAsync(view.WithPrefix("b/"), KeyRange.Between("", "2")));

        DeleteResult deleted = await view.Kv.DeleteAsync(KeyRange.All, previous: true);
        Assert.Equal(["a", "b/1", "b/2"], deleted.Previous.Select(static item => item.KeyText));
        Assert.Equal("view view0", await KeysAsync(whole, KeyRange.Prefix("view")));
        CallException refused = await Assert.ThrowsAsync<CallException>(() => view.Kv.PutAsync("", "x"));
        Assert.Equal((EtcdErrors.EmptyKey.Code, EtcdErrors.EmptyKey.Message), (refused.Code, refused.Message));
    }

    [Theory]
    [OnTenet]
    [OnEtcd]
    public async Task Transactions_have_the_prefix_at_all_levels_also_when_they_are_sent_twice(ServerKind kind)
    {
        await using TenetClient whole = await servers.ClientAsync(kind);
        TenetClient view = whole.WithPrefix("txn/");
        Txn inner = view.Kv.Txn().If(Condition.Exists("a")).Then(Operation.Get("a"), Operation.Delete(KeyRange.Prefix("a"), previous: true));
        Txn outer = view.Kv.Txn()
            .If(Condition.Missing("a"), Condition.CreateRevision(KeyRange.All, Comparison.Equal, 0))
            .Then(Operation.Put("a", "1"), Operation.Put("b", "2"))
            .Else(Operation.Put("b", "3", new PutOptions { Previous = true }), Operation.Range(KeyRange.All), Operation.Nested(inner));
        Assert.True((await outer.CommitAsync()).Succeeded);
        Assert.Equal("txn/a txn/b", await KeysAsync(whole, KeyRange.Prefix("txn/")));

        TxnResult second = await outer.CommitAsync();
        Assert.False(second.Succeeded);
        Assert.Equal("b", second.Results[0].Put.Previous?.KeyText);
        Assert.Equal(["a", "b"], second.Results[1].Range.Items.Select(static item => item.KeyText));
        Assert.Equal("a", second.Results[2].Nested.Results[0].Value?.KeyText);
        Assert.Equal("a", Assert.Single(second.Results[2].Nested.Results[1].Delete.Previous).KeyText);
        Assert.Equal("txn/b", await KeysAsync(whole, KeyRange.Prefix("txn/")));
    }

    [Theory]
    [OnTenet]
    [OnEtcd]
    public async Task A_watch_sees_the_keys_below_the_prefix_and_no_others(ServerKind kind)
    {
        await using TenetClient whole = await servers.ClientAsync(kind);
        TenetClient view = whole.WithPrefix("seen/");
        long start = (await whole.Kv.PutAsync("seen", "before")).Revision;
        await whole.Kv.PutAsync("seen/a", "1");
        await whole.Kv.PutAsync("seen0", "behind");
        await whole.Kv.DeleteAsync("seen/a");
        await whole.Kv.PutAsync("seen/end", "");
        List<string> seen = [];
        await foreach (WatchEvent change in view.Watch.EventsAsync(KeyRange.All, new WatchOptions { StartRevision = start, Previous = true }))
        {
            seen.Add($"{change}, before: {change.Previous}");
            if (change.Item.KeyText == "end")
                break;
        }

        Assert.Equal(["Put a = 1, before: ", "Delete a, before: a = 1", "Put end = , before: "], seen);
    }

    [Theory]
    [OnTenet]
    [OnEtcd]
    public async Task Locks_elections_and_leases_are_below_the_prefix_too(ServerKind kind)
    {
        await using TenetClient whole = await servers.ClientAsync(kind);
        TenetClient view = whole.WithPrefix("office/");
        await using (HeldLock held = await view.Locks.AcquireAsync("desk"))
        {
            Assert.Null(await whole.Locks.TryAcquireAsync("office/desk"));
            Assert.StartsWith("desk/", held.Key);
            Assert.Equal($"office/{held.Key}", (await whole.Kv.RangeAsync(KeyRange.Prefix("office/desk/"))).Items.Single().KeyText);
            await whole.Kv.PutAsync("elsewhere", "", new PutOptions { LeaseId = held.LeaseId });
            LeaseStatus? lease = await view.Leases.StatusAsync(held.LeaseId, keys: true);
            Assert.Equal([held.Key], lease!.Keys.Select(static key => System.Text.Encoding.UTF8.GetString(key.Span)));
            Assert.True((await view.Kv.Txn().If(held.StillHeld).CommitAsync()).Succeeded);
        }

        await using Leadership leader = await view.Elections.CampaignAsync("head", "me");
        Assert.Equal("me", (await whole.Elections.LeaderAsync("office/head"))?.ValueText);
        await leader.ProclaimAsync("still me");
        Assert.Equal((leader.Key, "still me"), await view.Elections.LeaderAsync("head") is { } now ? (now.KeyText, now.ValueText) : default);

        // The member's own services of locks and elections.
        LockResponse taken = await view.Invoker.UnaryAsync(LockMethods.Lock, new LockRequest { Name = ByteString.CopyFromUtf8("gate") }, CallOptions.None);
        Assert.StartsWith("gate/", taken.Key.ToStringUtf8());
        Assert.Equal(1, (await whole.Kv.RangeAsync(KeyRange.Prefix("office/gate/"))).Count);
        await view.Invoker.UnaryAsync(LockMethods.Unlock, new UnlockRequest { Key = taken.Key }, CallOptions.None);
        Assert.Equal(0, (await view.Kv.RangeAsync(KeyRange.Prefix("gate/"))).Count);
        LeaderResponse told = await view.Invoker.UnaryAsync(ElectionMethods.Leader, new LeaderRequest { Name = ByteString.CopyFromUtf8("head") }, CallOptions.None);
        Assert.Equal(leader.Key, told.Kv.Key.ToStringUtf8());
    }

    [Theory]
    [OnTenet]
    [OnEtcd]
    public async Task Permissions_are_given_and_told_below_the_prefix(ServerKind kind)
    {
        await using TenetClient whole = await servers.ClientAsync(kind);
        TenetClient view = whole.WithPrefix("right/");
        await whole.Auth.AddRoleAsync("reader");
        await whole.Auth.GrantPermissionAsync("reader", Permission.Types.Type.Read, KeyRange.Single("other"));
        await view.Auth.GrantPermissionAsync("reader", Permission.Types.Type.Read, KeyRange.Prefix("a/"));
        await view.Auth.GrantPermissionAsync("reader", Permission.Types.Type.Read, KeyRange.All);
        Assert.Equal(
            ["other-", "right/\0-right0", "right/a/-right/a0"],
            (await whole.Auth.PermissionsOfAsync("reader")).Select(Printed).Order(StringComparer.Ordinal));
        Assert.Equal(["\0-\0", "a/-a0"], (await view.Auth.PermissionsOfAsync("reader")).Select(Printed).Order(StringComparer.Ordinal));
        await view.Auth.RevokePermissionAsync("reader", KeyRange.All);
        await view.Auth.RevokePermissionAsync("reader", KeyRange.Prefix("a/"));
        Assert.Equal("other-", Printed(Assert.Single(await whole.Auth.PermissionsOfAsync("reader"))));

        static string Printed(Permission permission) => $"{permission.Key.ToStringUtf8()}-{permission.RangeEnd.ToStringUtf8()}";
    }

    [Fact]
    public async Task A_client_may_have_a_prefix_from_its_options_and_a_view_leaves_its_connections_alone()
    {
        TestServer server = await servers.GetAsync(ServerKind.Tenet);
        await using TenetClient client = server.Client(static options => options.Prefix = "own/");
        await using (TenetClient view = client.WithPrefix("deeper/"))
            await view.Kv.PutAsync("a", "1");
        Assert.Equal("deeper/a", await KeysAsync(client, KeyRange.All));
        await using TenetClient whole = server.Client();
        Assert.Equal("own/deeper/a", await KeysAsync(whole, KeyRange.Prefix("own/")));
        Assert.Equal(1, (await client.Invoker.At(server.Endpoint).UnaryAsync(KvMethods.Range, new RangeRequest { Key = ByteString.CopyFromUtf8("deeper/a") }, CallOptions.None)).Count);
    }

    private static async Task<string> KeysAsync(TenetClient client, KeyRange range) =>
        string.Join(' ', (await client.Kv.RangeAsync(range)).Items.Select(static item => item.KeyText));
}
