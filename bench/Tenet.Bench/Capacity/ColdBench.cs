using System.Diagnostics;
using System.Net.Sockets;
using Tenet.Bench.Cluster;
using Tenet.Bench.Pages;

namespace Tenet.Bench.Capacity;

/// <summary>A start and a small compaction with a large, aged database, a slow disk and an empty page cache. The servers take turns on one data directory.</summary>
internal sealed class ColdBench(BenchOptions options, ServerProgram tenet, ServerProgram etcd, ResultTable table)
{
    private const int ValueBytes = 2_000;
    private const int Changes = 20;
    private const string AfterKill = "start after `kill -9`";
    private const string AfterEtcd = "start without a usable checkpoint";
    private static readonly TimeSpan Cutoff = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan LoadBeforeKill = TimeSpan.FromSeconds(2);

    /// <summary>The updates for each object between compactions. The first round sets the file's size, and the others reuse its scattered free pages.</summary>
    private static readonly double[] Rounds = [0.8, 0.3, 0.3];

    private readonly ObjectSet _objects = new(options.Objects, ValueBytes);
    private readonly string _root = Path.Combine(options.Directory, $"cold-{options.Objects}");
    private readonly List<string> _remarks = [];
    private readonly long _began = Stopwatch.GetTimestamp();
    private SlowDisk? _disk;

    private string Folder => Path.Combine(_root, "disk");

    private string Data => Path.Combine(Folder, "data");

    private string Database => Path.Combine(Data, "member", "snap", "db");

    /// <summary>This file exists once the data is complete.</summary>
    private string Built => Path.Combine(Folder, "built");

    private bool WantsRebuild => options.WantsScenario("rebuild") && options.WantsServer(tenet.Name);

    public async Task<Report> RunAsync()
    {
        Directory.CreateDirectory(Folder);
        using (SlowDisk? disk = SlowDisk.IsAvailable ? new(Path.Combine(_root, "image"), Folder) : null)
        {
            _disk = disk;
            Remark(disk is null ? "The disk is not throttled: that takes root and cgroup version 1." : $"The disk gives {SlowDisk.Limits}.");
            await MeasureAsync();
        }

        if (!options.Keep)
            Directory.Delete(_root, recursive: true);
        Report report = table.ToReport();
        string remarks = string.Join(' ', _remarks);
        return new Report(report.Text + remarks, $"{report.Tables}{remarks}\n\n");
    }

    private async Task MeasureAsync()
    {
        if (options.WantsServer(tenet.Name) && (options.WantsScenario("start") || options.WantsScenario("compact")))
            await TakeTurnAsync(tenet);
        if (options.WantsServer(etcd.Name) || WantsRebuild)
            await TakeTurnAsync(etcd);
        if (!WantsRebuild)
            return;
        MakeCold();
        using BenchServer server = Start(tenet);
        await AwaitStartAsync(tenet, server, [(AfterEtcd, 1)]);
    }

    private async Task TakeTurnAsync(ServerProgram program)
    {
        await KillUnderLoadAsync();
        (string Metric, double Wanted)[] rows = [.. StartRows(program)];
        if (rows.Length > 0)
            MakeCold();
        using BenchServer server = Start(program);
        await AwaitStartAsync(program, server, rows);

        // This leaves the measured compaction nothing else to remove. etcd's also outdates Tenet's checkpoint.
        PageCache.Fill(Database);
        using MemberCalls calls = new(server.Port);
        await _objects.UpdateAsync(server.Port, Changes);
        await calls.CompactAsync();
        if (options.WantsServer(program.Name) && options.WantsScenario("compact"))
            await CompactColdAsync(program, server, calls);
    }

    private IEnumerable<(string Metric, double Wanted)> StartRows(ServerProgram program)
    {
        if (!options.WantsServer(program.Name))
            yield break;
        if (options.WantsScenario("start"))
            yield return (AfterKill, 0.15);
        // etcd never has a checkpoint, so one start serves for both rows.
        if (options.WantsScenario("rebuild") && program == etcd)
            yield return (AfterEtcd, 1);
    }

