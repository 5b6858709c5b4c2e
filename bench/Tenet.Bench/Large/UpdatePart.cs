using System.Diagnostics;
using Tenet.Bench.Kubernetes;
using Tenet.Bench.Large.Floors;
using Tenet.Bench.Overload;

namespace Tenet.Bench.Large;

/// <summary>The updates of an API server. Each member has one watcher of each object, which also gets the previous value.</summary>
internal sealed class UpdatePart(BenchOptions options, Turns turns, FloorTable table)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1.5);
    private static readonly LoadShape Paced = LargeBench.Pods with { Rate = 200, ValueBytes = 2_000, WatchesPerKind = 3 };
    private static readonly Figure PacedTime = new("update of 2 KB at 200/s, three members: CPU time", "µs");
    private static readonly Figure PacedSleeps = new("update of 2 KB at 200/s, three members: thread sleeps", "");

    public async Task RunAsync()
    {
        int[] sizes = options.WantsScenario("updates") ? [1, 3] : [];
        foreach (int members in sizes.Where(options.WantsMembers))
            await turns.RepeatAsync(program => MeasureAsync(program, members), () => MeasureFloorAsync(CpuTime(members), members, LargeBench.Pods));
        if (options.WantsScenario("paced"))
            await turns.RepeatAsync(MeasurePacedAsync, () => MeasureFloorAsync(PacedTime, 3, Paced));
    }

    private static string Name(int members, string figure) => $"update of 15 KB, {(members == 1 ? "one member" : "three members")}: {figure}";

    private static Figure CpuTime(int members) => new(Name(members, "CPU time"), "µs");

    /// <summary>Pauses and compactions alternate. Each compaction leaves the history of the pause before it.</summary>
    private static async Task<(Tally Without, Tally During)> AlternateAsync(ApiServer load, OperatorCalls calls, TimeSpan time)
    {
        (Tally without, Tally during) = (new(load), new(load));
        while (without.Time + during.Time < time)
        {
            long revision = load.Revision;
            await without.CountAsync(() => Task.Delay(Pause));
            await during.CountAsync(() => calls.CompactAsync(revision));
        }

        return (without, during);
    }

    private async Task MeasureFloorAsync(Figure figure, int members, LoadShape shape)
    {
        using UpdateFloor floor = new(members, shape, options.Directory);
        table.Add(FloorTable.Floor, figure, (await floor.MeasureAsync()).TotalMicroseconds);
    }

    private async Task MeasureAsync(ServerProgram program, int members)
    {
        using TlsCluster cluster = await TlsCluster.StartAsync(program, members, DataDirectory.Fresh(options.Directory, "large"));
        using OperatorCalls calls = new(cluster);
        using ApiServer load = new(cluster, LargeBench.Pods with { WatchesPerKind = members });
        await calls.StatusAsync();
        await load.StartAsync();
        await Task.Delay(Pause);

        MemberGuard guard = new(cluster.Members, double.PositiveInfinity);
        Usage before = await Usage.ReadAsync(cluster);
        Task<(Tally, Tally)> alternating = AlternateAsync(load, calls, options.Scale.Measured);
        await guard.RunBesideAsync(alternating);
        (Tally without, Tally during) = await alternating;
        Usage after = await Usage.ReadAsync(cluster);
        await load.StopAsync();

        long updates = without.Updates + during.Updates;
        table.Add(program.Name, CpuTime(members), (after.CpuTime - before.CpuTime).TotalMicroseconds / updates);
        table.Add(program.Name, new(Name(members, "peak memory"), "MiB"), guard.PeakMebibytes);
        table.Add(program.Name, new(Name(members, "rate between compactions"), "/s"), without.Rate);
        table.Add(program.Name, new(Name(members, "share of that rate during one"), ""), during.Rate / without.Rate);
        int driver = (int)((after.DriverTime - before.DriverTime).TotalMicroseconds / updates);
        Console.Error.WriteLine($"    compactions ran for {(int)during.Time.TotalMilliseconds} ms; the driver took {driver} µs for an update");
    }

    private async Task MeasurePacedAsync(ServerProgram program)
    {
        using TlsCluster cluster = await TlsCluster.StartAsync(program, 3, DataDirectory.Fresh(options.Directory, "large"));
        using ApiServer load = new(cluster, Paced);
        await load.StartAsync();
        await Task.Delay(Pause);
        Tally tally = new(load);
        Usage before = await Usage.ReadAsync(cluster);
        await tally.CountAsync(() => Task.Delay(options.Scale.Measured));
        Usage after = await Usage.ReadAsync(cluster);
        await load.StopAsync();
        table.Add(program.Name, PacedTime, (after.CpuTime - before.CpuTime).TotalMicroseconds / tally.Updates);
        table.Add(program.Name, PacedSleeps, (double)after.SleepsSince(before) / tally.Updates);
    }

    /// <summary>The successful updates in some periods.</summary>
    private sealed class Tally(ApiServer load)
    {
        public long Updates { get; private set; }

        public TimeSpan Time { get; private set; }

        public double Rate => Updates / Time.TotalSeconds;

        public async Task CountAsync(Func<Task> period)
        {
            (long revision, long began) = (load.Revision, Stopwatch.GetTimestamp());
            await period();
            Updates += load.Revision - revision;
            Time += Stopwatch.GetElapsedTime(began);
        }
    }
}
