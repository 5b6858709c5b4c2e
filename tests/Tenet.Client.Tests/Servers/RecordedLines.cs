using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Tenet.Client.Tests.Servers;

/// <summary>Keeps what a client logs.</summary>
internal sealed class RecordedLines : ILogger<TenetClient>
{
    public ConcurrentQueue<string> Told { get; } = [];

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
        Told.Enqueue($"{logLevel}: {formatter(state, exception)}");
}
