using System.Runtime.ExceptionServices;
using Tenet.Foundation.Guests;

namespace Tenet.Protocol.Accounting;

/// <summary>The clock of a server, and the place where the background work of its calls runs.</summary>
/// <param name="clock">The clock.</param>
/// <param name="post">Runs work later, in place of all threads; null to use threads. It is called under locks, so it must not run the work at once.</param>
/// <param name="failed">Stops the server when its background work has thrown; null to let the exception go on.</param>
internal sealed class Scheduler(TimeProvider clock, Action<Action>? post = null, Action<Exception>? failed = null)
{
    /// <summary>The system's clock and threads.</summary>
    public static Scheduler Default { get; } = new(TimeProvider.System);

    public TimeProvider Clock => clock;

    /// <summary>False in a simulation: all work must go through <see cref="Post"/> or <see cref="Start"/>, and none may wait for other work.</summary>
    public bool HasThreads => post is null;

    /// <summary>The number of items that wait for the thread pool.</summary>
    public long Waiting => HasThreads ? ThreadPool.PendingWorkItemCount : 0;

    /// <summary>Runs short work on the thread pool.</summary>
    public void Post(IThreadPoolWorkItem item)
    {
        if (post is null)
            ThreadPool.UnsafeQueueUserWorkItem(item, preferLocal: false);
        else
            post(item.Execute);
    }

    /// <summary>Runs long work on a thread of its own.</summary>
    public void Start(string name, Action work)
    {
        if (post is null)
            Guard.Start(name, work, Fail);
        else
            post(work);
    }

    /// <summary>Takes an exception that no caller can take. On the pool it would end the process.</summary>
    public void Fail(Exception failure)
    {
        if (failed is null || !HasThreads)
            ExceptionDispatchInfo.Throw(failure);
        failed(failure);
    }
}
