using System.Collections;
using System.Globalization;
using System.Text;
using Microsoft.Extensions.Logging;
using Tenet.Foundation.Logging;
using LogLevel = Tenet.Foundation.Logging.LogLevel;
using TargetLevel = Microsoft.Extensions.Logging.LogLevel;

namespace Tenet.Hosting;

/// <summary>
/// Passes a member's log lines to .NET logging, with fields as named values. Lines of a named logger (<c>raft</c>) get their own category
/// below the member's.
/// </summary>
/// <param name="loggers">Creates the loggers.</param>
/// <param name="category">The category of lines without a logger name.</param>
public sealed class LoggerLog(ILoggerFactory loggers, string category = "Tenet") : ILog
{
    private readonly ILogger _own = loggers.CreateLogger(category);

    /// <inheritdoc/>
    public bool IsEnabled(LogLevel level) => _own.IsEnabled(Target(level));

    /// <inheritdoc/>
    public void Write(LogLevel level, string? logger, string message, ReadOnlySpan<LogField> fields)
    {
        // The factory caches its loggers.
        ILogger target = logger is null ? _own : loggers.CreateLogger($"{category}.{logger}");
        if (!target.IsEnabled(Target(level)))
            return;
        Line line = new(message, fields.ToArray());
        target.Log(Target(level), default, line, line.Failure, static (written, _) => written.ToString());
    }

    private static TargetLevel Target(LogLevel level) => level switch
    {
        LogLevel.Debug => TargetLevel.Debug,
        LogLevel.Info => TargetLevel.Information,
        LogLevel.Warn => TargetLevel.Warning,
        LogLevel.Error => TargetLevel.Error,
        _ => TargetLevel.Critical,
    };

    /// <summary>A log line for .NET loggers: its named values, and its text.</summary>
    private sealed class Line(string message, LogField[] fields) : IReadOnlyList<KeyValuePair<string, object?>>
    {
        public Exception? Failure
        {
            get
            {
                foreach (LogField named in fields)
                {
                    if (named.Value is Exception failure)
                        return failure;
                }

                return null;
            }
        }

        public int Count => fields.Length + 1;

        public KeyValuePair<string, object?> this[int index] =>
            index < fields.Length ? new(fields[index].Name, fields[index].Value) : new("{OriginalFormat}", message);

        public IEnumerator<KeyValuePair<string, object?>> GetEnumerator()
        {
            for (int i = 0; i < Count; i++)
                yield return this[i];
        }

        IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

        public override string ToString()
        {
            StringBuilder text = new(message);
            foreach (LogField named in fields)
                text.Append(CultureInfo.InvariantCulture, $" {named.Name}={Text(named.Value)}");
            return Printable(text.ToString());
        }

        /// <summary>Keys and names are the users' text, and must not steer a terminal or begin a line.</summary>
        private static string Printable(string text) =>
            text.Any(char.IsControl) ? string.Concat(text.Select(static one => char.IsControl(one) ? $"\\x{(int)one:x2}" : $"{one}")) : text;

        private static object? Text(object? value) => value switch
        {
            Exception failure => failure.Message,
            IEnumerable<string> texts => $"[{string.Join(',', texts)}]",
            _ => value,
        };
    }
}
