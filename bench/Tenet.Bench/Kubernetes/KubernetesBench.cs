using System.Diagnostics;
using System.Globalization;
using Tenet.Bench.Pages;

namespace Tenet.Bench.Kubernetes;

/// <summary>What an update costs under the load of a Kubernetes API server, at the rates at which clusters run and at full load.</summary>
internal sealed class KubernetesBench(BenchOptions options, IReadOnlyList<ServerProgram> programs, ResultTable table)
{
    private const string CpuTime = "CPU time for an update";
    private const string Written = "written for an update";
    private const string Memory = "memory of the largest member";
    private const string Throughput = "updates";
    private const string LeaderChanges = "etcd_server_leader_changes_seen_total ";
    private const string NoLists = "no lists";

    public async Task<Report> RunAsync()
    {
        foreach (int members in ((int[])[3, 1]).Where(options.WantsMembers))
        {
            foreach (LoadShape shape in ((LoadShape[])[LoadShape.Quiet, LoadShape.Busy, LoadShape.Full]).Where(shape => options.WantsScenario(shape.Name)))
            {
                string row = $"{(members == 1 ? "one member" : "three members")}, {(shape.Rate == 0 ? "no fixed rate" : shape.Name + "/s")}";
                foreach (ServerProgram program in programs)
                    Note(program.Name, row, await MeasureAsync(program, members, shape), members == 3 ? shape.Rate : -1);
            }
        }

        if (options.WantsScenario("large") && options.WantsMembers(3) && programs.FirstOrDefault(static program => program.Name == ServerProgram.TenetName) is { } tenet)
            await MeasureGrowthAsync(tenet);

        string[] growth = [.. table.Loads.Where(static load => load.EndsWith(NoLists, StringComparison.Ordinal))];
        string[] alone = [.. table.Loads.Where(static load => load.StartsWith("one member", StringComparison.Ordinal))];
        string[] three = [.. table.Loads.Except(growth).Except(alone)];
        string tables = table.ColumnPerLoad(three) + table.ColumnPerLoad(alone) + table.ColumnPerLoad(growth);
        string own = await MeasureOwnFeaturesAsync();
        return new Report(table.Loads is [] ? own : $"{table.Render()}\n{own}", tables + own);
    }

    /// <summary>Compares Tenet with itself.</summary>
    private async Task<string> MeasureOwnFeaturesAsync()
    {
        if (!options.WantsMembers(3) || programs.FirstOrDefault(static program => program.Name == ServerProgram.TenetName) is not { } tenet)
            return "";
        List<FeatureCost> costs = [];
        if (options.WantsScenario("quotas"))
            costs.Add(await new QuotaBench(options, tenet).RunAsync());
        if (options.WantsScenario("upkeep"))
            costs.AddRange(await new UpkeepBench(options, tenet).RunAsync());
        return FeatureCost.Table(costs);
    }

    private static double Percentile(double[] sorted, double share) => sorted[(int)(share * (sorted.Length - 1))];

    /// <summary>Lists are left out, because they grow with the objects.</summary>
    private async Task MeasureGrowthAsync(ServerProgram program)
    {
        LoadShape small = LoadShape.Busy with { ListInterval = null };
        foreach (LoadShape shape in (LoadShape[])[small, small with { Objects = options.Objects }])
        {
            Result result = await MeasureAsync(program, 3, shape);
            string row = string.Create(CultureInfo.InvariantCulture, $"three members, 1000/s, {shape.Objects:#,0} objects, {NoLists}");
            table.Add(program.Name, $"{row}: CPU time", "µs", result.CpuMicroseconds, 0, false);
            table.Add(program.Name, $"{row}: memory", "MiB", result.Mebibytes, 0, false);
        }
    }

