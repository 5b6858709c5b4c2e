using System.Collections.Concurrent;
using System.Net.Sockets;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.Client.Tests.Servers;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Client.Tests;

/// <summary>A client that makes many calls opens a connection of its own for them. What it does there is the same as before.</summary>
public sealed class ManyCallsTests
{
    [Theory]
    [OnTenet]
    [OnEtcd]
    public async Task Many_calls_at_once_each_get_their_own_answer(ServerKind kind)
    {
        await using TestServer server = await TestServer.StartAsync(kind);
        await using TenetClient client = Client(server, kind);
        await MakeManyAsync(client);
        await Task.WhenAll(Enumerable.Range(0, 64).Select(async caller =>
        {
            for (int i = 0; i < 20; i++)
            {
                // Some values are longer than a frame of HTTP/2, and some than its first window.
                string value = new((char)('a' + (i % 26)), i % 5 == 0 ? 40_000 * (1 + (i % 3)) : i);
                await client.Kv.PutAsync($"{caller}/{i}", value);
                Assert.Equal(value, (await client.Kv.GetAsync($"{caller}/{i}"))!.ValueText);
            }
        }));
        Assert.Equal(64 * 20, (await client.Kv.RangeAsync(KeyRange.All, new RangeOptions { CountOnly = true })).Count - 1);
    }

