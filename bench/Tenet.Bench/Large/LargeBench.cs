using Tenet.Bench.Kubernetes;
using Tenet.Bench.Pages;

namespace Tenet.Bench.Large;

/// <summary>Objects of the size of real pods, and bulk work. Tenet is compared with etcd, and with the floor of each figure.</summary>
internal static class LargeBench
{
    /// <summary>Updates without a fixed rate. Lists and compactions are left to the parts that measure them.</summary>
    public static LoadShape Pods { get; } = new(0, 5_000, null, TimeSpan.FromDays(1)) { ValueBytes = 15_000, WatchesPerKind = 1, MissingEventsMax = 500 };

    public static async Task<Report> RunAsync(BenchOptions options, ServerProgram etcd, ServerProgram tenet, IReadOnlyList<ServerProgram> programs)
    {
        FloorTable table = new(etcd.Name);
        Turns turns = new(options, programs);

        await new UpdatePart(options, turns, table).RunAsync();
        await new ReadPart(options, turns, table).RunAsync();
        await new TransferPart(options, turns, table).RunAsync();
        if (options.WantsScenario("questions"))
            await new QuestionPart(options, turns, table).RunAsync();
        if (options.WantsScenario("deleted"))
            await turns.RepeatAsync(new DeletionPart(options, table).MeasureAsync);
        if (options.NamesScenario("keys-only"))
            await turns.RepeatAsync(new KeysOnlyPart(options, table).MeasureAsync);
        if (options.NamesScenario("upkeep"))
            await turns.RepeatAsync(new IdleUpkeepPart(options, table).MeasureAsync);
        if (options.NamesScenario("start"))
            await new StartPart(options, turns, table).RunAsync(tenet);
        if (options.NamesScenario("huge"))
            await new HugePart(options, tenet, table).RunAsync();
        return table.ToReport();
    }
}
