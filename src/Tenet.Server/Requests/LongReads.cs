using Tenet.Protocol.Calls;
using Tenet.Protocol.Errors;

namespace Tenet.Server.Requests;

/// <summary>
/// Runs long reads on a few threads of their own. On the thread pool they would delay other calls and the answers to writes. Their results
/// are encoded and compressed there too. The order depends on the time of arrival and the size, so that short reads do not wait for long
/// ones.
/// </summary>
/// <param name="threadsMax">Reads carried out at once; 0 leaves them to their callers' threads.</param>
/// <param name="clock">Tells when a read arrived.</param>
internal sealed class LongReads(int threadsMax, TimeProvider clock)
{
    /// <summary>The number of keys from which on a read is long. A shorter one takes about as long as waking another thread.</summary>
    public const long KeysMin = 2_000;

    /// <summary>The nominal size, in keys, of a read of the whole history. Such a read yields to shorter ones until it has waited for seconds.</summary>
    public const long Everything = 1_000_000;

    /// <summary>The number of reads that may wait. Further ones are refused.</summary>
    private const int WaitingMax = 16_384;

    /// <summary>The weight of one key in the queue order: about the time needed to sort it.</summary>
    private static readonly long TicksPerKey = TimeSpan.FromMicroseconds(5).Ticks;

    private readonly Lock _lock = new();
    private readonly PriorityQueue<Job, long> _waiting = new();
    private int _threads;

    /// <summary>One thread for each processor. The system's scheduler then gives long reads no more than a fair share.</summary>
    public static int DefaultThreads => Environment.ProcessorCount;

    /// <summary>Carries out a read: at once if it is short, else when it is its turn.</summary>
    /// <param name="keys">About how many keys it visits.</param>
    /// <param name="read">The read.</param>
    /// <param name="cancellation">Fires when the caller no longer waits. A read that has begun is finished.</param>
    /// <param name="onlySends">True if the caller may continue on the same thread (<see cref="CallContext.OnlySendsAnswer"/>), not on the pool.</param>
    /// <exception cref="RefusalException">Too many wait.</exception>
    public ValueTask<T> RunAsync<T>(long keys, Func<T> read, CancellationToken cancellation, bool onlySends = false) =>
        threadsMax == 0 || keys < KeysMin ? new(read()) : RunInTurnAsync(keys, read, onlySends, cancellation);

    private async ValueTask<T> RunInTurnAsync<T>(long keys, Func<T> read, bool onlySends, CancellationToken cancellation)
    {
        Job<T> job = new(read, onlySends);
        lock (_lock)
        {
            if (_waiting.Count >= WaitingMax)
                throw EtcdErrors.TooManyRequests.ToException();
            _waiting.Enqueue(job, clock.GetElapsedTime(0).Ticks + (keys * TicksPerKey));
            if (_threads < threadsMax)
            {
                _threads++;
                new Thread(Work) { IsBackground = true, Name = "tenet long reads" }.Start();
            }
        }

        using CancellationTokenRegistration givingUp = cancellation.UnsafeRegister(static (job, token) => ((Job)job!).Cancel(token), job);
        return await job.Result;
    }

    /// <summary>Runs jobs until the queue is empty.</summary>
    private void Work()
    {
        while (true)
        {
            Job? job;
            lock (_lock)
            {
                if (!_waiting.TryDequeue(out job, out _))
                {
                    _threads--;
                    return;
                }
            }

            job.Run();
        }
    }

    private abstract class Job
    {
        private int _begun;

        public abstract void Run();

        public abstract void Cancel(CancellationToken token);

        protected bool Begin() => Interlocked.Exchange(ref _begun, 1) == 0;
    }

    private sealed class Job<T>(Func<T> read, bool onlySends) : Job
    {
        private readonly TaskCompletionSource<T> _result = new(onlySends ? TaskCreationOptions.None : TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<T> Result => _result.Task;

        public override void Run()
        {
            if (!Begin())
                return;
            T found;
            try
            {
                found = read();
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
