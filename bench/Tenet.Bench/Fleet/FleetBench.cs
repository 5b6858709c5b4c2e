using System.Globalization;
using Tenet.Bench.Kubernetes;
using Tenet.Bench.Pages;

namespace Tenet.Bench.Fleet;

/// <summary>Thousands of agents: what each costs, how fast a crowd gets in, and what happens when too many come.</summary>
internal sealed class FleetBench(BenchOptions options, IReadOnlyList<ServerProgram> programs, ResultTable table)
{
    private const int AtATime = 64;
    private const int AgentsInGibibyte = 10_000;
    private const int ArrivalsPerSecond = 500;
    private static readonly TimeSpan JoinLimit = TimeSpan.FromSeconds(90);

    private delegate void Note(string figure, string unit, double value, double wanted = 0);

    private delegate Task Scenario(TlsCluster cluster, Crowd crowd, int agents, Note note);

    public async Task<Report> RunAsync()
    {
        foreach (ServerProgram program in programs)
        {
            if (options.WantsScenario("steady"))
                await MeasureAsync(program, "join steadily", 1, options.Agents(AgentsInGibibyte), options.Limit(1024), SteadyAsync);
            if (options.WantsScenario("crowd"))
                await MeasureAsync(program, "at once", 1, options.Agents(3_000), options.Limit(0), AtOnceAsync);
            if (options.WantsScenario("restart"))
                await MeasureAsync(program, "on three members, one restarts", 3, options.Agents(3_000), options.Limit(0), RestartAsync);
            if (!options.WantsScenario("excess") || program.Name != ServerProgram.TenetName)
                continue;
            foreach (int limit in ((int[])[256, 512]).Select(options.Limit).Distinct())
                await MeasureAsync(program, $"at a limit of {Size(limit)}", 1, options.Agents(2 * AgentsInGibibyte * limit / 1024), limit, ExcessAsync);
        }

        return table.ToReport();
    }

    private static string Size(int mebibytes) => string.Create(CultureInfo.InvariantCulture, $"{mebibytes}MiB");

    private static double CpuMilliseconds(TlsCluster cluster) => cluster.ProcessIds.Sum(static id => ProcessorClock.Read(id).TotalMilliseconds);

    private static Task SteadyAsync(TlsCluster cluster, Crowd crowd, int agents, Note note)
    {
        (double memory, double cpu) = (Usage.LargestMebibytes(cluster), CpuMilliseconds(cluster));
        crowd.Join(agents, _ => crowd.In + AtATime, JoinLimit);
        note("CPU time for each", "ms", (CpuMilliseconds(cluster) - cpu) / crowd.In);
        crowd.Hold(TimeSpan.FromSeconds(5));
        note("memory for each", "KB", (Usage.LargestMebibytes(cluster) - memory) * 1024 * 1024 / 1000 / crowd.In);
        return Task.CompletedTask;
    }

    private static Task AtOnceAsync(TlsCluster cluster, Crowd crowd, int agents, Note note)
    {
        (double cpu, TimeSpan driver) = (CpuMilliseconds(cluster), Environment.CpuUsage.TotalTime);
        note("until all are in", "s", crowd.Join(agents, _ => agents, JoinLimit).TotalSeconds, 1);
        note("CPU time for each", "ms", (CpuMilliseconds(cluster) - cpu) / crowd.In, 0.7);
        note("CPU time of the driver for each", "ms", (Environment.CpuUsage.TotalTime - driver).TotalMilliseconds / crowd.In);
        note("dials for each", "", crowd.Agents.Average(static agent => agent.Dials));
        return Task.CompletedTask;
    }

    private static async Task RestartAsync(TlsCluster cluster, Crowd crowd, int agents, Note note)
    {
        crowd.Join(agents, _ => crowd.In + AtATime, JoinLimit);
        int follower = await cluster.FollowerAsync();
        int port = new Uri(cluster.ClientUrls[follower]).Port;
        Agent[] cut = [.. crowd.Agents.Where(agent => agent.Port == port)];
        cluster.Restart(follower);
        note("until all are in again", "s", crowd.Run(JoinLimit, () => cut.All(static agent => agent is { Interruptions: > 0, IsIn: true })).TotalSeconds);
    }

    private async Task ExcessAsync(TlsCluster cluster, Crowd crowd, int agents, Note note)
    {
        using CancellationTokenSource stop = new();
        Task<double> checks = new HealthChecks(cluster).RunAsync(stop.Token);
        crowd.Join(agents, static passed => (int)(passed.TotalSeconds * ArrivalsPerSecond), TimeSpan.FromSeconds(1 + agents / ArrivalsPerSecond));
        (double cpu, long began) = (CpuMilliseconds(cluster), Environment.TickCount64);
        crowd.Hold(options.FleetTime);
        note("CPU use after all have come", "%", 100 * (CpuMilliseconds(cluster) - cpu) / (Environment.TickCount64 - began));
        await stop.CancelAsync();
        crowd.Run(JoinLimit, () => checks.IsCompleted);
        note("health checks answered", "%", await checks);
        note("agents interrupted", "", crowd.Agents.Count(static agent => agent.Interruptions > 0));
    }

    private async Task MeasureAsync(ServerProgram program, string title, int members, int agents, int limit, Scenario scenario)
    {
        void Add(string figure, string unit, double value, double wanted = 0) =>
            table.Add(program.Name, string.Create(CultureInfo.InvariantCulture, $"{agents:#,0} {title}: {figure}"), unit, value, wanted, moreIsBetter: false);

        string[] flags = limit > 0 && program.Name == ServerProgram.TenetName ? ["--memory-limit", Size(limit)] : [];
        using TlsCluster cluster = await TlsCluster.StartAsync(program, members, DataDirectory.Fresh(options.Directory, "fleet"), _ => flags);
        using Crowd crowd = new(cluster);
        await scenario(cluster, crowd, agents, Add);
        crowd.Settle();
        Add("agents that are in", "", crowd.In);
        Add("peak memory", "MiB", crowd.PeakMebibytes);
        Add("leases lost", "", crowd.Agents.Count(static agent => agent.HasLostLease));
        Add("events missed or not written", "", crowd.MissedEvents + crowd.FailedWrites);
    }
}
