using Tenet.Foundation;
using Tenet.Protocol.Errors;

namespace Tenet.Server.Requests;

/// <summary>
/// Hashes passwords, which is slow by design, on a few low-priority threads, so that a flood of logins cannot use up the threads and cores that other
/// requests need. <see cref="PasswordQueue"/> orders and limits the waiting jobs; further ones are refused.
/// </summary>
/// <param name="threadsMax">Passwords hashed at once.</param>
/// <param name="continuations">Determines where the callers' continuations run.</param>
internal sealed class PasswordPool(int threadsMax, TaskCreationOptions continuations)
{
    private readonly Lock _lock = new();
    private readonly PasswordQueue _waiting = new();
    private int _threads;

    /// <summary>The number of threads that leaves most of the machine to others.</summary>
    public static int DefaultThreads => Math.Max(1, Environment.ProcessorCount / 4);

    /// <summary>True if work would be refused now. This check is cheaper than a refused job, which matters in a flood of logins.</summary>
    public bool IsFullFor(string source, string user)
    {
        lock (_lock)
            return !_waiting.Takes(source, user);
    }

    /// <summary>Queues work. It is skipped if the caller cancels before it starts.</summary>
    /// <param name="source">The caller's address.</param>
    /// <param name="user">Whose password it is.</param>
    /// <param name="work">The work.</param>
    /// <param name="cancellation">Fires when the caller no longer waits.</param>
    /// <exception cref="RefusalException">Too many wait, now or before it is the caller's turn.</exception>
    public Task<T> RunAsync<T>(string source, string user, Func<T> work, CancellationToken cancellation)
    {
        TaskCompletionSource<T> result = new(continuations);
        PasswordJob job = new(() => Complete(result, work, cancellation), () => result.TrySetException(EtcdErrors.TooManyRequests.ToException()));
        PasswordJob? displaced;
        lock (_lock)
        {
            if (!_waiting.TryAdd(source, user, job, out displaced))
                throw EtcdErrors.TooManyRequests.ToException();
            if (_threads < threadsMax)
            {
                _threads++;
                new Thread(Work) { IsBackground = true, Name = "tenet passwords" }.Start();
            }
        }

        displaced?.Refuse();
        return result.Task;
    }

    private static void Complete<T>(TaskCompletionSource<T> result, Func<T> work, CancellationToken cancellation)
    {
        if (cancellation.IsCancellationRequested)
        {
            result.TrySetCanceled(cancellation);
            return;
        }

        try
        {
            result.TrySetResult(work());
        }
        catch (Exception failure)
        {
            result.TrySetException(failure);
        }
    }

    /// <summary>Runs jobs until the queue is empty.</summary>
    private void Work()
    {
        CurrentThread.YieldToOthers();
        while (true)
        {
            PasswordJob? job;
            lock (_lock)
            {
                if (!_waiting.TryTake(out job))
                {
                    _threads--;
                    return;
                }
            }

            job.Run();
        }
    }
}
