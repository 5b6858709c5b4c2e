using System.Collections.Concurrent;
using Tenet.Foundation.Logging;

namespace Tenet.TestSupport;

/// <summary>Keeps what is logged, and lets a test wait for a line.</summary>
internal sealed class RecordingLog(LogLevel least = LogLevel.Debug) : ILog
{
    public ConcurrentQueue<LogEntry> Entries { get; } = new();

    /// <summary>The entries as text: level, message, then each field as <c>name=value</c>.</summary>
    public IReadOnlyList<string> Lines => [.. Entries.Select(static entry => entry.ToString())];

    /// <summary>Called with each message, on the thread that logs it.</summary>
    public Action<string>? BeforeWrite { get; set; }

    public bool IsEnabled(LogLevel level) => level >= least;

    public void Write(LogLevel level, string? logger, string message, ReadOnlySpan<LogField> fields)
    {
        BeforeWrite?.Invoke(message);
        if (IsEnabled(level))
            Entries.Enqueue(new LogEntry(level, message, fields.ToArray()));
    }

    /// <summary>Whether an entry has exactly this message.</summary>
    public bool Has(string message) => Entries.Any(entry => entry.Message == message);

    /// <summary>Waits for a line that contains this.</summary>
    public async Task<string> LineAsync(string part)
    {
        string? Find() => Lines.FirstOrDefault(line => line.Contains(part, StringComparison.Ordinal));
        try
        {
            await Eventually.TrueAsync($"'{part}' is logged", () => Find() is not null);
        }
        catch (TimeoutException)
        {
            Assert.Fail($"'{part}' was not logged, but:\n{string.Join('\n', Lines)}");
        }

        return Find()!;
    }
}

/// <summary>One line of a log.</summary>
internal sealed record LogEntry(LogLevel Level, string Message, LogField[] Fields)
{
    public override string ToString() => string.Join(' ', [$"{Level} {Message}", .. Fields.Select(static field => $"{field.Name}={Text(field.Value)}")]);

    private static object? Text(object? value) => value switch
    {
        Exception failure => failure.Message,
        IEnumerable<string> texts => string.Join(',', texts),
        _ => value,
    };
}
