using System.Diagnostics;
using System.Globalization;
using Tenet.Bench.Cluster;
using Tenet.Bench.Pages;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Bench;

/// <summary>
/// What takes longer the larger a database is, while puts come in: a new member gets it, it is defragmented, and a member that was killed starts
/// with it.
/// </summary>
internal sealed class SizeBench(BenchOptions options, ServerProgram program, ResultTable table)
{
    private const int PutsPerSecond = 1_000;
    private const int Keys = 10_000;
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(30);

    private string _what = "";

    public static async Task<Report> RunAsync(BenchOptions options, IReadOnlyList<ServerProgram> programs, ResultTable table)
    {
        foreach (int megabytes in options.Megabytes)
        {
            foreach (ServerProgram program in programs)
                await new SizeBench(options, program, table).RunAsync(megabytes);
        }

        return new Report(table.Render(), table.ColumnPerLoad(table.Loads));
    }

    private async Task RunAsync(int megabytes)
    {
        string root = DataDirectory.Fresh(options.Directory, "size");
        MemberArguments first = MemberArguments.OnFreePorts(Path.Combine(root, "first"), "first").Alone();
        using (BenchServer server = new(program, first, BenchServer.LargeQuota))
        {
            await server.WaitHealthyAsync();
            long began = Stopwatch.GetTimestamp();
            await DefragmentationBench.FillAsync(server.Port, megabytes);
            TimeSpan filling = Stopwatch.GetElapsedTime(began);
            using MemberCalls calls = new(server.Port);
            long size = (await calls.StatusAsync(MaxWait))?.DbSize ?? 0;
            _what = string.Create(CultureInfo.InvariantCulture, $"{size / 1e9:0.0} GB");
            Note("time to store it", "s", filling.TotalSeconds);
            using PacedPuts puts = new(server.Port, PutsPerSecond, Keys);
            await Task.Delay(options.Scale.WarmUp);
            NoteWait("alone", await puts.DuringAsync(() => Task.Delay(options.Scale.Measured)));
            NoteMemory("memory", server);
            if (options.WantsScenario("join"))
                await JoinAsync(calls, puts, first, Path.Combine(root, "second"));
            if (options.WantsScenario("defrag"))
                NoteWait("during a defragmentation", await puts.DuringAsync(() => MeasureAsync("defragmentation", () => DefragmentAsync(calls))));
            await puts.StopAsync();
            server.Process.Kill();
        }

        using (BenchServer server = new(program, first, BenchServer.LargeQuota))
        {
            Note("killed, start to the first answer", "s", (await server.WaitHealthyAsync()).TotalSeconds);
            await Task.Delay(options.Scale.Rest);
            NoteMemory("memory after the start", server);
        }

        Directory.Delete(root, recursive: true);
    }

    /// <summary>Adds a learner, which gets the whole database, and removes it again. Its files stay: deleting them would slow the disk for what is measured next.</summary>
    private async Task JoinAsync(MemberCalls calls, PacedPuts puts, MemberArguments first, string data)
    {
        MemberArguments joining = MemberArguments.OnFreePorts(data, "second") with { ClusterState = "existing" };
        MemberAddRequest request = new() { IsLearner = true, PeerURLs = { joining.PeerUrl } };
        ulong wanted = (await calls.StatusAsync(MaxWait))?.RaftIndex ?? 0;
        MemberAddResponse added = await calls.CallAsync("/etcdserverpb.Cluster/MemberAdd", request, MemberAddResponse.Parser, MaxWait)
            ?? throw new InvalidOperationException($"{program.Name} did not add a member");
        using (BenchServer second = new(program, joining.Among(first, joining), BenchServer.LargeQuota))
        {
            using MemberCalls learner = new(second.Port);
            TimeSpan[] taken = await puts.DuringAsync(() => MeasureAsync("time until a new member has it", async () =>
            {
                while (!((await learner.StatusAsync(MaxWait))?.RaftAppliedIndex >= wanted))
                    await Task.Delay(20);
            }));
            NoteWait("while a new member gets it", taken);
        }

        await calls.CallAsync("/etcdserverpb.Cluster/MemberRemove", new MemberRemoveRequest { ID = added.Member.ID }, MemberRemoveResponse.Parser, MaxWait);
    }

    private async Task DefragmentAsync(MemberCalls calls)
    {
        if (!await calls.TryDefragmentAsync(MaxWait))
            throw new InvalidOperationException($"{program.Name} did not defragment");
    }

    private async Task MeasureAsync(string metric, Func<Task> work)
    {
        long began = Stopwatch.GetTimestamp();
        await work();
        Note(metric, "s", Stopwatch.GetElapsedTime(began).TotalSeconds);
    }

    private void NoteWait(string when, TimeSpan[] ordered) => Note($"p99 of {PutsPerSecond:#,0} puts/s {when}", "ms", ordered[(int)(ordered.Length * 0.99)].TotalMilliseconds);

    private void NoteMemory(string metric, BenchServer server)
    {
        Note(metric, "MiB", server.ResidentMebibytes);
        Note($"{metric}, not mapped from files", "MiB", server.AnonymousMebibytes);
    }

    private void Note(string metric, string unit, double value) => table.Add(program.Name, $"{_what}: {metric}", unit, value, 0, moreIsBetter: false);
}
