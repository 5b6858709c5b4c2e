using System.Text;
using Tenet.Foundation.Logging;
using Tenet.Server.Features.Archive;
using Tenet.Simulation.Features;

namespace Tenet.Simulation.Worlds;

/// <summary>A member's log lines, in the trace if somebody reads it.</summary>
internal sealed class SimLog(SimProcess process) : ILog
{
    private readonly World _world = process.World;

    public bool IsEnabled(LogLevel level) => _world.Trace.IsEchoed || level >= (_world.Plan.Features is null ? LogLevel.Warn : LogLevel.Info);

    public void Write(LogLevel level, string? logger, string message, ReadOnlySpan<LogField> fields)
    {
        if (message == ArchiveLoop.BeginsAnew && _world.Archive is { } archive)
            archive.LacksEntries = true;
        _world.Healings.Said(process, message);
        if (_world.Plan.Features is not null)
            FeatureLines.Read(process, message, fields);
        if (!_world.Trace.IsEchoed)
            return;
        StringBuilder text = new(message);
        foreach (LogField field in fields)
            text.Append(' ').Append(field.Name).Append('=').Append(field.Value);
        _world.Trace.Note(_world.Now, process.Machine.Name, text.ToString());
    }
}
