namespace Tenet.Bench;

/// <summary>One server alone, through all scenarios.</summary>
internal sealed class SingleBench(BenchOptions options, ServerProgram program, ResultTable table)
{
    private static readonly string[] OnOneServer = ["get", "range", "latency", "watch", "lease", "delay"];
    private readonly Scale _scale = options.Scale;
    private readonly Scenarios _scenarios = new(options.Scale);

    public async Task RunAsync()
    {
        if (options.WantsScenario("put"))
            await WithServerAsync(PutsAsync);
        if (OnOneServer.Any(options.WantsScenario))
            await WithServerAsync(OthersAsync);
    }

    private Task WithServerAsync(Func<BenchServer, Task> work) =>
        BenchServer.UseAsync(program, DataDirectory.Fresh(options.Directory, "single"), (server, _) => work(server));

    private async Task PutsAsync(BenchServer server)
    {
        table.AddLoad(program.Name, $"put, {Load.First}", await Load.RunColdAsync(server, [server], Requests.Put, Requests.RandomPuts(_scale.Keys)), 1, 0.3);
        await Task.Delay(_scale.Rest);
        Note($"memory after {Load.First} puts", "MiB", server.ResidentMebibytes, 0.6, false);
        table.AddLoad(program.Name, "put, later", await Load.RunAsync(_scale, [server], [server], Requests.Put, Requests.RandomPuts(_scale.Keys)), 2.5, 0.3);
    }

    private async Task OthersAsync(BenchServer server)
    {
        await Scenarios.FillAsync(server.Port, _scale.Keys);
        if (options.WantsScenario("get"))
        {
            table.AddLoad(program.Name, $"linearizable get, {Load.First}", await Load.RunColdAsync(server, [server], Requests.Range, Requests.RandomGets(_scale.Keys)), 1, 0.15);
            table.AddLoad(program.Name, "linearizable get, later", await Load.RunAsync(_scale, [server], [server], Requests.Range, Requests.RandomGets(_scale.Keys)), 4, 0.15);
        }

        if (options.WantsScenario("range"))
            table.AddLoad(program.Name, "range of 1,000 keys", await Load.RunAsync(_scale, [server], [server], Requests.Range, Requests.RandomRanges(_scale.Keys)), 3);
        if (options.WantsScenario("latency"))
        {
            (double p50, double p99) = await _scenarios.PutLatencyAsync(server.Port);
            Note("one client's put, p50", "ms", p50, 1.1, false);
            Note("one client's put, p99", "ms", p99, 0, false);
        }

        if (options.WantsScenario("watch"))
            table.AddLoad(program.Name, "1,000 watchers of one key, events", await _scenarios.WatchAsync(server), 3);
        if (options.WantsScenario("lease"))
            table.AddLoad(program.Name, "lease renewals, 100 streams on 10 connections", await _scenarios.RenewalsAsync(server), 2);
        if (options.WantsScenario("delay"))
        {
            (double p50, double p99, double megabytes) = await _scenarios.EventDelayAsync(server);
            Note("delay of an event while others read, p50", "ms", p50, 0.5, false);
            Note("delay of an event while others read, p99", "ms", p99, 0.5, false);
            Note("what the others read meanwhile (250 at most)", "MB/s", megabytes, 0, true);
        }
    }

    private void Note(string metric, string unit, double value, double wanted, bool moreIsBetter) =>
        table.Add(program.Name, metric, unit, value, wanted, moreIsBetter);
}
