using Tenet.Foundation.Guests;
using Tenet.Foundation.Logging;

namespace Tenet.Transport.Tls;

/// <summary>
/// Starts handshakes one after another. Each start is an item at the end of the thread pool's queue, and its signature is computed in that item.
/// So calls, and the handshakes that have begun, go before the next one. A handshake that waits for its client holds no thread.
/// </summary>
/// <remarks>No other lock is taken under <c>_lock</c>.</remarks>
internal sealed class HandshakeQueue(TimeProvider clock, ILog log) : IThreadPoolWorkItem
{
    /// <summary>The turns at a time. A handshake has 55 to 100 KB until it ends.</summary>
    public const int TurnsMax = 128;

    /// <summary>A handshake that takes longer goes on, but no longer keeps others waiting.</summary>
    public static readonly TimeSpan TurnTime = TimeSpan.FromSeconds(1);

    /// <summary>gRPC gives up after 20 s, so a later handshake would probably be wasted.</summary>
    public static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(15);

    private const int QueueLengthMax = 16_384;

    private static readonly int StartersMax = Math.Max(1, Environment.ProcessorCount / 2);

    private readonly Lock _lock = new();
    private readonly Dictionary<int, Queue<Waiter>> _queues = [];

    /// <summary>The queues that are not empty, in the order of their turns.</summary>
    private readonly Queue<Queue<Waiter>> _round = new();
    private int _turns;
    private int _starters;

    /// <summary>Waits for a turn, which the caller disposes after its handshake; null if too many wait or the wait was too long.</summary>
    public Task<IDisposable?> WaitAsync(int queueNumber)
    {
        lock (_lock)
        {
            if (!_queues.TryGetValue(queueNumber, out Queue<Waiter>? queue))
                _queues[queueNumber] = queue = new Queue<Waiter>();
            if (queue.Count == QueueLengthMax)
                return Task.FromResult<IDisposable?>(null);
            if (queue.Count == 0)
                _round.Enqueue(queue);
            Waiter waiter = new(clock.GetTimestamp());
            queue.Enqueue(waiter);
            ScheduleNeedsLock();
            return waiter.Task;
        }
    }

    void IThreadPoolWorkItem.Execute()
    {
        if (TakeNext() is { } next)
            Start(next);
        lock (_lock)
        {
            _starters--;
            ScheduleNeedsLock();
        }
    }

    private void Start(Waiter waiter)
    {
        Turn? turn = null;
        try
        {
            if (clock.GetElapsedTime(waiter.Since) <= WaitMax)
                turn = new Turn(this, clock, log);
        }
        catch (OutOfMemoryException failure) when (Guard.Catches(failure))
        {
            // The client is turned away. An exception from a work item would end the host's process.
        }

        if (turn is null)
            EndTurn();
        waiter.SetResult(turn);
    }

    private Waiter? TakeNext()
    {
        lock (_lock)
        {
            if (_turns == TurnsMax || !_round.TryDequeue(out Queue<Waiter>? queue))
                return null;
            Waiter next = queue.Dequeue();
            if (queue.Count > 0)
                _round.Enqueue(queue);
            _turns++;
            ScheduleNeedsLock();
            return next;
        }
    }

    private void EndTurn()
    {
        lock (_lock)
        {
            _turns--;
            ScheduleNeedsLock();
        }
    }

    private void ScheduleNeedsLock()
    {
        if (_round.Count == 0 || _turns == TurnsMax || _starters == StartersMax)
            return;
        _starters++;
        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    /// <summary>Its continuation runs on the thread that completes it.</summary>
    private sealed class Waiter(long since) : TaskCompletionSource<IDisposable?>
    {
        public long Since => since;
    }

    private sealed class Turn : IDisposable
    {
        private readonly ITimer _timer;
        private HandshakeQueue? _owner;

        public Turn(HandshakeQueue owner, TimeProvider clock, ILog log)
        {
            _owner = owner;
            _timer = Guard.Timer(clock, End, TurnTime, Timeout.InfiniteTimeSpan, log);
        }

        public void Dispose()
        {
            _timer.Dispose();
            End();
        }

        private void End() => Interlocked.Exchange(ref _owner, null)?.EndTurn();
    }
}
