using System.Globalization;
using Tenet.Server.Tasks;

namespace Tenet.Server.Features.Archive;

/// <summary>Reports a write that has taken longer than the interval. It runs on another thread, because the writer may never return from its store.</summary>
internal sealed class ArchiveWatchdog(ArchiveContext archive, ArchiveLoop writer)
{
    private readonly TimeSpan _limit = TimeSpan.FromTicks(Math.Max(archive.Member.Options.ArchiveInterval.Ticks, TimeSpan.TicksPerSecond));
    private TimeSpan _pause;

    public Chore Chore => new("archive watchdog", () => _pause, Look);

    private void Look()
    {
        TimeSpan taken = writer.WritingFor;
        _pause = taken < _limit ? _limit - taken : _limit;
        if (taken >= _limit && !archive.Status.Has(ArchiveTrouble.Write))
            archive.Status.Report(ArchiveTrouble.Write, string.Create(CultureInfo.InvariantCulture, $"a write has not ended within {_limit.TotalSeconds:0.#} s"));
    }
}