    private async Task<Result> MeasureAsync(ServerProgram program, int members, LoadShape shape)
    {
        using TlsCluster cluster = await TlsCluster.StartAsync(program, members, DataDirectory.Fresh(options.Directory, "kubernetes"));
        using ApiServer load = new(cluster, shape);
        using CancellationTokenSource stopProbes = new();
        Task<int> probing = LivenessProbes.CountFailuresAsync(cluster.MetricsUrls, TimeSpan.FromSeconds(5), stopProbes.Token);
        double leadersBefore = await cluster.SumAsync(LeaderChanges);
        await load.StartAsync();

        // The first compaction removes nothing. The measured time begins just before the second, so it has its share of them.
        await Task.Delay(2 * shape.CompactionInterval - TimeSpan.FromSeconds(1));
        Usage before = await Usage.ReadAsync(cluster);
        _ = (load.Updates.Take(), load.Events.Take(), load.Lists.Take());
        long began = Stopwatch.GetTimestamp();
        double memory = 0;
        while (Stopwatch.GetElapsedTime(began) < options.KubernetesTime)
        {
            await Task.Delay(250);
            memory = Math.Max(memory, Usage.LargestMebibytes(cluster));
        }

        (double[] updates, double[] events, double[] lists) = (load.Updates.Take(), load.Events.Take(), load.Lists.Take());
        TimeSpan took = Stopwatch.GetElapsedTime(began);
        Usage after = await Usage.ReadAsync(cluster);
        await load.StopAsync();
        await stopProbes.CancelAsync();
        int failures = await probing;
        double elections = (await cluster.SumAsync(LeaderChanges) - leadersBefore) / members;
        Console.Error.WriteLine(string.Create(CultureInfo.InvariantCulture, $"  {program.Name}, cluster of {members}, {shape.Name}: {failures} failures of /livez, {elections:0} elections"));
        return new Result(before, after, took, memory, updates, events, lists);
    }

    private void Note(string server, string row, Result result, int markedRate)
    {
        double Mark(int rate, double ratio) => markedRate == rate ? ratio : 0;
        void Add(string figure, string unit, double value, double wanted = 0) => table.Add(server, $"{row}: {figure}", unit, value, wanted, moreIsBetter: false);

        (Usage before, Usage after, double count) = (result.Before, result.After, result.Updates.Length);
        table.Add(server, $"{row}: {Throughput}", "/s", count / result.Took.TotalSeconds, Mark(0, 4), moreIsBetter: true);
        Add(CpuTime, "µs", result.CpuMicroseconds, Mark(200, 0.5) + Mark(1_000, 0.4));
        Add("CPU time of the driver", "µs", (after.DriverTime - before.DriverTime).TotalMicroseconds / count);
        Add("thread sleeps for an update", "", after.SleepsSince(before) / count);
        Add("syncs for an update", "", (after.Syncs - before.Syncs) / count);
        Add(Written, "KB", (after.WrittenBytes - before.WrittenBytes) / count / 1000, Mark(1_000, 1));
        Add("sent to the disk by the whole machine", "KB", (after.DeviceBytes - before.DeviceBytes) / count / 1000);
        Add(Memory, "MiB", result.Mebibytes, Mark(1_000, 0.5));
        Add("update, median", "ms", Percentile(result.Updates, 0.5));
        Add("update, 99th percentile", "ms", Percentile(result.Updates, 0.99), Mark(1_000, 0.2));
        Add("event, median", "ms", Percentile(result.Events, 0.5));
        Add("event, 99th percentile", "ms", Percentile(result.Events, 0.99), Mark(1_000, 0.2));
        if (result.Lists.Length > 0)
            Add("list, median", "ms", Percentile(result.Lists, 0.5));
    }

    private sealed record Result(Usage Before, Usage After, TimeSpan Took, double Mebibytes, double[] Updates, double[] Events, double[] Lists)
    {
        public double CpuMicroseconds => (After.CpuTime - Before.CpuTime).TotalMicroseconds / Updates.Length;
    }
}
