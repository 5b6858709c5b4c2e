using Tenet.Foundation;
using Tenet.Foundation.Logging;
using Tenet.Server.Loops;

namespace Tenet.Server.Times;

/// <summary>Checks and saves the times of revisions once a second. The member goes on if they cannot be saved.</summary>
internal sealed class TimesLoop(ILog log, TimeProvider clock, RevisionTimes times) : ITurn
{
    /// <summary>After a failure the whole file is written, so a full disk gets time.</summary>
    private static readonly TimeSpan RetryPause = TimeSpan.FromMinutes(1);

    /// <summary>A power loss takes the times of this many turns at most.</summary>
    private const int TurnsPerSync = 10;

    private long _turns;
    private long _nextAt = clock.GetTimestamp() + clock.TimestampsOf(Currency.CheckInterval);
    private long _retryAt = long.MinValue;

    public string Name => "times";

    public long WakeAt => _nextAt;

    public bool RunTurn()
    {
        long now = clock.GetTimestamp();
        if (now < _nextAt)
            return false;
        _nextAt = now + clock.TimestampsOf(Currency.CheckInterval);
        times.Check();
        if (now >= _retryAt)
            Save(isLast: false);
        return true;
    }

    /// <summary>Called after the member's last turn.</summary>
    public void Stop()
    {
        times.Check();
        times.Entries.Stop();
        Save(isLast: true);
    }

    private void Save(bool isLast)
    {
        try
        {
            times.Save(isLast);
            bool syncs = isLast || ++_turns % TurnsPerSync == 0;
            if (syncs)
                times.Sync();
            times.Entries.Save(syncs);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            _retryAt = clock.GetTimestamp() + clock.TimestampsOf(RetryPause);
            log.Warn("failed to save the times of revisions", new LogField("error", failure.Message));
        }
    }
}
