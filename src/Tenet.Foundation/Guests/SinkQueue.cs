namespace Tenet.Foundation.Guests;

/// <summary>
/// Feeds a <see cref="Sink"/> in order, on a thread that does nothing else. While a write does not return, later items wait in bounded memory. Those that
/// find it full, and those whose write throws, are dropped and counted. The thread exists only while there are items.
/// </summary>
internal abstract class SinkQueue<T>(SinkHealth health)
{
    /// <summary>About the memory of a waiting item with a few arguments.</summary>
    public const int ItemBytes = 128;

    private const long BytesMax = 2 << 20;

    /// <summary>What <see cref="DropBacklog"/> keeps: the last words before an end, and no more than a slow reader takes in time.</summary>
    private const long LastBytes = 16 << 10;

    /// <summary>The thread lets items gather for so long. To wake it for each one would cost more than the item.</summary>
    private const int GatherMilliseconds = 10;

    private const int IdleMillisecondsMax = 5_000;

    /// <summary>A sink is behind if its queue has not been empty for so long.</summary>
    private const int BehindMilliseconds = 1_000;

    /// <summary>The longest time for which a sink delays a start, a stop or the report of a failure.</summary>
    private static readonly TimeSpan FlushMax = TimeSpan.FromSeconds(2);

    // An object, because the thread waits on it.
    private readonly object _lock = new();
    private readonly Queue<Waiting> _waiting = new();
    private readonly List<T> _batch = [];
    private long _bytes;
    private long _emptyAt;
    private bool _hasThread;
    private bool _isIdle;
    private Task? _overdue;
    private (long Dropped, long At) _told;

    public SinkHealth Health => health;

    /// <summary>True while items only wait, because the host is not built yet.</summary>
    public bool IsHeld
    {
        get;
        set
        {
            lock (_lock)
            {
                field = value;
                _emptyAt = Environment.TickCount64;
                WakeNeedsLock();
            }
        }
    }

    /// <summary>One write takes items up to this size together, and at least one.</summary>
    protected virtual long BatchBytes => 0;

    /// <summary>Queues an item. It never waits for the sink.</summary>
    /// <param name="item">The item.</param>
    /// <param name="bytes">The memory that it keeps alive; 0 for a rare item that must not be dropped.</param>
    public void Post(T item, long bytes = ItemBytes)
    {
        lock (_lock)
        {
            if (bytes > 0 && _bytes >= BytesMax)
            {
                health.Drop(1);
                return;
            }

            if (_waiting.Count == 0)
                _emptyAt = Environment.TickCount64;
            _waiting.Enqueue(new Waiting(item, bytes, Flushed: null));
            _bytes += bytes;
            WakeNeedsLock();
        }
    }

    /// <summary>Before an end: if the sink is behind, the oldest items go, so that the last ones get out in time.</summary>
    public void DropBacklog()
    {
        lock (_lock)
        {
            if (IsHeld || Environment.TickCount64 - _emptyAt < BehindMilliseconds)
                return;
            _overdue = null;
            for (int left = _waiting.Count; left > 0; left--)
            {
                Waiting next = _waiting.Dequeue();
                if (next.Bytes == 0 || _bytes <= LastBytes)
                {
                    _waiting.Enqueue(next);
                    continue;
                }

                _bytes -= next.Bytes;
                health.Drop(1);
            }
        }
    }

    /// <summary>Waits until the earlier items are written, for a limited time. After a wait in vain, none waits until the sink has caught up.</summary>
    public async Task FlushAsync()
    {
        if (BeginFlush() is not { } flushed)
            return;
        await flushed.WaitAsync(FlushMax).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        EndFlush(flushed);
    }

    /// <summary>As <see cref="FlushAsync"/>, for all queues within one limit, and without the thread pool.</summary>
    public static void Flush(params IReadOnlyList<SinkQueue<T>> queues)
    {
        Task[] flushes = [.. queues.Select(static queue => queue.BeginFlush() ?? Task.CompletedTask)];
        Task.WaitAll(flushes, FlushMax);
        foreach ((SinkQueue<T> queue, Task flushed) in queues.Zip(flushes))
            queue.EndFlush(flushed);
    }

