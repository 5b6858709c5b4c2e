namespace Tenet.Bench.Large;

/// <summary>Calls with small answers, among many keys and among a tenth of them. Their cost should not depend on that.</summary>
internal sealed class QuestionPart(BenchOptions options, Turns turns, FloorTable table)
{
    private readonly int _keys = options.Size("keys", 1_000_000, quick: 100_000);

    public Task RunAsync() => turns.RepeatAsync(program => Task.FromResult(new Pair(Start(program, _keys / 10), Start(program, _keys))), FillAsync, MeasureAsync);

    private static Task FillAsync(Pair pair) => Task.WhenAll(pair.Few.FillAsync(), pair.Many.FillAsync());

    private NumberedKeys Start(ServerProgram program, int keys) => new(program, DataDirectory.Fresh(options.Directory, $"large-{program.Name}-{keys}"), keys);

    private async Task MeasureAsync(ServerProgram program, Pair pair)
    {
        await CompareAsync("page of 500 at an older revision", static keys => keys.ReadOlderPage);
        await CompareAsync("last key of a prefix", static keys => keys.ReadLast);
        await CompareAsync("watch of one key from the first revision", static keys => keys.WatchFirst);

        async Task CompareAsync(string name, Func<NumberedKeys, CheckedCall> call)
        {
            CallCost few = await CallSeries.MeasureAsync(pair.Few.Server, null, call(pair.Few), options.Scale.Measured / 8);
            CallCost many = await CallSeries.MeasureAsync(pair.Many.Server, null, call(pair.Many), options.Scale.Measured / 8);
            table.Add(program.Name, new($"{name}: CPU time among {ResultTable.Show(_keys, "keys")}", "ms"), many.CpuTime.TotalMilliseconds);
            table.Add(program.Name, new($"{name}: ÷ that among {ResultTable.Show(_keys / 10, "")}", ""), many.CpuTime / few.CpuTime);
        }
    }

    private sealed record Pair(NumberedKeys Few, NumberedKeys Many) : IDisposable
    {
        public void Dispose()
        {
            Few.Dispose();
            Many.Dispose();
        }
    }
}
