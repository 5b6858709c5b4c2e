using System.Globalization;
using Tenet.Bench.Capacity;

namespace Tenet.Bench;

/// <summary>What the programs cost without load: their sizes, a start, an idle member, and a get on the command line.</summary>
internal sealed class FootprintBench(BenchOptions options, ServerProgram program, ResultTable table)
{
    /// <summary>The processor time of child processes is counted in ticks of 10 ms, so it takes many runs.</summary>
    private const int ClientRuns = 40;

    private const int LargeMebibytes = 200;

    public async Task RunAsync()
    {
        if (options.WantsScenario("size"))
        {
            // ProgramSizeTests finds these rows by the names of Tenet's programs.
            NoteSize("the server (`tenet`)", program.Server);
            NoteSize("the client (`tenetctl`)", program.Client);
            NoteSize("the tool for files (`tenetutl`)", program.Utility);
        }

        if (options.WantsScenario("start"))
        {
            for (int i = 0; i < options.Scale.Starts; i++)
                await WithServerAsync(StartedAsync);
        }

        if (options.WantsScenario("idle"))
            await WithServerAsync((server, _) => IdleAsync(server));
        if (options.WantsScenario("ctl") && program.Client.Exists)
            await WithServerAsync((server, _) => GetAsync(server));
        if (options.WantsScenario("large") && program.Client.Exists)
            await WithServerAsync((server, _) => GetLargeAsync(server));
    }

    private Task WithServerAsync(Func<BenchServer, TimeSpan, Task> work) => BenchServer.UseAsync(program, DataDirectory.Fresh(options.Directory, "footprint"), work);

    private Task StartedAsync(BenchServer server, TimeSpan took)
    {
        Note("start to the first answer, CPU time", "ms", server.ProcessorTime.TotalMilliseconds, 1);
        Note("start to the first answer", "ms", took.TotalMilliseconds, 0);
        return Task.CompletedTask;
    }

    private async Task IdleAsync(BenchServer server)
    {
        Note("idle, CPU time", "% of a core", await Idle.PercentAsync(options.Scale, [server]), 1);
        Note("idle, memory", "MiB", server.ResidentMebibytes, 1);
        Note("idle, memory without mapped files", "MiB", server.AnonymousMebibytes, 0);
    }

    private async Task GetAsync(BenchServer server)
    {
        await Scenarios.FillAsync(server.Port, options.Scale.Keys);
        string endpoint = string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{server.Port}");
        (TimeSpan processorTime, double mebibytes) = program.Client.Run(ClientRuns, ["--endpoints", endpoint, "get", Requests.Key(1)]);
        Note("`get` on the command line, CPU time", "ms", processorTime.TotalMilliseconds, 0.3);
        Note("`get` on the command line, memory", "MiB", mebibytes, 0.5);
    }

    private async Task GetLargeAsync(BenchServer server)
    {
        const int ValueBytes = 2_048;
        await new ObjectSet((LargeMebibytes << 20) / ValueBytes, ValueBytes).StoreAsync(server.Port);
        (TimeSpan processorTime, double mebibytes) =
            program.Client.Run(1, ["--endpoints", BenchServer.Url(server.Port), "--command-timeout", "1m", "get", "/", "--prefix", "-w", "json"]);
        Note($"`get -w json` of {LargeMebibytes} MiB, CPU time", "ms", processorTime.TotalMilliseconds, 0);
        Note($"`get -w json` of {LargeMebibytes} MiB, peak memory", "MiB", mebibytes, 0);
    }

    private void NoteSize(string name, Executable file)
    {
        if (file.Exists)
            Note($"size of {name}", "MiB", file.Mebibytes, 1);
    }

    private void Note(string metric, string unit, double value, double wanted) => table.Add(program.Name, metric, unit, value, wanted, moreIsBetter: false);
}
