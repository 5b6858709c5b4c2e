using Tenet.Bench.Capacity;

namespace Tenet.Bench.Large;

/// <summary>A start with millions of keys in the page cache. Tenet stores them once and is killed, and each start gets a copy of what it left.</summary>
internal sealed class StartPart(BenchOptions options, Turns turns, FloorTable table)
{
    private readonly ObjectSet _objects = new(options.ManyKeys, Requests.ValueBytes);
    private readonly string _original = Path.Combine(options.Directory, $"large-start-{options.ManyKeys}");

    public async Task RunAsync(ServerProgram tenet)
    {
        if (!Directory.Exists(_original))
            Directory.Move(await FillAsync(tenet), _original);
        await turns.RepeatAsync(MeasureAsync);
        if (!options.Keep)
            Directory.Delete(_original, recursive: true);
    }

    private async Task<string> FillAsync(ServerProgram tenet)
    {
        string directory = DataDirectory.Fresh(options.Directory, "large");
        using BenchServer server = Start(tenet, directory);
        await server.WaitHealthyAsync();
        await _objects.StoreAsync(server.Port);
        return directory;
    }

    private async Task MeasureAsync(ServerProgram program)
    {
        string directory = DataDirectory.Fresh(options.Directory, "large");
        new Executable("cp").Output("-a", "--reflink=never", _original, directory);
        new Executable("sync").Output("--file-system", directory);
        using (BenchServer server = Start(program, directory))
        {
            TimeSpan took = await server.WaitHealthyAsync();
            string name = $"start with {ResultTable.Show(_objects.Count, "keys")}";
            table.Add(program.Name, new($"{name}: time", "s"), took.TotalSeconds);
            table.Add(program.Name, new($"{name}: CPU time", "s"), server.ProcessorTime.TotalSeconds);
            table.Add(program.Name, new($"{name}: memory afterwards", "MiB"), server.AnonymousMebibytes);
            await _objects.CheckAsync(server.Port, versions: false);
        }

        Directory.Delete(directory, recursive: true);
    }

    private BenchServer Start(ServerProgram program, string directory)
    {
        string[] limit = program.Name == ServerProgram.TenetName ? [$"--memory-limit={options.ManyKeysLimit}MiB"] : [];
        return new BenchServer(program, MemberArguments.OnFreePorts(directory), [BenchServer.LargeQuota, .. limit]);
    }
}
