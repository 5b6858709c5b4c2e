using Tenet.Bench.Kubernetes;
using Tenet.Bench.Pages;

namespace Tenet.Bench.Large;

/// <summary>Objects of the size of real pods, and bulk work. Tenet is compared with an earlier commit of itself, and with the floor of each figure.</summary>
internal static class LargeBench
{
    public const string EarlierCommit = "9f33e778";

    /// <summary>Updates without a fixed rate. Lists and compactions are left to the parts that measure them.</summary>
    public static LoadShape Pods { get; } = new(0, 5_000, null, TimeSpan.FromDays(1)) { ValueBytes = 15_000, WatchesPerKind = 1, MissingEventsMax = 500 };

    public static async Task<Report> RunAsync(BenchOptions options, ServerProgram etcd, ServerProgram tenet)
    {
        List<ServerProgram> programs = [];
        if (options.WantsServer(etcd.Name))
            programs.Add(etcd);
        if (options.WantsServer("earlier"))
            programs.Add(Earlier(options));
        if (options.WantsServer(tenet.Name))
            programs.Add(tenet);
        MarkTable table = new(etcd.Name);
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

    public static bool IsTenet(ServerProgram program) => program.Name is ServerProgram.TenetName or EarlierCommit;

    private static ServerProgram Earlier(BenchOptions options)
    {
        string server = options.Earlier ?? Path.Combine(new Executable("eng/get-released.sh").Output("--native", EarlierCommit).Trim(), "tenet", "tenet");
        Executable Beside(string name) => new(Path.GetFullPath(Path.Combine(server, "..", "..", name, name)));

        return new ServerProgram(EarlierCommit, new(server), Beside("tenetctl"), Beside("tenetutl"));
    }
}
