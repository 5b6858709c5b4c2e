using System.Collections.Concurrent;
using Microsoft.AspNetCore.Http;
using Tenet.Client.Calls.Methods;
using Tenet.Client.Tests.Faults;
using Tenet.Client.Tests.Servers;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Client.Tests;

/// <summary>What a client takes for a restore, and what it does not.</summary>
public sealed class HistoryTests
{
    private readonly ConcurrentQueue<HistoryChange> _changes = [];

    [Theory]
    [OnTenet]
    [OnEtcd]
    public async Task A_revision_that_went_back_reaches_watches_and_locks_as_one_event(ServerKind kind)
    {
        await using TestServer server = await TestServer.StartAsync(kind);
        await using TenetClient client = Recorded(server.Client());
        await using HeldLock held = await client.Locks.AcquireAsync("job", new LockOptions { TimeToLive = TimeSpan.FromHours(1) });
        await server.BackUpAsync();
        long last = await PutAsync(server, "color", "mistake", times: 20);
        await using IAsyncEnumerator<WatchEvent> watch = client.Watch.EventsAsync(KeyRange.Single("color"), new WatchOptions { StartRevision = last }).GetAsyncEnumerator();
        await NextAsync(watch);

        await server.RestoreAsync();
        HistoryChangedException changed = await Assert.ThrowsAsync<HistoryChangedException>(() => NextAsync(watch));
        Assert.Equal((last, last - 20), (changed.Change.OldRevision, changed.Change.NewRevision));
        await Eventually.TrueAsync("the holder and the handler are told", () => held.Lost.IsCancellationRequested && !_changes.IsEmpty);

        // The backup has the lock too. It is free when its holder has stopped, and not only after its TTL.
        Assert.Null(await client.Locks.TryAcquireAsync("job"));
        await held.DisposeAsync();
        await using HeldLock next = await client.Locks.AcquireAsync("job").WaitAsync(Eventually.Limit);

        await using IAsyncEnumerator<WatchEvent> late = client.Watch.EventsAsync(KeyRange.Single("color"), new WatchOptions { StartRevision = last + 1 }).GetAsyncEnumerator();
        await Assert.ThrowsAsync<HistoryChangedException>(() => NextAsync(late));
        Assert.Equal(changed.Change, Assert.Single(_changes));
        Assert.True(next.IsHeld);
    }

    [Theory]
    [OnTenet]
    [OnEtcd]
    public async Task A_restore_is_noticed_even_if_its_revision_has_passed_the_clients(ServerKind kind)
    {
        await using TestServer server = await TestServer.StartAsync(kind);
        await PutAsync(server, "app/color", "good");
        await server.BackUpAsync();
        BlockableLink link = new();
        await using TenetClient client = server.Client(options => options.Connect = link.Over(null));
        await using IAsyncEnumerator<WatchBatch> copy = client.WithPrefix("app/").Watch.FollowAsync(KeyRange.All).GetAsyncEnumerator();
        Assert.Equal((true, "good"), Summary(await NextAsync(copy)));
        await PutAsync(server, "app/color", "mistake");
        Assert.Equal((false, "mistake"), Summary(await NextAsync(copy)));

        link.Block();
        await server.RestoreAsync();
        await PutAsync(server, "other", "traffic", times: 5);
        link.Unblock();
        Assert.Equal((true, "good"), Summary(await NextAsync(copy)));
    }

    [Theory]
    [OnTenet]
    [OnEtcd]
    public async Task A_user_that_may_read_only_its_own_keys_notices_a_restore_by_a_read(ServerKind kind)
    {
        await using TestServer server = await TestServer.StartAsync(kind);
        await server.EnableUsersAsync("app/");
        await server.BackUpAsync();

        // The token of the next login names an index that the restored member is far from.
        await using (TenetClient root = server.ClientOf("root"))
            await Task.WhenAll(Enumerable.Range(0, 100).Select(_ => root.Leases.GrantAsync(TimeSpan.FromHours(1))));
        await using TenetClient client = Recorded(server.ClientOf("app"));
        await client.Kv.PutAsync("app/color", "mistake");
        await server.RestoreAsync();
        await Eventually.TrueAsync("the handler is told", async _ => await client.WaitingKv.GetAsync("app/color").WaitAsync(Eventually.Limit) is null && !_changes.IsEmpty);
        Assert.Equal((2, 1), (Assert.Single(_changes).OldRevision, _changes.Single().NewRevision));
    }