    [Theory]
    [OnTenet]
    [OnEtcd]
    public async Task Refusals_are_the_same_after_many_calls(ServerKind kind)
    {
        await using TestServer server = await TestServer.StartAsync(kind);
        await using TenetClient client = Client(server, kind);
        await MakeManyAsync(client);
        CallException refused = await Assert.ThrowsAsync<CallException>(() => client.Kv.PutAsync("a", "b", new PutOptions { LeaseId = 4711 }));
        Assert.Equal((StatusCode.NotFound, EtcdErrors.LeaseNotFound.Message), (refused.Code, refused.Message));

        // The resets of these streams must leave the connection usable, whether the server has answered or not.
        using CancellationTokenSource stop = new();
        Task<PutResult>[] puts = [.. Enumerable.Range(0, 50).Select(i => client.Kv.PutAsync($"canceled/{i}", "", null, stop.Token))];
        await stop.CancelAsync();
        foreach (Task<PutResult> put in puts)
            Assert.True(await Record.ExceptionAsync(() => put) is null or OperationCanceledException);
        Assert.NotNull(await client.Kv.GetAsync("many"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_deadline_or_a_cancellation_ends_an_unanswered_call_on_both_sides_after_many_calls(bool byDeadline)
    {
        ConcurrentQueue<string> connections = new();
        TaskCompletionSource<(string Connection, string? Timeout)> arrived = new(TaskCreationOptions.RunContinuationsAsynchronously);
        TaskCompletionSource aborted = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await using FakeServer server = await FakeServer.StartAsync(async context =>
        {
            connections.Enqueue(context.Connection.Id);
            if (context.Request.Path == KvMethods.Put.Path)
            {
                await FakeServer.AnswerAsync(context, new PutResponse { Header = new() });
                return;
            }

            arrived.SetResult((context.Connection.Id, context.Request.Headers["grpc-timeout"]));
            await Task.Delay(Timeout.Infinite, context.RequestAborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            aborted.SetResult();
        });
        VirtualClock clock = new();
        await using TenetClient client = new(new TenetClientOptions { Endpoints = [server.Endpoint] }.On(clock));

        // This put names the first connection. The first of many may arrive on the second, because the client's own calls count towards opening it.
        await client.Kv.PutAsync("first", "");
        await MakeManyAsync(client);

        using CancellationTokenSource stop = new();
        TimeSpan timeout = TimeSpan.FromSeconds(2);
        Task call = client.Invoker.UnaryAsync(KvMethods.Range, new RangeRequest(), new CallOptions { Timeout = timeout }, stop.Token).WaitAsync(Eventually.Limit);
        (string connection, string? header) = await arrived.Task.WaitAsync(Eventually.Limit);
        Assert.NotEqual(connections.First(), connection);
        Assert.Equal("2000000u", header);
        if (byDeadline)
        {
            await clock.ElapseAsync(timeout);
            Assert.Equal(StatusCode.DeadlineExceeded, (await Assert.ThrowsAsync<UnavailableException>(() => call)).Code);
        }
        else
        {
            await stop.CancelAsync();
            Assert.Equal(stop.Token, (await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call)).CancellationToken);
        }

        await aborted.Task.WaitAsync(Eventually.Limit);
        await client.Kv.PutAsync("after", "");
        Assert.Equal(connection, connections.Last());
    }

    [Theory]
    [OnTenet]
    [OnEtcd]
    public async Task Reads_go_on_after_a_restart(ServerKind kind)
    {
        await using TestServer server = await TestServer.StartAsync(kind);
        await using TenetClient client = Client(server, kind);
        await MakeManyAsync(client);
        bool stop = false;
        Task[] readers = [.. Enumerable.Range(0, 8).Select(_ => Task.Run(async () =>
        {
            while (!Volatile.Read(ref stop))
                Assert.NotNull(await client.Kv.GetAsync("many"));
        }))];
        await server.StopAsync();
        await Eventually.TrueAsync("the connection has ended", () => !HasDirectConnection(client));
        await server.StartAsync();
        await Eventually.TrueAsync("another connection", () => HasDirectConnection(client) || readers.Any(static reader => reader.IsFaulted));
        Volatile.Write(ref stop, true);
        await Task.WhenAll(readers);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(16)]
    [InlineData(300)]
    [Trait("Run", "Long")]
    public async Task Callers_that_block_or_work_do_not_stop_other_calls(int callers)
    {
        await using TestServer server = await TestServer.StartAsync(ServerKind.Tenet);
        await using TenetClient client = server.Client(static options => (options.CallTimeout, options.InlineContinuations) = (TimeSpan.FromSeconds(60), true));
        await client.Kv.PutAsync("k", "v");
        await Task.WhenAll(Enumerable.Range(0, callers).Select(caller => Task.Run(async () =>
        {
            for (int i = 0; i < Math.Max(20, 1_000 / callers); i++)
            {
                string key = $"{caller}/{i}";
                await client.Kv.PutAsync(key, key);

                // As in programs that wait for a call without await, on whatever thread they are.
                if ((i + caller) % 50 == 7)
                    Assert.Equal(key, client.Kv.GetAsync(key).GetAwaiter().GetResult()!.ValueText);
                if ((i + caller) % 50 == 9)
                    Thread.SpinWait(100_000);
                Assert.Equal(key, (await client.Kv.GetAsync(key))!.ValueText);
            }
        })));
    }

    [Fact]
    public async Task Callers_continue_on_the_pool_and_never_wait_for_each_other()
    {
        await using TestServer server = await TestServer.StartAsync(ServerKind.Tenet);
        await using TenetClient client = Client(server, ServerKind.Tenet);
        await MakeManyAsync(client);
        using Barrier both = new(2);
        await Task.WhenAll(Enumerable.Range(0, 2).Select(_ => Task.Run(async () =>
        {
            for (int i = 0; i < 300; i++)
            {
                await client.Kv.GetAsync("many");
                Assert.True(Thread.CurrentThread.IsThreadPoolThread);
                Assert.True(both.SignalAndWait(Eventually.Limit));
            }
        })));
    }

    /// <summary>Creates a client. With etcd it has a custom stream, on which reads do not block, so that both ways are tested.</summary>
    private static TenetClient Client(TestServer server, ServerKind kind) => server.Client(options =>
    {
        options.CallTimeout = TimeSpan.FromSeconds(60);
        if (kind == ServerKind.Etcd)
            options.Connect = async (_, cancellation) =>
            {
                Socket socket = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
                await socket.ConnectAsync("127.0.0.1", server.Port, cancellation);
                return new NetworkStream(socket, ownsSocket: true);
            };
    });

    private static bool HasDirectConnection(TenetClient client) => client.Invoker.Pool.All.Any(static place => place.Channel.HasDirectConnection);

    private static Task MakeManyAsync(TenetClient client) => Eventually.TrueAsync("a connection for many calls", async _ =>
    {
        await Task.WhenAll(Enumerable.Range(0, 100).Select(_ => client.Kv.PutAsync("many", "calls")));
        return HasDirectConnection(client);
    });
}
