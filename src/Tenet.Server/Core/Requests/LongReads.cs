using Tenet.Protocol.Accounting;
using Tenet.Protocol.Calls;

namespace Tenet.Server.Requests;

/// <summary>
/// Runs reads on a few threads of their own. On the thread pool they would delay other calls and the answers to writes. Callers take turns, and so do
/// the connections of one caller. Each waiting read belongs to an open call, so the memory budget bounds the queue.
/// </summary>
/// <param name="name">The name of the threads.</param>
/// <param name="threadsMax">Reads carried out at once; 0 leaves them to their callers' threads.</param>
/// <param name="scheduler">The clock and the threads; null for those of the system.</param>
internal sealed class LongReads(string name, int threadsMax, Scheduler? scheduler = null)
{
    /// <summary>Stands for caller and connection of the member's own reads.</summary>
    private static readonly object Member = new();

    /// <summary>Within a connection, a read that has worked for a millisecond yields to newer ones for this many, and for a second at most.</summary>
    private const int YieldFactor = 64;

    /// <summary>A thread ends after this time without work.</summary>
    private static readonly TimeSpan IdleMax = TimeSpan.FromSeconds(2);

    [ThreadStatic]
    private static LongReads? t_owner;

    // An object, because idle threads wait on it.
    private readonly object _lock = new();
    private readonly RoundRobin<RoundRobin<PriorityQueue<Job, long>>> _callers = new();
    private readonly Scheduler _scheduler = scheduler ?? Scheduler.Default;
    private int _waiting;
    private int _threads;
    private int _idle;

    /// <summary>One thread for each processor. The system's scheduler then gives long reads no more than a fair share.</summary>
    public static int DefaultThreads => Environment.ProcessorCount;

    /// <summary>The number of reads that wait for a thread.</summary>
    public int Waiting => Volatile.Read(ref _waiting);

    /// <summary>Carries out a read when it is its turn.</summary>
    /// <param name="read">The read.</param>
    /// <param name="account">The call that it belongs to; null for the member itself.</param>
    /// <param name="cancellation">Fires when the caller no longer waits. A read that has begun is finished.</param>
    /// <param name="onlySends">True if the caller may continue on the same thread (<see cref="CallContext.OnlySendsAnswer"/>), not on the pool.</param>
    public ValueTask<T> RunAsync<T>(Func<T> read, CallAccount? account, CancellationToken cancellation, bool onlySends = false) =>
        threadsMax == 0 ? new(read()) : RunInTurnAsync(new Job<T>(read, account, _scheduler.Clock, onlySends), account, cancellation);

    /// <summary>The same for a read without a result.</summary>
    public async ValueTask RunAsync(Action read, CallAccount? account, CancellationToken cancellation) => await RunAsync(
        () =>
        {
            read();
            return true;
        },
        account,
        cancellation);

    private async ValueTask<T> RunInTurnAsync<T>(Job<T> job, CallAccount? account, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        Add(job, account);
        using CancellationTokenRegistration givingUp = cancellation.UnsafeRegister(static (job, token) => ((Job)job!).Cancel(token), job);
        return await job.Result;
    }

    private void Add(Job job, CallAccount? account)
    {
        long dueAt = _scheduler.Clock.GetTimestamp() + Math.Min((account?.Work ?? 0) * YieldFactor, _scheduler.Clock.TimestampFrequency);
        lock (_lock)
        {
            _callers.Of(account?.Caller ?? Member).Of(account?.Connection ?? Member).Enqueue(job, dueAt);
            _waiting++;
            if (!_scheduler.HasThreads)
            {
                _scheduler.Start(name, () => Take()!.Run());
                return;
            }

            // The next step of a read that continues on one of these threads is taken by that thread, unless others wait.
            if (_waiting == 1 && t_owner == this)
                return;
            if (_idle > 0)
                Monitor.Pulse(_lock);
            if (_waiting <= _idle || _threads == threadsMax)
                return;
            _threads++;
            _scheduler.Start(name, Work);
        }
    }

    private void Work()
    {
        t_owner = this;
        while (Take() is { } job)
            job.Run();
    }

    /// <summary>Waits for the next job; null if the thread is to end.</summary>
    private Job? Take()
    {
        lock (_lock)
        {
            RoundRobin<PriorityQueue<Job, long>>? connections;
            while (!_callers.TryPeek(out connections))
            {
                _idle++;
                bool isWoken = Monitor.Wait(_lock, IdleMax);
                _idle--;
                if (isWoken || !_callers.IsEmpty)
                    continue;
                _threads--;
                return null;
            }

            connections.TryPeek(out PriorityQueue<Job, long>? jobs);
            Job job = jobs!.Dequeue();
            connections.EndTurn(isEmpty: jobs.Count == 0);
            _callers.EndTurn(connections.IsEmpty);
            _waiting--;
            return job;
        }
    }

    private abstract class Job
    {
        private int _begun;

        public abstract void Run();

        public abstract void Cancel(CancellationToken token);

        protected bool Begin() => Interlocked.Exchange(ref _begun, 1) == 0;
    }

    private sealed class Job<T>(Func<T> read, CallAccount? account, TimeProvider clock, bool onlySends) : Job
    {
        private readonly TaskCompletionSource<T> _result = new(onlySends ? TaskCreationOptions.None : TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<T> Result => _result.Task;

        public override void Run()
        {
            if (!Begin())
                return;
            long startedAt = clock.GetTimestamp();
            T found;
            try
            {
                found = read();
                account?.AddWork(clock.GetTimestamp() - startedAt);
            }
            catch (Exception failure)
            {
                _result.SetException(failure);
                return;
            }

            _result.SetResult(found);
        }

        public override void Cancel(CancellationToken token)
        {
            if (Begin())
                _result.SetCanceled(token);
        }
    }
}
