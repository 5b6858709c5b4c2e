using Microsoft.Extensions.Logging;
using Tenet.Foundation.Logging;
using KestrelLevel = Microsoft.Extensions.Logging.LogLevel;

namespace Tenet.Transport;

/// <summary>
/// Passes on serious log lines of Kestrel. Lines about faulty clients (malformed requests, resets) are dropped, as in etcd.
/// </summary>
/// <param name="log">Receives the lines.</param>
/// <param name="door">A prefix for each line, which names the listener.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class KestrelLog(ILog log, string door) : ILoggerFactory, ILogger
{
    /// <inheritdoc/>
    public ILogger CreateLogger(string categoryName) => this;

    /// <inheritdoc/>
    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException("the log has one sink");

    /// <inheritdoc/>
    public void Dispose()
    {
        // There is nothing to dispose.
    }

    /// <inheritdoc/>
    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    /// <inheritdoc/>
    public bool IsEnabled(KestrelLevel logLevel) => logLevel is KestrelLevel.Error or KestrelLevel.Critical;

    /// <inheritdoc/>
    public void Log<TState>(KestrelLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (IsEnabled(logLevel))
            log.Warn($"{door}: {formatter(state, exception)}", new LogField("error", exception));
    }
}
