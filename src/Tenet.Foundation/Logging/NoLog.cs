namespace Tenet.Foundation.Logging;

/// <summary>A log that drops all lines.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class NoLog : ILog
{
    /// <summary>The one instance; it holds no state.</summary>
    public static NoLog Instance { get; } = new();

    private NoLog()
    {
    }

    /// <inheritdoc/>
    public bool IsEnabled(LogLevel level) => false;

    /// <inheritdoc/>
    public void Write(LogLevel level, string? logger, string message, ReadOnlySpan<LogField> fields)
    {
        // The line is dropped.
    }
}
