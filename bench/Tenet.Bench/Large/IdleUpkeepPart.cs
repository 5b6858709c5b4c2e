using System.Diagnostics;
using Tenet.Bench.Capacity;
using Tenet.Bench.Cluster;

namespace Tenet.Bench.Large;

/// <summary>A compaction and then a defragmentation of a member that has no other load. Half of its records are history.</summary>
internal sealed class IdleUpkeepPart(BenchOptions options, FloorTable table)
{
    private const int ValueBytes = 2_000;

    private readonly int _keys = options.Size("keys", 100_000, quick: 20_000);

    public Task MeasureAsync(ServerProgram program) => BenchServer.UseAsync(program, DataDirectory.Fresh(options.Directory, "large"), async (server, _) =>
    {
        using MemberCalls calls = new(server.Port);
        ObjectSet objects = new(_keys, ValueBytes);
        await objects.StoreAsync(server.Port);
        await objects.AgeAsync(server.Port, _keys);
        await TimeAsync("compaction", calls.CompactAsync);
        await TimeAsync("defragmentation", () => DefragmentAsync(calls));
        await objects.CheckAsync(server.Port, versions: true);

        async Task TimeAsync(string work, Func<Task> run)
        {
            await Turns.SettleAsync(server);
            long began = Stopwatch.GetTimestamp();
            await run();
            table.Add(program.Name, new($"{ResultTable.Show(_keys, "objects")} of 2 KB, no clients: {work}", "s"), Stopwatch.GetElapsedTime(began).TotalSeconds);
        }
    });

    private static async Task DefragmentAsync(MemberCalls calls)
    {
        if (!await calls.TryDefragmentAsync(TimeSpan.FromMinutes(10)))
            throw new InvalidOperationException("the member did not defragment its database");
    }
}
