using Tenet.Client.Tests.Servers;

namespace Tenet.Client.Tests;

/// <summary>A program whose thread pool is blocked. These tests run alone, because they block the pool of the whole process.</summary>
[CollectionDefinition(nameof(BlockedPoolTests), DisableParallelization = true)]
[Collection(nameof(BlockedPoolTests))]
public sealed class BlockedPoolTests
{
    [Fact]
    public async Task A_lock_holder_is_notified_of_its_loss_while_the_thread_pool_is_blocked()
    {
        await using TestServer server = await TestServer.StartAsync(ServerKind.Tenet);
        await using TenetClient client = server.Client();
        await using HeldLock held = await client.Locks.AcquireAsync("job", new LockOptions { TimeToLive = TimeSpan.FromSeconds(2) });
        Assert.True(WhilePoolIsBlocked(() => held.Lost.WaitHandle.WaitOne(Eventually.Limit)));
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
}
