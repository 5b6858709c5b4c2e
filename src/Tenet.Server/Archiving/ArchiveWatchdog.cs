using System.Globalization;
using Tenet.Foundation;
using Tenet.Server.Loops;

namespace Tenet.Server.Archiving;

/// <summary>Reports a write that has taken longer than the interval. It runs on another thread, because the writer may never return from its store.</summary>
internal sealed class ArchiveWatchdog(ArchiveContext archive, ArchiveLoop writer) : ITurn
{
    private readonly TimeSpan _limit = TimeSpan.FromTicks(Math.Max(archive.Member.Options.ArchiveInterval.Ticks, TimeSpan.TicksPerSecond));
    private long _nextAt = archive.Member.Clock.GetTimestamp();

    public string Name => "archive watchdog";

    public long WakeAt => _nextAt;

    public bool RunTurn()
    {
        TimeProvider clock = archive.Member.Clock;
        if (clock.GetTimestamp() < _nextAt)
            return false;
        TimeSpan taken = writer.WritingFor;
        _nextAt = clock.GetTimestamp() + clock.TimestampsOf(taken < _limit ? _limit - taken : _limit);
        if (taken >= _limit && !archive.Status.Has(ArchiveTrouble.Write))
            archive.Status.Report(ArchiveTrouble.Write, string.Create(CultureInfo.InvariantCulture, $"a write has not ended within {_limit.TotalSeconds:0.#} s"));
        return false;
    }
}
