using System.Diagnostics;
using System.Globalization;

namespace Tenet.Bench;

/// <summary>One server with many keys is killed and started again.</summary>
internal sealed class RestartBench(BenchOptions options, ServerProgram program, ResultTable table)
{
    private readonly Scale _scale = options.Scale;

    public async Task RunAsync()
    {
        string data = DataDirectory.Fresh(options.Directory, "restart");
        string what = string.Create(CultureInfo.InvariantCulture, $"{_scale.LargeKeys:#,0} keys");
        (BenchServer server, _) = await BenchServer.StartAsync(program, data);
        using (server)
        {
            long began = Stopwatch.GetTimestamp();
            await Scenarios.FillAsync(server.Port, _scale.LargeKeys);
            Note($"{what}, time to store them", "s", Stopwatch.GetElapsedTime(began).TotalSeconds, 0);
            await Task.Delay(_scale.Rest);
            NoteMemory($"{what}, memory after that", server, 0);
            server.Process.Kill();
        }

        (server, TimeSpan took) = await BenchServer.StartAsync(program, data);
        using (server)
        {
            Note($"{what}, killed, start to the first answer", "s", took.TotalSeconds, 0.3);
            Note($"{what}, killed, start to the first answer, CPU time", "s", server.ProcessorTime.TotalSeconds, 0);
            await Task.Delay(_scale.Rest);
            NoteMemory($"{what}, memory then", server, 0.5);
        }

        Directory.Delete(data, recursive: true);
    }

    /// <summary>File pages that are mapped count too, as the system counts them.</summary>
    private void NoteMemory(string metric, BenchServer server, double wanted)
    {
        Note(metric, "MiB", server.ResidentMebibytes, wanted);
        Note($"{metric}, not mapped from files", "MiB", server.AnonymousMebibytes, 0);
    }

    private void Note(string metric, string unit, double value, double wanted) => table.Add(program.Name, metric, unit, value, wanted, moreIsBetter: false);
}
