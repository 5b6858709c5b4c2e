using Tenet.Client.Tests.Faults;
using Tenet.Client.Tests.Servers;

namespace Tenet.Client.Tests;

/// <summary>A program whose thread pool is blocked. These tests run alone, because they block the pool of the whole process.</summary>
[CollectionDefinition(nameof(BlockedPoolTests), DisableParallelization = true)]
[Collection(nameof(BlockedPoolTests))]
public sealed class BlockedPoolTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_lock_holder_is_notified_of_its_loss_while_the_thread_pool_is_blocked(bool systemClock)
    {
        await using TestServer server = await TestServer.StartAsync(ServerKind.Tenet);
        BlockableLink link = new();
        await using TenetClient client = server.Client(options => (options.TimeProvider, options.Connect) = (systemClock ? TimeProvider.System : new OwnClock(), link.Over(null)));

        // The alarm's thread sleeps in real time, so the TTL is real. A lock that a busy machine loses earlier shows nothing.
        await Eventually.TrueAsync("a lock is held when the pool becomes blocked", async _ =>
        {
            try
            {
                await using HeldLock held = await client.Locks.AcquireAsync("job", new LockOptions { TimeToLive = TimeSpan.FromSeconds(2) });
                return WhilePoolIsBlocked(() =>
                {
                    // A blocked pool alone stops no renewal.
                    link.Block();
                    bool wasHeld = held.IsHeld;
                    Assert.True(!wasHeld || held.Lost.WaitHandle.WaitOne(Eventually.Limit), "the holder was not notified");
                    Assert.False(held.IsHeld);
                    link.Unblock();
                    return wasHeld;
                });
            }
            catch (OwnershipLostException)
            {
                return false;
            }
        });
    }

    /// <summary>The member is another process. The renewals have to connect and log in while the pool is blocked.</summary>
    [Theory]
    [OnEtcd]
    public async Task Leases_are_renewed_while_the_thread_pool_is_blocked(ServerKind kind)
    {
        await using TestServer server = await TestServer.StartAsync(kind);
        await server.EnableUsersAsync("app/");
        VirtualClock clock = new();
        await using TenetClient client = server.Client(clock, static options => options.User = options.Password = "app");
        KeptLease lease = await client.Leases.HoldAsync(TimeSpan.FromHours(3));
        client.Invoker.Credentials.TryGet(out string? token);
        client.Invoker.Credentials.Forget(token);
        Assert.True(WhilePoolIsBlocked(() => Enumerable.Range(0, 4).All(_ =>
        {
            long due = lease.NextRenewal;
            clock.Advance(TimeSpan.FromHours(1));
            return SpinWait.SpinUntil(() => lease.NextRenewal != due, Eventually.Limit);
        })));
        Assert.True(lease.IsHeld);
    }

    private static bool WhilePoolIsBlocked(Func<bool> work)
    {
        ThreadPool.GetMinThreads(out int threads, out _);
        ThreadPool.GetMaxThreads(out int usual, out int forIo);
        Assert.True(ThreadPool.SetMaxThreads(Math.Max(threads, Environment.ProcessorCount), forIo));
        TaskCompletionSource release = new();
        try
        {
            for (int i = 0; i < 1_000; i++)
                ThreadPool.QueueUserWorkItem(_ => release.Task.Wait());
            return work();
        }
        finally
        {
            release.SetResult();
            ThreadPool.SetMaxThreads(usual, forIo);
        }
    }

    /// <summary>A program's own provider with real time. Its timers run on the pool.</summary>
    private sealed class OwnClock : TimeProvider;
}