    [Theory]
    [OnTenet]
    [OnEtcd]
    public async Task A_change_that_the_restored_cluster_made_below_the_watchs_position_is_not_missed(ServerKind kind)
    {
        await using TestServer server = await TestServer.StartAsync(kind);
        await PutAsync(server, "color", "old");
        await server.BackUpAsync();
        await PutAsync(server, "other", "traffic", times: 5);
        BlockableLink link = new();
        await using TenetClient client = server.Client(options => options.Connect = link.Over(null));
        await using IAsyncEnumerator<WatchBatch> copy = client.Watch.FollowAsync(KeyRange.Single("color")).GetAsyncEnumerator();
        Assert.Equal((true, "old"), Summary(await NextAsync(copy)));

        link.Block();
        Task<WatchBatch> next = NextAsync(copy);
        await server.RestoreAsync();
        await PutAsync(server, "color", "new");
        await PutAsync(server, "other", "traffic", times: 10);
        link.Unblock();
        Assert.Equal((true, "new"), Summary(await next));
    }

    [Theory]
    [OnTenet]
    [OnEtcd]
    [Trait("Run", "Long")]
    public async Task Restarts_between_changes_of_every_kind_are_no_restore(ServerKind kind)
    {
        await using TestServer server = await TestServer.StartAsync(kind);
        await PutAsync(server, "app/first", "");
        await using TenetClient client = server.Client();
        await using IAsyncEnumerator<WatchBatch> copy = client.Watch.FollowAsync(KeyRange.Prefix("app/")).GetAsyncEnumerator();
        await NextAsync(copy);
        Operation[][] changes = [[Operation.Put("app/a", ""), Operation.Put("app/b", ""), Operation.Put("app/first", "x")], [Operation.Delete("app/a")], [Operation.Put("app/a", "")]];
        foreach (Operation[] change in changes)
        {
            await server.StopAsync();
            await server.StartAsync();
            await using TenetClient writer = server.Client();
            await writer.Kv.Txn().Then(change).CommitAsync();
            WatchBatch batch = await NextAsync(copy);
            Assert.Equal((false, change.Length), (batch.IsSnapshot, batch.Events.Count));
        }
    }

    [Theory]
    [OnTenet]
    [OnEtcd]
    public async Task A_scan_does_not_go_on_in_a_restored_cluster(ServerKind kind)
    {
        await using TestServer server = await TestServer.StartAsync(kind);
        await PutAsync(server, "app/a", "old");
        await PutAsync(server, "app/b", "old");
        await server.BackUpAsync();
        await PutAsync(server, "app/a", "new");
        await PutAsync(server, "app/b", "new");
        await using TenetClient client = server.Client();
        IAsyncEnumerable<KeyValue> pages = client.Kv.ScanAsync(KeyRange.Prefix("app/"), new RangeOptions { Limit = 1 });
        await using IAsyncEnumerator<KeyValue> early = pages.GetAsyncEnumerator();
        await using IAsyncEnumerator<KeyValue> late = pages.GetAsyncEnumerator();
        Assert.Equal(("new", "new"), ((await NextAsync(early)).ValueText, (await NextAsync(late)).ValueText));

        await server.RestoreAsync();
        await Assert.ThrowsAsync<RevisionCompactedException>(() => NextAsync(early));

        // The scan's revision exists again now, with other values.
        await PutAsync(server, "other", "traffic", times: 10);
        await Assert.ThrowsAsync<RevisionCompactedException>(() => NextAsync(late));
    }

    /// <summary>The watch is created at a member that lags, or by a proxy that shares it with a watch of the future.</summary>
    [Theory]
    [InlineData(5)]
    [InlineData(999)]
    public async Task An_odd_revision_that_no_linearizable_read_confirms_is_no_restore(long created)
    {
        await using FakeServer lagging = await FakeServer.StartAsync(async context =>
        {
            if (context.Request.Path != WatchMethods.Watch.Path)
            {
                await AnswerAsync(context, cluster: 1, revision: context.Request.Headers["hasleader"] == "true" ? 100 : 5);
                return;
            }

            await FakeServer.SendAsync(context, new WatchResponse { Header = new() { ClusterId = 1, Revision = created }, Created = true });
            await FakeServer.AnswerAsync(context, new WatchResponse { Events = { new Protocol.Mvccpb.Event { Kv = new() { ModRevision = 101 } } } });
        });
        await using TenetClient client = new(lagging.Endpoint);
        await client.Kv.PutAsync("key", "");
        Assert.Equal(5, (await client.Kv.RangeAsync(KeyRange.All, new RangeOptions { Serializable = true })).Revision);
        await using IAsyncEnumerator<WatchEvent> watch = client.Watch.EventsAsync(KeyRange.All, new WatchOptions { StartRevision = 101 }).GetAsyncEnumerator();
        Assert.Equal(101, (await NextAsync(watch)).Item.ModRevision);
        await client.Kv.PutAsync("key", "");
        Assert.Null(client.Invoker.Pool.History!.Current.Start);
    }

