using Microsoft.Extensions.Logging;
using Tenet.Client;
using Tenet.CommandLine;

namespace Tenet.Ctl.Connection;

/// <summary>Writes the client's log lines to standard error (<c>--debug</c>).</summary>
internal sealed class DebugLog(WarningLog log) : ILogger<TenetClient>
{
    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
        log.Write(logLevel switch { LogLevel.Information => "info", LogLevel.Warning => "warn", _ => "debug" }, formatter(state, exception));
}
