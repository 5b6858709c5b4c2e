using Tenet.Bench.Cluster;
using Tenet.Bench.Pages;

namespace Tenet.Bench.Capacity;

/// <summary>What one member writes for a few updates a second. Bytes are counted for each process, so the servers run side by side.</summary>
internal sealed class QuietBench(BenchOptions options, IReadOnlyList<ServerProgram> programs, ResultTable table)
{
    private const int Objects = 1_000;
    private const int ValueBytes = 600;
    private const int PerSecond = 5;

    /// <summary>Half of Tenet's longest time between commits, so that no commit falls on an end of the measured time.</summary>
    private const int WarmUpSeconds = 5;

    public async Task<Report> RunAsync()
    {
        double[] written = await Task.WhenAll(programs.Select(BytesPerUpdateAsync));
        foreach ((ServerProgram program, double bytes) in programs.Zip(written))
        {
            table.Add(program.Name, "written for an update", "KB", bytes / 1e3, 0, moreIsBetter: false);
            table.Add(program.Name, "written in a day", "GB", bytes * PerSecond * TimeSpan.SecondsPerDay / 1e9, 0, moreIsBetter: false);
        }

        return table.ToReport();
    }

    private async Task<double> BytesPerUpdateAsync(ServerProgram program, int number)
    {
        int updates = PerSecond * options.QuietSeconds;
        double written = 0;
        await BenchServer.UseAsync(program, DataDirectory.Fresh(options.Directory, $"quiet-{number}"), async (server, _) =>
        {
            ObjectSet objects = new(Objects, ValueBytes);
            using MemberCalls calls = new(server.Port);
            await objects.StoreAsync(server.Port);
            // A compaction commits the stored objects, which must not be counted.
            await calls.CompactAsync();
            await objects.UpdateAsync(server.Port, PerSecond * WarmUpSeconds, PerSecond);
            long before = server.WrittenBytes;
            await objects.UpdateAsync(server.Port, updates, PerSecond);
            written = server.WrittenBytes - before;
            await objects.CheckAsync(server.Port, versions: true);
        });
        return written / updates;
    }
}
