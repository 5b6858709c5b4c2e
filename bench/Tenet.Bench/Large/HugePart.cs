using System.Diagnostics;
using Tenet.Bench.Kubernetes;
using Tenet.Bench.Overload;

namespace Tenet.Bench.Large;

/// <summary>
/// One member with many times more data than memory, half of it history, beside one with a tenth of that. The limit is the member's flag, which does not
/// cover the page cache.
/// </summary>
internal sealed class HugePart(BenchOptions options, ServerProgram tenet, FloorTable table)
{
    public async Task RunAsync()
    {
        int megabytes = options.Size("megabytes", 30_000, quick: 1_000);
        double small = await MeasureAsync(megabytes / 10);
        double large = await MeasureAsync(megabytes);
        table.Add(tenet.Name, new($"{Name(megabytes)}: CPU time for an update ÷ that with a tenth", ""), large / small);
    }

    private static string Name(int megabytes) => $"{ResultTable.Show(megabytes / 1000.0, "GB")} of objects";

    /// <returns>The median CPU time for an update.</returns>
    private async Task<double> MeasureAsync(int megabytes)
    {
        string name = Name(megabytes);
        StoredPods pods = new(options, (int)(megabytes * 1_000_000L / 2 / LargeBench.Pods.ValueBytes));
        string[] flags = [BenchServer.LargeQuota, $"--memory-limit={options.ManyKeysLimit}MiB"];
        using TlsCluster cluster = await TlsCluster.StartAsync(tenet, 1, DataDirectory.Fresh(options.Directory, "large"), _ => flags);
        using OperatorCalls calls = new(cluster);
        using ApiServer load = new(cluster, pods.Shape with { History = pods.Shape.Objects });
        MemberGuard guard = new(cluster.Members, double.PositiveInfinity);

        await TimeAsync("storing them", load.StartAsync);
        Task<double> updating = UpdateAsync(cluster, load);
        await guard.RunBesideAsync(updating);
        table.Add(tenet.Name, new($"{name}: CPU time for an update", "µs"), await updating);
        await TimeAsync("compaction", () => calls.CompactAsync(load.Revision));

        ulong index = (await calls.StatusAsync()).RaftIndex;
        cluster.Restart(0);
        await TimeAsync("start after `kill -9`", () => StoredPods.AwaitAppliedAsync(cluster, 0, index));
        await TimeAsync("list of a quarter", () => pods.CheckAsync(cluster, 0));
        table.Add(tenet.Name, new($"{name}: peak memory", "MiB"), guard.PeakMebibytes);
        return await updating;

        async Task TimeAsync(string step, Func<Task> work)
        {
            long began = Stopwatch.GetTimestamp();
            await guard.RunBesideAsync(work());
            table.Add(tenet.Name, new($"{name}: {step}", "s"), Stopwatch.GetElapsedTime(began).TotalSeconds);
        }
    }

    private async Task<double> UpdateAsync(TlsCluster cluster, ApiServer load)
    {
        List<double> times = [];
        for (int i = 0; i < options.Scale.Repetitions; i++)
            times.Add(await load.MeasureCpuAsync(cluster, options.Scale.Measured));
        await load.StopAsync();
        return times.Order().ElementAt(times.Count / 2);
    }
}
