namespace Tenet.Archive;

/// <summary>One try of a request. It ends when the caller cancels, or when nothing has moved for its time limit.</summary>
internal sealed class Attempt : IDisposable
{
    // The AWS SDK hands nothing of a call to the HTTP handler, which is where progress is seen.
    private static readonly AsyncLocal<Attempt?> Running = new();

    private readonly CancellationTokenSource _end;
    private readonly TimeSpan _silence;
    private TimeSpan _allowed;

    private Attempt(TimeSpan silence, bool streams, CancellationToken cancellation)
    {
        _end = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        _silence = silence;
        Token = _end.Token;
        Streams = streams;
        Moved();
    }

    public static Attempt? Current => Running.Value;

    /// <summary>Is cancelled when the attempt is given up.</summary>
    public CancellationToken Token { get; }

    /// <summary>True if the caller reads the content of a successful answer, after the attempt is over.</summary>
    public bool Streams { get; }

    /// <summary>Makes a call.</summary>
    /// <exception cref="TimeoutException">Nothing has moved for <paramref name="silence"/>.</exception>
    public static async Task<T> RunAsync<T>(Func<CancellationToken, Task<T>> call, TimeSpan silence, bool streams, CancellationToken cancellation)
    {
        using Attempt attempt = new(silence, streams, cancellation);
        CancellationToken end = attempt.Token;
        Running.Value = attempt;
        try
        {
            // The AWS SDK does not look at the token while it gets credentials, so the call is not waited for once it has been cancelled.
            return await Task.Run(() => call(end), end).WaitAsync(end).ConfigureAwait(false);
        }
        catch (Exception) when (end.IsCancellationRequested)
        {
            cancellation.ThrowIfCancellationRequested();
            throw Silent(attempt._allowed);
        }
    }

    public static TimeoutException Silent(TimeSpan time) => new($"nothing was sent or received for {time.TotalSeconds:0.#} s");

    /// <summary>Starts the time limit again, and adds to it for this once.</summary>
    public void Moved(TimeSpan more = default) => _end.CancelAfter(_allowed = _silence + more);

    public void Dispose() => _end.Dispose();
}
