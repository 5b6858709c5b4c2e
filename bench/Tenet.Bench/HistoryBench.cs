using System.Diagnostics;
using System.Globalization;
using Tenet.Bench.Overload;
using Tenet.Bench.Pages;

namespace Tenet.Bench;

/// <summary>One member with a memory limit takes many puts, and <c>tenetctl history</c> searches them. etcd has no such command.</summary>
internal sealed class HistoryBench(BenchOptions options, ServerProgram tenet)
{
    /// <summary>The command lists 20 revisions. It must search all history for keys that have fewer.</summary>
    private const string RarePrefix = "rare/";

    private const string RareKey = RarePrefix + "key";

    private readonly List<string[]> _rows = [["", ServerProgram.TenetName]];

    public async Task<Report> RunAsync()
    {
        string data = DataDirectory.Fresh(options.Directory, "history");
        int limit = options.Overload.LimitMebibytes;
        string[] flags = limit > 0 ? [$"--memory-limit={limit}MiB"] : [];
        LoadResult puts;
        using (BenchServer server = new(tenet, MemberArguments.OnFreePorts(data), flags))
        {
            await server.WaitHealthyAsync();
            tenet.Client.Output("put", RareKey, "value", "--endpoints", BenchServer.Url(server.Port));
            puts = await Load.RunColdAsync(server, [server], Requests.Put, Requests.RandomPuts(options.Scale.Keys), options.Changes);
            await Task.Delay(options.Scale.Rest);
            await SearchAsync(server);
        }

        Add("CPU time of a put under full load", $"{puts.ServerMicroseconds[0]:0.0} µs");
        foreach ((string author, double nanoseconds) in RecordingCost.Measure(data))
            Add($"recording a put of {author}", $"{nanoseconds:0} ns, {nanoseconds / 10 / puts.ServerMicroseconds[0]:0.0} %");
        Directory.Delete(data, recursive: true);
        return Report.Of(_rows);
    }

    private async Task SearchAsync(BenchServer server)
    {
        Add("changes in live history", $"{options.Changes:#,0}");
        Add("the member's memory before the searches", $"{server.AnonymousMebibytes:0} MiB");
        using CancellationTokenSource done = new();
        MemberGuard guard = new([server], double.MaxValue);
        Task guarding = guard.RunAsync(done.Token);
        Add("`history --exact KEY`, whose only change is the oldest", $"{Seconds(server, RareKey, "--exact", RareKey):0.00} s");
        Add("`history PREFIX` with only that key", $"{Seconds(server, RareKey, RarePrefix):0.00} s");
        Add("`history PREFIX` with all other changes", $"{Seconds(server, "key/0", "key/"):0.00} s");
        await done.CancelAsync();
        await guarding;
        Add("the member's peak memory meanwhile", $"{guard.PeakMebibytes:0} MiB");
    }

    /// <summary>The slowest of several runs. Each must list the expected key.</summary>
    private double Seconds(BenchServer server, string expected, params string[] arguments) => Enumerable.Range(0, options.Scale.Repetitions).Max(_ =>
    {
        long began = Stopwatch.GetTimestamp();
        string output = tenet.Client.Output(["history", .. arguments, "--endpoints", BenchServer.Url(server.Port)]);
        return output.Contains(expected, StringComparison.Ordinal) ? Stopwatch.GetElapsedTime(began).TotalSeconds : throw new InvalidOperationException($"history does not list {expected}: {output}");
    });

    private void Add(string what, FormattableString value) => _rows.Add([what, value.ToString(CultureInfo.InvariantCulture)]);
}
