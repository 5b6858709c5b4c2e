using Tenet.Protocol.Accounting;
using Tenet.Protocol.Errors;

namespace Tenet.Server.Requests;

/// <summary>
/// Hashes passwords, which is slow by design, on threads of its own, so that logins cannot use up the threads that other requests need.
/// <see cref="PasswordQueue"/> orders and limits the waiting jobs; further ones are refused.
/// </summary>
/// <param name="threadsMax">Gets the number of passwords that may be hashed at once now, at least 1.</param>
/// <param name="waitingMax">The number of jobs that may wait.</param>
/// <param name="sharingMax">
/// Gets the number of callers that may wait for another caller's job. Further ones get its result too, but take a place in the queue.
/// Without this limit, a flood that repeats one password would never fill the queue, and thousands of its calls would be answered at once.
/// </param>
/// <param name="continuations">Determines where the callers' continuations run.</param>
/// <param name="scheduler">Starts the threads; null for the system.</param>
internal sealed class PasswordPool(Func<int> threadsMax, int waitingMax, Func<int> sharingMax, TaskCreationOptions continuations, Scheduler? scheduler = null)
{
    private readonly Lock _lock = new();
    private readonly PasswordQueue _waiting = new(waitingMax);
    private readonly Dictionary<object, Job> _unfinished = [];
    private int _threads;
    private int _sharing;

    /// <summary>True if work would be refused now. This check is cheaper than a refused job, which matters in a flood of logins.</summary>
    public bool IsFullFor(string source, string user)
    {
        lock (_lock)
            return !_waiting.Takes(source, user);
    }

    /// <summary>Queues work, or waits for equal work that is unfinished. Work is skipped if all its callers cancel before it starts.</summary>
    /// <param name="source">The caller's address.</param>
    /// <param name="user">Whose password it is.</param>
    /// <param name="key">Equal for work that has the same result.</param>
    /// <param name="work">The work.</param>
    /// <param name="cancellation">Fires when the caller no longer waits.</param>
    /// <exception cref="RefusalException">Too many wait, now or before it is the caller's turn.</exception>
    public async Task<T> RunAsync<T>(string source, string user, object key, Func<T> work, CancellationToken cancellation)
    {
        (Job job, bool shares) = Join(source, user, key, () => work());
        try
        {
            return (T)(await job.Result.Task.WaitAsync(cancellation))!;
        }
        finally
        {
            lock (_lock)
            {
                job.Callers--;
                if (shares)
                    _sharing--;
            }
        }
    }

    private (Job Job, bool Shares) Join(string source, string user, object key, Func<object?> work)
    {
        int threads = threadsMax();
        int sharers = sharingMax();
        Job? job;
        bool shares;
        PasswordJob? displaced = null;
        lock (_lock)
        {
            // Also if equal work waits: else a full queue would tell, without a hash, whether a guess equals somebody's password.
            if (!_waiting.Takes(source, user))
                throw EtcdErrors.TooManyRequests.ToException();
            if (_sharing >= sharers && _unfinished.TryGetValue(key, out Job? equal))
                (key, work) = (new object(), ResultOr(equal.Result.Task, work));
            shares = _unfinished.TryGetValue(key, out job);
            if (job is not null)
            {
                _sharing++;
            }
            else
            {
                Job added = _unfinished[key] = job = new Job(key, work, new TaskCompletionSource<object?>(continuations));
                _waiting.TryAdd(source, user, new PasswordJob(() => Run(added), () => Refuse(added)), out displaced);
                if (_threads < threads)
                {
                    (scheduler ?? Scheduler.Default).Start("tenet passwords", Work);
                    _threads++;
                }
            }

            job.Callers++;
        }

        displaced?.Refuse();
        return (job, shares);
    }

    /// <summary>Work that takes the result of equal work, if that is there by its turn.</summary>
    private static Func<object?> ResultOr(Task<object?> equal, Func<object?> work) => () => equal.IsCompletedSuccessfully ? equal.Result : work();

    private void Run(Job job)
    {
        lock (_lock)
        {
            if (job.Callers == 0)
            {
                _unfinished.Remove(job.Key);
                return;
            }
        }

        try
        {
            object? result = job.Work();
            Finish(job).TrySetResult(result);
        }
        catch (Exception failure)
        {
            Finish(job).TrySetException(failure);
        }
    }

    private void Refuse(Job job) => Finish(job).TrySetException(EtcdErrors.TooManyRequests.ToException());

    /// <summary>Forgets a job before its callers go on. No result is kept: every later login pays for a hash.</summary>
    private TaskCompletionSource<object?> Finish(Job job)
    {
        lock (_lock)
            _unfinished.Remove(job.Key);
        return job.Result;
    }

    /// <summary>Runs jobs until the queue is empty, or fewer threads are allowed.</summary>
    private void Work()
    {
        while (true)
        {
            int threads = threadsMax();
            PasswordJob? job;
            lock (_lock)
            {
                if (_threads > threads || !_waiting.TryTake(out job))
                {
                    _threads--;
                    return;
                }
            }

            job.Run();
        }
    }

    private sealed record Job(object Key, Func<object?> Work, TaskCompletionSource<object?> Result)
    {
        /// <summary>The callers that still wait. Guarded by the pool's lock.</summary>
        public int Callers { get; set; }
    }
}
