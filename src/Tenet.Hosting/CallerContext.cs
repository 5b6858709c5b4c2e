namespace Tenet.Hosting;

/// <summary>
/// Where public methods leave the context of their caller. A UI thread that waits for the member runs nothing that is posted to it, and the member's
/// code awaits without <c>ConfigureAwait</c>.
/// </summary>
internal static class CallerContext
{
    /// <summary>Runs work on the pool, without the caller's async-local values. A member would keep them, and run their change handlers.</summary>
    public static Task LeaveAsync(Func<Task> work)
    {
        using AsyncFlowControl flow = ExecutionContext.SuppressFlow();
        return Task.Run(work);
    }

    /// <summary>Begins a health check on this thread if that is safe, so that it can report a starved pool.</summary>
    public static ValueTask<string?> CheckAsync(Func<ValueTask<string?>> check)
    {
        bool isBound = SynchronizationContext.Current is not null || TaskScheduler.Current != TaskScheduler.Default;
        return isBound ? new(Task.Run(() => check().AsTask())) : check();
    }
}
