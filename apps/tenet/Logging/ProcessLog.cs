using System.Buffers;
using System.Text;
using Tenet.Foundation.Guests;
using Tenet.Foundation.Logging;

namespace Tenet.App.Logging;

/// <summary>The log of the process. The writer formats a line, and queues it for each output. All get their lines in the same order.</summary>
internal sealed class ProcessLog(LogLevel least, IReadOnlyList<LogOutput> outputs, TimeProvider time) : IQueuedLog, IDisposable
{
    private readonly Lock _lock = new();
    private readonly ArrayBufferWriter<byte> _line = new(512);
    private readonly LogSampler _sampler = new();

    public IEnumerable<SinkHealth> Outputs => outputs.Select(static output => output.Health);

    public bool IsEnabled(LogLevel level) => level >= least;

    public void Write(LogLevel level, string? logger, string message, ReadOnlySpan<LogField> fields)
    {
        if (!IsEnabled(level))
            return;
        bool isEnd = level >= LogLevel.Panic;
        if (isEnd)
            DropBacklog();
        DateTimeOffset now = time.GetLocalNow();
        string? caller = null;
        lock (_lock)
        {
            if (!_sampler.Passes(now.ToUnixTimeSeconds(), level, message))
                return;
            foreach (LogOutput output in outputs)
            {
                if (output.Format != LogFormat.Terminal)
                    caller ??= Caller.Find();
                _line.ResetWrittenCount();
                LogLine.Write(_line, output.Format, now, level, logger, caller ?? "", message, fields);
                output.Post(_line.WrittenSpan.ToArray(), isEnd ? 0 : _line.WrittenCount);
            }
        }
    }

    /// <summary>Writes a text between the lines, only where a person reads them.</summary>
    public void ShowAtTerminal(string text) => outputs.FirstOrDefault(static each => each.Format == LogFormat.Terminal)?.Post(Encoding.UTF8.GetBytes(text), text.Length);

    /// <inheritdoc cref="SinkQueue{T}.DropBacklog"/>
    public void DropBacklog()
    {
        foreach (LogOutput output in outputs)
            output.DropBacklog();
    }

    public Task FlushAsync() => Task.WhenAll(outputs.Select(static output => output.FlushAsync()));

    /// <inheritdoc cref="SinkQueue{T}.Flush(IReadOnlyList{SinkQueue{T}})"/>
    public void Flush() => LogOutput.Flush(outputs);

    public void Dispose()
    {
        Flush();
        foreach (LogOutput output in outputs)
            output.Close();
    }
}
