namespace Tenet.Client.Calls.Http2;

/// <summary>
/// Opens a <see cref="UnaryConnection"/> for a client that makes many calls, and again after it has ended. Until it is open, and whenever it cannot be
/// opened, calls go through HttpClient, which also reports the errors.
/// </summary>
internal sealed class DirectConnection(Dialer dialer, ChannelOptions options, Action heard) : IDisposable
{
    /// <summary>A program that makes fewer calls has no use for a second connection.</summary>
    private const int CallsBefore = 100;

    private volatile UnaryConnection? _connection;
    private volatile bool _isDisposed;
    private int _calls;

    public bool IsOpen => _connection is { IsOpen: true };

    /// <summary>The connection, if it is open.</summary>
    public UnaryConnection? Get()
    {
        if (_connection is { IsOpen: true } open)
            return open;
        if (dialer.HasConnected && Interlocked.Increment(ref _calls) == CallsBefore)
            new Thread(() => _ = RunAsync()) { IsBackground = true, Name = "Tenet.Client" }.UnsafeStart();
        return null;
    }

    public void Abort(IOException reason) => _connection?.Abort(reason);

    public void Dispose()
    {
        _isDisposed = true;
        _connection?.Dispose();
    }

    private async Task RunAsync()
    {
        Stream? stream = null;
        using CancellationTokenSource limit = new(options.DialTimeout, options.Time);
        try
        {
            stream = await dialer.ConnectAgainAsync(limit.Token).ConfigureAwait(false);
            UnaryConnection connection = new(stream, options, dialer.CanBlock && options.InlineContinuations, opened =>
            {
#pragma warning disable RS0030 // Stops the timer; starts none.
                limit.CancelAfter(Timeout.InfiniteTimeSpan);
#pragma warning restore RS0030
                _connection = opened;

                // Reset here too: if a caller blocks this thread forever, the finally block below never runs.
                Volatile.Write(ref _calls, 0);
                if (_isDisposed)
                    opened.Dispose();
            });
            connection.Heard = heard;
            using (limit.Token.UnsafeRegister(static connection => ((UnaryConnection)connection!).Dispose(), connection))
                await connection.RunAsync().ConfigureAwait(false);
        }
        catch (Exception)
        {
            // The next attempt follows after another CallsBefore calls.
            stream?.Dispose();
        }
        finally
        {
            Volatile.Write(ref _calls, 0);
        }
    }
}
