using Tenet.Foundation.Logging;
using Tenet.Server.Tasks;

namespace Tenet.Server.Features.Journal;

/// <summary>Saves the times of revisions once a second. The member goes on if they cannot be saved.</summary>
internal sealed class TimesSaver(ILog log, RevisionTimes times)
{
    private const string Failed = "failed to save the times of revisions";

    /// <summary>A power loss takes the times of this many runs at most.</summary>
    private const int RunsPerSync = 10;

    /// <summary>After a failure the whole file is written, so a full disk gets time.</summary>
    private static readonly TimeSpan RetryPause = TimeSpan.FromMinutes(1);

    private long _runs;

    public Chore Chore =>
        new("times", static () => Currency.CheckInterval, () => Save(isLast: false)) { FirstPause = Currency.CheckInterval, FirstRetry = RetryPause, FailureLine = Failed };

    /// <summary>Called after the member's last turn.</summary>
    public void Stop()
    {
        times.Check();
        times.Entries.Stop();
        try
        {
            Save(isLast: true);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            log.Warn(Failed, new LogField("error", failure.Message));
        }
    }

    private void Save(bool isLast)
    {
        times.Save(isLast);
        bool syncs = isLast || ++_runs % RunsPerSync == 0;
        if (syncs)
            times.Sync();
        times.Entries.Save(syncs);
    }
}