    /// <summary>The client has followed cluster 1. Each digit is the cluster at an endpoint now; 0 is a member without a leader.</summary>
    [Theory]
    [InlineData("112", 1)]
    [InlineData("12", 1)]
    [InlineData("102", 1)]
    [InlineData("002", 1)]
    [InlineData("122", 2)]
    [InlineData("02", 2)]
    [InlineData("222", 2)]
    [InlineData("2", 2)]
    public async Task Of_two_clusters_the_client_follows_the_one_with_more_endpoints(string clusters, ulong followed)
    {
        string now = new('1', clusters.Length);
        FakeServer[] members = await Task.WhenAll(clusters.Select((_, i) => FakeServer.StartAsync(context =>
            Volatile.Read(ref now)[i] - '0' is > 0 and var id ? AnswerAsync(context, id, revision: 100 * id) : FakeServer.RefuseAsync(context, EtcdErrors.NoLeader))));
        await using (TenetClient client = new(new TenetClientOptions { Endpoints = [.. members.Select(static member => member.Endpoint)], DialTimeout = Eventually.Limit }))
        {
            await client.Kv.GetAsync("key");
            await Eventually.TrueAsync("all endpoints are ready", () => client.Invoker.Pool.All.All(static one => one.IsOpen));
            Volatile.Write(ref now, clusters);
            List<Task<RangeResult>> reads = [];
            await Eventually.TrueAsync("the client has decided", () =>
            {
                reads.Add(client.WaitingKv.RangeAsync(KeyRange.All));
                return followed == 2 ? client.Invoker.Pool.History!.Current.Start is not null : client.Invoker.Pool.All[^1].IsFailing;
            });
            if (clusters == "12")
                await AssertStaysAwayWhileOthersAreDownAsync(client);
            Volatile.Write(ref now, clusters.Replace('0', '1'));
            if (followed == 2)
                reads.Clear();
            reads.AddRange(Enumerable.Range(0, 9).Select(_ => client.Kv.RangeAsync(KeyRange.All)));
            Assert.All(await Task.WhenAll(reads).WaitAsync(Eventually.Limit), read => Assert.Equal(100 * (long)followed, read.Revision));
        }

        await Task.WhenAll(members.Select(static member => member.DisposeAsync().AsTask()));

        async Task AssertStaysAwayWhileOthersAreDownAsync(TenetClient client)
        {
            Volatile.Write(ref now, "02");
            await Assert.ThrowsAsync<Calls.CallException>(() => client.Invoker.Pool.History!.ExamineAsync(client.Invoker.Pool.All[1]));
        }
    }

    private static (bool IsSnapshot, string Value) Summary(WatchBatch batch) => (batch.IsSnapshot, Assert.Single(batch.Events).Item.ValueText);

    private static Task AnswerAsync(HttpContext context, int cluster, long revision) =>
        FakeServer.AnswerAsync(context, new RangeResponse { Header = new() { ClusterId = (ulong)cluster, Revision = revision } });

    private static async Task<T> NextAsync<T>(IAsyncEnumerator<T> watch)
    {
        Assert.True(await watch.MoveNextAsync().AsTask().WaitAsync(Eventually.Limit));
        return watch.Current;
    }

    private static async Task<long> PutAsync(TestServer server, string key, string value, int times = 1)
    {
        await using TenetClient writer = server.Client();
        return (await Task.WhenAll(Enumerable.Range(0, times).Select(_ => writer.Kv.PutAsync(key, value)))).Max(static put => put.Revision);
    }

    private TenetClient Recorded(TenetClient client)
    {
        client.HistoryChanged += static _ => throw new InvalidOperationException("a handler that fails does not keep the event from others");
        client.HistoryChanged += _changes.Enqueue;
        return client;
    }
}