    /// <summary>As <see cref="FlushAsync"/>, without the thread pool. A cancellation only ends the wait.</summary>
    public void Flush(CancellationToken cancellation)
    {
        if (BeginFlush() is not { } flushed)
            return;
        try
        {
            flushed.Wait(FlushMax, cancellation);
            EndFlush(flushed);
        }
        catch (OperationCanceledException)
        {
            // The sink has not had its time, so it is not overdue.
        }
    }

    /// <summary>Writes to the sink. It may hang or throw.</summary>
    protected abstract void Write(List<T> batch);

    /// <summary>Tells a sink that takes items again how many it has missed.</summary>
    protected virtual void WriteGap(long dropped)
    {
        // Only a log has a place for that.
    }

    private Task? BeginFlush()
    {
        TaskCompletionSource flushed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_lock)
        {
            if (!_hasThread || _overdue is { IsCompleted: false })
                return null;
            _waiting.Enqueue(new Waiting(default!, Bytes: 0, flushed));
            Monitor.Pulse(_lock);
            return flushed.Task;
        }
    }

    private void EndFlush(Task flushed)
    {
        lock (_lock)
            _overdue = flushed.IsCompleted ? _overdue : flushed;
    }

    private void WakeNeedsLock()
    {
        if (_isIdle)
            Monitor.Pulse(_lock);
        if (_hasThread || IsHeld || _waiting.Count == 0)
            return;
        try
        {
            Guard.Start(health.Sink.Thread, Work, _ => Volatile.Write(ref _hasThread, false));
            _hasThread = true;
        }
        catch (OutOfMemoryException)
        {
            // The process has no thread to spare. The next item tries again.
        }
    }

    private void Work()
    {
        while (Take(out bool isLast, out TaskCompletionSource? flushed))
        {
            if (_batch.Count > 0)
                WriteBatch(isLast);
            flushed?.SetResult();
        }
    }

    private void WriteBatch(bool isLast)
    {
        int unwritten = _batch.Count;
        health.BeginWrite();
        try
        {
            Write(_batch);
            unwritten = 0;
            TellGap(isLast);
            health.EndWrite(problem: null);
        }
        catch (Exception failure)
        {
            health.Drop(unwritten);
            health.EndWrite(failure.Message);
        }
    }

    /// <summary>A sink that stays too slow is told only now and then, because that takes its time too.</summary>
    private void TellGap(bool isLast)
    {
        (long dropped, long now) = (health.Dropped, Environment.TickCount64);
        if (dropped == _told.Dropped || (!isLast && now - _told.At < BehindMilliseconds))
            return;
        WriteGap(dropped - _told.Dropped);
        _told = (dropped, now);
    }

    /// <summary>Waits for the next batch, which ends at a flush.</summary>
    /// <returns>False if the thread is to end.</returns>
    private bool Take(out bool isLast, out TaskCompletionSource? flushed)
    {
        _batch.Clear();
        lock (_lock)
        {
            if (_waiting.Count == 0)
                Monitor.Wait(_lock, GatherMilliseconds);
            _isIdle = _waiting.Count == 0;
            if (_isIdle)
                Monitor.Wait(_lock, IdleMillisecondsMax);
            _isIdle = false;
            _hasThread = _waiting.Count > 0;
            for (long bytes = 0; _waiting.TryPeek(out Waiting next) && next.Flushed is null && (_batch.Count == 0 || bytes + next.Bytes < BatchBytes); bytes += next.Bytes)
            {
                _batch.Add(_waiting.Dequeue().Item);
                _bytes -= next.Bytes;
            }

            flushed = _waiting.TryPeek(out Waiting mark) && mark.Flushed is not null ? _waiting.Dequeue().Flushed : null;
            isLast = _waiting.Count == 0 || flushed is not null;
            return _hasThread;
        }
    }

    private readonly record struct Waiting(T Item, long Bytes, TaskCompletionSource? Flushed);
}
