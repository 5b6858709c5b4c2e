namespace Tenet.Failures.Tests.Rig;

/// <summary>Blocks every thread of this process's pool, and keeps the pool from growing.</summary>
internal static class BlockedPool
{
    public static Task ForAsync(TimeSpan time) => Task.Factory.StartNew(() => Block(time), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private static void Block(TimeSpan time)
    {
        ThreadPool.GetMinThreads(out int least, out _);
        ThreadPool.GetMaxThreads(out int most, out int completionThreads);
        Assert.True(ThreadPool.SetMaxThreads(least, completionThreads));
        TaskCompletionSource released = new();
        try
        {
            for (int left = least + ThreadPool.ThreadCount; left > 0; left--)
                ThreadPool.QueueUserWorkItem(_ => released.Task.Wait());
            Task probe = Task.Run(static () => { });
            Thread.Sleep(time);
            Assert.False(probe.IsCompleted, "the pool was not blocked");
        }
        finally
        {
            ThreadPool.SetMaxThreads(most, completionThreads);
            released.SetResult();
        }
    }
}
