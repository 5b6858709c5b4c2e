namespace Tenet.Foundation.Guests;

/// <summary>
/// Calls the host's code in order, on a thread that does nothing else. A call that throws is lost. While one does not return, later ones wait in a
/// bounded queue, and then are lost too. The thread exists only while there are calls.
/// </summary>
/// <param name="name">The thread's name.</param>
/// <param name="gatherTime">How long the thread lets further calls gather. To wake it for each one would cost more than the call.</param>
internal sealed class HostCalls(string name, TimeSpan gatherTime = default)
{
    /// <summary>About the memory of a waiting call with a few arguments.</summary>
    public const int CallBytes = 128;

    private const long BytesMax = 2 << 20;

    /// <summary>The longest time for which the host's code delays a start, a stop or the report of a failure.</summary>
    private static readonly TimeSpan FlushMax = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan IdleMax = TimeSpan.FromSeconds(5);

    // An object, because the thread waits on it.
    private readonly object _lock = new();
    private readonly Queue<(Action Call, long Bytes)> _waiting = new();
    private long _bytes;
    private long _lost;
    private bool _hasThread;
    private bool _isIdle;
    private Task? _overdue;

    /// <summary>For the listeners of meters, which belong to the process.</summary>
    public static HostCalls Meters { get; } = new("tenet meters", TimeSpan.FromMilliseconds(10));

    /// <summary>For the listeners of activity sources, which belong to the process.</summary>
    public static HostCalls Traces { get; } = new("tenet traces", TimeSpan.FromMilliseconds(10));

    /// <summary>The number of calls so far that threw, or found the queue full.</summary>
    public long Lost => Interlocked.Read(ref _lost);

    /// <summary>True while calls only wait, because the host is not built yet.</summary>
    public bool IsHeld
    {
        get;
        set
        {
            lock (_lock)
            {
                field = value;
                WakeNeedsLock();
            }
        }
    }

    /// <summary>Queues a call. It never waits for the host.</summary>
    /// <param name="call">The call.</param>
    /// <param name="bytes">The memory that it keeps alive; 0 for a rare call that must not be lost.</param>
    public void Post(Action call, long bytes = CallBytes)
    {
        lock (_lock)
        {
            if (bytes > 0 && _bytes >= BytesMax)
            {
                Interlocked.Increment(ref _lost);
                return;
            }

            _waiting.Enqueue((call, bytes));
            _bytes += bytes;
            WakeNeedsLock();
        }
    }

    /// <summary>Waits until the earlier calls are made, for a limited time. After a wait in vain, none waits until the host has caught up.</summary>
    public async Task FlushAsync()
    {
        TaskCompletionSource done = new(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_lock)
        {
            if (!_hasThread || _overdue is { IsCompleted: false })
                return;
            _waiting.Enqueue((done.SetResult, 0));
            Monitor.Pulse(_lock);
        }

        await done.Task.WaitAsync(FlushMax).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_lock)
            _overdue = done.Task;
    }

    private void WakeNeedsLock()
    {
        if (_isIdle)
            Monitor.Pulse(_lock);
        if (_hasThread || IsHeld || _waiting.Count == 0)
            return;
        try
        {
            Guard.Start(name, Work, _ => Volatile.Write(ref _hasThread, false));
            _hasThread = true;
        }
        catch (OutOfMemoryException)
        {
            // The process has no thread to spare. The next call tries again.
        }
    }

    private void Work()
    {
        while (Take() is { } call)
        {
            try
            {
                call();
            }
            catch (Exception)
            {
                Interlocked.Increment(ref _lost);
            }
        }
    }

    /// <summary>Waits for the next call; null if the thread is to end.</summary>
    private Action? Take()
    {
        lock (_lock)
        {
            if (_waiting.Count == 0)
                Monitor.Wait(_lock, gatherTime);
            _isIdle = _waiting.Count == 0;
            if (_isIdle)
                Monitor.Wait(_lock, IdleMax);
            _isIdle = false;
            _hasThread = _waiting.TryDequeue(out (Action Call, long Bytes) next);
            _bytes -= next.Bytes;
            return next.Call;
        }
    }
}
