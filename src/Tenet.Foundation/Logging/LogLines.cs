namespace Tenet.Foundation.Logging;

/// <summary>Short forms of <see cref="ILog.Write"/>. Write fields as <c>new("name", value)</c>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class LogLines
{
    /// <summary>Writes a line with level <see cref="LogLevel.Debug"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static void Debug(this ILog log, string message, params ReadOnlySpan<LogField> fields) => log.Write(LogLevel.Debug, null, message, fields);

    /// <summary>Writes a line with level <see cref="LogLevel.Info"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static void Info(this ILog log, string message, params ReadOnlySpan<LogField> fields) => log.Write(LogLevel.Info, null, message, fields);

    /// <summary>Writes a line with level <see cref="LogLevel.Warn"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static void Warn(this ILog log, string message, params ReadOnlySpan<LogField> fields) => log.Write(LogLevel.Warn, null, message, fields);

    /// <summary>Writes a line with level <see cref="LogLevel.Error"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static void Error(this ILog log, string message, params ReadOnlySpan<LogField> fields) => log.Write(LogLevel.Error, null, message, fields);

    /// <summary>Writes a line with level <see cref="LogLevel.Panic"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static void Panic(this ILog log, string message, params ReadOnlySpan<LogField> fields) => log.Write(LogLevel.Panic, null, message, fields);

    /// <summary>Writes a line with level <see cref="LogLevel.Fatal"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static void Fatal(this ILog log, string message, params ReadOnlySpan<LogField> fields) => log.Write(LogLevel.Fatal, null, message, fields);
}