    private async Task KillUnderLoadAsync()
    {
        bool isBuilt = File.Exists(Built);
        if (!isBuilt && Directory.Exists(Data))
            Directory.Delete(Data, recursive: true);
        using BenchServer server = Start(tenet);
        await server.WaitHealthyAsync();
        if (!isBuilt)
            await BuildAsync(server.Port);
        Task load = _objects.UpdateAsync(server.Port, int.MaxValue);
        await await Task.WhenAny(load, Task.Delay(LoadBeforeKill));
        server.Process.Kill();
        try
        {
            await load;
        }
        catch (Exception failure) when (failure is IOException or SocketException)
        {
            Progress("killed under load");
        }
    }

    private async Task BuildAsync(int port)
    {
        using MemberCalls calls = new(port);
        await _objects.StoreAsync(port);
        Progress("stored");
        foreach (double share in Rounds)
        {
            await _objects.AgeAsync(port, (int)(share * _objects.Count));
            await calls.CompactAsync();
            Progress("updated and compacted");
        }

        await File.WriteAllTextAsync(Built, "");
    }

    private void MakeCold()
    {
        PageCache.Drop(Data);
        _disk?.Remount();
        _disk?.Throttle();
    }

    private async Task AwaitStartAsync(ServerProgram program, BenchServer server, (string Metric, double Wanted)[] rows)
    {
        TimeSpan took = await server.WaitHealthyAsync();
        long read = server.ReadBytes;
        _disk?.Unthrottle();
        if (options.WantsServer(program.Name))
            table.Add(program.Name, "size of the file", "MB", new FileInfo(Database).Length / 1e6, 0, moreIsBetter: false);
        foreach ((string metric, double wanted) in rows)
            Note(program, metric, took, read, wanted);
        await _objects.CheckAsync(server.Port, versions: false);
    }

    private async Task CompactColdAsync(ServerProgram program, BenchServer server, MemberCalls calls)
    {
        await _objects.UpdateAsync(server.Port, Changes);
        if (!PageCache.TryDrop(Data, server))
        {
            Remark($"The compaction of {program.Name} is not measured: it takes root to empty the page cache of a running member.");
            return;
        }

        _disk?.Throttle();
        long before = server.ReadBytes;
        long began = Stopwatch.GetTimestamp();
        Task compaction = calls.CompactAsync();
        Task first = await Task.WhenAny(compaction, Task.Delay(Cutoff));
        await first;
        Note(program, $"compaction of {Changes} changes", Stopwatch.GetElapsedTime(began), server.ReadBytes - before, 0);
        _disk?.Unthrottle();
        if (first == compaction)
            return;
        Remark($"The compaction of {program.Name} was cut off after {Cutoff.Seconds} s, so its figures are lower bounds.");

        // The next start would resume an unfinished compaction.
        PageCache.Fill(Database);
        await compaction;
    }

    private BenchServer Start(ServerProgram program) => new(program, MemberArguments.OnFreePorts(Data), BenchServer.LargeQuota);

    private void Note(ServerProgram program, string metric, TimeSpan took, long read, double wanted)
    {
        table.Add(program.Name, metric, "s", took.TotalSeconds, wanted, moreIsBetter: false);
        table.Add(program.Name, $"{metric}, read", "MB", read / 1e6, 0, moreIsBetter: false);
        table.Add(program.Name, $"{metric}, read, of the file's size", "%", 100.0 * read / new FileInfo(Database).Length, 0, moreIsBetter: false);
    }

    private void Progress(string step) =>
        Console.Error.WriteLine($"  after {(int)Stopwatch.GetElapsedTime(_began).TotalSeconds} s: {step}; the file has {new FileInfo(Database).Length / 1_000_000} MB");

    private void Remark(string text)
    {
        Console.Error.WriteLine($"  {text}");
        _remarks.Add(text);
    }
}
