namespace Tenet.Client.Calls.Http2;

/// <summary>
/// The open connections of a channel's HttpClient, and when their server last sent anything. HttpClient tells neither, and disposing it
/// leaves connections with open streams running.
/// </summary>
internal sealed class ChannelConnections(TimeProvider time) : IDisposable
{
    private readonly Lock _lock = new();
    private readonly CancellationTokenSource _disposed = new();
    private volatile GreetedConnection[] _open = [];
    private CancellationTokenSource _nextGreeting = new();
    private long _lastHeard = long.MinValue / 2;

    public bool IsConnected => _open.Length > 0;

    /// <summary>When bytes last arrived, in <see cref="ClockReading.Milliseconds"/>.</summary>
    public long LastHeard => Volatile.Read(ref _lastHeard);

    /// <summary>When the newest connection was opened.</summary>
    public long ConnectedAt { get; private set; }

    /// <summary>Cancelled when the next connection is open, before it can carry a request.</summary>
    public CancellationToken NextGreeting => Volatile.Read(ref _nextGreeting).Token;

    public CancellationToken Disposed => _disposed.Token;

    public void Heard() => Volatile.Write(ref _lastHeard, time.Milliseconds());

    public void Add(GreetedConnection connection)
    {
        Heard();
        ConnectedAt = LastHeard;
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_disposed.IsCancellationRequested, this);
            _open = [.. _open, connection];
        }

        Interlocked.Exchange(ref _nextGreeting, new()).Cancel();
    }

    public void Remove(GreetedConnection connection)
    {
        lock (_lock)
            _open = [.. _open.Where(other => other != connection)];
    }

    public void Abort(IOException reason)
    {
        foreach (GreetedConnection connection in _open)
            connection.Abort(reason);
    }

    public void Dispose()
    {
        lock (_lock)
            _ = _disposed.CancelAsync();
        Abort(new IOException("the channel was disposed"));
    }
}
