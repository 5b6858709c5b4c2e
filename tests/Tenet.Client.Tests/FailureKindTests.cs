using Tenet.Client.Calls;
using Tenet.Client.Tests.Servers;
using Tenet.DistributedLock;
using Tenet.Protocol.Errors;

namespace Tenet.Client.Tests;

/// <summary>A failure has a type that says what to do, and never looks like an answer.</summary>
[Collection(SharedServersCollection.Name)]
public sealed class FailureKindTests(SharedServers servers)
{
    private readonly VirtualClock _clock = new();

    [Theory]
    [InlineData(StatusCode.Unavailable, "etcdserver: request timed out", typeof(OutcomeUnknownException))]
    [InlineData(StatusCode.Unavailable, "etcdserver: leader changed", typeof(OutcomeUnknownException))]
    [InlineData(StatusCode.Unknown, "etcdserver: request timed out", typeof(OutcomeUnknownException))]
    [InlineData(StatusCode.Unknown, "context deadline exceeded", typeof(OutcomeUnknownException))]
    [InlineData(StatusCode.Unknown, "etcdserver: too many requests", typeof(UnavailableException))]
    [InlineData(StatusCode.OutOfRange, "etcdserver: mvcc: required revision has been compacted", typeof(RevisionCompactedException))]
    [InlineData(StatusCode.PermissionDenied, "etcdserver: permission denied", typeof(AccessDeniedException))]
    [InlineData(StatusCode.ResourceExhausted, "etcdserver: mvcc: database space exceeded", typeof(NoSpaceException))]
    [InlineData(StatusCode.ResourceExhausted, "etcdserver: keys, revisions and leases fill the memory limit of this member: compact", typeof(NoSpaceException))]
    [InlineData(StatusCode.ResourceExhausted, "etcdserver: the response does not fit into the memory of this member: ask", typeof(TooLargeException))]
    [InlineData(StatusCode.InvalidArgument, "etcdserver: too many operations in txn request", typeof(TooLargeException))]
    [InlineData(StatusCode.NotFound, "etcdserver: requested lease not found", typeof(CallException))]
    public async Task A_failed_write_has_the_type_of_its_kind_and_etcds_code_and_text(StatusCode code, string text, Type expected)
    {
        await using FakeServer server = await FakeServer.StartAsync(context => FakeServer.RefuseAsync(context, new EtcdError(code, text)));
        await using TenetClient client = new(server.Endpoint);
        CallException failure = await Assert.ThrowsAnyAsync<CallException>(() => client.Kv.Txn().Then(Operation.Put("key", "")).CommitAsync());
        Assert.Equal((expected, code, text), (failure.GetType(), failure.Code, failure.Message));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(5)]
    public async Task A_lock_that_cannot_be_reached_is_not_reported_as_taken(int seconds)
    {
        await using TenetClient client = new(new TenetClientOptions { Endpoints = [$"127.0.0.1:{Ports.Next()}"] }.On(_clock));
        TenetDistributedSynchronizationProvider locks = new(client);
        TimeSpan timeout = TimeSpan.FromSeconds(seconds);
        Task[] tries =
        [
            locks.CreateLock("job").TryAcquireAsync(timeout).AsTask(),
            locks.CreateLock("job").AcquireAsync(timeout).AsTask(),
            locks.CreateSemaphore("job", 2).TryAcquireAsync(timeout).AsTask(),
            locks.CreateReaderWriterLock("job").TryAcquireReadLockAsync(timeout).AsTask(),
        ];
        await Eventually.TrueAsync("the client has tried", () => client.Invoker.Pool.IsUnreachable && !client.Invoker.Pool.All[0].IsProbed);
        _clock.Advance(TimeSpan.FromHours(1));
        foreach (Task attempt in tries)
            Assert.Contains("connection refused", (await Assert.ThrowsAsync<UnavailableException>(() => attempt.WaitAsync(Eventually.Limit))).Message);
    }

    [Fact]
    public async Task A_lock_that_was_taken_before_an_outage_is_not_reported_as_taken_during_it()
    {
        await using TestServer server = await TestServer.StartAsync(ServerKind.Tenet);
        await using TenetClient client = server.Client(_clock);
        LockOptions options = new() { TimeToLive = TimeSpan.FromHours(3), TryTimeout = TimeSpan.FromSeconds(5) };
        await client.Locks.AcquireAsync("job", options);
        Task<HeldLock?> waiting = client.Locks.TryAcquireAsync("job", options);
        await Eventually.TrueAsync("the waiter is in the queue", async _ => (await client.Kv.RangeAsync(KeyRange.Prefix("job/"))).Count == 2);
        await server.StopAsync();
        await _clock.AdvanceUntilAsync("the waiter has given up", () => waiting.IsCompleted);
        await Assert.ThrowsAsync<UnavailableException>(() => waiting);
    }

    [Fact]
    public async Task A_lock_can_be_released_by_the_callback_of_its_loss()
    {
        await using TenetClient client = await servers.ClientAsync(ServerKind.Tenet, _clock);
        HeldLock held = await client.Locks.AcquireAsync("released-when-lost");
        using CancellationTokenRegistration releasing = held.Lost.Register(() => Task.Run(() => held.DisposeAsync().AsTask()).Wait(2 * Eventually.Limit));
        await Task.Run(() => _clock.Advance(TimeSpan.FromHours(1))).WaitAsync(Eventually.Limit);
        Assert.False(held.IsHeld);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Disposal_ends_everything_that_waits(bool isReachable)
    {
        TestServer server = await servers.GetAsync(ServerKind.Tenet);
        await using TenetClient other = server.Client();
        string name = $"disposal/{isReachable}";
        await using HeldLock held = await other.Locks.AcquireAsync(name);
        TenetClient client = new(new TenetClientOptions { Endpoints = [isReachable ? server.Endpoint : $"127.0.0.1:{Ports.Next()}"], User = "app", Password = "app" });
        Task[] waiting =
        [
            client.Watch.EventsAsync(KeyRange.Single("disposal")).GetAsyncEnumerator().MoveNextAsync().AsTask(),
            client.Elections.ObserveAsync("disposal/nobody").GetAsyncEnumerator().MoveNextAsync().AsTask(),
            client.Locks.AcquireAsync(name),
            new TenetDistributedSynchronizationProvider(client).CreateLock(name).AcquireAsync().AsTask(),
        ];
        await Eventually.TrueAsync("the calls wait", async _ => client.Invoker.Pool.IsUnreachable || (await other.Kv.RangeAsync(KeyRange.Prefix(name))).Count == 3);
        await client.DisposeAsync();
        foreach (Task call in waiting.Append(client.Kv.PutAsync("disposal", "")))
            await Assert.ThrowsAsync<ClientDisposedException>(() => call.WaitAsync(Eventually.Limit));
    }
}
