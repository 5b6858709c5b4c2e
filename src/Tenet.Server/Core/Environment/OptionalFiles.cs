using Tenet.Foundation.Guests;

namespace Tenet.Server;

/// <summary>
/// Writes the files that a member can serve without: the journal, the times of revisions, a standby's note and the mark of the heap's share. One write
/// runs at a time, on a thread that does nothing else. So one that hangs holds up neither a loop nor a stop.
/// </summary>
/// <param name="hasThread">False if the caller runs the member's turns. Then each write is made at once.</param>
internal sealed class OptionalFiles(bool hasThread)
{
    private readonly HostCalls _writes = new(new SinkHealth(Sink.Journal));
    private volatile bool _isClosed;

    /// <summary>Knows only of writes that hang. Failures go to whoever has asked.</summary>
    public SinkHealth Health => _writes.Health;

    /// <summary>Queues a write. The queue is bounded only because each caller awaits its last one.</summary>
    public Task WriteAsync(Action write)
    {
        TaskCompletionSource written = new();
        Post(() => Run(write, written));
        return written.Task;
    }

    /// <summary>Makes a write that should come before what the caller does next. It waits two seconds at most, and leaves it out if an earlier one hangs.</summary>
    /// <param name="write">It handles its own failures.</param>
    /// <param name="cancellation">Ends the wait. The write is still made.</param>
    public void WriteFirst(Action write, CancellationToken cancellation)
    {
        if (Health.Hangs)
            return;
        Post(write);
        _writes.Flush(cancellation);
    }

    /// <summary>Gives the waiting writes their time. No later one begins, because the directory may be another member's by then.</summary>
    public void Close()
    {
        HostCalls.Flush(_writes);
        _isClosed = true;
    }

    private void Run(Action write, TaskCompletionSource written)
    {
        try
        {
            write();
            written.SetResult();
        }
        catch (Exception failure) when (Guard.Catches(failure))
        {
            // The runtime has other types for some refusals of the system, and those would stop the member. A simulation should see them.
            written.SetException(hasThread ? new IOException(failure.Message, failure) : failure);
        }
    }

    private void Post(Action write)
    {
        if (!hasThread)
        {
            write();
            return;
        }

        _writes.Post(
            () =>
            {
                if (!_isClosed)
                    write();
            },
            bytes: 0);
    }
}
