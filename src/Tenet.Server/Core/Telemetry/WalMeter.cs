using Tenet.Wal;

namespace Tenet.Server.Telemetry;

/// <summary>Records the writes and syncs of the write-ahead log as metrics.</summary>
internal sealed class WalMeter(MemberMetrics metrics) : IWalObserver
{
    /// <summary>The writes since the last sync. A throttled or frozen disk holds those up, and then syncs at once.</summary>
    private TimeSpan _writing;

    public void Written(long bytes, TimeSpan elapsed)
    {
        _writing += elapsed;
        metrics.WalBytes.Add(bytes);
        metrics.WalWrite.Observe(elapsed.TotalSeconds);
    }

    public void Synced(TimeSpan elapsed)
    {
        metrics.WalFsync.Observe(elapsed.TotalSeconds);
        metrics.LogSyncs.Observe(elapsed);
        metrics.SlowLogSyncs.Observe(_writing + elapsed);
        _writing = TimeSpan.Zero;
    }
}
