using System.Diagnostics;
using Tenet.Foundation.Logging;

namespace Tenet.Transport.Listening;

/// <summary>Logs that a listener lacks file descriptors, each line at most once an hour. Only for its accept loop.</summary>
internal sealed class DescriptorWarnings(ILog log, string address)
{
    private static readonly TimeSpan Pause = TimeSpan.FromHours(1);

    private long _turnedAwayAt;
    private long _waitedAt;

    public void TurnsAway() => Warn(ref _turnedAwayAt, "the limit of open files is reached; new connections are turned away");

    public void Waits() => Warn(ref _waitedAt, "the limit of open files is reached; new connections wait until others are closed");

    private void Warn(ref long warnedAt, string line)
    {
        if (warnedAt != 0 && Stopwatch.GetElapsedTime(warnedAt) < Pause)
            return;
        warnedAt = Stopwatch.GetTimestamp();
        log.Warn(
            line,
            new("address", address),
            new("limit", DescriptorReserve.Limit),
            new("advice", "raise the limit (ulimit -n, LimitNOFILE=), or find out who holds so many connections"));
    }
}
