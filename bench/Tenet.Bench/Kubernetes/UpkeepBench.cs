using System.Diagnostics;
using System.Globalization;
using Google.Protobuf;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Bench.Kubernetes;

/// <summary>
/// How much upkeep delays updates while it works. The clusters run one after the other, because on a shared disk upkeep would delay the one without it too.
/// The run fails if a write is refused, or if upkeep does not act.
/// </summary>
internal sealed class UpkeepBench(BenchOptions options, ServerProgram tenet)
{
    private const int Members = 3;

    /// <summary>The percentile of a single run varies by half, also without upkeep.</summary>
    private const int Rounds = 3;

    private const int BallastMegabytes = 250;
    private const string Compacted = "etcd_debugging_mvcc_db_compaction_keys_total ";
    private const string Defragmented = "etcd_disk_backend_defrag_duration_seconds_count ";
    private const string Defragmenting = "etcd_disk_defrag_inflight ";

    private static readonly TimeSpan Slice = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan WaitMax = TimeSpan.FromMinutes(2);

    /// <summary>The client leaves compaction to the members. It lists nothing, because they keep only seconds of history here.</summary>
    private static readonly LoadShape Shape = LoadShape.Busy with { CompactionInterval = TimeSpan.FromDays(1), ListInterval = null };

    public async Task<FeatureCost[]> RunAsync()
    {
        (List<double> without, List<double> compacting) = ([], []);
        for (int round = 0; round < Rounds; round++)
        {
            without.AddRange(await MeasureAsync([], hasBallast: false, static (_, _) => true, now => now.Time > options.KubernetesTime / 2));
            compacting.AddRange(await MeasureAsync(
                ["--upkeep=auto", "--quota-backend-bytes=150000000"],
                hasBallast: false,
                static (before, now) => now.Compacted > before.Compacted,
                now => now.Time > options.KubernetesTime * 2 / 3 && now.Compacted > 0));
        }

        List<double> defragmenting = await MeasureAsync(
            ["--upkeep=auto", "--auto-compaction-retention=5s"],
            hasBallast: true,
            static (before, now) => now.Defragmenting > 0 || now.Defragmented > before.Defragmented,
            static now => now.Defragmented >= Members);
        return
        [
            new("upkeep compacts: update, 99th percentile", "ms", Percentile99(without), Percentile99(compacting)),
            new("upkeep defragments: update, 99th percentile", "ms", Percentile99(without), Percentile99(defragmenting)),
        ];
    }

    private static double Percentile99(List<double> times) => times.Order().ElementAt((int)(0.99 * (times.Count - 1)));

    private static ByteString BallastKey(int number) => ByteString.CopyFromUtf8(string.Create(CultureInfo.InvariantCulture, $"/ballast/{number:000}"));

    /// <summary>Gets the times of the updates that ended in the slices that count.</summary>
    private static async Task<List<double>> SampleAsync(TlsCluster cluster, ApiServer load, Func<Progress, Progress, bool> counts, Func<Progress, bool> isDone)
    {
        long began = Stopwatch.GetTimestamp();
        List<double> times = [];
        Progress before = await ReadAsync();
        _ = load.Updates.Take();
        while (before.Time < WaitMax && !isDone(before))
        {
            await Task.Delay(Slice);
            Progress now = await ReadAsync();
            double[] slice = load.Updates.Take();
            if (counts(before, now))
                times.AddRange(slice);
            before = now;
        }

        await load.StopAsync();
        Console.Error.WriteLine($"  {times.Count} updates count; {before}");
        return isDone(before) && times.Count > 0 ? times : throw new InvalidOperationException($"upkeep has not done its work: {before}");

        async Task<Progress> ReadAsync()
        {
            double[] sums = await cluster.SumsAsync(Compacted, Defragmented, Defragmenting);
            return new(Stopwatch.GetElapsedTime(began), sums[0], sums[1], sums[2]);
        }
    }

    /// <returns>The times of the updates that count, in milliseconds.</returns>
    private async Task<List<double>> MeasureAsync(string[] flags, bool hasBallast, Func<Progress, Progress, bool> counts, Func<Progress, bool> isDone)
    {
        using TlsCluster cluster = await TlsCluster.StartAsync(tenet, Members, DataDirectory.Fresh(options.Directory, "upkeep"), _ => flags);
        using OperatorCalls calls = new(cluster);
        ByteString megabyte = ByteString.CopyFrom(new byte[1_000_000]);
        for (int i = 0; hasBallast && i < BallastMegabytes; i++)
            await calls.CallAsync("/etcdserverpb.KV/Put", new PutRequest { Key = BallastKey(i), Value = megabyte });
        using ApiServer load = new(cluster, Shape);
        await load.StartAsync();
        await calls.CallAsync("/etcdserverpb.KV/DeleteRange", new DeleteRangeRequest { Key = BallastKey(0), RangeEnd = BallastKey(BallastMegabytes) });
        await Task.Delay(SettleTime);

        return await SampleAsync(cluster, load, counts, isDone);
    }

    private sealed record Progress(TimeSpan Time, double Compacted, double Defragmented, double Defragmenting);
}
