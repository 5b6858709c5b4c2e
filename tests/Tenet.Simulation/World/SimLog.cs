using System.Text;
using Tenet.Foundation.Logging;
using Tenet.Server.Tasks;

namespace Tenet.Simulation.Worlds;

/// <summary>A member's log lines, in the trace if somebody reads it.</summary>
internal sealed class SimLog(World world, string who) : ILog
{
    public bool IsEnabled(LogLevel level) => world.Trace.IsEchoed || (level >= LogLevel.Warn && world.Archive is not null);

    public void Write(LogLevel level, string? logger, string message, ReadOnlySpan<LogField> fields)
    {
        if (message == ArchiveLoop.BeginsAnew && world.Archive is { } archive)
            archive.LacksEntries = true;
        if (!world.Trace.IsEchoed)
            return;
        StringBuilder text = new(message);
        foreach (LogField field in fields)
            text.Append(' ').Append(field.Name).Append('=').Append(field.Value);
        world.Trace.Note(world.Now, who, text.ToString());
    }
}
