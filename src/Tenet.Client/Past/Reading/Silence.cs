namespace Tenet.Client.Past.Reading;

/// <summary>Ends a stream whose member sends nothing for as long as a call may take. The stream as a whole may take any time.</summary>
internal sealed class Silence : IAsyncDisposable
{
    private readonly TimeSpan _timeout;
    private readonly CancellationTokenSource _source;
    private readonly ITimer _timer;

    public Silence(ClusterLink link)
    {
        _timeout = link.Bounded.Timeout ?? Timeout.InfiniteTimeSpan;
        _source = CancellationTokenSource.CreateLinkedTokenSource(link.Cancellation);
        _timer = link.Time.CreateTimer(static source => ((CancellationTokenSource)source!).Cancel(), _source, _timeout, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Is also cancelled with the link.</summary>
    public CancellationToken Token => _source.Token;

    public void Restart() => _timer.Change(_timeout, Timeout.InfiniteTimeSpan);

    public void Allow() => _timer.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);

    /// <summary>Waits for a callback that is running, which needs the source.</summary>
    public async ValueTask DisposeAsync()
    {
        await _timer.DisposeAsync();
        _source.Dispose();
    }
}
