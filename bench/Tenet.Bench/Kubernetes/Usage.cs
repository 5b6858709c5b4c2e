namespace Tenet.Bench.Kubernetes;

/// <summary>What the members of a cluster have used since they started, as Linux counts it.</summary>
/// <param name="CpuTime">Of all threads of all members.</param>
/// <param name="DriverTime">The CPU time of this process, which shares the cores with them.</param>
/// <param name="Sleeps">The voluntary context switches of each thread, by its ID.</param>
/// <param name="WrittenBytes">The bytes of page cache that the members have made dirty, or written past it.</param>
/// <param name="DeviceBytes">The bytes that the whole machine has sent to its disks, with the file system's own.</param>
/// <param name="Syncs">See <see cref="TlsCluster.SyncsAsync"/>.</param>
internal sealed record Usage(TimeSpan CpuTime, TimeSpan DriverTime, Dictionary<string, long> Sleeps, long WrittenBytes, long DeviceBytes, double Syncs)
{
    public static async Task<Usage> ReadAsync(TlsCluster cluster) => new(
        cluster.ProcessIds.Aggregate(TimeSpan.Zero, static (sum, id) => sum + ProcessorClock.Read(id)),
        Environment.CpuUsage.TotalTime,
        cluster.ProcessIds.SelectMany(static id => Directory.GetDirectories($"/proc/{id}/task")).ToDictionary(static thread => thread, SleepsOf),
        cluster.ProcessIds.Sum(static id => ProcFile.Field($"/proc/{id}/io", "write_bytes:")),
        ProcFile.Field("/proc/vmstat", "pgpgout ") * 1024,
        await cluster.SyncsAsync());

    /// <summary>The memory of the largest member now, without mapped files.</summary>
    public static double LargestMebibytes(TlsCluster cluster) => cluster.ProcessIds.Max(static id => ProcFile.Field($"/proc/{id}/status", "RssAnon:")) / 1024.0;

    /// <summary>The sleeps since an earlier reading. A thread that has ended meanwhile is left out.</summary>
    public long SleepsSince(Usage earlier) => Sleeps.Sum(thread => Math.Max(0, thread.Value - earlier.Sleeps.GetValueOrDefault(thread.Key)));

    private static long SleepsOf(string thread)
    {
        try
        {
            return ProcFile.Field(thread + "/status", "voluntary_ctxt_switches:");
        }
        catch (IOException)
        {
            return 0;
        }
    }
}
