using System.Buffers;
using System.Text;
using Tenet.Foundation.Logging;

namespace Tenet.App.Logging;

/// <summary>
/// The log of the process. Complete lines go to all outputs in the order in which they were written. Failures of an output are ignored: a
/// full disk for logs must not stop the member.
/// </summary>
internal sealed class ProcessLog : ILog, IDisposable
{
    private readonly Lock _lock = new();
    private readonly ArrayBufferWriter<byte> _line = new(512);
    private readonly LogSampler _sampler = new();
    private readonly LogLevel _least;
    private readonly TimeProvider _time;
    private readonly IReadOnlyList<(Stream Output, LogFormat Format)> _outputs;

    public ProcessLog(LogLevel least, IReadOnlyList<(Stream Output, LogFormat Format)> outputs, TimeProvider time)
    {
        _least = least;
        _outputs = outputs;
        _time = time;
    }

    public bool IsEnabled(LogLevel level) => level >= _least;

    public void Write(LogLevel level, string? logger, string message, ReadOnlySpan<LogField> fields)
    {
        if (!IsEnabled(level))
            return;
        DateTimeOffset now = _time.GetLocalNow();
        string? caller = null;
        lock (_lock)
        {
            if (!_sampler.Passes(now.ToUnixTimeSeconds(), level, message))
                return;
            foreach ((Stream output, LogFormat format) in _outputs)
            {
                if (format != LogFormat.Terminal)
                    caller ??= Caller.Find();
                _line.ResetWrittenCount();
                LogLine.Write(_line, format, now, level, logger, caller ?? "", message, fields);
                TryWrite(output, _line.WrittenSpan);
            }
        }
    }

    /// <summary>Writes a text between the lines, only where a person reads them.</summary>
    public void ShowAtTerminal(string text)
    {
        lock (_lock)
        {
            if (_outputs.FirstOrDefault(static each => each.Format == LogFormat.Terminal).Output is { } terminal)
                TryWrite(terminal, Encoding.UTF8.GetBytes(text));
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            foreach ((Stream output, _) in _outputs)
                output.Dispose();
        }
    }

    private static void TryWrite(Stream output, ReadOnlySpan<byte> line)
    {
        try
        {
            output.Write(line);
            output.Flush();
        }
        catch (IOException)
        {
            // There is no other place to report this.
        }
    }
}
