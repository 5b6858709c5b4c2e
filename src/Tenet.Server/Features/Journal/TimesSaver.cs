using Tenet.Foundation.Logging;
using Tenet.Server.Tasks;

namespace Tenet.Server.Features.Journal;

/// <summary>Saves the times of revisions once a second. The member goes on if they cannot be saved.</summary>
internal sealed class TimesSaver(ILog log, RevisionTimes times, OptionalFiles files)
{
    private const string Failed = "failed to save the times of revisions";

    /// <summary>A power loss takes the times of this many runs at most.</summary>
    private const int RunsPerSync = 10;

    /// <summary>After a failure the whole file is written, so a full disk gets time.</summary>
    private static readonly TimeSpan RetryPause = TimeSpan.FromMinutes(1);

    private long _runs;

    public Chore Chore => new("times", static () => Currency.CheckInterval, () => files.WriteAsync(() => Save(isLast: false)))
    {
        FirstPause = Currency.CheckInterval,
        FirstRetry = RetryPause,
        FailureLine = Failed,
    };

    /// <summary>Makes the journal durable, if the disk allows it in time. A start trusts it only if it reaches the Raft snapshot.</summary>
    public void SaveForSnapshot(CancellationToken awaited) =>
        files.WriteFirst(() => Try(() => times.Entries.Save(syncs: true), "failed to save the journal of entries"), awaited);

    /// <summary>Called after the member's last turn.</summary>
    public void Stop()
    {
        times.Check();
        times.Entries.Stop();
        files.WriteFirst(() => Try(() => Save(isLast: true), Failed), CancellationToken.None);
    }

    private void Try(Action save, string failureLine)
    {
        try
        {
            save();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            log.Warn(failureLine, new LogField("error", failure.Message));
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
