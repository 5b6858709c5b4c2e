using System.Collections.Concurrent;
using Tenet.Client.Calls;
using Tenet.Hosting.Testing;
using Tenet.Protocol.Errors;

namespace Tenet.Client.Tests;

/// <summary>Real members, and a connection that fails after a write has left.</summary>
public sealed class RepeatedWriteTests : IAsyncLifetime
{
    private readonly ConcurrentQueue<FailedAttempt> _failed = new();
    private TenetTestCluster _cluster = null!;
    private FaultyRelay _relay = null!;
    private TenetClient _direct = null!;
    private TenetClient _client = null!;

    public async Task InitializeAsync()
    {
        _cluster = await TenetTestCluster.StartAsync();
        _direct = _cluster.CreateClient(static options => options.CallTimeout = Eventually.Limit);
        _relay = new FaultyRelay(_cluster.Endpoints, _direct.Invoker.Channels.Connect);
        _client = ClientAt(_relay.Endpoints);
        await _direct.Kv.PutAsync("a", "old");
    }

    public async Task DisposeAsync()
    {
        await _client.DisposeAsync();
        await _direct.DisposeAsync();
        _relay.Dispose();
        await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task Each_kind_of_write_happens_once_and_has_its_own_result()
    {
        Kv kv = _client.Kv;
        PutResult put = await LosingAsync(() => kv.PutAsync("a", "new", new PutOptions { Previous = true }), () => HasAsync("a", "new"), () => _direct.Kv.PutAsync("a", "later"));
        Assert.Equal((3, "old"), (put.Revision, put.Previous?.ValueText));
        Assert.True(await HasAsync("a", "later"));

        TxnResult txn = await LosingAsync(
            () => kv.Txn().If(Condition.Missing("b")).Then(Operation.Get("a"), Operation.Put("b", "mine"), Operation.Get("b")).Else(Operation.Delete("b")).CommitAsync(),
            () => HasAsync("b", "mine"),
            () => _direct.Kv.PutAsync("a", "latest"));
        Assert.Equal((true, 5, "later", "mine"), (txn.Succeeded, txn.Revision, txn.Results[0].Value?.ValueText, txn.Results[2].Value?.ValueText));

        DeleteResult deleted = await LosingAsync(() => kv.DeleteAsync(KeyRange.All, previous: true), () => HasAsync("a", null), () => _direct.Kv.PutAsync("c", "stays"));
        Assert.Equal((7, 2, "latest mine"), (deleted.Revision, deleted.Deleted, string.Join(' ', deleted.Previous.Select(static pair => pair.ValueText))));
        Assert.True(await HasAsync("c", "stays"));

        // Executed twice, each of these would be refused.
        Assert.Equal(77, (await LosingAsync(() => _client.Leases.GrantAsync(TimeSpan.FromHours(1), 77), async () => await _direct.Leases.StatusAsync(77) is not null)).Id);
        await LosingAsync(() => DoneAsync(_client.Leases.RevokeAsync(77)), async () => await _direct.Leases.StatusAsync(77) is null);
        await LosingAsync(
            () => DoneAsync(kv.CompactAsync(8)),
            async () => await Record.ExceptionAsync(() => _direct.Kv.GetAsync("a", new RangeOptions { Revision = 7 })) is RevisionCompactedException);
        Assert.Equal(8, (await _direct.Kv.RangeAsync(KeyRange.All)).Revision);
    }

    [Fact]
    public async Task A_request_that_was_lost_is_applied_by_its_repeat()
    {
        Task<int> lost = _relay.LoseRequestAsync("tenet-write-id");
        Task<PutResult> put = _client.Kv.PutAsync("a", "new");
        await lost;
        _relay.Cut();
        Assert.Equal(3, (await put).Revision);
        Assert.Equal(2, (await _direct.Kv.GetAsync("a"))!.Version);
    }

    [Fact]
    public async Task The_old_revision_of_a_repeat_is_not_taken_for_a_restore()
    {
        Routing.Epoch epoch = _client.Invoker.Pool.History!.Current;
        PutResult put = await LosingAsync(() => _client.Kv.PutAsync("a", "new"), () => HasAsync("a", "new"), async () =>
        {
            await _direct.Kv.PutAsync("b", "later");

            // Some of these go to the member whose answers are lost.
            await await Task.WhenAny(Enumerable.Range(0, 6).Select(_ => _client.Kv.GetAsync("b")));
            Assert.Equal(4, epoch.Revision);
        });
        Assert.Equal(3, put.Revision);
        Assert.False(epoch.HasEnded);
    }

    [Fact]
    public async Task After_a_compaction_the_caller_learns_the_revision()
    {
        AnswerLostException lost = await Assert.ThrowsAsync<AnswerLostException>(() => LosingAsync(
            () => _client.Kv.PutAsync("a", "new", new PutOptions { Previous = true }),
            () => HasAsync("a", "new"),
            async () => await _direct.Kv.CompactAsync((await _direct.Kv.PutAsync("a", "later")).Revision, physical: true)));
        Assert.Equal(3, lost.Revision);
        Assert.Equal(3, (await _direct.Kv.GetAsync("a"))!.Version);
    }

    [Fact]
    public async Task A_write_that_was_refused_stays_refused()
    {
        await using TenetClient client = ClientAt([_relay.Endpoints[0]]);
        long applied = await AppliedAsync();
        CallException refusal = await Assert.ThrowsAsync<CallException>(() => LosingAsync(
            () => client.Kv.PutAsync("a", "new", new PutOptions { LeaseId = 77 }),
            async () => await AppliedAsync() > applied,
            () => _direct.Leases.GrantAsync(TimeSpan.FromHours(1), 77)));
        Assert.Equal(EtcdErrors.LeaseNotFound.Message, refusal.Message);
        Assert.True(await HasAsync("a", "old"));

        async Task<long> AppliedAsync() => (long)(await _direct.Invoker.At(_cluster.Endpoints[0]).UnaryAsync(Calls.Methods.MaintenanceMethods.Status, new(), CallOptions.None)).RaftAppliedIndex;
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_frozen_member_is_left_within_the_five_seconds_of_tenetctl(bool isOrdered)
    {
        VirtualClock clock = new();
        await using TenetClient client = new(new TenetClientOptions
        {
            Endpoints = [.. _relay.Endpoints],
            TimeProvider = clock,
            CallTimeout = TimeSpan.FromSeconds(5),
            OrdersEndpoints = isOrdered,
        });
        Task<int> sent = _relay.LoseAnswerToAsync("tenet-write-id");
        Task<PutResult> put = client.Kv.PutAsync("a", "new");
        await sent;
        await Eventually.TrueAsync("no endpoint is being probed", () => !client.Invoker.Pool.All.Any(static one => one.IsProbed));
        for (int tick = 0; tick < 3; tick++)
            await clock.ElapseAsync(TimeSpan.FromMilliseconds(500));
        await clock.WaitForTimerAsync(TimeSpan.FromSeconds(2));
        clock.Advance(TimeSpan.FromSeconds(2));
        Assert.Equal(3, (await put.WaitAsync(Eventually.Limit)).Revision);
        Assert.Equal(2, (await _direct.Kv.GetAsync("a"))!.Version);
    }

    [Fact]
    public async Task The_only_endpoint_gets_the_repeat_when_its_member_has_restarted()
    {
        await using TenetClient client = ClientAt([_relay.Endpoints[0]]);
        Task<int> lost = _relay.LoseRequestAsync("tenet-write-id");
        Task<PutResult> put = client.Kv.PutAsync("a", "new");
        await lost;
        _cluster.Kill(0);
        _relay.Cut();
        await _cluster.RestartAsync(0);
        Assert.Equal(3, (await put).Revision);
        Assert.Equal(2, (await _direct.Kv.GetAsync("a"))!.Version);
    }

    [Fact]
    public async Task A_counter_ends_exact_although_members_are_killed()
    {
        using CancellationTokenSource stop = new();
        int increments = 0;
        Task writers = Task.WhenAll(Enumerable.Range(0, 8).Select(_ => Task.Run(async () =>
        {
            while (!stop.IsCancellationRequested)
            {
                await _direct.Kv.PutAsync("counter", "");
                Interlocked.Increment(ref increments);
            }
        })));
        for (int member = 0; member < _cluster.Count; member++)
        {
            await ProgressAsync();
            _cluster.Kill(member);
            await ProgressAsync();
            await _cluster.RestartAsync(member);
        }

        await stop.CancelAsync();
        await writers;
        Assert.Equal(increments, (await _direct.Kv.GetAsync("counter"))!.Version);

        Task ProgressAsync()
        {
            int goal = Volatile.Read(ref increments) + 100;
            return Eventually.TrueAsync("writes go on", () => Volatile.Read(ref increments) >= goal);
        }
    }

    private static async Task<bool> DoneAsync(Task call)
    {
        await call;
        return true;
    }

    private TenetClient ClientAt(IEnumerable<string> endpoints) =>
        new(new TenetClientOptions { Endpoints = [.. endpoints], DialTimeout = Eventually.Limit, CallTimeout = 2 * Eventually.Limit, AttemptFailed = _failed.Enqueue });

    private async Task<bool> HasAsync(string key, string? value) => (await _direct.Kv.GetAsync(key))?.ValueText == value;

    /// <summary>Makes a write, and cuts its connection when it has been applied and something else has happened.</summary>
    private async Task<T> LosingAsync<T>(Func<Task<T>> write, Func<Task<bool>> isApplied, Func<Task>? meanwhile = null)
    {
        _failed.Clear();
        Task<int> sent = _relay.LoseAnswerToAsync("tenet-write-id");
        Task<T> call = write();
        await sent;
        await Eventually.TrueAsync("the write is applied", _ => isApplied());
        await (meanwhile?.Invoke() ?? Task.CompletedTask);
        Assert.False(call.IsCompleted);
        _relay.Cut();
        T result = await call;
        Assert.NotEmpty(_failed);
        return result;
    }
}
