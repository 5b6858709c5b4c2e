using System.Buffers;
using Tenet.Foundation.Guests;
using Tenet.Foundation.Logging;

namespace Tenet.App.Logging;

/// <summary>One output of the process's log, behind a queue of its own. So one that hangs silences no other.</summary>
/// <param name="name">As <c>--log-outputs</c> has it.</param>
/// <param name="opened">The stream. A pipe opens only when it has a reader, and lines wait until then.</param>
/// <param name="format">The format of its lines.</param>
/// <param name="time">The clock of its lines.</param>
internal sealed class LogOutput(string name, Task<Stream> opened, LogFormat format, TimeProvider time) : SinkQueue<byte[]>(new SinkHealth(Sink.Log, name))
{
    private const string GapLine = "log lines were lost, because their output failed or was too slow";

    private readonly ArrayBufferWriter<byte> _joined = new(StandardStream.AtomicBytes);

    public LogFormat Format => format;

    /// <summary>The journal takes one line at a time.</summary>
    protected override long BatchBytes => opened is { IsCompletedSuccessfully: true, Result: JournalStream } ? 0 : StandardStream.AtomicBytes;

    /// <summary>The streams have no buffers, so this never waits for a write.</summary>
    public void Close()
    {
        if (opened.IsCompletedSuccessfully)
            opened.Result.Dispose();
    }

    protected override void Write(List<byte[]> batch)
    {
        _joined.ResetWrittenCount();
        foreach (byte[] line in batch)
            _joined.Write(line);
        opened.GetAwaiter().GetResult().Write(_joined.WrittenSpan);
    }

    protected override void WriteGap(long dropped)
    {
        _joined.ResetWrittenCount();
        LogLine.Write(_joined, format, time.GetLocalNow(), LogLevel.Warn, logger: null, "tenet/LogOutput.WriteGap", GapLine, [new("lines", dropped)]);
        opened.GetAwaiter().GetResult().Write(_joined.WrittenSpan);
    }
}
