using System.Diagnostics;
using System.Globalization;
using System.Text;
using Tenet.Bench.Cluster;
using Tenet.Bench.Pages;

namespace Tenet.Bench.Overload;

/// <summary>Loads that end or stall a server, and what a second client sees meanwhile. Tenet has a memory limit, etcd has none.</summary>
internal sealed class OverloadBench(BenchOptions options, IReadOnlyList<ServerProgram> programs)
{
    private const double EtcdStopMebibytes = 2_048;
    private static readonly int[] Sizes = [1, 3];
    private static readonly TimeSpan StatusTimeout = TimeSpan.FromSeconds(10);

    /// <summary>How long the members are observed after a load, while they clean up behind its callers.</summary>
    private static readonly TimeSpan Aftermath = TimeSpan.FromSeconds(1);

    private readonly OverloadScale _scale = options.Overload;
    private readonly OverloadLoads _loads = new(options.Overload);

    /// <returns>The tables, one for each server and size of cluster.</returns>
    public async Task<Report> RunAsync()
    {
        StringBuilder text = new();
        StringBuilder tables = new();
        foreach (int size in Sizes.Where(options.WantsMembers))
        {
            foreach (ServerProgram program in programs)
                await RunAsync(program, size, text, tables);
        }

        return new Report(text.ToString(), tables.ToString());
    }

    private static bool IsTenet(ServerProgram program) => program.Name == ServerProgram.TenetName;

    private static string Line(string[] row) =>
        $"{row[0],-38}{row[1],-9}{row[2],9}{row[3],14}{row[4],8}{row[5],7}{row[6],11}{row[7],15}{row[8],19}{row[9],9}  {row[10]}".TrimEnd();

    private static string Show(double? number, string format, string unit = "") => number is { } known ? known.ToString(format, CultureInfo.InvariantCulture) + unit : "–";

    /// <summary>The highest term that a member tells; null if none answers.</summary>
    private static async Task<ulong?> TermAsync(BenchCluster cluster) => (await Task.WhenAll(cluster.Members.Select(TermOfAsync))).Max();

    private static async Task<ulong?> TermOfAsync(BenchServer member)
    {
        using MemberCalls calls = new(member.Port);
        return member.Process.HasExited ? null : (await calls.StatusAsync(StatusTimeout))?.RaftTerm;
    }

    private async Task RunAsync(ServerProgram program, int size, StringBuilder text, StringBuilder tables)
    {
        void Print(string line)
        {
            Console.Error.WriteLine("  " + line);
            text.AppendLine(line);
        }

        string limit = IsTenet(program) && _scale.LimitMebibytes > 0 ? "a limit of " + Show(_scale.LimitMebibytes, "#,0", " MiB") : "no limit";
        string title = $"{program.Name}, {(size == 1 ? "one member" : "three members")}, {Show(_scale.Keys, "#,0")} keys of {Show(_scale.ValueBytes, "#,0")} bytes, {limit}";
        List<string[]> rows = [["load", "members", "peak MiB", "slowest call", "failed", "lease", "elections", "/livez failed", "whole answers", "took", ""]];
        Print("");
        Print(title);
        Print(Line(rows[0]));
        foreach (IGrouping<bool, OverloadLoad> loads in _loads.All.Where(load => options.WantsScenario(load.Name)).GroupBy(static load => load.NeedsKeys))
        {
            string directory = DataDirectory.Fresh(options.Directory, "overload");
            MemberArguments[] members = MemberArguments.Founders(size, directory);
            string[] flags = [.. Configure(program)];
            if (loads.Key)
            {
                // With the default count a restarted etcd would keep all entries of the fill in its memory.
                using BenchCluster cluster = await BenchCluster.StartAsync(program, members, [.. flags, "--snapshot-count", "500"]);
                await _loads.FillAsync(cluster.Members[await cluster.WaitInSyncAsync()].Port);
                await cluster.WaitInSyncAsync();
            }

            foreach (OverloadLoad load in loads)
            {
                using BenchCluster cluster = await BenchCluster.StartAsync(program, members, flags);
                rows.Add(await MeasureAsync(cluster, load, IsTenet(program) ? double.MaxValue : EtcdStopMebibytes));
                Print(Line(rows[^1]));
            }

            Directory.Delete(directory, recursive: true);
        }

        tables.Append(title).Append(":\n\n").Append(Report.Table(rows));
    }

    /// <summary>Sets the variables of a server, and returns its flags.</summary>
    private List<string> Configure(ServerProgram program)
    {
        long quota = Math.Max(8L << 30, 4L * _scale.Keys * _scale.ValueBytes);
        List<string> flags = ["--quota-backend-bytes", quota.ToString(CultureInfo.InvariantCulture)];
        if (!IsTenet(program) || _scale.LimitMebibytes == 0)
            return flags;

        // A native program ignores the variable if the digits have "0x" before them.
        if (_scale.LimitsHeap)
            program.Server.Variables["DOTNET_GCHeapHardLimit"] = string.Create(CultureInfo.InvariantCulture, $"{((long)_scale.LimitMebibytes << 20) * 3 / 4:x}");
        else
            flags.Add(string.Create(CultureInfo.InvariantCulture, $"--memory-limit={_scale.LimitMebibytes}MiB"));
        return flags;
    }

    private async Task<string[]> MeasureAsync(BenchCluster cluster, OverloadLoad load, double stopMebibytes)
    {
        int port = cluster.Members[await cluster.WaitInSyncAsync()].Port;
        cluster.Disconnect();
        ulong? termBefore = await TermAsync(cluster);
        using SecondClient second = new(port);
        await second.PrepareAsync();
        MemberGuard guard = new(cluster.Members, stopMebibytes);
        using CancellationTokenSource stopGuard = new();
        using CancellationTokenSource stopSecond = new();
        using CancellationTokenSource stopLoad = new(_scale.Timeout);
        Task guarding = guard.RunAsync(stopGuard.Token);
        Task calling = second.RunAsync(stopSecond.Token);
        Task<int> probing = LivenessProbes.CountFailuresAsync(cluster.Members.Select(static member => BenchServer.Url(member.Port)), TimeSpan.FromSeconds(1), stopSecond.Token);
        long began = Stopwatch.GetTimestamp();
        Task<Answers> loading = load.RunAsync(port, stopLoad.Token);

        // The guard ends early only if a member has ended.
        await Task.WhenAny(loading, guarding);
        TimeSpan took = Stopwatch.GetElapsedTime(began);
        await stopLoad.CancelAsync();
        Answers answers = await loading;
        await Task.WhenAny(Task.Delay(Aftermath), guarding);
        await stopSecond.CancelAsync();
        await calling;
        ulong? termAfter = await TermAsync(cluster);
        await stopGuard.CancelAsync();
        await guarding;

        string lease = second.LostLease switch { true => "lost", false => "kept", null => "–" };
        string whole = answers.Prompt == 0 ? "–" : $"{Show(answers.Whole, "#,0")} of {Show(answers.Prompt, "#,0")}";
        return
        [
            load.Title, guard.Fate, Show(guard.PeakMebibytes, "#,0"), Show(second.Slowest.TotalMilliseconds, "#,0", " ms"), Show(second.Failures, "#,0"), lease,
            Show(termAfter - termBefore, "0"), Show(await probing, "0"), whole, Show(took.TotalSeconds, "0.0", " s"), answers.Remark,
        ];
    }
}
